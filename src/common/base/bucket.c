/* Token bucket. Pure. Tokens are millionths of a byte, so nothing is lost to rounding. */
#include "p2pdi/common/base/bucket.h"

#include "p2pdi/common/base/minmax.h"

#define TOKENS_PER_BYTE CLOCK_US_PER_S /* so that tokens = rate * microseconds */
#define PORTIONS_PER_S 100
#define PORTION_MIN 1500
#define PORTION_MAX (UINT64_C(256) << 10)
/* Bounds the delay balance. The balance is reset after this long without throttling. */
#define DELAYS_WINDOW_US (500 * CLOCK_US_PER_MS)

uint64_t bucket_chunk_size(const struct bucket *b)
{
    uint64_t n = b->bytes_per_s / PORTIONS_PER_S;

    if (n < PORTION_MIN)
        return PORTION_MIN;
    return n < PORTION_MAX ? n : PORTION_MAX;
}

static void refill(struct bucket *b, int64_t now_us)
{
    int64_t rate = (int64_t)b->bytes_per_s;
    int64_t passed_us = now_us - b->refilled_at_us;

    if (passed_us <= 0 || rate == 0)
        return;
    b->refilled_at_us = now_us;
    if (passed_us > (b->capacity - b->tokens) / rate)
        b->tokens = b->capacity;
    else
        b->tokens += passed_us * rate;
}

void bucket_set_burst(struct bucket *b, int64_t burst_us, int64_t now_us)
{
    int64_t least = 2 * (int64_t)bucket_chunk_size(b) * TOKENS_PER_BYTE;

    refill(b, now_us);
    b->capacity = (int64_t)b->bytes_per_s * burst_us;
    if (b->capacity < least)
        b->capacity = least;
    if (b->tokens > b->capacity)
        b->tokens = b->capacity;
}

void bucket_init(struct bucket *b, uint64_t rate, int64_t now_us)
{
    *b = (struct bucket){.bytes_per_s = rate < BUCKET_RATE_MAX ? rate : BUCKET_RATE_MAX,
                         .refilled_at_us = now_us};
    b->tokens = (int64_t)bucket_chunk_size(b) * TOKENS_PER_BYTE;
    bucket_set_burst(b, BUCKET_PAUSE_US, now_us);
}

bool bucket_take(struct bucket *b, uint64_t n, int64_t now_us)
{
    if (b->bytes_per_s == 0)
        return true;
    refill(b, now_us);
    if (b->tokens < (int64_t)n * TOKENS_PER_BYTE)
        return false;
    b->tokens -= (int64_t)n * TOKENS_PER_BYTE;
    return true;
}

void bucket_spend(struct bucket *b, uint64_t n, int64_t now_us)
{
    if (b->bytes_per_s == 0)
        return;
    refill(b, now_us);
    b->tokens -= (int64_t)n * TOKENS_PER_BYTE;
}

void bucket_return(struct bucket *b, uint64_t n)
{
    b->tokens += (int64_t)n * TOKENS_PER_BYTE;
    if (b->tokens > b->capacity)
        b->tokens = b->capacity;
}

int64_t bucket_ready_time(const struct bucket *b, uint64_t n)
{
    int64_t missing = (int64_t)n * TOKENS_PER_BYTE - b->tokens;
    int64_t rate = (int64_t)b->bytes_per_s;

    if (b->bytes_per_s == 0 || missing <= 0)
        return b->refilled_at_us;
    return b->refilled_at_us + (missing + rate - 1) / rate;
}

static int64_t current_balance_us(const struct bucket_throttle *d, int64_t now_us)
{
    const int64_t passed_us = now_us - d->since_us;

    if (d->is_delaying)
        return DI_MIN(d->balance_us + passed_us, DELAYS_WINDOW_US);
    if (passed_us > DELAYS_WINDOW_US)
        return 0;
    return DI_MAX(d->balance_us - passed_us, -DELAYS_WINDOW_US);
}

void bucket_throttle_record(struct bucket_throttle *d, bool is_delaying, int64_t now_us)
{
    if (is_delaying != d->is_delaying)
        *d = (struct bucket_throttle){is_delaying, now_us, current_balance_us(d, now_us)};
}

bool bucket_throttle_is_active(const struct bucket_throttle *d, int64_t now_us)
{
    return current_balance_us(d, now_us) > 0;
}
