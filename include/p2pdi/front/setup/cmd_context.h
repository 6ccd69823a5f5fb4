/*
 * Determines a command's context: its libraries, its servers, whether it shares documents, and
 * whether search terms may be sent to other peers. The inputs are a table of each command's needs,
 * the options, and the state of this machine. Pure; user_library.h and nearby_server.h gather that
 * state.
 */
#ifndef P2PDI_SETUP_CMD_CONTEXT_H
#define P2PDI_SETUP_CMD_CONTEXT_H

#include "p2pdi/front/options/options.h"

#include "p2pdi/common/state/state.h"

enum library_use {
    LIBRARY_UNUSED,
    LIBRARY_READ,    /* the command performs lookups, in all of the user's libraries */
    LIBRARY_CHECKED, /* the command diagnoses a directory, so even an empty ./rfcs is used */
    LIBRARY_WRITTEN, /* the command writes; defaults to ./rfcs, which scripts rely on */
    LIBRARY_FILLED
};

/* The role of the peer that a command starts. */
struct peer_role {
    bool is_long_lived; /* runs until stopped; keeps its port and a search index */
    bool is_main_peer;  /* the library's main peer; it registers, and other commands can find it */
    bool is_private;    /* listens on loopback and offers nothing */
    bool has_separate_state; /* avoids locking another peer's state directory */
    bool allows_read_only;   /* a read-only library is accepted */
    /* If its servers were unreachable at start-up, the peer retries them before it exits. */
    bool retries_servers;
    bool should_rehash;
    bool is_mirror;
};

/* What a command needs: its library, its servers and its peer. */
struct cmd_needs {
    enum library_use library;
    bool offers_remembered_library; /* on a terminal, ask before creating a second library */
    bool refuses_foreign_formats;   /* even an unrecognised PDF, HTML or XML file stops it */
    bool reports_missing_library;   /* the command itself reports a missing library */
    bool needs_only_rfc_index;      /* needs only rfc-index.txt; the library need not exist */
    bool needs_complete_data; /* the result is pass or fail, so data from peers is essential */
    bool sends_search_terms;
    bool needs_server;       /* if false, a missing server is reported only when a lookup fails */
    bool may_ask_any_server; /* may query a discovered server without approval, but not its peers */
    bool is_server;
    bool edits_key_file; /* the command must start even if the key file is invalid */
    struct peer_role peer;
};
const struct cmd_needs *cmd_needs_get(enum command c);

/* A directory that may be a library. */
struct candidate_library {
    bool exists, has_rfcs;
    bool is_remembered; /* this is the library that `update` or `mirror` set up */
};

/* What is known about this machine and its network. Zero means absent, or not yet checked. */
struct host_state {
    bool has_key;
    bool can_prompt; /* a user is at the terminal */
    /*
     * Name of the environment variable that is needed to find the user's key or `trust` setting but
     * is unset (xdg_fallback.h), or NULL.
     */
    const char *missing_variable;

    struct candidate_library share_library,
        running_peer_library; /* the --share directory, and the running peer's library */
    struct state_running_peer
        running_peer; /* the user's peer; its `library` is "" if none is running */
    char remembered_library
        /* Path of the library that `update` or `mirror` set up; "" if none is remembered. */
        [STATE_PATH_SIZE];
    bool remembered_has_rfcs;
    bool
        /* Write to the remembered library instead of ./rfcs. Set by the user or by systemd. */
        should_use_remembered_library;

    bool has_run_discovery;                 /* the local network was searched for a server */
    char discovered_server[ADDR_TEXT_SIZE]; /* the discovered server, or "" */
    bool has_several_servers;               /* other servers responded too */
    bool has_approved_server;               /* the user has agreed to use the discovered server */
};

enum servers_source {
    SERVERS_NONE, /* no peer may be contacted */
    SERVERS_DEFAULT,
    SERVERS_CONFIGURED, /* set by the options or by the running peer */
    SERVERS_DISCOVERED
};

enum cmd_context_remark {
    CMD_CONTEXT_NO_REMARK,
    CMD_CONTEXT_REMEMBERED_IS_GONE,
    CMD_CONTEXT_CHECKS_REMEMBERED,
    CMD_CONTEXT_CREATES_SECOND_LIBRARY,
    /* the caller must ask the user, record the answer in host_state, and resolve again */
    CMD_CONTEXT_OFFER_REMEMBERED
};

/* The libraries and servers that a command uses. The strings point into `options` and `host`. */
struct cmd_context {
    const struct cmd_needs *needs;
    const struct options *options;
    struct host_state *host;

    const char *library;        /* NULL if the command uses no library */
    const char *second_library; /* fallback for lookups that `library` cannot satisfy, or NULL */
    bool library_must_exist;    /* the library is named on the command line, or a peer runs on it */
    enum cmd_context_remark remark;

    const char *servers; /* in the format of --rs; NULL with SERVERS_NONE */
    enum servers_source servers_source;
    bool may_discover_server; /* may search the local network for a server, if none runs locally */
    bool accepts_discovered_server; /* the user has approved any discovered server in advance */
    bool is_server_chosen; /* the user has chosen `servers`, so their peers may be contacted */
    bool may_share_documents;
    /* Values for the corresponding fields of struct peer_config. */
    bool may_tunnel, wants_tunnels;
    bool may_send_search_terms;
    bool may_use_remembered_peers; /* may query cached peers, which could be strangers */
};

struct cmd_context cmd_context_resolve(const struct cmd_needs *n, const struct options *o,
                                       struct host_state *f);
/* Was a server found on the local network, but not approved by the user? */
bool cmd_context_has_declined_server(const struct cmd_context *w);
/* Resolves the context again after the host state has changed. */
void cmd_context_update(struct cmd_context *w);

#endif
