/*
 * Chooses between compressed and plain sending by probing: it measures the throughput of each mode
 * for a period, and retries the slower mode with exponential backoff. Pure.
 */
#include "compress_choice.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"

#define PERIOD_US (60 * CLOCK_US_PER_MS)
/* Measurement starts this long into each period, to let the queues fill or drain first. */
#define SETTLE_US (15 * CLOCK_US_PER_MS)
#define TRIAL_INTERVAL_MIN_US (300 * CLOCK_US_PER_MS)
#define TRIAL_INTERVAL_MAX_US (5 * CLOCK_US_PER_S)
/* A client's measurements are reset after this long without a request. */
#define IDLE_RESET_US CLOCK_US_PER_S
/* The compressor counts as busy if it runs for more than 1 / BUSY_ONE_IN of the time. */
#define BUSY_ONE_IN 3

/* Keeps the mode being tested (compressed or plain) if it was faster; otherwise reverts. */
static void end_trial(struct compress_choice *r, int64_t rate)
{
    const bool has_won = rate > r->rate_to_beat;

    if (has_won || r->trial_interval_us == 0)
        r->trial_interval_us = TRIAL_INTERVAL_MIN_US;
    else
        r->trial_interval_us = DI_MIN(4 * r->trial_interval_us, TRIAL_INTERVAL_MAX_US);
    if (!has_won)
        r->is_plain = !r->is_plain;
    r->is_trial = false;
}

static void end_period(struct compress_choice *r, int64_t now_us)
{
    const int64_t took_us = now_us - r->period_start_us;
    const int64_t rate = r->requested_bytes * CLOCK_US_PER_MS / took_us;
    const bool is_compressor_busy = r->compress_cpu_us * BUSY_ONE_IN > took_us;
    int64_t next_us = PERIOD_US;

    if (r->is_trial) {
        end_trial(r, rate);
        next_us = r->trial_interval_us;
    } else if (r->is_plain || is_compressor_busy) {
        r->rate_to_beat = rate;
        r->is_plain = !r->is_plain;
        r->is_trial = true;
    }
    r->period_start_us = now_us + SETTLE_US;
    r->period_end_us = r->period_start_us + next_us;
    r->requested_bytes = r->compress_cpu_us = 0;
}

bool compress_choice_should_compress(struct compress_choice *r, uint64_t size_bytes, int64_t now_us)
{
    if (!r->has_begun || now_us - r->last_request_us > IDLE_RESET_US)
        *r = (struct compress_choice){
            .has_begun = true, .period_start_us = now_us, .period_end_us = now_us + PERIOD_US};
    else if (now_us >= r->period_end_us)
        end_period(r, now_us);
    r->last_request_us = now_us;
    if (now_us >= r->period_start_us)
        r->requested_bytes += (int64_t)size_bytes;
    return !r->is_plain;
}
