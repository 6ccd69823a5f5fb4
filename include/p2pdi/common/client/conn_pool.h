/*
 * Keeps the connections of one command or page open between its requests. It holds at most
 * IDLE_CONNS_MAX, and closes the oldest to make room. Any thread.
 */
#ifndef P2PDI_CLIENT_CONN_POOL_H
#define P2PDI_CLIENT_CONN_POOL_H

#include "p2pdi/common/client/idle_conns.h"

struct conn_pool {
    struct lock lock; /* guards `idle` */
    struct idle_conns idle;
};

void conn_pool_init(struct conn_pool *p);
void conn_pool_fini(struct conn_pool *p);
/* Closes all idle connections. The pool remains usable. */
void conn_pool_close_all(struct conn_pool *p);
/* Removes and returns a connection to the peer, for client_resume. Returns NULL if there is none. */
struct client *conn_pool_take(struct conn_pool *p, const struct addr *peer);
/* Takes ownership of an idle connection, which may be NULL. */
void conn_pool_put(struct conn_pool *p, struct client *c);

#endif
