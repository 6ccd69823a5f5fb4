/* Limits for each address, by the generic cell rate algorithm. Any thread. */
#include "p2pdi/common/base/quota.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/hash.h"

bool quota_take(struct quota *q, struct quota_rate rate, const struct addr *from, int64_t now_us)
{
    if (addr_is_loopback(from))
        return true;

    const int64_t each_us = CLOCK_US_PER_S / rate.per_s;
    const size_t len = addr_is_ipv4(from) ? sizeof(from->ip) : sizeof(from->ip) / 2;
    _Atomic(int64_t) *place = &q->paid_us[hash_bytes(from->ip, len) % QUOTA_PLACES];
    int64_t paid_us = atomic_load(place), next_us;

    do {
        next_us = (paid_us > now_us ? paid_us : now_us) + each_us;
        if (next_us - now_us > rate.at_once * each_us)
            return false;
    } while (!atomic_compare_exchange_weak(place, &paid_us, next_us));
    return true;
}
