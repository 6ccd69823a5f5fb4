/*
 * Counts and lists the wanted documents. A document that several pools want counts once. Any
 * thread.
 */
#include "p2pdi/peer/download/queue.h"

#include "transfers.h"

#include <stdlib.h>

/*
 * Should the document be counted in this pool? A document wanted by several pools is counted in the
 * one that has requested it, or else in the oldest.
 */
static bool is_counted_in_pool_locked(const struct pool *pool, uint32_t rfc)
{
    const struct pool *best = NULL;
    for (const struct pool *p = pool->owner->pools; p != NULL; p = p->next)
        if (sched_is_wanted(p->sched, rfc) && (best == NULL || sched_is_requested(p->sched, rfc)))
            best = p;
    return best == pool && !is_publishing_locked(pool->owner, rfc);
}

static size_t count_wanted_locked(const struct pool *pool)
{
    const size_t all = sched_pending_count(pool->sched);
    const bool is_only_pool = pool->owner->pools->next == NULL;
    if (is_only_pool)
        return all;
    uint32_t *rfcs = calloc(all + 1, sizeof(*rfcs));
    size_t count = 0;
    if (rfcs == NULL)
        return all;
    sched_list_wanted(pool->sched, rfcs);
    for (size_t i = 0; i < all; i++)
        if (is_counted_in_pool_locked(pool, rfcs[i]))
            count++;
    free(rfcs);
    return count;
}

size_t downloads_pending_count(struct downloads *d)
{
    lock_acquire(&d->lock);
    size_t pending = HASH_COUNT(d->publishing_docs);
    for (const struct pool *pool = d->pools; pool != NULL; pool = pool->next)
        pending += count_wanted_locked(pool);
    lock_release(&d->lock);
    return pending;
}

size_t downloads_parked_count(struct downloads *d)
{
    size_t parked = 0;
    lock_acquire(&d->lock);
    for (const struct pool *pool = d->pools; pool != NULL; pool = pool->next)
        parked += sched_parked_count(pool->sched);
    lock_release(&d->lock);
    return parked;
}

/*
 * Writes the pool's wanted documents, except those that another pool lists, and returns how many.
 * `out` must have room for sched_pending_count() entries.
 */
static size_t list_wanted_locked(const struct pool *pool, struct sched_queue_entry *out)
{
    const size_t pending = sched_pending_count(pool->sched);
    size_t count = 0;
    sched_list_queue(pool->sched, clock_mono_us(), out);
    for (size_t i = 0; i < pending; i++) {
        if (pool->owner->is_library_missing)
            out[i].wait_reason = SCHED_WAIT_LIBRARY;
        if (is_counted_in_pool_locked(pool, out[i].rfc))
            out[count++] = out[i];
    }
    return count;
}

struct sched_queue_entry *downloads_list_queue(struct downloads *d, size_t *count)
{
    size_t room = 1;
    lock_acquire(&d->lock);
    for (const struct pool *pool = d->pools; pool != NULL; pool = pool->next)
        room += sched_pending_count(pool->sched);
    struct sched_queue_entry *all = calloc(room, sizeof(*all));
    *count = 0;
    if (all != NULL) {
        for (const struct pool *pool = d->pools; pool != NULL; pool = pool->next)
            *count += list_wanted_locked(pool, all + *count);
    }
    lock_release(&d->lock);
    return all;
}
