/*
 * How long to wait for other machines. That depends on what is at stake, and on the round trip, which
 * is the time that connecting took. Any thread.
 */
#ifndef P2PDI_BASE_TIMEOUT_H
#define P2PDI_BASE_TIMEOUT_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/thread.h"

#include <stdint.h>

#define TIMEOUT_LOOK_US INT64_C(20000) /* a timeout changes while one waits: ask again so often */

/* What is lost if a machine is not heard. A later one never waits shorter. */
enum stake {
    STAKE_NOTHING, /* the answer is whole, or the machine is heard later */
    STAKE_MORE,    /* others have answered the same question; it may know more */
    STAKE_HINT,    /* a remark beside the answer */
    STAKE_ANSWER,  /* a part of the answer, for which it has to work */
    STAKE_VERDICT  /* an all-clear would be wrong, or a flawed copy would stay */
};

/* What connecting has shown about one machine, or about several. Zeroed: nothing. */
struct distance {
    _Atomic(int64_t) trip_us;     /* the longest round trip of late, */
    _Atomic(int64_t) measured_us; /* and when that was */
    _Atomic(unsigned) connecting; /* attempts that are under way */
    _Atomic(bool) has_accepted;   /* the last one that ended */
};

/* Notes that an attempt to connect begins. Returns the time, for distance_end. */
int64_t distance_begin(struct distance *d);
/* Notes how it has ended. Returns what a request on that connection adds to its deadline. */
int64_t distance_end(struct distance *d, int64_t began_us, enum di_err outcome);

/* Returns what one request to the farthest of these machines adds to its deadline. */
int64_t timeout_extra_us(const struct distance *d);
/* Returns the microseconds that they get for a question of a few requests. NULL: they are near. */
int64_t timeout_for(const struct distance *d, enum stake stake);
/* Waits for a signal, but at most TIMEOUT_LOOK_US. Returns false at once if until_us has passed. */
bool timeout_wait(struct cond *changed, struct lock *held, int64_t until_us);

#endif
