/* The table of neighbours, for the files that work on it. Only they include this. */
#ifndef P2PDI_DISCOVER_NEIGHBOURS_IMPL_H
#define P2PDI_DISCOVER_NEIGHBOURS_IMPL_H

#include "p2pdi/peer/discover/neighbours.h"

#include "p2pdi/common/base/random.h"
#include "p2pdi/common/base/thread.h"

#include "neighbour.h"

/* Neighbours that the RS is asked for. Others stay if they were asked for their index. */
#define LIST_MAX 256
#define SELF_MAX 16 /* addresses of this peer that it remembers */

struct neighbours {
    struct peer_env *env;
    struct neighbours_parts with;
    atomic_bool is_fixed; /* neighbours_fix_list */

    struct lock lock;
    struct neighbour *table; /* guarded by lock, as all below */
    struct prng prng;
    uint32_t self_id;  /* at the RS; 0: none */
    size_t active;     /* listed ones */
    uint64_t too_many; /* active peers at the RS if they are more than LIST_MAX; else 0 */
    bool want_all;     /* the next PQUERY asks for all of too many */
    uint64_t lists;    /* whole lists received */
    struct addr self[SELF_MAX];
    size_t self_count;
    int64_t heard_us; /* when any neighbour last answered */
    uint64_t news;    /* neighbours_news */
    struct cond more_news;
};

struct neighbour *neighbours_find_locked(struct neighbours *n, const struct addr *a);
/* Adds it if it is not there. NULL: no memory. */
struct neighbour *neighbours_get_locked(struct neighbours *n, const struct addr *a);
/* Forgets it unless something about it is worth remembering. */
void neighbours_release_locked(struct neighbours *n, struct neighbour *e);
/* Returns how far this peer's download is, as policy.h counts that. Call it without the lock. */
size_t neighbours_progress(struct neighbours *n);
bool neighbours_is_self_locked(struct neighbours *n, const struct addr *a);

#endif
