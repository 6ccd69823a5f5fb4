/*
 * The RS's registry: one record for each peer of the last 30 days (PROTOCOL.md, "Peer to RS"). It
 * has no clock, randomness, I/O or lock: the caller serialises, and visitors must not call back.
 * Monotonic time, in whole seconds, decides about TTLs. Wall-clock time is shown, stored and
 * counted in the 30-day window.
 *
 * At most one record is active at an address, since only one server can listen on a port. If a peer
 * that lost its cookie registers again, its old record becomes inactive.
 */
#ifndef P2PDI_INDEX_PEER_INDEX_H
#define P2PDI_INDEX_PEER_INDEX_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/sha256.h"
#include "p2pdi/common/index/changes.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PEER_TTL_S 7200
#define PEER_WINDOW_S (INT64_C(30) * 24 * 3600)
#define PEER_NAME_SIZE 64
#define PEER_VERSION_SIZE 32
#define PEER_STAMPS_MAX 256 /* the most stamps in a stored record; we keep one for each day */

struct peer_index;

/* A time, and how many registrations are counted at it. */
struct peer_stamp {
    int64_t at_s;
    uint32_t count;
};

/* A copy of a peer's record, for callers. */
struct peer_record {
    uint32_t peer;        /* public id, from 1, stable for a cookie */
    struct sha256 cookie; /* digest of the cookie's decimal text; never shown */
    struct addr addr;     /* the host that the registration came from, and the announced port */
    bool active;
    bool dead;              /* still registered, but the peer has ended without LEAVE */
    bool reachable;         /* the RS could connect to that address. Not stored */
    bool was_reached;       /* like `reachable`, but it survives a restart of the RS */
    bool on_all_interfaces; /* the peer listens on all addresses of the RS's machine. Not stored */
    uint32_t ttl_s;         /* remaining seconds, 1 to 7200; 0 if inactive */
    int64_t expires_us;     /* monotonic; only while active */
    uint32_t registrations; /* in the last 30 days */
    int64_t last_registered_s; /* wall clock */
    int64_t ends_s; /* wall clock: when the peer left or expires; only the store sets it */
    char name[PEER_NAME_SIZE]; /* Host as sent, cleaned: display only */
    char os[PEER_NAME_SIZE];
    char version[PEER_VERSION_SIZE]; /* the peer's program version; empty: unknown. Not stored */
    /*
     * The RFCs that the peer says it holds. At most one is not NULL (peer_index_set_holds). Valid
     * until the index changes.
     */
    char *holds, *holds_on_request;
    uint64_t tunnel_tag; /* set with rtt_us by peer_index_set_tunnel; 0: no tunnels. Not stored */
    uint32_t rtt_us;
};

/*
 * Makes an empty registry. run: a random number that marks the versions of this process. Beyond
 * records_max, a new record displaces the one that has been inactive longest, or gets DI_LIMIT if
 * all are active.
 */
enum di_err peer_index_new(uint64_t run, size_t records_max, struct peer_index **out) DI_MUST_CHECK;
void peer_index_free(struct peer_index *ix);

/*
 * Restores a record from the store before the first query; copies. It is active for another ttl_s
 * (at most 7200; 0: inactive; expires_us is ignored), unless a record with a later registration is
 * active at that address. Restore in ascending order of peer, which is that of PEER_WALK_ALL.
 * DI_EXISTS (that cookie), DI_INVALID (no peer id), DI_LIMIT (full of active ones; the peer id
 * stays reserved), DI_NOMEM.
 */
enum di_err peer_index_restore(struct peer_index *ix, const struct peer_record *from,
                               const struct peer_stamp *stamps, size_t count, int64_t now_us)
    DI_MUST_CHECK;

/* The record of that cookie. DI_NOT_FOUND. */
enum di_err peer_index_find(struct peer_index *ix, const struct sha256 *cookie, int64_t now_us,
                            int64_t wall_s, struct peer_record *out) DI_MUST_CHECK;
/*
 * The active record at that address. Registering there with another cookie makes it inactive.
 * DI_NOT_FOUND.
 */
enum di_err peer_index_find_addr(struct peer_index *ix, const struct addr *addr, int64_t now_us,
                                 int64_t wall_s, struct peer_record *out) DI_MUST_CHECK;
/* REGISTER: makes or revives a record, TTL 7200, one more registration. DI_LIMIT, DI_NOMEM: nothing
 * happened. */
enum di_err peer_index_register(struct peer_index *ix, const struct sha256 *cookie,
                                const struct addr *addr, const char *name, const char *os,
                                int64_t now_us, int64_t wall_s, struct peer_record *out)
    DI_MUST_CHECK;
/*
 * Notes which version of the program that peer runs. That causes no delta. If there are many
 * different versions, some stay unknown.
 */
void peer_index_set_version(struct peer_index *ix, const struct sha256 *cookie,
                            const char *version);
