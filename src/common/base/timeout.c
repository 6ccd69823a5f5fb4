/* Computes the timeouts for requests to other machines. Any thread. */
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
#define MIN_WAIT_US (50 * CLOCK_US_PER_MS)

static _Atomic(unsigned) timeout_factor = 1;

static const int waits_ms[] = {
#define X(NAME, ms) [WAIT_##NAME] = (ms),
    WAIT_MAP(X)
#undef X
};

/*
 * The timeouts for each urgency. `connect` applies until the machine accepts the connection, since
 * it may be far away or down. `work` applies afterwards. `trips` round trips are added to both.
 * URGENCY_NONE always gets MIN_WAIT_US.
 */
static const struct {
    enum timeout_kind connect, work;
    int trips;
} urgency_timeouts[] = {
    [URGENCY_EXTRA_RESULTS] = {WAIT_CONNECT, WAIT_SILENCE, REQUEST_TRIPS},
    [URGENCY_HINT] = {WAIT_CONNECT, WAIT_SILENCE, 2 * REQUEST_TRIPS},
    [URGENCY_RESULT] = {WAIT_CONNECT, WAIT_WORK, 2 * REQUEST_TRIPS},
    [URGENCY_CORRECTNESS] = {WAIT_VERDICT, WAIT_VERDICT, 3 * REQUEST_TRIPS},
};

int64_t timeout_unscaled(enum timeout_kind wait)
{
    return waits_ms[wait] * CLOCK_US_PER_MS;
}

int64_t timeout_scaled(enum timeout_kind wait)
{
    return timeout_unscaled(wait) * timeout_factor;
}

void timeout_set_factor(unsigned factor)
{
    assert(factor >= 1 && factor <= TIMEOUT_FACTOR_MAX);
    timeout_factor = factor;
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

void rtt_begin_connect(struct rtt *d)
{
    d->connecting_count++;
}

static int64_t clamp_rtt(int64_t rtt_us)
{
    return rtt_us < RTT_MAX_US ? rtt_us : RTT_MAX_US;
}

void rtt_record(struct rtt *d, int64_t rtt_us)
{
    const int64_t now_us = clock_mono_us();
    int64_t known_us = d->rtt_us;

    while (clamp_rtt(rtt_us) > known_us || now_us - d->measured_at_us > RTT_VALID_US)
        if (atomic_compare_exchange_strong(&d->rtt_us, &known_us, clamp_rtt(rtt_us))) {
            d->measured_at_us = now_us;
            break;
        }
}

int64_t rtt_end_connect(struct rtt *d, int64_t elapsed_us, enum di_err outcome)
{
    if (outcome == DI_OK || outcome == DI_REFUSED)
        rtt_record(d, elapsed_us);
    if (outcome != DI_CANCELLED)
        d->is_last_connect_ok = outcome == DI_OK;
    d->connecting_count--;
    return REQUEST_TRIPS * clamp_rtt(elapsed_us);
}

int64_t timeout_extra_us(const struct rtt *d)
{
    return REQUEST_TRIPS * d->rtt_us;
}

int64_t timeout_for_urgency(const struct rtt *d, enum urgency urgency)
{
    if (urgency == URGENCY_NONE)
        return MIN_WAIT_US;
    if (d == NULL)
        return timeout_scaled(urgency_timeouts[urgency].work);

    const enum timeout_kind wait = d->connecting_count > 0 ? urgency_timeouts[urgency].connect
                                                           : urgency_timeouts[urgency].work;

    return timeout_scaled(wait) + urgency_timeouts[urgency].trips * d->rtt_us;
}

bool timeout_cond_wait(struct cond *changed, struct lock *held, int64_t until_us)
{
    const int64_t now_us = clock_mono_us(), poll_us = now_us + TIMEOUT_POLL_US;

    if (now_us < until_us)
        (void)cond_wait_until(changed, held, DI_MIN(until_us, poll_us));
    return now_us < until_us;
}
