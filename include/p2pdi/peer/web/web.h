/*
 * Serves the pages that a peer has to compute: the library for browsers (docs/WEB.md), and the
 * answers to other peers' searches (PROTOCOL.md, "Searching"). A worker only queues the request.
 * Two threads answer, at a low priority, so documents are never held up. Each starts with its first
 * request.
 *
 * "web" writes the pages that need no other peer. "web-others" writes the pages for which it asks
 * other peers. So a silent peer delays no text that is here, and two peers never wait for each
 * other.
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
struct web_parts {
    struct peer_env *env;
    struct catalog *catalog;
    struct indexer *indexer; /* NULL: this peer keeps no full-text index */
    /*
     * Callbacks of the thread "web-others". refresh_catalog puts the other peers' holdings into the
     * catalog.
     */
    void (*refresh_catalog)(void *arg);
    void (*walk_peers)(void *arg, bool (*visit)(void *arg, const struct wire_peer_row *row),
                       void *visit_arg);
    /* Visits only the peers that may get search words, as peer_walk_search_peers does. */
    bool (*walk_search_peers)(void *arg, bool (*visit)(void *arg, const struct wire_peer_row *row),
                              void *visit_arg);
    void *arg;
};

enum di_err web_new(const struct web_parts *parts, struct web **out) DI_MUST_CHECK;
/* Ends the threads. Requests that wait, and later ones, get 503. NULL is fine, here and below. */
void web_stop(struct web *w);
/* Call it after web_stop and serve_free. */
void web_free(struct web *w);
/*
 * Answers an HTTP request, now or later. False: the path is no page of this module. Called by
 * workers.
 */
bool web_serve(struct web *w, struct service_request *q);

#endif
