/* Copies the queues of all pools for a screen. Any thread. */
#include "p2pdi/peer/download/queue.h"

#include "pools.h"

#include <stdlib.h>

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
        *count += sched_pending(pool->sched);
    }
    lock_release(&d->lock);
    return all;
}
