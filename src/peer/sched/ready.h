/*
 * Keeps the offers that can be requested from one holder in a bucket queue: one array, sorted into
 * buckets by how rare each document is. Adding, removing and moving an offer take constant time,
 * and one of the rarest documents can be drawn at random. Pure.
 *
 *     at:  [bucket 0: one holder ...][bucket 1: two holders ...] ... [last bucket]
 *          0                         end[0]                  end[1]  ...           end[last]
 */
#ifndef P2PDI_SCHED_READY_H
#define P2PDI_SCHED_READY_H

#include <stdbool.h>
#include <stddef.h>

#define READY_BUCKETS 32
#define READY_LAST (READY_BUCKETS - 1)
#define READY_NOT ((size_t)-1)

/* An offer's position in its holder's queue. `at` is READY_NOT while the offer is not queued. */
struct ready_place {
    size_t at;
    unsigned bucket;
};

struct ready {
    /* The queued offers. The caller grows this array (ARRAY_ROOM) before ready_put, and frees it. */
    struct ready_place **at;
    size_t cap;
    size_t end[READY_BUCKETS]; /* for each bucket, the index after its last offer */
};

static inline size_t ready_count(const struct ready *r)
{
    return r->end[READY_LAST];
}
static inline bool ready_has(const struct ready_place *p)
{
    return p->at != READY_NOT;
}
/* Inserts `p` into the bucket, or moves `p` there if it is queued already. */
void ready_put(struct ready *r, struct ready_place *p, unsigned bucket);
/* Removes `p` from the queue, if it is queued. */
void ready_take(struct ready *r, struct ready_place *p);

#endif
