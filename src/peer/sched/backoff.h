/*
 * What a holder's failures lead to: a pause before the next try, longer each time, and in the end
 * none. Pure.
 */
#ifndef P2PDI_SCHED_BACKOFF_H
#define P2PDI_SCHED_BACKOFF_H

#include "plan.h"

/* Failures in a row without progress, until a holder or one of its documents is given up. */
#define FAILURES_MAX 4

/*
 * May the network be gone, and not the holder? It was there a short time ago, and did not refuse
 * the connection. It is tried about every second then, and not given up.
 */
bool backoff_is_outage(const struct holder *h, enum sched_why why, int64_t now_us);
/* A connection was of no use. Several that break during one pause count once. */
void backoff_connection(struct sched *s, struct holder *h, enum sched_why why, unsigned weight,
                        int64_t now_us);
/* It is too busy to answer for so long. */
void backoff_busy(struct sched *s, struct holder *h, int64_t retry_after_us, int64_t now_us);
/* It serves others first for at most so long, which is only a failure if it never ends. */
void backoff_redirect(struct sched *s, struct holder *h, int64_t retry_after_us, int64_t now_us);
/* It is slow, not broken: others are asked first for a while. */
void backoff_slow(struct sched *s, struct holder *h, int64_t now_us);
/* It sent wrong content: it is asked for nothing again. */
void backoff_shun(struct sched *s, struct holder *h);
/* It delivered, or is forgiven: it has a clean record. */
void backoff_forget(struct holder *h);

#endif
