/* The signal that ends a peer: threads that sleep or wait for another program return early. */
#ifndef P2PDI_ENV_STOP_H
#define P2PDI_ENV_STOP_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/thread.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct net_waker;

struct stop {
    struct net_waker *waker; /* for threads that wait for another program (net/stream.h) */
    _Atomic(bool) requested;
    _Atomic(int64_t) done_by_us; /* when the peer must have stopped; 0: no stop was requested */
    struct lock lock;
    struct cond changed; /* wakes the threads that sleep */
};

enum di_err stop_init(struct stop *s) DI_MUST_CHECK;
void stop_fini(struct stop *s);
/* Only the first call sets the time by which the peer must have stopped. */
void stop_request(struct stop *s, int64_t done_by_us);
static inline bool stop_is_requested(const struct stop *s)
{
    return s->requested;
}
/* Sleeps until then. DI_CANCELLED: a stop was requested, which ends the sleep. */
enum di_err stop_sleep(struct stop *s, int64_t until_us) DI_MUST_CHECK;

#endif
