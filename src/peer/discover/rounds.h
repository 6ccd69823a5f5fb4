/*
 * Rounds: each asks the RS for peers, and neighbours for what they hold. What no peer can deliver
 * is given up. Used by one thread, the seeker.
 */
#ifndef P2PDI_DISCOVER_ROUNDS_H
#define P2PDI_DISCOVER_ROUNDS_H

#include "policy.h"

#define POLL_MIN_S 2 /* long polls wait at least that long */

struct polls;

/* What earlier rounds have shown. */
struct rounds {
    struct queries *with;
    struct polls *polls;

    int64_t pause_us;                   /* until the next round while no call waits for documents */
    char version[CHANGES_VERSION_SIZE]; /* of the catalog after the last one */
    int64_t listed_us;                  /* when the RS was asked for its list */
    int64_t whole_us;                   /* when rounds_renew_ttls last asked it */
    bool is_polled;     /* long polls have kept that list up to date since the last round */
    bool rs_silent;     /* it did not answer, which was reported */
    int64_t lacking_us; /* since when a document has lacked a holder; 0: none does */
    struct policy_sync retry;
};

/* Runs one round. Returns whether the next one is due at once. */
bool rounds_run(struct rounds *r);
/*
 * Few documents are wanted, and all are on their way. Looks for more holders, which may help, but
 * asks nobody for an index: that would only take its share of a slow line.
 */
void rounds_find_helpers(struct rounds *r);
/* Gets a whole list from the RS. Have peers come or gone? */
bool rounds_renew_ttls(struct rounds *r);
/* The RS's list has changed: what could not be had is tried again at once. */
void rounds_on_new_list(struct rounds *r);
/* While sync is on, it wants all documents that are known of and not here. */
void rounds_want_missing(struct rounds *r);

#endif