/*
 * Notes whether others can connect to that peer, if it is active at that address. It is forgotten when
 * the peer registers at another one.
 */
void peer_index_set_reachable(struct peer_index *ix, const struct sha256 *cookie,
                              const struct addr *addr, bool reachable, bool on_all_interfaces);
/*
 * Keeps the list of RFCs that an active peer says it holds, until that peer registers or leaves.
 * `holds` is from a firewalled peer: a new value appears in deltas, and is dropped when the RS
 * reaches the peer. `on_request` is from a reachable peer, and causes no delta. Each kind has its
 * own memory limit, beyond which nothing is kept.
 */
void peer_index_set_holds(struct peer_index *ix, const struct sha256 *cookie, struct slice holds,
                          struct slice on_request);
/*
 * Notes that an active peer serves through tunnels, and its round trip. tag 0: it does not serve
 * that way. A new tag appears in deltas.
 */
void peer_index_set_tunnel(struct peer_index *ix, const struct sha256 *cookie, uint64_t tag,
                           uint32_t rtt_us);
/* Finds the record with that peer id, if the peer serves through tunnels. DI_NOT_FOUND. */
enum di_err peer_index_find_tunnel(struct peer_index *ix, uint32_t peer, int64_t now_us,
                                   int64_t wall_s, struct peer_record *out) DI_MUST_CHECK;
/* Marks that peer as dead, until it registers or renews. Deltas show both events. */
void peer_index_set_dead(struct peer_index *ix, const struct sha256 *cookie);
/* The cookie of the last record that was dropped to make room, told once. false: none since. */
bool peer_index_dropped(struct peer_index *ix, struct sha256 *cookie);
/* LEAVE: inactive now. DI_NOT_FOUND (no such cookie); leaving twice is fine. */
enum di_err peer_index_leave(struct peer_index *ix, const struct sha256 *cookie, int64_t now_us,
                             int64_t wall_s, struct peer_record *out) DI_MUST_CHECK;
/*
 * Resets an active record's TTL to 7200, for KEEP-ALIVE or a PQUERY with a cookie. The new TTL
 * causes no delta. DI_NOT_FOUND (no such cookie), DI_CLOSED (inactive; *out is filled).
 */
enum di_err peer_index_renew(struct peer_index *ix, const struct sha256 *cookie, int64_t now_us,
                             int64_t wall_s, struct peer_record *out) DI_MUST_CHECK;
/*
 * Deactivates at most 10,000 records that have run out. Call it before queries: until then such a
 * record is shown inactive, but counts in peer_index_active and is in no delta. expired (may be
 * NULL) sees each one.
 */
void peer_index_expire(struct peer_index *ix, int64_t now_us, int64_t wall_s,
                       void (*expired)(void *arg, const struct peer_record *r), void *arg);
/*
 * Deletes the records that have been inactive for PEER_WINDOW_S, if may_go agrees. is_newest: that record
 * has the highest id so far. Returns how many it has deleted.
 */
size_t peer_index_delete_old(struct peer_index *ix, int64_t wall_s,
                             bool (*may_go)(void *arg, const struct sha256 *cookie, bool is_newest),
                             void *arg);

size_t peer_index_active(const struct peer_index *ix);
size_t peer_index_known(const struct peer_index *ix);
void peer_index_version(const struct peer_index *ix, char out[CHANGES_VERSION_SIZE]);
/* Copies when the record registered, oldest first, for the store; returns how many stamps. */
size_t peer_index_stamps(struct peer_index *ix, const struct sha256 *cookie,
                         struct peer_stamp out[PEER_STAMPS_MAX]);

/* ALL: in ascending order of peer; ACTIVE: in no order; INACTIVE: in descending order. */
enum peer_walk { PEER_WALK_ACTIVE, PEER_WALK_INACTIVE, PEER_WALK_ALL };
/* Calls visit for records until it returns false. */
void peer_index_walk(struct peer_index *ix, enum peer_walk which, int64_t now_us, int64_t wall_s,
                     bool (*visit)(void *arg, const struct peer_record *r), void *arg);
/*
 * Visits the records that changed after `version`, in the order of their last change; departed ones
 * have active false. false: the version is unknown, or a whole answer would be shorter.
 */
bool peer_index_walk_since(struct peer_index *ix, struct slice version, int64_t now_us,
                           int64_t wall_s, bool (*visit)(void *arg, const struct peer_record *r),
                           void *arg);
/*
 * Visits a fair random sample, chosen by seed, of at most n active records other than `but` (a peer
 * id; 0: none). Dead peers are included only if there are too few live ones.
 */
void peer_index_sample(struct peer_index *ix, size_t n, uint32_t but, uint64_t seed, int64_t now_us,
                       int64_t wall_s, bool (*visit)(void *arg, const struct peer_record *r),
                       void *arg);

#endif
