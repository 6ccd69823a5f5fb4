/*
 * The policy of the search for holders: which peers to query, how long to wait, and when to give
 * up. Pure: the time and all other inputs are arguments.
 */
#ifndef P2PDI_DISCOVER_SEARCH_POLICY_H
#define P2PDI_DISCOVER_SEARCH_POLICY_H

#include "p2pdi/common/base/clock.h"
#include "p2pdi/peer/discover/purpose.h"

#include "neighbour.h"

#define ROUND_EVERY_US CLOCK_US_PER_S
/* The maximum size of a classroom swarm. With more neighbours, a peer tracks only some of them. */
#define CLASS_MAX 64

/* ---- one search ------------------------------------------------------------------------------ */

enum policy_step {
    POLICY_BEGIN,
    POLICY_ASK,     /* ask the long-polled neighbours and some others */
    POLICY_MORE,    /* some neighbours have not been asked yet */
    POLICY_LIST,    /* ask the server which peers have joined or left */
    POLICY_RETRY,   /* retry the failed neighbours with a longer timeout */
    POLICY_PAUSE,   /* a failed neighbour may respond soon: wait for ROUND_EVERY_US */
    POLICY_AWAIT,   /* wait for an index that another thread has requested */
    POLICY_UNHURRY, /* search again with full timeouts if a firewalled peer is needed */
    POLICY_GIVE_UP, /* no responsive peer has the missing documents */
    POLICY_END,
};

struct policy_search {
    /*
     * If true, the search is for documents without a holder, and abandons them if it finds none. If
     * false, it discovers which documents exist, for a job that requests a range or everything.
     */
    bool can_give_up;
    bool has_short_firewall_timeout; /* use a short connect timeout for firewalled peers */
    struct rfc_numbers
        probe_rfcs; /* the documents to query individually; if empty, request indexes */
    const struct addr *only_peer; /* the only peer to ask, or NULL */
    int64_t since_us;             /* responses from before this time do not count */

    enum policy_step last_step;
    bool has_retried, has_queried_servers;
};

struct policy_input {
    bool has_missing_rfcs; /* if false, the other fields are not read */
    struct neighbours_survey neighbours;
    bool
        may_failed_peer_respond; /* a failed neighbour may respond soon; read only after POLICY_LIST */
    /* An unresponsive firewalled peer may hold more. Read only after POLICY_UNHURRY. */
    bool needs_firewalled_peer;
};

/* Decides the next step, and records it in s. */
enum policy_step policy_next_step(struct policy_search *s, const struct policy_input *f);
/*
 * Returns the query for s->last_step, which must be POLICY_ASK or POLICY_RETRY. The query points
 * into *s.
 */
struct query policy_make_query(const struct policy_search *s, int64_t now_us);
/*
 * Returns the routine query for index changes, for a round in which every document has a holder.
 * `idle` is the number of idle download threads. `downloads` is true if something is wanted, or
 * sync is on.
 */
struct query policy_make_update_query(size_t idle, bool downloads, int64_t now_us);

/* ---- partners: the neighbours that this peer long-polls -------------------------------------- */

/*
 * The value of `progress` when this peer is not downloading. Otherwise `progress` is the number of
 * documents that this peer holds.
 */
#define NO_DOWNLOAD SIZE_MAX

/*
 * Sets is_partner for the neighbours that this peer should long-poll. `self` is this peer's id, or
 * 0 if it is not registered. The result does not depend on the order of the table.
 */
void policy_choose_partners(struct neighbour *table, uint32_t self, size_t progress);

/*
 * Does a neighbour with `rows` documents lag far behind this peer, which has `progress` documents?
 * Such a neighbour is slow or is not downloading, and has little to offer.
 */
bool policy_is_lagging(size_t rows, size_t progress);

/* ---- one neighbour --------------------------------------------------------------------------- */

enum index_state policy_next_index_state(enum index_state state, enum index_event event);
/* Returns the timeout for connecting to the neighbour. */
int64_t policy_connect_timeout_us(const struct neighbour *e);
/*
 * Returns the deadline for waiting for a failed neighbour, or 0 for no wait. since_us is when the
 * caller started to need the neighbour, and others_us is when any neighbour last responded.
 * is_online is true if a registration server is responding.
 */
int64_t policy_failed_peer_deadline_us(const struct neighbour *e, int64_t since_us,
                                       int64_t others_us, bool is_online);
/*
 * Returns the deadline for waiting for a tunnel to a failed neighbour, or 0 for no wait. newest_us
 * is the latest time at which another neighbour responded for the first time.
 */
int64_t policy_tunnel_deadline_us(const struct neighbour *e, int64_t since_us, int64_t newest_us);
/*
 * Returns the deadline until which a downloaded document waits for the first responses of the other
 * neighbours, which were queried at asked_us. They get three times as long as the document's holder
 * took, and at least 50 ms. heard_us is when that holder first responded, and start_us is when the
 * document was requested. Later documents do not restart the wait.
 */
int64_t policy_vote_deadline_us(int64_t asked_us, int64_t heard_us, int64_t start_us);

/* ---- between rounds -------------------------------------------------------------------------- */

/*
 * Returns the pause before the neighbours are queried again. If nothing has changed and no RFC is
 * wanted (is_quiet), the pause doubles up to a limit, which is higher if the queries only serve the
 * dashboard (only_watches).
 */
int64_t policy_round_pause_us(int64_t last_pause_us, bool is_quiet, bool only_watches);

/*
 * Exponential backoff for sync's retries of missing documents. When zeroed, a retry is due
 * immediately.
 */
struct sync_backoff {
    int64_t stored_count; /* number of stored downloads at the last check */
    int64_t retry_at_us, pause_us;
};
/*
 * Should sync retry the missing documents? If so, schedules the next retry. `stored` counts all
 * stored downloads; the backoff resets whenever it grows.
 */
bool policy_is_sync_retry_due(struct sync_backoff *r, size_t missing, int64_t stored,
                              int64_t now_us);

#endif
