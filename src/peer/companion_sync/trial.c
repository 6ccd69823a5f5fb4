/*
 * Decides when a slow download pauses to try another holder, and when such a trial is given up. If
 * the receiver's own line is the narrow one, no holder is faster, and each trial ends early. Pure.
 */
#include "trial.h"

#include "p2pdi/common/base/clock.h"

#define SPEEDUP 3 /* a trial must finish in this fraction of the download's remaining time */
#define LEFT_MIN_US (2 * CLOCK_US_PER_S) /* a download that ends sooner is left alone */
#define SLACK 0.02 /* the share of its allowance that a trial may lag, as on a busy machine */
#define WARM_UP_MIN_US (100 * CLOCK_US_PER_MS)
#define MEASURED_WARM_UPS 8 /* after this many, the average rate is close to the real one */
/*
 * The gap after a trial, as a multiple of the time for which it received. On a narrow line,
 * this keeps the wasted bytes near a tenth, including those that were in flight.
 */
#define REST_TIMES 16
#define REST_FAILED_US CLOCK_US_PER_S /* added after a trial without a response */

/*
 * Returns the time in which TCP speeds up. Connecting shows the round trip, whereas the wait for
 * the head includes the holder's time for compressing.
 */
static int64_t warm_up_us(const struct trial_meter *m)
{
    return WARM_UP_MIN_US + 2 * (m->connected_us - m->begun_us);
}

void trial_on_bytes(struct trial_meter *m, uint64_t count, int64_t now_us)
{
    if (m->connected_us == 0)
        m->connected_us = now_us;
    /* The rate counts from the first bytes, since a relayed body needs another connection. */
    if (m->head_us != 0 && m->body_us == 0 && count > 0) {
        m->body_us = now_us;
        m->next_trial_us = now_us + MEASURED_WARM_UPS * warm_up_us(m);
    }
    m->here_bytes += count;
}

void trial_on_head(struct trial_meter *m, uint64_t size_bytes, int64_t now_us)
{
    if (m->head_us != 0) /* the download starts again */
        m->here_bytes = 0;
    m->head_us = now_us;
    m->size_bytes = size_bytes;
    m->body_us = 0;
}

int64_t trial_allowance_us(const struct trial_meter *m, uint64_t down_rate, int64_t now_us)
{
    if (m->body_us == 0 || now_us < m->next_trial_us || m->here_bytes >= m->size_bytes)
        return 0;
    /* Paused time counts, because the kernel keeps receiving for a while. */
    const double us_per_byte = (double)(now_us - m->body_us) / (double)m->here_bytes;
    const int64_t left_us = (int64_t)(us_per_byte * (double)(m->size_bytes - m->here_bytes));
    const int64_t allowance_us = left_us / SPEEDUP;

    if (down_rate > 0 && (int64_t)(m->size_bytes * CLOCK_US_PER_S / down_rate) > allowance_us)
        return 0;
    return left_us < LEFT_MIN_US ? 0 : allowance_us;
}

bool trial_keeps_up(const struct trial_meter *trial, int64_t allowance_us, int64_t now_us)
{
    if (trial->head_us == 0 || trial->here_bytes >= trial->size_bytes)
        return true;
    const double share = SLACK + (double)trial->here_bytes / (double)trial->size_bytes;

    return now_us < trial->head_us + warm_up_us(trial) + (int64_t)(share * (double)allowance_us);
}

void trial_on_end(struct trial_meter *m, const struct trial_meter *trial, int64_t now_us)
{
    m->next_trial_us = now_us + (now_us - trial->begun_us);
    if (trial->head_us != 0)
        m->next_trial_us += REST_TIMES * (now_us - trial->head_us);
    else
        m->next_trial_us += REST_FAILED_US;
}
