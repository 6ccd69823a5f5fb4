/* Signals a peer's threads to stop, and interrupts their waits. Any thread. */
#include "p2pdi/peer/env/stop.h"

#include "p2pdi/common/net/stream.h"

enum di_err stop_init(struct stop *s)
{
    lock_init(&s->lock);
    cond_init(&s->changed);
    return net_waker_new(&s->waker);
}

void stop_fini(struct stop *s)
{
    net_waker_free(s->waker);
    cond_fini(&s->changed);
    lock_fini(&s->lock);
}

void stop_request(struct stop *s, int64_t deadline_us)
{
    int64_t never = 0;
    (void)atomic_compare_exchange_strong(&s->deadline_us, &never, deadline_us);
    lock_acquire(&s->lock);
    s->is_requested = true;
    cond_broadcast(&s->changed);
    lock_release(&s->lock);
    net_waker_wake(s->waker);
}

enum di_err stop_sleep(struct stop *s, int64_t until_us)
{
    lock_acquire(&s->lock);
    while (!stop_is_requested(s) && cond_wait_until(&s->changed, &s->lock, until_us))
        continue;
    lock_release(&s->lock);
    return stop_is_requested(s) ? DI_CANCELLED : DI_OK;
}
