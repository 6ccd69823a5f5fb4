/*
 * Caches idle connections for later requests to the same peer, which saves a round trip and TCP
 * slow start. Guarded by the owner's lock. These functions never block or close a connection:
 * evicted connections are returned, so that the caller can close them without the lock.
 */
#ifndef P2PDI_CLIENT_IDLE_CONNS_H
#define P2PDI_CLIENT_IDLE_CONNS_H

#include "p2pdi/common/client/client.h"

#define IDLE_CONNS_MAX 32
#define IDLE_CONNS_IDLE_US (10 * CLOCK_US_PER_S) /* how long an idle connection is kept */

struct idle_conns {
    size_t count;
    struct {
        struct client *client;
        int64_t expires_us;
    } entries[IDLE_CONNS_MAX]; /* oldest first */
};

/* Removes and returns a connection to the holder, or NULL. The holder may have closed it meanwhile. */
struct client *idle_conns_take(struct idle_conns *s, const struct addr *holder);
/* Removes and returns the oldest connection that is a tunnel, or NULL. */
struct client *idle_conns_take_tunnel(struct idle_conns *s);
/*
 * Takes ownership of c, which may be NULL. If the cache was full, evicts and returns the oldest
 * connection; otherwise returns NULL.
 */
[[nodiscard]] struct client *idle_conns_put(struct idle_conns *s, struct client *c, int64_t now_us);
/* Removes and returns a connection that has been idle for too long, or NULL. */
[[nodiscard]] struct client *idle_conns_take_expired(struct idle_conns *s, int64_t now_us);
/* Returns when the next connection expires; INT64_MAX if there is none. */
int64_t idle_conns_next_expiry_us(const struct idle_conns *s);

#endif
