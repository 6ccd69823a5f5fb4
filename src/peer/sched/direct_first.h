/* Prefers direct holders to tunnels, which use the registration server's bandwidth. Pure. */
#ifndef P2PDI_SCHED_DIRECT_FIRST_H
#define P2PDI_SCHED_DIRECT_FIRST_H

#include "plan.h"

/*
 * Re-evaluates which direct holders are preferred to tunnels; rate-limited. Returns the time of the
 * next evaluation, or INT64_MAX if none is needed.
 */
int64_t direct_first_update(struct sched *s, int64_t now_us);

#endif
