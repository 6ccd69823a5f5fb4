/* Keeps documents out of tunnels while a holder delivers them that spares the server's link. */
#ifndef P2PDI_SCHED_DIRECT_FIRST_H
#define P2PDI_SCHED_DIRECT_FIRST_H

#include "plan.h"

/* Decides anew which holders are preferred, if it is time. Returns when to call again, or INT64_MAX. */
int64_t direct_first_update(struct sched *s, int64_t now_us);

#endif
