/*
 * What the registry consists of, for peer_index.c (what peers ask for) and peer_index_look.c
 * (reading). There may be a million records of 136 bytes each, beside strings, tables and arrays.
 */
#ifndef P2PDI_INDEX_PEER_RECORD_H
#define P2PDI_INDEX_PEER_RECORD_H

#include "p2pdi/common/base/hash.h"
#include "p2pdi/common/index/peer_index.h"

#include "day_counts.h"
#include "expiry.h"
#include "hash_set.h"

#define INACTIVE UINT32_MAX
#define VERSIONS_MAX 64

/* Which field of KEEP-ALIVE has told what a peer holds? */
enum holds_kind { HOLDS_NONE, HOLDS_FIREWALLED, HOLDS_ON_REQUEST, HOLDS_KINDS };

struct record {
    /* What the tables read comes first, in as few cache lines as possible. */
    struct sha256 cookie;
    struct addr addr;
    uint8_t version; /* in ix->versions */
    bool is_reachable : 1;
    bool is_on_all_interfaces : 1;
    bool is_dead : 1;
    bool was_reached : 1;
    unsigned holds_kind : 2; /* enum holds_kind */
    uint32_t peer;
    uint32_t active_at; /* in ix->active; INACTIVE */
    uint32_t all_at;    /* in ix->all */
    union {
        struct expiry_node expiry; /* while active */
        struct {
            struct record *older,
                *newer;      /* while inactive: those that became so before and after */
            int64_t since_s; /* wall clock */
        } idle;
    };
    struct change change;
    char *names; /* Host, NUL, OS, NUL; and Holds, NUL unless HOLDS_NONE */
    struct day_counts stamps;
};
_Static_assert(sizeof(struct record) <= 136, "a record has grown");

/* An active peer that serves through tunnels. */
struct giver {
    uint32_t peer, rtt_us;
    uint64_t tag;
    struct record *record;
    UT_hash_handle hh;
};

struct peer_index {
    struct giver *givers; /* by peer */
    struct hash_set by_cookie;
    struct hash_set by_addr; /* active ones only */
    struct record **active;
    size_t active_count, active_cap;
    struct record **all; /* ascending by peer; NULL where one was dropped */
    size_t all_count, all_cap;
    struct record *idle;            /* those that are not active, the longest first */
    struct record *oldest_departed; /* in the idle list; this and newer ones may be in a delta */
    size_t departed_count;
    struct expiry expiry;
    struct changes changes;
    size_t records_max;
    size_t holds_bytes[HOLDS_KINDS]; /* of all records */
    uint32_t peer_last;
    char versions[VERSIONS_MAX][PEER_VERSION_SIZE]; /* the first one is empty: unknown */
    size_t version_count;
    bool has_dropped; /* peer_index_dropped has not told of it */
    struct sha256 dropped;
};

/* NULL: that peer is none. */
struct giver *peer_index_giver(const struct peer_index *ix, uint32_t peer);
/* Returns where its Holds is, or would be. */
char *peer_record_holds(const struct record *r);
/* Is its registration still valid? */
bool peer_record_is_active(const struct record *r, int64_t now_us);
/* DI_NOT_FOUND: r is NULL. */
enum di_err peer_record_copy(const struct peer_index *ix, const struct record *r, int64_t now_us,
                             int64_t wall_s, struct peer_record *out);

#endif
