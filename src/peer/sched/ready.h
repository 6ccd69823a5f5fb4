/*
 * What a holder can be asked for now: its offers in one array, sorted into buckets by how rare the
 * document is. Adding, taking and moving to a neighbouring bucket cost the same however many there
 * are, and any of the rarest can be drawn at random.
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

/* Embedded in each offer; at READY_NOT at the start. */
struct ready_place {
    size_t at;
    unsigned bucket;
};

struct ready {
    struct ready_place **at; /* the owner keeps room for all (ARRAY_ROOM), and frees it */
    size_t cap;
    size_t end[READY_BUCKETS];
};

static inline size_t ready_count(const struct ready *r)
{
    return r->end[READY_LAST];
}
static inline bool ready_has(const struct ready_place *p)
{
    return p->at != READY_NOT;
}
/* Puts p into that bucket, or moves it there. */
void ready_put(struct ready *r, struct ready_place *p, unsigned bucket);
/* Takes p out if it is in. */
void ready_take(struct ready *r, struct ready_place *p);

#endif
