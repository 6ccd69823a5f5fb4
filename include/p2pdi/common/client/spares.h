/*
 * Spare connections: those that finished their requests, kept for later ones to the same peer. A new connection
 * would cost a round trip and start slowly. The owner's lock guards them. Nothing here waits or closes: connections
 * that must go are returned, so that the caller closes them without the lock.
 */
#ifndef P2PDI_CLIENT_SPARES_H
#define P2PDI_CLIENT_SPARES_H

#include "p2pdi/common/client/client.h"

#define SPARES_MAX 32
#define SPARES_IDLE_US (10 * CLOCK_US_PER_S) /* how long one is kept */

struct spares {
    size_t count;
    struct {
        struct client *client;
        int64_t until_us;
    } a[SPARES_MAX]; /* oldest first */
};

/* Takes out the one to that peer; NULL: there is none. The peer may have closed it. */
struct client *spares_take(struct spares *s, const struct addr *holder);
/* Takes c (may be NULL). Returns the oldest one if there is no room for it any longer, else NULL. */
struct client *spares_put(struct spares *s, struct client *c, int64_t now_us) DI_MUST_CHECK;
/* Takes out one that was kept long enough; NULL: there is none. */
struct client *spares_expire(struct spares *s, int64_t now_us) DI_MUST_CHECK;
/* When spares_expire will return the next one; INT64_MAX: there are none. */
int64_t spares_when(const struct spares *s);

#endif
