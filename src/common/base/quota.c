/* Limits for each address, by the generic cell rate algorithm. Any thread. */
#include "p2pdi/common/base/quota.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/hash.h"
#include "p2pdi/common/base/minmax.h"

#include <string.h>

static size_t length_of(const struct addr *a)
{
    return addr_is_ipv4(a) ? sizeof(a->ip) : sizeof(a->ip) / 2;
}

static _Atomic(int64_t) *place_of(struct quota *q, const struct addr *a)
{
    return &q->paid_us[hash_bytes(a->ip, length_of(a)) % QUOTA_PLACES];
}

bool quota_is_shared(const struct addr *a, const struct addr *b)
{
    return memcmp(a->ip, b->ip, sizeof(a->ip)) == 0 ||
           (!addr_is_ipv4(a) && !addr_is_ipv4(b) && memcmp(a->ip, b->ip, length_of(a)) == 0);
}

void quota_return(struct quota *q, struct quota_rate rate, const struct addr *from)
{
    if (!addr_is_loopback(from))
        *place_of(q, from) -= CLOCK_US_PER_S / rate.per_s;
}

bool quota_take(struct quota *q, struct quota_rate rate, const struct addr *from, int64_t now_us)
{
    if (addr_is_loopback(from))
        return true;

    const int64_t each_us = CLOCK_US_PER_S / rate.per_s;
    _Atomic(int64_t) *place = place_of(q, from);
    int64_t paid_us = atomic_load(place), next_us;

    do {
        next_us = DI_MAX(paid_us, now_us) + each_us;
        if (next_us - now_us > rate.at_once * each_us)
            return false;
    } while (!atomic_compare_exchange_weak(place, &paid_us, next_us));
    return true;
}
