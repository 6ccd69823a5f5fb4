/*
 * Keeps a download from waiting for holders that are much slower than the lead. The lead is the
 * fastest holder that has nearly all wanted documents. Pure.
 */
#ifndef P2PDI_SCHED_LEAD_HOLDER_H
#define P2PDI_SCHED_LEAD_HOLDER_H

#include "connection.h"

/* Interval for re-comparing a slow holder with the lead. */
#define LEAD_RECHECK_US INT64_C(20000)

/*
 * Finds the lead (the fastest holder), and decides how many requests the neighbours may get. Does
 * nothing if it ran very recently. Returns true if the decision has changed.
 */
bool lead_update(struct sched *s, int64_t now_us);

/* The lead_on_* functions update the holder's rate meter and the neighbours' combined meter. */
void lead_on_request(struct sched *s, struct request *r, int64_t now_us);
void lead_on_wire_bytes(struct sched *s, struct sched_conn *l, size_t bytes, int64_t now_us);
void lead_on_request_end(struct sched *s, const struct request *r, int64_t now_us);

/*
 * Does the fastest holder offer the same edition, and is it so much faster that waiting for offer
 * `o` would waste time?
 */
bool lead_outpaces_offer(const struct sched *s, const struct offer *o);
/* Should holder `h` be skipped for now, because the lead may deliver the same documents sooner? */
bool lead_should_skip_holder(const struct sched *s, const struct holder *h);
/* Is holder `h` only being used to probe the neighbours' rate? */
bool lead_is_probing_holder(const struct sched *s, const struct holder *h);
/* Should the request be aborted, so that the fastest holder delivers the document instead? */
bool lead_should_take_over(const struct sched *s, const struct request *r);
/* Could lead_should_take_over soon become true for this request? */
bool lead_may_take_over(const struct sched *s, const struct request *r);
/* Should the request for this offer include `Redirect: no`, to keep it with the fastest holder? */
bool lead_should_forbid_redirect(const struct sched *s, const struct offer *o);

#endif
