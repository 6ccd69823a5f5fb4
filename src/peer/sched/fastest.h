/*
 * Keeps a download from waiting for holders that are much slower than the lead. The lead is the
 * fastest holder that has nearly all wanted documents. Pure.
 */
#ifndef P2PDI_SCHED_FASTEST_H
#define P2PDI_SCHED_FASTEST_H

#include "link.h"

/* Interval at which a slow holder is compared with the fastest holder again. */
#define FASTEST_RECHECK_US INT64_C(20000)

/*
 * Finds the lead (the fastest holder), and decides how many requests the neighbours get beside it.
 * Does nothing if it ran a moment ago. Returns whether that decision has changed.
 */
bool fastest_update(struct sched *s, int64_t now_us);

/* The lead_on_* functions update the rate meters of the holder, and of all neighbours together. */
void fastest_on_request(struct sched *s, struct request *r, int64_t now_us);
void fastest_on_wire(struct sched *s, struct sched_link *l, size_t bytes, int64_t now_us);
void fastest_on_request_end(struct sched *s, const struct request *r, int64_t now_us);

/*
 * Does the fastest holder offer the same edition, and is it so much faster that waiting for offer
 * `o` would waste time?
 */
bool fastest_outpaces(const struct sched *s, const struct offer *o);
/*
 * Should holder `h` get no further request at present, because the fastest holder may deliver the
 * same documents sooner?
 */
bool fastest_spares(const struct sched *s, const struct holder *h);
/* Does holder `h` get requests only to measure how fast the neighbours are? */
bool fastest_tries(const struct sched *s, const struct holder *h);
/* Should the request be aborted, so that the fastest holder delivers the document instead? */
bool fastest_takes_over(const struct sched *s, const struct request *r);
/* Could fastest_takes_over soon become true for this request? */
bool fastest_may_take_over(const struct sched *s, const struct request *r);
/* Should the request for this offer say `Redirect: no`, to keep it with the fastest holder? */
bool fastest_pins(const struct sched *s, const struct offer *o);

#endif
