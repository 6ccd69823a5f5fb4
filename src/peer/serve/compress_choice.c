/*
 * Chooses between compressed and plain sending by probing: it measures the throughput of each mode
 * for a period, called a lap. It retries the slower mode with exponential backoff. Pure.
 */
#include "compress_choice.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"

#define LAP_US (60 * CLOCK_US_PER_MS)
/* Measuring begins this late in each period, because the queues first have to fill or drain. */
#define SETTLE_US (15 * CLOCK_US_PER_MS)
#define LEAD_MIN_US (300 * CLOCK_US_PER_MS)
#define LEAD_MAX_US (5 * CLOCK_US_PER_S)
/* A client that has asked for nothing for this long begins a new download, and is measured anew. */
#define PAUSE_US CLOCK_US_PER_S
/* The compressor counts as busy if it runs for more than one part in this many of the time. */
#define BUSY_ONE_IN 3

/* Keeps the mode on trial (compressed or plain) if its rate was higher, or else switches back. */
static void end_trial(struct compress_choice *r, int64_t rate)
{
    const bool has_won = rate > r->rate_to_beat;

    if (has_won || r->lead_us == 0)
        r->lead_us = LEAD_MIN_US;
    else
        r->lead_us = DI_MIN(4 * r->lead_us, LEAD_MAX_US);
    if (!has_won)
        r->is_plain = !r->is_plain;
    r->is_trial = false;
}

static void end_lap(struct compress_choice *r, int64_t now_us)
{
    const int64_t took_us = now_us - r->from_us;
    const int64_t rate = r->bytes * CLOCK_US_PER_MS / took_us;
    const bool is_compressor_busy = r->busy_us * BUSY_ONE_IN > took_us;
    int64_t next_us = LAP_US;

    if (r->is_trial) {
        end_trial(r, rate);
        next_us = r->lead_us;
    } else if (r->is_plain || is_compressor_busy) {
        r->rate_to_beat = rate;
        r->is_plain = !r->is_plain;
        r->is_trial = true;
    }
    r->from_us = now_us + SETTLE_US;
    r->until_us = r->from_us + next_us;
    r->bytes = r->busy_us = 0;
}

bool compress_choice_next(struct compress_choice *r, uint64_t size_bytes, int64_t now_us)
{
    if (!r->has_begun || now_us - r->last_us > PAUSE_US)
        *r = (struct compress_choice){
            .has_begun = true, .from_us = now_us, .until_us = now_us + LAP_US};
    else if (now_us >= r->until_us)
        end_lap(r, now_us);
    r->last_us = now_us;
    if (now_us >= r->from_us)
        r->bytes += (int64_t)size_bytes;
    return !r->is_plain;
}
