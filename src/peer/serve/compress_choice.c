/* Lets compressed and plain bytes take turns, and measures both. Pure. */
#include "compress_choice.h"

#include "p2pdi/common/base/clock.h"

#define LAP_US (60 * CLOCK_US_PER_MS)
#define SETTLE_US (15 * CLOCK_US_PER_MS) /* the queues fill or drain first, which tells nothing */
#define LEAD_MIN_US (300 * CLOCK_US_PER_MS)
#define LEAD_MAX_US (5 * CLOCK_US_PER_S)
#define PAUSE_US CLOCK_US_PER_S /* after it, another download begins */
#define BUSY_ONE_IN 3

static void end_lap(struct compress_choice *r, int64_t now_us)
{
    const int64_t took_us = now_us - r->from_us, rate = r->bytes * CLOCK_US_PER_MS / took_us;
    int64_t next_us = LAP_US;

    if (r->is_trial) {
        const bool has_won = rate > r->rate_to_beat;

        next_us = has_won || r->lead_us == 0 ? LEAD_MIN_US : 4 * r->lead_us;
        r->lead_us = next_us = next_us < LEAD_MAX_US ? next_us : LEAD_MAX_US;
        r->is_plain = has_won ? r->is_plain : !r->is_plain;
        r->is_trial = false;
    } else if (r->is_plain || r->busy_us * BUSY_ONE_IN > took_us) {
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
    if (r->until_us == 0 || now_us - r->last_us > PAUSE_US)
        *r = (struct compress_choice){.from_us = now_us, .until_us = now_us + LAP_US};
    else if (now_us >= r->until_us)
        end_lap(r, now_us);
    r->last_us = now_us;
    if (now_us >= r->from_us)
        r->bytes += (int64_t)size_bytes;
    return !r->is_plain;
}
