/* Keeps a holder's offers sorted by rarity in a bucket queue. Pure, under the caller's lock. */
#include "rarity_queue.h"

#include <assert.h>

static void set(struct rarity_queue *r, size_t at, struct rarity_queue_place *p)
{
    r->at[at] = p;
    p->at = at;
}

static void swap(struct rarity_queue *r, size_t a, size_t b)
{
    struct rarity_queue_place *p = r->at[a];

    set(r, a, r->at[b]);
    set(r, b, p);
}

/* Moves `p` to the next bucket: swaps `p` to the end of its bucket, and shrinks that bucket. */
static void up(struct rarity_queue *r, struct rarity_queue_place *p)
{
    r->end[p->bucket]--;
    swap(r, p->at, r->end[p->bucket]);
    p->bucket++;
}

/*
 * Moves `p` to the previous bucket: swaps `p` to the start of its bucket, and grows the previous
 * bucket.
 */
static void down(struct rarity_queue *r, struct rarity_queue_place *p)
{
    p->bucket--;
    swap(r, p->at, r->end[p->bucket]);
    r->end[p->bucket]++;
}

void rarity_queue_put(struct rarity_queue *r, struct rarity_queue_place *p, unsigned bucket)
{
    assert(bucket < RARITY_QUEUE_BUCKETS);
    if (!rarity_queue_has(p)) {
        assert(rarity_queue_count(r) < r->cap);
        p->bucket = RARITY_QUEUE_LAST;
        set(r, r->end[RARITY_QUEUE_LAST], p);
        r->end[RARITY_QUEUE_LAST]++;
    }
    while (p->bucket < bucket)
        up(r, p);
    while (p->bucket > bucket)
        down(r, p);
}

void rarity_queue_take(struct rarity_queue *r, struct rarity_queue_place *p)
{
    if (!rarity_queue_has(p))
        return;
    while (p->bucket < RARITY_QUEUE_LAST)
        up(r, p);
    r->end[RARITY_QUEUE_LAST]--;
    swap(r, p->at, r->end[RARITY_QUEUE_LAST]);
    p->at = RARITY_QUEUE_NOT;
}
