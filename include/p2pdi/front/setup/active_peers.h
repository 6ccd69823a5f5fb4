/*
 * Asks the registration servers for their peers, without registering, and caches the lists for use
 * when no server responds (docs/SECURITY.md, "While the server is down"). Main thread.
 */
#ifndef P2PDI_SETUP_ACTIVE_PEERS_H
#define P2PDI_SETUP_ACTIVE_PEERS_H

#include "p2pdi/front/console/table.h"
#include "p2pdi/front/setup/nearby_server.h"

struct lookup;

/*
 * Why the caller needs peers. This determines the server timeout, and whether a peer list cached by
 * an earlier run may be used.
 */
enum peers_purpose {
    PEERS_FOR_LIST,     /* to list the peers; a cached list is not acceptable */
    PEERS_FOR_RENEWAL,  /* to update a list behind a full-screen view; likewise without the cache */
    PEERS_FOR_EXTRAS,   /* to supplement a result from the local library */
    PEERS_FOR_LOOKUP,   /* to look up what the local library does not have */
    PEERS_FOR_DOWNLOAD, /* to download; the new peer then queries the servers again */
};

/* The addresses of the servers that responded. */
struct responsive_servers {
    struct addr addrs[PEER_RS_MAX];
    size_t count;
};

/* The addresses of the servers, each with the position of its name in the --rs list. */
struct resolved_servers {
    struct addr addrs[PEER_RS_MAX];
    size_t item_indexes[PEER_RS_MAX], count;
};

struct peers_request {
    enum peers_purpose purpose;
    bool (*is_cancelled)(void *arg); /* interrupts the wait, like a signal; may be NULL */
    void *cancelled_arg;
    struct lookup *lookup; /* to check whether the local library is complete; may be NULL */
    /* An array of PEER_RS_MAX that receives the open connections to the servers; may be NULL. */
    struct client **connections;
    struct responsive_servers *responsive_servers; /* output, initially empty; may be NULL */
    /*
     * Output; may be NULL. PEERS_FOR_RENEWAL needs it as input instead, because a wait for an
     * unreachable name server is long and cannot be interrupted.
     */
    struct resolved_servers *resolved_servers;
};

enum peers_source {
    PEERS_FROM_SERVER, /* merged from the servers that responded; the rest get a warning */
    PEERS_REMEMBERED,  /* no server responded, but a cached peer did; it may be a stranger */
    PEERS_STANDALONE,  /* no peers: no server is configured, and none responds */
    PEERS_UNKNOWN      /* no peers: the server does not respond, or a signal arrived */
};

/*
 * Fills the empty table `out` with the active peers. If no server returned a list, p describes why.
 * Notifies the user when falling back on cached peers. A signal interrupts the wait. Clears any
 * callback set with signals_set_exit_callback. PEERS_FOR_RENEWAL prints nothing and keeps that
 * callback, so q->is_cancelled must watch for signals.
 */
[[nodiscard]] enum peers_source active_peers_fetch(const struct cmd_context *w, struct events *e,
                                                   const struct peers_request *q,
                                                   struct peer_table *out, struct problem *p);

#endif
