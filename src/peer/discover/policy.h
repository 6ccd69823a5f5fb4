/*
 * The decisions of the search for holders: whom to ask now, how long to wait, when to give up. It has
 * no I/O, clock or locks. The time and all facts are arguments.
 */
#ifndef P2PDI_DISCOVER_POLICY_H
#define P2PDI_DISCOVER_POLICY_H

#include "p2pdi/common/base/clock.h"
#include "p2pdi/peer/discover/query.h"

#include "neighbour.h"

#define ROUND_EVERY_US CLOCK_US_PER_S
#define CLASS_MAX 64 /* neighbours; with more, a peer keeps track of only some */

/* ---- one search ------------------------------------------------------------------------------ */

enum policy_step {
    POLICY_BEGIN,
    POLICY_ASK,     /* ask the partners and some others */
    POLICY_MORE,    /* others are left to ask */
    POLICY_LIST,    /* ask the RS who has come and gone */
    POLICY_RETRY,   /* ask those that failed again, and give them more time */
    POLICY_PAUSE,   /* one of them may answer soon: wait for ROUND_EVERY_US */
    POLICY_AWAIT,   /* wait for an index that another thread has asked for */
    POLICY_GIVE_UP, /* nobody who answers has what is missing */
    POLICY_END,
};

struct policy_search {
    /*
     * It looks for documents that lack a holder, and gives them up in the end. Otherwise it finds out
     * which documents a get of a range or of all means.
     */
    bool gives_up;
    struct numbers few;      /* the documents, if it asks for them one by one; else for indexes */
    const struct addr *only; /* it asks no other; may be NULL */
    int64_t since_us;        /* older answers do not count */

    enum policy_step last;
    bool has_retried, has_listed;
};

struct policy_facts {
    bool lacks; /* something is still missing; if not, the other facts are not read */
    struct neighbours_survey neighbours;
    bool may_answer; /* neighbours_may_answer; is read only after POLICY_LIST */
};

/* Decides the next step, and notes it in s. */
enum policy_step policy_next(struct policy_search *s, const struct policy_facts *f);
/* The question for s->last, which is POLICY_ASK or POLICY_RETRY. It points into s. */
struct query policy_query(const struct policy_search *s, int64_t now_us);
/*
 * The question of a round in which nothing lacks a holder. idle: threads that have no work.
 * downloads: something is wanted, or sync is on.
 */
struct query policy_query_news(size_t idle, bool downloads, int64_t now_us);

/* ---- partners -------------------------------------------------------------------------------- */

/* This peer's progress is the number of documents that it holds while it downloads, and else this. */
#define NO_DOWNLOAD SIZE_MAX

/*
 * Marks the partners in a table of neighbours. self: this peer's id; 0 if it is not registered. The
 * result does not depend on the order in which the neighbours came.
 */
void policy_choose_partners(struct neighbour *table, uint32_t self, size_t progress);

/* Has a neighbour with so many documents too few to pass on? It may be slow, or not download at all. */
bool policy_is_behind(size_t rows, size_t progress);

/* ---- one neighbour --------------------------------------------------------------------------- */

enum index_state policy_index_after(enum index_state state, enum index_event event);
/* How long a connection to it may take. */
int64_t policy_connect_us(const struct neighbour *e);
/*
 * Until when it is waited for after it failed; 0: not at all. since_us: when the caller began to need
 * it. others_us: when any neighbour last answered. is_online: an RS answers.
 */
int64_t policy_await_until_us(const struct neighbour *e, int64_t since_us, int64_t others_us,
                              bool is_online);
/* The same for a tunnel to it. newest_us: when another neighbour last answered for the first time. */
int64_t policy_await_tunnel_until_us(const struct neighbour *e, int64_t since_us,
                                     int64_t newest_us);
/*
 * Until when a document waits for the first answers of other neighbours, which were asked at asked_us.
 * They get three times as long as its holder took, and at least 50 ms. heard_us: that holder's first
 * answer. start_us: the request for the document. A later document does not wait anew.
 */
int64_t policy_await_others_until_us(int64_t asked_us, int64_t heard_us, int64_t start_us);

/* ---- between rounds -------------------------------------------------------------------------- */

/* The pause after a round. is_quiet: nothing has changed or is wanted. only_watches: the user. */
int64_t policy_pause_us(int64_t last_pause_us, bool is_quiet, bool only_watches);

/* How sync tries again to get what could not be had. Zeroed: it tries at once. */
struct policy_sync {
    size_t missing; /* documents that others have and this peer does not */
    int64_t at_us, pause_us;
};
/* Is it time to try again? If so, it sets the next time. */
bool policy_sync_is_due(struct policy_sync *r, size_t missing, int64_t now_us);

#endif
