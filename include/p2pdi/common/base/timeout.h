/*
 * How long to wait for other machines. That depends on what is at stake, and on the round trip, which
 * is the time that connecting took. Any thread.
 *
 * Silence counts only after a second chance. TCP repeats a lost packet after 200 ms and a round trip,
 * but the first one of a connection only after a second. So a second attempt to connect begins after
 * TIMEOUT_RETRY_US, and each wait that decides an answer outlasts one of these repetitions.
 */
#ifndef P2PDI_BASE_TIMEOUT_H
#define P2PDI_BASE_TIMEOUT_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/thread.h"

#include <stdint.h>

#define TIMEOUT_RETRY_US INT64_C(200000)
#define TIMEOUT_FALLBACK_US (2 * TIMEOUT_RETRY_US) /* for peers, after their server was silent */
#define TIMEOUT_SILENCE_US INT64_C(500000)         /* for a machine that has nothing to work out */
#define TIMEOUT_CONNECT_US INT64_C(800000)         /* is enough for a round trip of 600 ms */
#define TIMEOUT_PROMPT_US INT64_C(1000000)         /* most answers have begun by then */
#define TIMEOUT_UNREACHED_US INT64_C(1800000) /* to accept, if no server has reached that peer */
#define TIMEOUT_LOOK_US INT64_C(20000) /* a timeout changes while one waits: ask again so often */

/* What is lost if a machine is not heard. A later one never waits shorter. */
enum stake {
    STAKE_NOTHING, /* the answer is whole, or the machine is heard later */
    STAKE_MORE,    /* others have answered the same question; it may know more */
    STAKE_HINT,    /* a remark beside the answer */
    STAKE_ANSWER,  /* a part of the answer, for which it has to work */
    STAKE_VERDICT  /* an all-clear would be wrong, or a flawed copy would stay */
};

#define RTT_FAR_US INT64_C(10000) /* from this round trip on, saving round trips pays */

/* What connecting has shown about one machine, or about several. Zeroed: nothing. */
struct rtt {
    _Atomic(int64_t) rtt_us;      /* the longest round trip of late, */
    _Atomic(int64_t) measured_us; /* and when that was */
    _Atomic(unsigned) connecting; /* attempts that are under way */
    _Atomic(bool) has_accepted;   /* the last one that ended */
};

/* Notes a round trip that is known beforehand. */
void rtt_note(struct rtt *d, int64_t rtt_us);
/* Notes that an attempt to connect begins. */
void rtt_begin(struct rtt *d);
/* Notes how it has ended. Returns what a request on that connection adds to its deadline. */
int64_t rtt_end(struct rtt *d, int64_t took_us, enum di_err outcome);

/* Returns what one request to the farthest of these machines adds to its deadline. */
int64_t timeout_extra_us(const struct rtt *d);
/* Returns the microseconds that they get for a question of a few requests. NULL: they are near. */
int64_t timeout_for(const struct rtt *d, enum stake stake);
/* Waits for a signal, but at most TIMEOUT_LOOK_US. Returns false at once if until_us has passed. */
bool timeout_wait(struct cond *changed, struct lock *held, int64_t until_us);

#endif
