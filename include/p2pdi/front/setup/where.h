/*
 * Decides where a command works: its libraries, its servers, whether it offers documents, and whether
 * the user's words may leave. A table says what each command needs, the options say what the user has
 * said, and the facts what is there. Pure; home.h and nearby.h find the facts.
 */
#ifndef P2PDI_SETUP_WHERE_H
#define P2PDI_SETUP_WHERE_H

#include "p2pdi/front/options/options.h"

#include "p2pdi/common/state/state.h"

enum library_use {
    LIBRARY_UNUSED,
    LIBRARY_READ,    /* it looks things up, in all of the user's libraries */
    LIBRARY_CHECKED, /* it tells what is wrong with a directory, so any ./rfcs will do */
    LIBRARY_WRITTEN, /* this and the next keep ./rfcs as their default, since scripts rely on it */
    LIBRARY_FILLED
};

/* What the peer of a command is for. */
struct role {
    bool lasts;           /* it runs until it is stopped: it keeps its port and an index */
    bool is_own;          /* it is the library's peer: it registers, and other commands find it */
    bool is_private;      /* it listens on loopback and offers nothing */
    bool keeps_aside;     /* it takes a state of its own, so that it keeps no peer from starting */
    bool may_only_serve;  /* a library that cannot be written to will do */
    bool retries_servers; /* if it begins without its servers, it asks them before it ends */
    bool hashes_anew;
    bool mirrors;
};

/* A row of the table. */
struct needs {
    enum library_use library;
    bool offers_remembered; /* on a terminal it asks before it begins a second library */
    bool names_libraries;   /* its output says which one is missing */
    bool skips_texts;       /* it needs only rfc-index.txt, and its library need not exist */
    bool judges;            /* the notes of peers are no extras, but its answer */
    bool sends_words;
    bool
        needs_server; /* the others work alone, and tell of a server only if something is lacking */
    bool is_server;
    bool edits_key; /* so it has to start whatever the file of keys holds */
    struct role peer;
};
const struct needs *needs_of(enum command c);

/* A directory that may be a library. */
struct candidate_library {
    bool exists, has_rfcs;
    bool is_remembered; /* it is the same directory as that one */
};

/* All zero: nothing is there, or nobody has looked. */
struct facts {
    bool has_key;
    bool can_ask; /* a person sits at the terminal */
    /* The variable without which the user's key or `trust` is not found (state_moved.h); or NULL. */
    const char *missing_variable;

    struct candidate_library share, running; /* that of --share, and that of the running peer */
    struct state_running peer;               /* library "": none runs */
    char remembered[STATE_PATH_SIZE];        /* "": none is */
    bool remembered_has_rfcs;
    bool takes_remembered; /* in place of ./rfcs, for writing: the user or a unit has said so */

    bool has_searched;          /* the network was asked for a server */
    char found[ADDR_TEXT_SIZE]; /* this one has answered; "": none */
    bool has_agreed;            /* the user, to that server */
};

enum servers_source {
    SERVERS_NONE, /* no peer may be asked */
    SERVERS_DEFAULT,
    SERVERS_NAMED, /* by the options, or by the running peer */
    SERVERS_FOUND
};

enum where_remark {
    WHERE_NO_REMARK,
    WHERE_REMEMBERED_IS_GONE,
    WHERE_CHECKS_REMEMBERED,
    WHERE_BEGINS_SECOND,
    WHERE_OFFER_REMEMBERED /* ask the user, note the answer in the facts, and decide again */
};

/* Its strings lie in the options and the facts. */
struct where {
    const struct needs *needs;
    const struct options *options;
    struct facts *facts;

    const char *library; /* NULL: the command has none */
    const char *second;  /* has what that one lacks, for this user's look-ups; or NULL */
    bool must_exist;     /* the user has typed its name, or a peer runs on it */
    enum where_remark remark;

    const char *servers; /* as --rs takes them; NULL with SERVERS_NONE */
    enum servers_source source;
    bool may_look;    /* for a server in this network, if none runs on this machine */
    bool wants_found; /* the user has agreed beforehand to any server that answers there */
    bool may_offer;
    bool may_tunnel, tunnels; /* see struct peer_config */
    bool may_send_words;
    bool may_recall; /* it asks the peers that a server has named earlier, which may be strangers */
};

struct where where_decide(const struct needs *n, const struct options *o, struct facts *f);
/* Decides anew, after a fact has changed. */
void where_update(struct where *w);

#endif
