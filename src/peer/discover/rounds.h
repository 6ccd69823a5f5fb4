/*
 * Runs rounds of queries. A round asks the registration server for peers, and neighbours for their
 * documents. It gives up the documents that no peer can deliver. Only the thread "seeker" calls
 * these functions.
 */
#ifndef P2PDI_DISCOVER_ROUNDS_H
#define P2PDI_DISCOVER_ROUNDS_H

#include "policy.h"

#define POLL_MIN_S 2 /* the shortest wait that a long poll asks for */

struct polls;

/* The state that one round of queries leaves for the next. */
struct rounds {
    struct queries *with;
    struct polls *polls;

    int64_t pause_us; /* the pause between rounds while no caller waits for documents */
    char version[CHANGES_VERSION_SIZE]; /* the catalog's version after the last round */
    int64_t listed_us;    /* when a round last asked the server for its list of peers */
    int64_t ttls_due_us;  /* when a dashboard needs the next whole list of peers */
    bool is_list_current; /* long polls have kept the list of peers current since the last round */
    bool rs_silent;       /* the server did not answer, and the user was told */
    int64_t lacking_us;   /* since when some document has lacked a holder; 0 if none does */
    int64_t sought_us;    /* earlier answers were not about all documents that lack a holder */
    struct policy_sync retry;
};

/* Runs one round of queries. Returns whether the next round is due at once. */
bool rounds_run(struct rounds *r);
/*
 * Looks for further holders of the few documents that are being downloaded. Asks only for those
 * documents, since whole indexes would compete with the downloads on a slow link.
 */
void rounds_find_helpers(struct rounds *r);
/* Are there too many peers for a long poll to their server? */
bool rounds_is_crowd(const struct rounds *r);
/* Sets r->ttls_due_us, as if a whole list of peers had just come. */
void rounds_plan_ttls(struct rounds *r);
/* Gets a whole list of peers with current TTLs. Returns whether peers have come or gone. */
bool rounds_renew_ttls(struct rounds *r);
/* Call this when the list of peers has changed. Sync then retries missing documents at once. */
void rounds_on_new_list(struct rounds *r);
/* While sync is on, queues all documents that other peers hold and we lack. */
void rounds_want_missing(struct rounds *r);

#endif
