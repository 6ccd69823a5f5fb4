/* Learns how long requests usually take, so that sched_is_late can find stragglers. Pure. */
#ifndef P2PDI_SCHED_STRAGGLER_H
#define P2PDI_SCHED_STRAGGLER_H

#include "link.h"

/* Adds a request that has just been answered to the average of how long documents take. */
void straggler_learn(struct sched *s, const struct sched_link *l, const struct request *r,
                     int64_t now_us);

#endif
