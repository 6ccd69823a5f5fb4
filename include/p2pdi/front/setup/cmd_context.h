/*
 * Decides where a command works: its libraries, its servers, whether it offers documents, and
 * whether search words may go to other peers. The inputs are a table of each command's needs, the
 * options, and facts about this machine. Pure; user_library.h and nearby.h gather the facts.
 */
#ifndef P2PDI_SETUP_CMD_CONTEXT_H
#define P2PDI_SETUP_CMD_CONTEXT_H

#include "p2pdi/front/options/options.h"

#include "p2pdi/common/state/state.h"

enum library_use {
    LIBRARY_UNUSED,
    LIBRARY_READ,    /* the command looks things up, in all of the user's libraries */
    LIBRARY_CHECKED, /* the command diagnoses a directory, so even an empty ./rfcs is taken */
    LIBRARY_WRITTEN, /* commands that write keep ./rfcs as the default: scripts rely on it */
    LIBRARY_FILLED
};

/* What the peer of a command is for. */
struct peer_role {
    bool lasts;       /* the peer runs until stopped, and keeps its port and a search index */
    bool is_own;      /* the library's main peer, which registers and which other commands find */
    bool is_private;  /* the peer listens on loopback and offers nothing */
    bool keeps_aside; /* the peer has a separate state directory, so it locks out no other peer */
    bool may_only_serve; /* a read-only library is accepted */
    /* A peer that starts without its servers asks them again before it ends. */
    bool retries_servers;
    bool hashes_anew;
    bool mirrors;
};

/* What a command needs: its library, its servers and its peer. */
struct cmd_needs {
    enum library_use library;
    bool offers_remembered; /* on a terminal, ask the user before creating a second library */
    bool names_libraries;   /* the command itself reports a missing library */
    bool skips_texts;       /* only rfc-index.txt is needed, and the library need not exist */
    bool judges;            /* the command gives a verdict, so facts from peers are essential */
    bool sends_words;
    bool needs_server; /* false: a missing server is mentioned only if an answer is lacking */
    bool is_server;
    bool edits_key; /* the command must start even if the key file is invalid */
    struct peer_role peer;
};
const struct cmd_needs *needs_of(enum command c);

/* A directory that may be a library. */
struct candidate_library {
    bool exists, has_rfcs;
    bool is_remembered; /* this directory is the remembered home library */
};

/* What was found out about this machine and its network. Zero means absent, or not checked yet. */
struct host_state {
    bool has_key;
    bool can_ask; /* a person sits at the terminal */
    /*
     * The unset environment variable that would lead to the user's key or `trust` (state_moved.h);
     * or NULL.
     */
    const char *missing_variable;

    struct candidate_library share, running; /* the libraries of --share and of the running peer */
    struct state_running peer;        /* the user's running peer; peer.library is "" if none */
    char remembered[STATE_PATH_SIZE]; /* path of the home library; "" if none is remembered */
    bool remembered_has_rfcs;
    bool takes_remembered; /* write to the home library, not ./rfcs, as the user or systemd asks */

    bool has_searched;          /* the local network was searched for a server */
    char found[ADDR_TEXT_SIZE]; /* the server that the search has found; "": none */
    bool has_agreed;            /* the user has agreed to use the found server */
};

enum servers_source {
    SERVERS_NONE, /* no peer may be asked */
    SERVERS_DEFAULT,
    SERVERS_NAMED, /* the options or the running peer name the servers */
    SERVERS_FOUND
};

enum cmd_context_remark {
    CMD_CONTEXT_NO_REMARK,
    CMD_CONTEXT_REMEMBERED_IS_GONE,
    CMD_CONTEXT_CHECKS_REMEMBERED,
    CMD_CONTEXT_BEGINS_SECOND,
    CMD_CONTEXT_OFFER_REMEMBERED /* ask the user, note the answer in the facts, and decide again */
};

/* The libraries and servers that a command uses. The strings point into the options and the facts. */
struct cmd_context {
    const struct cmd_needs *needs;
    const struct options *options;
    struct host_state *facts;

    const char *library; /* NULL: the command uses no library */
    const char *second;  /* a further library, for look-ups that `library` cannot answer; or NULL */
    bool must_exist;     /* the library is named on the command line, or a peer runs on it */
    enum cmd_context_remark remark;

    const char *servers; /* in the format of --rs; NULL with SERVERS_NONE */
    enum servers_source source;
    bool may_look;    /* may search the local network for a server, if none runs here */
    bool wants_found; /* the user has agreed beforehand to any server found in the local network */
    bool may_offer;
    /* The values for the fields of the same names in struct peer_config. */
    bool may_tunnel, tunnels;
    bool may_send_words;
    bool may_recall; /* may ask peers remembered from an earlier run, which may be strangers */
};

struct cmd_context cmd_context_resolve(const struct cmd_needs *n, const struct options *o,
                                       struct host_state *f);
/* Decides anew, after a fact has changed. */
void cmd_context_update(struct cmd_context *w);

#endif
