/* What this peer knows of one neighbour. Pure; the lock of the table guards it. */
#ifndef P2PDI_DISCOVER_NEIGHBOUR_H
#define P2PDI_DISCOVER_NEIGHBOUR_H

#include "p2pdi/common/base/hash.h"
#include "p2pdi/peer/discover/neighbours.h"

/* How far this peer is with the neighbour's index. policy_index_after has the steps. */
enum index_state {
    INDEX_UNKNOWN, /* it has not told what it holds since it registered */
    INDEX_ASKING,  /* a thread asks it for that */
    INDEX_KNOWN,
    INDEX_UPDATING, /* it is known, and a thread asks for news */
    INDEX_LAPSED,   /* it has left while a thread asks: the version in that answer means nothing */
    INDEX_STATES
};
enum index_event {
    INDEX_ON_ASK,
    INDEX_ON_ANSWER,
    INDEX_ON_NO_ANSWER,
    INDEX_ON_LEAVE,
    INDEX_EVENTS
};

struct neighbour {
    struct addr addr; /* key */

    /* Why it is known. */
    struct wire_peer_row row; /* what the RS says of it, if listed */
    bool listed;              /* by the RS, as active */
    bool named;               /* by the user */
    bool distrusted;          /* it sent what it had not announced: it is never used again */
    int64_t expires_us;       /* when the RS's record runs out */
    /* Only if this peer's pages may send it words: see neighbours_is_where_it_was. */
    struct addr source; /* this machine's address towards it, when it was listed */
    int64_t moved_us;   /* when that was first seen to differ; 0: it does not */
    uint64_t seen;      /* the last whole list that named it */

    /* How it is asked. */
    uint32_t lot; /* random; the lowest ones become partners */
    bool partner;
    bool polled;           /* a long poll to it is open */
    unsigned futile_polls; /* in a row: see struct claim */
    enum index_state index;
    char version[CHANGES_VERSION_SIZE]; /* of its own rows as we have them; empty: none */
    int64_t asked_us;
    int64_t first_heard_us; /* its first answer; 0: none yet */
    size_t rows;            /* that it has told in all */
    bool is_behind;         /* policy_is_behind, at its last answer */
    size_t first_rows;      /* of the first index that it sent */
    int64_t heard_us;       /* its last answer tells what it held then; 0: none came */
    enum di_err outcome;    /* of the last question that has ended; DI_OK before the first */
    bool owes_index;        /* the neighbour has failed, and has sent no index since */
    int64_t arrived_us; /* when the neighbour last answered while it was new or owed its index */
    bool is_tunnelled;  /* its last answer came through a tunnel */
    bool was_hurried;   /* its last question failed, but had too little time for a tunnel */
    bool is_awaited;    /* the user was told that it does not answer */
    bool has_untried_tunnel; /* the neighbour allowed tunnels after the last question to it began */

    UT_hash_handle hh;
};

/* May it be asked and downloaded from? Never if it is unreachable or has a low port. */
static inline bool neighbour_is_usable(const struct neighbour *e)
{
    return (e->named || (e->listed && e->row.reachable != WIRE_REACHABLE_NO)) &&
           e->addr.port >= PEER_PORT_MIN && !e->distrusted;
}

/* Does a thread ask it for its index at this moment? */
static inline bool neighbour_is_being_asked(const struct neighbour *e)
{
    return e->index != INDEX_UNKNOWN && e->index != INDEX_KNOWN;
}

static inline bool neighbour_has_told(const struct neighbour *e)
{
    return e->index == INDEX_KNOWN || e->index == INDEX_UPDATING;
}

/* Has neither the RS nor this peer reached it directly, while the RS repeats what it holds? */
static inline bool neighbour_is_firewalled(const struct neighbour *e)
{
    return e->row.is_firewalled && !e->named && (e->heard_us == 0 || e->is_tunnelled);
}

/* Did its last answer not come, or was it useless? */
static inline bool neighbour_has_failed(const struct neighbour *e)
{
    return e->outcome != DI_OK;
}

/* Has it neither told its index nor failed? */
static inline bool neighbour_is_new(const struct neighbour *e)
{
    return !neighbour_has_told(e) && !neighbour_has_failed(e);
}

/* Does the neighbour fail, while this peer does not know what the neighbour holds by now? */
static inline bool neighbour_is_silent(const struct neighbour *e)
{
    return neighbour_has_failed(e) && (!neighbour_has_told(e) || neighbour_is_firewalled(e));
}

#endif
