/*
 * Spare connections: those that finished their requests, kept for later ones to the same peer. A new connection
 * would cost a round trip and start slowly. The owner's lock guards them. Nothing here waits or closes: connections
 * that must go are returned, so that the caller closes them without the lock.
 */
#ifndef P2PDI_CLIENT_IDLE_CONNS_H
#define P2PDI_CLIENT_IDLE_CONNS_H

#include "p2pdi/common/client/client.h"

#define IDLE_CONNS_MAX 32
#define IDLE_CONNS_IDLE_US (10 * CLOCK_US_PER_S) /* how long one is kept */

struct idle_conns {
    size_t count;
    struct {
        struct client *client;
        int64_t until_us;
    } a[IDLE_CONNS_MAX]; /* oldest first */
};

/* Takes out the one to that peer; NULL: there is none. The peer may have closed it. */
struct client *idle_conns_take(struct idle_conns *s, const struct addr *holder);
/* The same for any tunnel. */
struct client *idle_conns_take_tunnel(struct idle_conns *s);
/* Takes c (may be NULL). Returns the oldest one if there is no room for it any longer, else NULL. */
struct client *idle_conns_put(struct idle_conns *s, struct client *c, int64_t now_us) DI_MUST_CHECK;
/* Takes out one that was kept long enough; NULL: there is none. */
struct client *idle_conns_expire(struct idle_conns *s, int64_t now_us) DI_MUST_CHECK;
/* When idle_conns_expire will return the next one; INT64_MAX: there are none. */
int64_t idle_conns_when(const struct idle_conns *s);

#endif
