/*
 * Delays polls of other peers while the downloads have no use for new offers. A poll costs about as
 * much CPU time as downloading a document. Any thread.
 */
#include "transfers.h"

#include <utlist.h>

/* Could new offers from `peer`, or from any peer if it is NULL, give an idle thread work? */
static bool needs_offers_locked(const struct pool *pool, const struct addr *peer)
{
    bool wants_all = pool->owner->is_sync_on;
    /* Documents in flight count too, since a new holder may help with a slow request. */
    if (peer == NULL)
        return wants_all || sched_pending_count(pool->sched) > 0;
    return (wants_all || sched_has_unrequested(pool->sched)) &&
           !sched_holder_has_work(pool->sched, peer);
}

static size_t count_idle_threads_locked(struct downloads *d, const struct addr *peer)
{
    size_t threads = 0, pending = HASH_COUNT(d->publishing_docs);
    const struct pool *pool = NULL;
    lock_assert_held(&d->lock);
    DL_FOREACH (d->pools, pool) {
        pending += sched_pending_count(pool->sched);
        const size_t room = pool_thread_limit_locked(pool);
        if (room > pool->threads_busy && needs_offers_locked(pool, peer))
            threads += room - pool->threads_busy;
    }
    return pending > 0 ? threads : SIZE_MAX;
}

/* Is a single fast holder supplying everything? */
static bool has_dominant_holder_locked(const struct downloads *d)
{
    return d->common_pool != NULL && !sched_should_poll_neighbours(d->common_pool->sched);
}

size_t downloads_count_idle_threads(struct downloads *d)
{
    lock_acquire(&d->lock);
    size_t threads = count_idle_threads_locked(d, NULL);
    if (threads != SIZE_MAX && has_dominant_holder_locked(d))
        threads = 0;
    lock_release(&d->lock);
    return threads;
}

bool downloads_wait_until_poll_useful(struct downloads *d, const struct addr *peer,
                                      int64_t until_us, const _Atomic(bool) *cancelled)
{
    lock_acquire(&d->lock);
    while (!*cancelled && count_idle_threads_locked(d, peer) == 0 &&
           cond_wait_until(&d->poll_demand_cond, &d->lock, until_us))
        continue;
    while (!*cancelled && has_dominant_holder_locked(d) &&
           cond_wait_until(&d->poll_demand_cond, &d->lock, until_us + SCHED_POLL_DELAY_US))
        continue;
    lock_release(&d->lock);
    return !*cancelled;
}

void downloads_wake_pollers(struct downloads *d)
{
    lock_acquire(&d->lock);
    cond_broadcast(&d->poll_demand_cond);
    lock_release(&d->lock);
}
