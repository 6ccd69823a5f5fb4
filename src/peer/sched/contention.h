/*
 * Determines whether downloads from other holders take bandwidth from the lead, the fastest holder.
 * Such holders are called "costly". On a shared Wi-Fi network, their bytes cross the channel twice,
 * and those of a wired lead only once. Through a tunnel, their bytes use the server's network link,
 * which a lead on the server's machine also needs. Pure.
 */
#ifndef P2PDI_SCHED_CONTENTION_H
#define P2PDI_SCHED_CONTENTION_H

#include "plan.h"

/* Is the holder known to be on this machine's Wi-Fi, or behind a tunnel? */
bool contention_shares_path(const struct sched *s, const struct holder *h);
/*
 * Like contention_shares_path, but also true if the holder is configured as being on Wi-Fi. That
 * setting is unreliable for the lead: a teacher on a wired connection may use the same
 * configuration as the class.
 */
bool contention_may_share_path(const struct sched *s, const struct holder *h);
/*
 * Is the lead throttled by its upload limit, and might other holders have limits too? If so, equal
 * rates do not indicate a saturated link. If only the lead has a limit, returns false, since the
 * neighbours can then outperform it.
 */
bool contention_is_rate_limited(const struct sched *s, const struct holder *lead);
/* Would downloads from the neighbours take bandwidth from `lead`, on Wi-Fi or through tunnels? */
bool contention_affects_lead(const struct sched *s, const struct holder *lead);

#endif
