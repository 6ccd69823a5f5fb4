/*
 * How often each address may do something (PROTOCOL.md "Per-address limits"). An IPv6 network
 * of 64 bits counts as one address, and loopback has no limit. Any thread.
 *
 * The table has a fixed size and holds no addresses. Two addresses that hash to the same place
 * share a limit. Nobody can provoke that, since the hash has a secret key.
 */
#ifndef P2PDI_BASE_QUOTA_H
#define P2PDI_BASE_QUOTA_H

#include "p2pdi/common/base/addr.h"

#include <stdatomic.h>

#define QUOTA_PLACES 4096

struct quota_rate {
    int64_t at_once; /* the burst that is allowed after a pause */
    int64_t per_s;
};

/* The state of one rate limit for all addresses. Initialise it with zeros. */
struct quota {
    /* By hash of the address: when its full burst is available again. */
    _Atomic(int64_t) paid_us[QUOTA_PLACES];
};

/* Counts one action of that address. false: the limit is reached, and nothing is counted. */
bool quota_take(struct quota *q, struct quota_rate rate, const struct addr *from, int64_t now_us);
/* Undoes a successful quota_take. */
void quota_return(struct quota *q, struct quota_rate rate, const struct addr *from);
/* Do the two count as one address? */
bool quota_is_shared(const struct addr *a, const struct addr *b);

#endif
