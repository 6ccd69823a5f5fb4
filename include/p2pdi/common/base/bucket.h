/*
 * A token bucket that limits the rate at which bytes are sent. Pure: the time (clock_mono_us) is an
 * argument. Not thread-safe.
 */
#ifndef P2PDI_BASE_BUCKET_H
#define P2PDI_BASE_BUCKET_H

#include "p2pdi/common/base/clock.h"

#include <stdint.h>

#define BUCKET_RATE_MAX (UINT64_C(1) << 40)

struct bucket {
    uint64_t bytes_per_s; /* 0: no limit */
    int64_t tokens;       /* in millionths of a byte; negative when in debt */
    int64_t capacity;
    int64_t refilled_at_us; /* when `tokens` was last refilled */
};

#define BUCKET_PAUSE_US (20 * CLOCK_US_PER_MS)

/*
 * Initialises a bucket with bucket_chunk_size() bytes. Its capacity is what the rate allows in
 * BUCKET_PAUSE_US. A rate of 0 means no limit. The rate is capped at BUCKET_RATE_MAX.
 */
void bucket_init(struct bucket *b, uint64_t rate, int64_t now_us);
/*
 * Sets the capacity to burst_us (at most a second) worth of tokens, but at least twice
 * bucket_chunk_size(), so that a caller that is up to burst_us late loses no tokens.
 */
void bucket_set_burst(struct bucket *b, int64_t burst_us, int64_t now_us);
/*
 * Returns how many bytes to take at a time from a shared bucket: 10 ms worth of tokens, clamped to
 * between 1,500 bytes and 256 KiB.
 */
uint64_t bucket_chunk_size(const struct bucket *b);
/* Takes n bytes, at most twice bucket_chunk_size(). Returns false if there are too few tokens. */
bool bucket_take(struct bucket *b, uint64_t n, int64_t now_us);
/*
 * Charges n bytes (at most BUCKET_RATE_MAX) that have already been sent. This may leave the bucket
 * in debt.
 */
void bucket_spend(struct bucket *b, uint64_t n, int64_t now_us);
/* Puts back bytes that were taken and not sent. */
void bucket_return(struct bucket *b, uint64_t n);
/* Returns the time, possibly past, at which the bucket holds n bytes if none are taken. */
int64_t bucket_ready_time(const struct bucket *b, uint64_t n);

/* Tracks how long a rate limit has throttled a sender, and how long it has not. Starts zeroed. */
struct bucket_throttle {
    bool is_delaying;
    int64_t since_us;   /* when is_delaying last changed */
    int64_t balance_us; /* throttled minus unthrottled time, up to since_us */
};

/* Records whether the limit delays the sender from now on. */
void bucket_throttle_record(struct bucket_throttle *d, bool is_delaying, int64_t now_us);
/*
 * Has the limit throttled the sender for most of the recent past? A limit far above the network's
 * rate delays only bursts, so it does not count.
 */
bool bucket_throttle_is_active(const struct bucket_throttle *d, int64_t now_us);

#endif
