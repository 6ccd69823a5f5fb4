/*
 * Keeps the offers that can be requested from one holder in a bucket queue: one array, sorted into
 * buckets by how rare each document is. Adding, removing and moving an offer take constant time,
 * and one of the rarest documents can be picked at random. Pure.
 *
 *      nodes:       [bucket 0: one holder ...][bucket 1: two holders ...] ... [last bucket]
 *      bucket_end:                            [0]                        [1]  ...          [last]
 */
#ifndef P2PDI_SCHED_RARITY_QUEUE_H
#define P2PDI_SCHED_RARITY_QUEUE_H

#include <stddef.h>

#define RARITY_QUEUE_BUCKETS 32
#define RARITY_QUEUE_LAST (RARITY_QUEUE_BUCKETS - 1)
#define RARITY_QUEUE_NONE ((size_t)-1)

/*
 * An offer's position in its holder's queue. `index` is RARITY_QUEUE_NONE while the offer is not
 * queued.
 */
struct rarity_queue_node {
    size_t index;
    unsigned bucket;
};

struct rarity_queue {
    /* The queued offers. The caller grows this array (ARRAY_ROOM) before rarity_queue_put, and frees it. */
    struct rarity_queue_node **nodes;
    size_t cap;
    size_t bucket_end[RARITY_QUEUE_BUCKETS]; /* for each bucket, the index after its last offer */
};

static inline size_t rarity_queue_count(const struct rarity_queue *r)
{
    return r->bucket_end[RARITY_QUEUE_LAST];
}
static inline bool rarity_queue_is_queued(const struct rarity_queue_node *p)
{
    return p->index != RARITY_QUEUE_NONE;
}
/* Inserts `p` into the bucket, or moves `p` there if it is queued already. */
void rarity_queue_put(struct rarity_queue *r, struct rarity_queue_node *p, unsigned bucket);
/* Removes `p` from the queue, if it is queued. */
void rarity_queue_remove(struct rarity_queue *r, struct rarity_queue_node *p);

#endif
