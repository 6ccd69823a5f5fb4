/* Keeps a holder's offers sorted by rarity in a bucket queue. Pure, under the caller's lock. */
#include "ready.h"

#include <assert.h>

static void set(struct ready *r, size_t at, struct ready_place *p)
{
    r->at[at] = p;
    p->at = at;
}

static void swap(struct ready *r, size_t a, size_t b)
{
    struct ready_place *p = r->at[a];

    set(r, a, r->at[b]);
    set(r, b, p);
}

/* Moves `p` to the next bucket: swaps `p` to the end of its bucket, and shrinks that bucket. */
static void up(struct ready *r, struct ready_place *p)
{
    r->end[p->bucket]--;
    swap(r, p->at, r->end[p->bucket]);
    p->bucket++;
}

/*
 * Moves `p` to the previous bucket: swaps `p` to the start of its bucket, and grows the previous
 * bucket.
 */
static void down(struct ready *r, struct ready_place *p)
{
    p->bucket--;
    swap(r, p->at, r->end[p->bucket]);
    r->end[p->bucket]++;
}

void ready_put(struct ready *r, struct ready_place *p, unsigned bucket)
{
    assert(bucket < READY_BUCKETS);
    if (!ready_has(p)) {
        assert(ready_count(r) < r->cap);
        p->bucket = READY_LAST;
        set(r, r->end[READY_LAST], p);
        r->end[READY_LAST]++;
    }
    while (p->bucket < bucket)
        up(r, p);
    while (p->bucket > bucket)
        down(r, p);
}

void ready_take(struct ready *r, struct ready_place *p)
{
    if (!ready_has(p))
        return;
    while (p->bucket < READY_LAST)
        up(r, p);
    r->end[READY_LAST]--;
    swap(r, p->at, r->end[READY_LAST]);
    p->at = READY_NOT;
}
