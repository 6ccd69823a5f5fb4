/* Signals a peer to stop, so that threads that sleep or wait for the network return early. */
#ifndef P2PDI_ENV_STOP_H
#define P2PDI_ENV_STOP_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/thread.h"

#include <stdatomic.h>
#include <stdint.h>

struct net_waker;

struct stop {
    struct net_waker *waker; /* interrupts threads that wait for the network (net/stream.h) */
    _Atomic(bool) is_requested;
    _Atomic(int64_t) deadline_us; /* when the peer must have stopped; 0 if no stop was requested */
    struct lock lock;
    struct cond changed; /* wakes the threads in stop_sleep */
};

enum di_err stop_init(struct stop *s);
void stop_fini(struct stop *s);
/* Requests the stop, and wakes waiting threads. Only the first call sets the deadline. */
void stop_request(struct stop *s, int64_t deadline_us);
static inline bool stop_is_requested(const struct stop *s)
{
    return s->is_requested;
}
/* Sleeps until until_us. Returns DI_CANCELLED as soon as a stop is requested. */
enum di_err stop_sleep(struct stop *s, int64_t until_us);

#endif
