/*
 * Finds out whether downloads from other holders take bandwidth from the lead, the fastest holder.
 * Such holders are called "costly". On a shared Wi-Fi their bytes cross the air twice, and those of
 * a wired lead only once. Through a tunnel their bytes use the server's network link, which a lead
 * on the server's machine needs, too. Pure.
 */
#ifndef P2PDI_SCHED_CONTENTION_H
#define P2PDI_SCHED_CONTENTION_H

#include "plan.h"

/* Is the holder known to be on this machine's Wi-Fi, or behind a tunnel? */
bool contention_has_detour(const struct sched *s, const struct holder *h);
/*
 * Like contention_has_detour, but the holder's user may also have stated the Wi-Fi. That proves nothing
 * about the lead, since a teacher on a cable may use the class's configuration.
 */
bool contention_may_have_detour(const struct sched *s, const struct holder *h);
/*
 * Does the lead's own upload limit hold it back, and may the others have limits, too? Then equal
 * rates do not show a full link. Neighbours without a limit can prove faster than the lead.
 */
bool contention_limits_set_pace(const struct sched *s, const struct holder *lead);
/* Would downloads from the neighbours take bandwidth from `lead`, on Wi-Fi or through tunnels? */
bool contention_beside(const struct sched *s, const struct holder *lead);

#endif
