/* Requests that take too long (late.c). Pure. */
#ifndef P2PDI_SCHED_LATE_H
#define P2PDI_SCHED_LATE_H

#include "link.h"

/* The request has just been answered: so long a document usually takes. */
void late_learn(struct sched *s, const struct link *l, const struct request *r, int64_t now_us);

#endif
