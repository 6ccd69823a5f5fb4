/* Defines the table of neighbours. Only the files that implement neighbours.h include this. */
#ifndef P2PDI_DISCOVER_NEIGHBOURS_IMPL_H
#define P2PDI_DISCOVER_NEIGHBOURS_IMPL_H

#include "p2pdi/peer/discover/neighbours.h"

#include "p2pdi/common/base/random.h"
#include "p2pdi/common/base/thread.h"

#include "neighbour.h"

#define SELF_ADDRS_MAX 16 /* maximum number of local addresses that this peer remembers */

struct neighbours {
    struct peer_env *env;
    struct neighbours_deps deps;
    atomic_bool is_list_fixed; /* set by neighbours_set_fixed_list; no server is queried */

    /*
     * Serialises neighbours_publish_ids, so that an older list of ids cannot overwrite a newer one
     * in the downloads. Acquired before the modules' own locks.
     */
    struct lock notify_lock;

    struct lock lock; /* guards the fields below */
    struct neighbour *table;
    struct prng prng;
    uint32_t self_id;          /* this peer's id at the registration server, or 0 */
    size_t active_count;       /* how many neighbours the servers list as active */
    uint64_t large_swarm_size; /* the number of active peers if it exceeds PEER_SAMPLE_MAX, or 0 */
    bool is_list_partial;      /* a server has not responded yet, and the list is not a sample */
    bool wants_full_list;      /* the next PQUERY asks for all peers, not for a sample */
    uint64_t list_seq;         /* sequence number of the last peer list applied */
    struct addr self_addrs[SELF_ADDRS_MAX];
    size_t self_count;
    int64_t last_response_at_us; /* when any neighbour last responded */
    uint64_t event_count;        /* counts the events that wake neighbours_wait_event */
    struct cond event_cond;
    struct cond request_ended; /* signalled when a request for an index has ended */
};

struct neighbour *neighbours_find_locked(struct neighbours *n, const struct addr *a);
/* Finds or adds the neighbour with this address. Returns NULL if memory runs out. */
struct neighbour *neighbours_get_or_add_locked(struct neighbours *n, const struct addr *a);
/* Removes the neighbour, unless it is listed, was named by the user, or is being queried. */
void neighbours_remove_if_unused_locked(struct neighbours *n, struct neighbour *e);
/*
 * Returns the number of documents held if this peer is downloading, or else NO_DOWNLOAD. Must be
 * called without the lock.
 */
size_t neighbours_own_download_progress(struct neighbours *n);
bool neighbours_is_self_locked(struct neighbours *n, const struct addr *a);

#endif
