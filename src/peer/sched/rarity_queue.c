/* Keeps a holder's offers sorted by rarity in a bucket queue. Pure, under the caller's lock. */
#include "rarity_queue.h"

#include <assert.h>

static void set_node(struct rarity_queue *r, size_t index, struct rarity_queue_node *p)
{
    r->nodes[index] = p;
    p->index = index;
}

static void swap_nodes(struct rarity_queue *r, size_t a, size_t b)
{
    struct rarity_queue_node *p = r->nodes[a];

    set_node(r, a, r->nodes[b]);
    set_node(r, b, p);
}

/* Moves `p` to the next bucket: swaps `p` to the end of its bucket, and shrinks that bucket. */
static void move_to_next_bucket(struct rarity_queue *r, struct rarity_queue_node *p)
{
    r->bucket_end[p->bucket]--;
    swap_nodes(r, p->index, r->bucket_end[p->bucket]);
    p->bucket++;
}

/*
 * Moves `p` to the previous bucket: swaps `p` to the start of its bucket, and grows the previous
 * bucket.
 */
static void move_to_prev_bucket(struct rarity_queue *r, struct rarity_queue_node *p)
{
    p->bucket--;
    swap_nodes(r, p->index, r->bucket_end[p->bucket]);
    r->bucket_end[p->bucket]++;
}

void rarity_queue_put(struct rarity_queue *r, struct rarity_queue_node *p, unsigned bucket)
{
    assert(bucket < RARITY_QUEUE_BUCKETS);
    if (!rarity_queue_is_queued(p)) {
        assert(rarity_queue_count(r) < r->cap);
        p->bucket = RARITY_QUEUE_LAST;
        set_node(r, r->bucket_end[RARITY_QUEUE_LAST], p);
        r->bucket_end[RARITY_QUEUE_LAST]++;
    }
    while (p->bucket < bucket)
        move_to_next_bucket(r, p);
    while (p->bucket > bucket)
        move_to_prev_bucket(r, p);
}

void rarity_queue_remove(struct rarity_queue *r, struct rarity_queue_node *p)
{
    if (!rarity_queue_is_queued(p))
        return;
    while (p->bucket < RARITY_QUEUE_LAST)
        move_to_next_bucket(r, p);
    r->bucket_end[RARITY_QUEUE_LAST]--;
    swap_nodes(r, p->index, r->bucket_end[RARITY_QUEUE_LAST]);
    p->index = RARITY_QUEUE_NONE;
}
