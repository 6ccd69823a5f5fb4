/*
 * Finds out whether the bytes of other holders may take the place of the lead's. Such holders are
 * *costly*. On one Wi-Fi their bytes cross the air twice, and those of a lead on a cable once.
 * Through a tunnel their bytes cross the link of a lead on the server's machine. Pure.
 */
#ifndef P2PDI_SCHED_COSTLY_H
#define P2PDI_SCHED_COSTLY_H

#include "plan.h"

/* Is the holder known to be on this machine's Wi-Fi, or behind a tunnel? */
bool costly_has_detour(const struct sched *s, const struct holder *h);
/* Would the neighbours be costly if this holder were the lead? */
bool costly_beside(const struct sched *s, const struct holder *lead);

#endif
