/*
 * Limits the receive rate of streams with a shared token bucket. A stream is charged after it has
 * received the bytes, and may receive again once the bucket is out of debt. This way no thread
 * waits while holding the lock, and the streams take turns. Any thread.
 */
#include "receive_limit.h"

#include "p2pdi/common/base/bucket.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/thread.h"

#include <stdlib.h>

/*
 * On a busy machine a stream may wake up late. Streams that have input may then catch up on at most
 * this much lost time.
 */
#define CATCH_UP_US (250 * CLOCK_US_PER_MS)
#define DEBT_MAX_US (5 * CLOCK_US_PER_S)

struct net_limit {
    /* Maximum bytes per read; UINT64_MAX: no limit. Written under lock. */
    _Atomic(uint64_t) read_max_bytes;
    struct lock lock;
    /* The lock guards the fields below. */
    struct bucket bucket;
    unsigned active_streams; /* number of streams with input to receive */
};

void net_limit_set_rate(struct net_limit *l, uint64_t rate)
{
    int64_t now_us = clock_mono_us();

    lock_acquire(&l->lock);
    bucket_init(&l->bucket, rate, now_us);
    if (l->active_streams > 0)
        bucket_set_burst(&l->bucket, CATCH_UP_US, now_us);
    l->read_max_bytes = rate == 0 ? UINT64_MAX : bucket_chunk_size(&l->bucket);
    lock_release(&l->lock);
}

enum di_err net_limit_new(uint64_t rate, struct net_limit **out)
{
    *out = calloc(1, sizeof(**out));
    if (*out == NULL)
        return DI_NOMEM;
    lock_init(&(*out)->lock);
    net_limit_set_rate(*out, rate);
    return DI_OK;
}

void net_limit_free(struct net_limit *l)
{
    if (l == NULL)
        return;
    lock_fini(&l->lock);
    free(l);
}

uint64_t net_limit_read_max(const struct net_limit *l)
{
    return l->read_max_bytes;
}

int64_t net_limit_charge(struct net_limit *l, bool *joined, uint64_t n)
{
    if (l->read_max_bytes == UINT64_MAX)
        return 0;

    int64_t now_us = clock_mono_us();

    lock_acquire(&l->lock);
    if (!*joined) {
        if (l->active_streams == 0)
            bucket_set_burst(&l->bucket, CATCH_UP_US, now_us);
        l->active_streams++;
        *joined = true;
    }
    /* Charge at most one read's allowance. n is larger only if the limit was just lowered. */
    bucket_spend(&l->bucket, DI_MIN(n, net_limit_read_max(l)), now_us);
    int64_t at_us = bucket_ready_time(&l->bucket, 0);
    lock_release(&l->lock);
    return at_us;
}

void net_limit_mark_idle(struct net_limit *l, bool *joined)
{
    if (!*joined)
        return;

    int64_t now_us = clock_mono_us();

    lock_acquire(&l->lock);
    if (--l->active_streams == 0)
        bucket_set_burst(&l->bucket, BUCKET_PAUSE_US, now_us);
    lock_release(&l->lock);
    *joined = false;
}

void net_limit_spend(struct net_limit *l, uint64_t n)
{
    if (l == NULL)
        return;

    int64_t now_us = clock_mono_us();

    lock_acquire(&l->lock);
    bucket_spend(&l->bucket, n, now_us);

    int64_t too_much_us = bucket_ready_time(&l->bucket, 0) - now_us - DEBT_MAX_US;

    if (too_much_us > 0)
        bucket_return(&l->bucket, (uint64_t)too_much_us * l->bucket.bytes_per_s / CLOCK_US_PER_S);
    lock_release(&l->lock);
}
