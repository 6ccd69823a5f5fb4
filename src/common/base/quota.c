/* Per-address rate limits, using the generic cell rate algorithm. Any thread. */
#include "p2pdi/common/base/quota.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/hash.h"
#include "p2pdi/common/base/minmax.h"

#include <string.h>

static size_t prefix_bytes(const struct addr *a)
{
    return addr_is_ipv4(a) ? sizeof(a->ip) : sizeof(a->ip) / 2;
}

static _Atomic(int64_t) *find_slot(struct quota *q, const struct addr *a)
{
    return &q->full_at_us[hash_bytes(a->ip, prefix_bytes(a)) % QUOTA_SLOTS];
}

bool quota_is_shared(const struct addr *a, const struct addr *b)
{
    return memcmp(a->ip, b->ip, sizeof(a->ip)) == 0 ||
           (!addr_is_ipv4(a) && !addr_is_ipv4(b) && memcmp(a->ip, b->ip, prefix_bytes(a)) == 0);
}

void quota_return(struct quota *q, struct quota_rate rate, const struct addr *from)
{
    if (!addr_is_loopback(from))
        *find_slot(q, from) -= CLOCK_US_PER_S / rate.actions_per_s;
}

bool quota_take(struct quota *q, struct quota_rate rate, const struct addr *from, int64_t now_us)
{
    if (addr_is_loopback(from))
        return true;

    const int64_t interval_us = CLOCK_US_PER_S / rate.actions_per_s;
    _Atomic(int64_t) *slot = find_slot(q, from);
    int64_t refilled_us = atomic_load(slot), next_us;

    do {
        next_us = DI_MAX(refilled_us, now_us) + interval_us;
        if (next_us - now_us > rate.burst * interval_us)
            return false;
    } while (!atomic_compare_exchange_weak(slot, &refilled_us, next_us));
    return true;
}
