/* Learns how long requests usually take, so that sched_conn_is_too_slow can find stragglers. Pure. */
#ifndef P2PDI_SCHED_STRAGGLER_H
#define P2PDI_SCHED_STRAGGLER_H

#include "connection.h"

/* Adds a completed request to the moving average of transfer times. */
void straggler_add_sample(struct sched *s, const struct sched_conn *l, const struct request *r,
                          int64_t now_us);

#endif
