/* Pauses and giving up. Pure, under the caller's lock. */
#include "backoff.h"

#define REFUSALS_MAX 12  /* refusals to serve in a row */
#define REDIRECTS_MAX 40 /* answers in a row that others are served first */
#define SHORT_PAUSES 4u  /* after the first of these answers */
#define BACKOFF_MIN_US INT64_C(250000)
#define BACKOFF_MAX_US INT64_C(30000000)
#define RETRY_AFTER_MAX_US INT64_C(10000000)

/* Doubles with each failure; a random part keeps many peers from coming back at the same moment. */
static int64_t backoff_us(struct sched *s, unsigned failures)
{
    int64_t delay_us = BACKOFF_MIN_US;

    for (unsigned i = 1; i < failures && delay_us < BACKOFF_MAX_US; i++)
        delay_us *= 2;
    if (delay_us > BACKOFF_MAX_US)
        delay_us = BACKOFF_MAX_US;
    return delay_us / 2 + (int64_t)prng_below(&s->prng, (uint64_t)(delay_us / 2) + 1);
}

static void delay_links(struct holder *h, int64_t until_us)
{
    if (until_us > h->not_before_us)
        h->not_before_us = until_us;
}

/* Gives the holder up after so many in a row. What it offers later on gets one chance, not max. */
static void give_up_at(struct sched *s, struct holder *h, unsigned *in_a_row, unsigned max,
                       enum sched_why why)
{
    if (*in_a_row < max)
        return;
    *in_a_row = max - 1;
    plan_fail_holder(s, h, why);
}

bool backoff_is_outage(const struct holder *h, enum sched_why why, int64_t now_us)
{
    return (why == SCHED_UNREACHABLE || why == SCHED_TIMEOUT) && h->heard_us != 0 &&
           now_us - h->heard_us < SCHED_OUTAGE_US;
}

void backoff_connection(struct sched *s, struct holder *h, enum sched_why why, unsigned weight,
                        int64_t now_us)
{
    if (now_us < h->not_before_us)
        return;
    if (why == SCHED_NO_TUNNEL) { /* each such attempt has lasted seconds */
        h->refusals++;
        delay_links(h, now_us + backoff_us(s, 1));
        give_up_at(s, h, &h->refusals, REFUSALS_MAX, why);
        return;
    }
    h->failures += weight;
    if (h->failures >= FAILURES_MAX && backoff_is_outage(h, why, now_us))
        h->failures = FAILURES_MAX - 1;
    delay_links(h, now_us + backoff_us(s, h->failures));
    give_up_at(s, h, &h->failures, FAILURES_MAX, why);
}

/* On fast links a whole class is done within the longest pause. So the first pauses are shorter. */
void backoff_redirect(struct sched *s, struct holder *h, int64_t retry_after_us, int64_t now_us)
{
    const unsigned halvings = h->redirects < SHORT_PAUSES ? SHORT_PAUSES - h->redirects : 0;

    if (now_us < h->busy_until_us)
        return;
    h->busy_until_us = now_us + (retry_after_us >> halvings);
    delay_links(h, h->busy_until_us);
    h->redirects++;
    give_up_at(s, h, &h->redirects, REDIRECTS_MAX, SCHED_ELSEWHERE);
}

void backoff_busy(struct sched *s, struct holder *h, int64_t retry_after_us, int64_t now_us)
{
    int64_t wait_us = retry_after_us < RETRY_AFTER_MAX_US ? retry_after_us : RETRY_AFTER_MAX_US;

    if (now_us < h->busy_until_us)
        return;
    h->refusals++;

    int64_t backoff = backoff_us(s, h->refusals);

    h->busy_until_us = now_us + (wait_us > backoff ? wait_us : backoff);
    delay_links(h, h->busy_until_us);
    give_up_at(s, h, &h->refusals, REFUSALS_MAX, SCHED_BUSY);
}

void backoff_slow(struct sched *s, struct holder *h, int64_t now_us)
{
    if (now_us >= h->not_before_us)
        delay_links(h, now_us + backoff_us(s, ++h->slow_links));
}

void backoff_shun(struct sched *s, struct holder *h)
{
    h->state = HOLDER_SHUNNED;
    plan_fail_holder(s, h, SCHED_SHUNNED);
}

void backoff_forget(struct holder *h)
{
    h->failures = 0;
    h->refusals = 0;
    h->redirects = 0;
    h->slow_links = 0;
}
