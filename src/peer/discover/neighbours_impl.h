/* Defines the table of neighbours. Only the files that implement neighbours.h include this. */
#ifndef P2PDI_DISCOVER_NEIGHBOURS_IMPL_H
#define P2PDI_DISCOVER_NEIGHBOURS_IMPL_H

#include "p2pdi/peer/discover/neighbours.h"

#include "p2pdi/common/base/random.h"
#include "p2pdi/common/base/thread.h"

#include "neighbour.h"

#define SELF_MAX 16 /* the most addresses of its own that this peer remembers */

struct neighbours {
    struct peer_env *env;
    struct neighbours_parts with;
    atomic_bool is_fixed; /* neighbours_fix_list has set the list, so no server is asked */

    /*
     * Serialises neighbours_tell_ids, so that an older list of ids cannot overwrite a newer list in
     * the downloads. Taken before the lock of each module.
     */
    struct lock telling;

    struct lock lock; /* guards all below */
    struct neighbour *table;
    struct prng prng;
    uint32_t self_id;  /* this peer's id at the registration server, or 0 */
    size_t active;     /* how many neighbours the servers list as active */
    uint64_t too_many; /* the number of active peers if it exceeds PEER_SAMPLE_MAX, or 0 */
    bool is_partial;   /* the list is no sample, but one of several servers has not answered yet */
    bool want_all;     /* the next PQUERY asks for all peers, not for a sample */
    uint64_t lists;    /* sequence number of the last list of peers that was applied */
    struct addr self[SELF_MAX];
    size_t self_count;
    int64_t heard_us; /* when any neighbour last answered */
    uint64_t news;    /* counts the events that wake neighbours_wait_event */
    struct cond more_news;
    struct cond unclaimed; /* signalled when a request for an index has ended */
};

struct neighbour *neighbours_find_locked(struct neighbours *n, const struct addr *a);
/* Finds or adds the neighbour with this address. Returns NULL if memory runs out. */
struct neighbour *neighbours_get_locked(struct neighbours *n, const struct addr *a);
/* Removes the neighbour from the table, unless something about it is worth remembering. */
void neighbours_release_locked(struct neighbours *n, struct neighbour *e);
/*
 * Returns how many documents this peer holds while it downloads, or else NO_DOWNLOAD. Call this
 * without the lock.
 */
size_t neighbours_progress(struct neighbours *n);
bool neighbours_is_self_locked(struct neighbours *n, const struct addr *a);

#endif
