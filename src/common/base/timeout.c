/* The one table of how long other machines may take. Any thread. */
#include "p2pdi/common/base/timeout.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/text.h"

#include <assert.h>
#include <stdatomic.h>
#include <stdlib.h>

#define RTT_MAX_US CLOCK_US_PER_S /* if connecting takes longer, a packet was lost */
#define RTT_VALID_US (30 * CLOCK_US_PER_S)
#define REQUEST_TRIPS 5 /* round trips: TCP, TLS, the request, and two for TCP's slow start */
#define MOMENT_US (50 * CLOCK_US_PER_MS)

static _Atomic(unsigned) factor_in_use = 1;

static const int waits_ms[] = {
#define X(NAME, ms) [WAIT_##NAME] = (ms),
    WAIT_MAP(X)
#undef X
};

/*
 * The timeouts for each stake. `connect` applies until the machine accepts the connection, since it
 * may be far away or gone. `work` applies afterwards. `trips` round trips are added to both.
 * URGENCY_NOTHING always gets MOMENT_US.
 */
static const struct {
    enum answer_wait connect, work;
    int trips;
} stakes[] = {
    [URGENCY_MORE] = {WAIT_CONNECT, WAIT_SILENCE, REQUEST_TRIPS},
    [URGENCY_HINT] = {WAIT_CONNECT, WAIT_SILENCE, 2 * REQUEST_TRIPS},
    [URGENCY_ANSWER] = {WAIT_CONNECT, WAIT_WORK, 2 * REQUEST_TRIPS},
    [URGENCY_VERDICT] = {WAIT_VERDICT, WAIT_VERDICT, 3 * REQUEST_TRIPS},
};

int64_t timeout_unscaled(enum answer_wait wait)
{
    return waits_ms[wait] * CLOCK_US_PER_MS;
}

int64_t timeout_of(enum answer_wait wait)
{
    return timeout_unscaled(wait) * factor_in_use;
}

void timeout_set_factor(unsigned factor)
{
    assert(factor >= 1 && factor <= TIMEOUT_FACTOR_MAX);
    factor_in_use = factor;
}

bool timeout_read_factor(void)
{
    const char *value = getenv(TIMEOUT_FACTOR_VARIABLE);
    uint32_t factor = 0;

    if (value == NULL || *value == '\0')
        value = "1";
    if (!text_parse_u32(slice_of(value), TIMEOUT_FACTOR_MAX, &factor) || factor == 0)
        return false;
    timeout_set_factor(factor);
    return true;
}

void rtt_begin(struct rtt *d)
{
    d->connecting++;
}

static int64_t capped(int64_t rtt_us)
{
    return rtt_us < RTT_MAX_US ? rtt_us : RTT_MAX_US;
}

void rtt_note(struct rtt *d, int64_t rtt_us)
{
    const int64_t now_us = clock_mono_us();
    int64_t known_us = d->rtt_us;

    while (capped(rtt_us) > known_us || now_us - d->measured_us > RTT_VALID_US)
        if (atomic_compare_exchange_strong(&d->rtt_us, &known_us, capped(rtt_us))) {
            d->measured_us = now_us;
            break;
        }
}

int64_t rtt_end(struct rtt *d, int64_t took_us, enum di_err outcome)
{
    if (outcome == DI_OK || outcome == DI_REFUSED)
        rtt_note(d, took_us);
    if (outcome != DI_CANCELLED)
        d->has_accepted = outcome == DI_OK;
    d->connecting--;
    return REQUEST_TRIPS * capped(took_us);
}

int64_t timeout_extra_us(const struct rtt *d)
{
    return REQUEST_TRIPS * d->rtt_us;
}

int64_t timeout_for(const struct rtt *d, enum urgency stake)
{
    if (stake == URGENCY_NOTHING)
        return MOMENT_US;
    if (d == NULL)
        return timeout_of(stakes[stake].work);

    const enum answer_wait wait = d->connecting > 0 ? stakes[stake].connect : stakes[stake].work;

    return timeout_of(wait) + stakes[stake].trips * d->rtt_us;
}

bool timeout_wait(struct cond *changed, struct lock *held, int64_t until_us)
{
    const int64_t now_us = clock_mono_us(), look_us = now_us + TIMEOUT_LOOK_US;

    if (now_us < until_us)
        (void)cond_wait_until(changed, held, DI_MIN(until_us, look_us));
    return now_us < until_us;
}
