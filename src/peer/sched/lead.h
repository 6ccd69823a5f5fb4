/* Keeps a download from waiting for holders that are much slower than its best one. Pure. */
#ifndef P2PDI_SCHED_LEAD_H
#define P2PDI_SCHED_LEAD_H

#include "link.h"

#define LEAD_LOOK_US                                                                               \
    INT64_C(20000) /* so often a caller asks again whether the lead spares or takes over */

/* Finds the lead and judges the neighbours, if it is time. Returns whether the verdict has changed. */
bool lead_update(struct sched *s, int64_t now_us);

/* These three feed the meters. */
void lead_on_request(struct sched *s, struct request *r, int64_t now_us);
void lead_on_wire(struct sched *s, struct link *l, size_t bytes, int64_t now_us);
void lead_on_request_end(struct sched *s, const struct request *r, int64_t now_us);

/* Does the lead offer the same, and is it so much faster that waiting for that offer is a waste? */
bool lead_outpaces(const struct sched *s, const struct offer *o);
/* Does that holder get no further request at present, because the lead may be faster? */
bool lead_spares(const struct sched *s, const struct holder *h, int64_t now_us);
/* Is that holder asked only to learn the neighbours' rate? */
bool lead_tries(const struct sched *s, const struct holder *h);
/* Should that request be broken off, so that the lead brings the document? */
bool lead_takes_over(const struct sched *s, const struct request *r);
/* Could that soon be so? */
bool lead_may_take_over(const struct sched *s, const struct request *r);
/* Is that offer asked for with `Redirect: no`? */
bool lead_pins(const struct sched *s, const struct offer *o);

#endif
