/* Tells what the pools want. A document that several of them want counts once. Any thread. */
#include "p2pdi/peer/download/queue.h"

#include "transfers.h"

#include <stdlib.h>

/* Does the document count for this pool? One that has requested it goes first, then the oldest. */
static bool counts_for_locked(const struct pool *pool, uint32_t rfc)
{
    const struct pool *best = NULL;
    for (const struct pool *p = pool->owner->pools; p != NULL; p = p->next)
        if (sched_is_wanted(p->sched, rfc) && (best == NULL || sched_is_requested(p->sched, rfc)))
            best = p;
    return best == pool && !is_publishing_locked(pool->owner, rfc);
}

static size_t count_locked(const struct pool *pool)
{
    const size_t all = sched_pending(pool->sched);
    uint32_t *rfcs = pool->owner->pools->next != NULL ? calloc(all + 1, sizeof(*rfcs)) : NULL;
    size_t count = 0;
    if (rfcs == NULL)
        return all;
    sched_wanted(pool->sched, rfcs);
    for (size_t i = 0; i < all; i++)
        if (counts_for_locked(pool, rfcs[i]))
            count++;
    free(rfcs);
    return count;
}

size_t downloads_pending(struct downloads *d)
{
    lock_acquire(&d->lock);
    size_t pending = HASH_COUNT(d->publishing);
    for (const struct pool *pool = d->pools; pool != NULL; pool = pool->next)
        pending += count_locked(pool);
    lock_release(&d->lock);
    return pending;
}

size_t downloads_parked(struct downloads *d)
{
    size_t parked = 0;
    lock_acquire(&d->lock);
    for (const struct pool *pool = d->pools; pool != NULL; pool = pool->next)
        parked += sched_parked(pool->sched);
    lock_release(&d->lock);
    return parked;
}

struct sched_queued *downloads_queue(struct downloads *d, size_t *count)
{
    size_t room = 1;
    lock_acquire(&d->lock);
    for (const struct pool *pool = d->pools; pool != NULL; pool = pool->next)
        room += sched_pending(pool->sched);
    struct sched_queued *all = calloc(room, sizeof(*all));
    *count = 0;
    for (const struct pool *pool = d->pools; pool != NULL && all != NULL; pool = pool->next) {
        sched_queue(pool->sched, clock_mono_us(), all + *count);
        for (size_t i = *count, end = i + sched_pending(pool->sched); i < end; i++) {
            if (d->is_library_away)
                all[i].wait = SCHED_WAIT_LIBRARY;
            if (counts_for_locked(pool, all[i].rfc))
                all[(*count)++] = all[i];
        }
    }
    lock_release(&d->lock);
    return all;
}
