/*
 * Serves a peer's dynamic pages: the library for browsers (docs/WEB.md), and the responses to other
 * peers' searches (PROTOCOL.md, "Searching"). Workers only queue the requests. Two low-priority
 * threads handle them, so document transfers are never delayed. Each thread starts on its first
 * request.
 *
 * The "web" thread renders the pages that need no other peer, and "web-others" renders those that
 * query other peers. An unresponsive peer therefore never delays a local text, and two peers never
 * wait for each other.
 */
#ifndef P2PDI_WEB_WEB_H
#define P2PDI_WEB_WEB_H

#include "p2pdi/common/wire/rows.h"
#include "p2pdi/peer/env/env.h"

struct catalog;
struct indexer;
struct service_request;
struct web;

/* The parts of the peer that the pages use. All are borrowed until web_stop. */
struct web_deps {
    struct peer_env *env;
    struct catalog *catalog;
    struct indexer *indexer; /* NULL if this peer has no full-text index */
    /*
     * Callbacks, called on the "web-others" thread. refresh_catalog loads the other peers' holdings
     * into the catalog.
     */
    void (*refresh_catalog)(void *arg);
    void (*walk_peers)(void *arg, bool (*visit)(void *arg, const struct wire_peer_row *row),
                       void *visit_arg);
    /* Like peer_walk_search_peers, visits only the peers that may receive search terms. */
    bool (*walk_search_peers)(void *arg, bool (*visit)(void *arg, const struct wire_peer_row *row),
                              void *visit_arg);
    void *arg;
};

enum di_err web_new(const struct web_deps *deps, struct web **out) DI_MUST_CHECK;
/* Stops the threads. Pending and later requests get 503. `w` may be NULL, here and below. */
void web_stop(struct web *w);
/* Call it after web_stop and serve_free. */
void web_free(struct web *w);
/*
 * Responds to an HTTP request, immediately or later. Returns false if this module does not serve
 * the path. Called on worker threads.
 */
bool web_serve(struct web *w, struct service_request *q);

#endif
