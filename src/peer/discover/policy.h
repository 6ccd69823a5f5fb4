/*
 * Makes the decisions of the search for holders: whom to ask, how long to wait, and when to give
 * up. Pure: the time and all facts are arguments.
 */
#ifndef P2PDI_DISCOVER_POLICY_H
#define P2PDI_DISCOVER_POLICY_H

#include "p2pdi/common/base/clock.h"
#include "p2pdi/peer/discover/purpose.h"

#include "neighbour.h"

#define ROUND_EVERY_US CLOCK_US_PER_S
/* The most neighbours in a swarm of classroom size. With more, a peer keeps track of only some. */
#define CLASS_MAX 64

/* ---- one search ------------------------------------------------------------------------------ */

enum policy_step {
    POLICY_BEGIN,
    POLICY_ASK,     /* ask the long-polled neighbours and some others */
    POLICY_MORE,    /* some neighbours have not been asked yet */
    POLICY_LIST,    /* ask the server which peers have come and gone */
    POLICY_RETRY,   /* ask the neighbours that failed again, with more time */
    POLICY_PAUSE,   /* a failed neighbour may answer soon: wait for ROUND_EVERY_US */
    POLICY_AWAIT,   /* wait for an index that another thread has asked for */
    POLICY_UNHURRY, /* search again with full timeouts if a firewalled peer is needed */
    POLICY_GIVE_UP, /* no peer that answers has the missing documents */
    POLICY_END,
};

struct policy_search {
    /*
     * If true, the search is for documents that lack a holder, and gives them up if it finds none.
     * If false, the search finds out which documents exist, for a get of a range or of all.
     */
    bool gives_up;
    bool hurries_firewalled; /* a firewalled peer gets only a moment to accept a connection */
    struct numbers few;      /* the documents to ask for one by one; if empty, ask for indexes */
    const struct addr *only; /* the only peer to ask, or NULL */
    int64_t since_us;        /* answers from before this time do not count */

    enum policy_step last;
    bool has_retried, has_listed;
};

struct policy_input {
    bool lacks; /* something is still missing; if not, the other facts are not read */
    struct neighbours_survey neighbours;
    bool may_answer; /* a failed neighbour may answer soon; read only after POLICY_LIST */
    /* A firewalled peer that has not answered may have more. Read only after POLICY_UNHURRY. */
    bool needs_firewalled;
};

/* Decides the next step, and notes it in s. */
enum policy_step policy_next(struct policy_search *s, const struct policy_input *f);
/*
 * Returns the query for the step s->last, which is POLICY_ASK or POLICY_RETRY. The query points
 * into *s.
 */
struct query policy_query(const struct policy_search *s, int64_t now_us);
/*
 * Returns the routine query for changed indexes, for a round in which no document lacks a holder.
 * `idle` is the number of idle download threads. `downloads` says that something is wanted, or that
 * sync is on.
 */
struct query policy_query_news(size_t idle, bool downloads, int64_t now_us);

/* ---- partners: the neighbours that this peer long-polls -------------------------------------- */

/*
 * The value of the parameter `progress` while this peer downloads nothing. During a download,
 * `progress` is the number of documents that this peer holds.
 */
#define NO_DOWNLOAD SIZE_MAX

/*
 * Sets `partner` in the neighbours that this peer should long-poll. `self` is this peer's id, or 0
 * if it is not registered. The result does not depend on the order of the table.
 */
void policy_choose_partners(struct neighbour *table, uint32_t self, size_t progress);

/*
 * Does a neighbour with `rows` documents lag far behind this peer, which has `progress`? Such a
 * neighbour is slow or does not download, and has little to pass on.
 */
bool policy_is_behind(size_t rows, size_t progress);

/* ---- one neighbour --------------------------------------------------------------------------- */

enum index_state policy_index_after(enum index_state state, enum index_event event);
/* Returns the timeout for connecting to the neighbour. */
int64_t policy_connect_us(const struct neighbour *e);
/*
 * Returns until when to wait for a neighbour that has failed, or 0 for not at all. since_us is when
 * the caller began to need the neighbour, and others_us is when any neighbour last answered.
 * is_online says that a registration server answers.
 */
int64_t policy_await_until_us(const struct neighbour *e, int64_t since_us, int64_t others_us,
                              bool is_online);
/*
 * Returns until when to wait for a tunnel to a neighbour that has failed, or 0 for not at all.
 * newest_us is the latest time at which another neighbour gave its first answer.
 */
int64_t policy_await_tunnel_until_us(const struct neighbour *e, int64_t since_us,
                                     int64_t newest_us);
/*
 * Returns until when a downloaded document waits for the first answers of the other neighbours,
 * which were asked at asked_us. They get three times as long as the document's holder took, and at
 * least 50 ms. heard_us is when that holder first answered, and start_us is when the document was
 * requested. A later document does not wait anew.
 */
int64_t policy_await_others_until_us(int64_t asked_us, int64_t heard_us, int64_t start_us);

/* ---- between rounds -------------------------------------------------------------------------- */

/*
 * Returns how long to pause before the neighbours are asked again what they hold. If nothing has
 * changed and no RFC is wanted (is_quiet), the pause doubles up to a limit. That limit is higher if
 * the answers only keep the dashboard up to date (only_watches).
 */
int64_t policy_pause_us(int64_t last_pause_us, bool is_quiet, bool only_watches);

/*
 * The exponential backoff by which sync retries missing documents. If zeroed, sync tries at
 * once.
 */
struct policy_sync {
    int64_t stored; /* how many downloads had been stored at the last call */
    int64_t at_us, pause_us;
};
/*
 * Should sync try again to get the missing documents? If so, schedules the try after this one.
 * `stored` counts all downloads that were stored; the backoff starts again whenever it grows.
 */
bool policy_sync_is_due(struct policy_sync *r, size_t missing, int64_t stored, int64_t now_us);

#endif
