/*
 * Runs rounds of queries. A round asks the registration server for peers, and neighbours for their
 * documents, and abandons the documents that no peer can deliver. Only the "seeker" thread calls
 * these functions.
 */
#ifndef P2PDI_DISCOVER_QUERY_ROUNDS_H
#define P2PDI_DISCOVER_QUERY_ROUNDS_H

#include "search_policy.h"

#define POLL_MIN_S 2 /* the minimum wait that a long poll requests */

struct polls;

/* State carried from one round to the next. */
struct rounds {
    struct query_context *queries;
    struct polls *polls;

    int64_t pause_us; /* the pause between rounds while no caller waits for documents */
    char catalog_version[CHANGES_VERSION_SIZE]; /* the catalog's version after the last round */
    int64_t last_list_query_us; /* when a round last asked the server for its list of peers */
    int64_t ttls_due_us;        /* when a dashboard needs the next full peer list */
    bool is_list_current; /* long polls have kept the peer list current since the last round */
    bool is_rs_silent;    /* the server did not respond, and this has been reported */
    int64_t unavailable_since_us; /* when a document first had no holder; 0 if all have one */
    /* start of the search; older responses may miss some unavailable documents */
    int64_t search_since_us;
    struct sync_backoff sync_backoff;
};

/* Runs one round of queries. Returns whether the next round is due at once. */
bool rounds_run(struct rounds *r);
/*
 * Looks for more holders of the few documents that are being downloaded. Queries only those
 * documents, since full indexes would compete with the downloads on a slow network.
 */
void rounds_find_more_holders(struct rounds *r);
/*
 * Replaces a round while all wanted documents must come from this holder. Asks only the holder, for
 * the documents that it has acquired meanwhile. Returns whether a long poll to the holder is open.
 */
bool rounds_follow_holder(struct rounds *r, const struct addr *holder);
/* Is the swarm too large for its peers to long-poll the server? */
bool rounds_is_large_swarm(const struct rounds *r);
/* Sets r->ttls_due_us, as if a full peer list had just arrived. */
void rounds_schedule_ttl_refresh(struct rounds *r);
/* Fetches a full peer list with current TTLs. Returns whether peers have joined or left. */
bool rounds_renew_ttls(struct rounds *r);
/* Call this when the list of peers has changed. Sync then retries missing documents at once. */
void rounds_on_new_list(struct rounds *r);
/* While sync is on, queues all missing documents that other peers hold. */
void rounds_queue_missing(struct rounds *r);

#endif
