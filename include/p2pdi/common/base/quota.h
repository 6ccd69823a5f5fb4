/*
 * Per-address rate limits (PROTOCOL.md "Per-address limits"). An IPv6 /64 counts as one address,
 * and loopback has no limit. Any thread.
 *
 * The table has a fixed size and stores no addresses. Two addresses that hash to the same slot
 * share a limit. An attacker cannot force such a collision, because the hash key is secret.
 */
#ifndef P2PDI_BASE_QUOTA_H
#define P2PDI_BASE_QUOTA_H

#include "p2pdi/common/base/addr.h"

#include <stdatomic.h>

#define QUOTA_SLOTS 4096

struct quota_rate {
    int64_t burst; /* actions allowed at once after an idle period */
    int64_t actions_per_s;
};

/* The state of one rate limit for all addresses. Initialise it with zeros. */
struct quota {
    /* Indexed by address hash: the time at which the full burst is available again. */
    _Atomic(int64_t) full_at_us[QUOTA_SLOTS];
};

/* Charges one action to the address. Returns false, charging nothing, if it is at its limit. */
bool quota_take(struct quota *q, struct quota_rate rate, const struct addr *from, int64_t now_us);
/* Undoes a successful quota_take. */
void quota_return(struct quota *q, struct quota_rate rate, const struct addr *from);
/* Do the two addresses share one quota? */
bool quota_is_shared(const struct addr *a, const struct addr *b);

#endif
