/* The one table of how long other machines may take. Any thread. */
#include "p2pdi/common/base/timeout.h"

#include "p2pdi/common/base/clock.h"

#include <stdatomic.h>

#define RTT_MAX_US CLOCK_US_PER_S /* if connecting takes longer, a packet was lost */
#define RTT_VALID_US (30 * CLOCK_US_PER_S)
#define REQUEST_TRIPS 5 /* TCP, TLS, the request, and two for TCP's slow start */
#define MOMENT_US (50 * CLOCK_US_PER_MS)
#define VERDICT_US (4 * CLOCK_US_PER_S)

/*
 * Until a machine accepts the connection, nobody knows whether it is far or gone. One that has accepted
 * is there, and gets time to work, and round trips.
 */
static const struct {
    int64_t connect_us, work_us;
    int trips;
} waits[] = {
    [STAKE_NOTHING] = {MOMENT_US, MOMENT_US, 0},
    [STAKE_MORE] = {TIMEOUT_CONNECT_US, TIMEOUT_SILENCE_US, REQUEST_TRIPS},
    [STAKE_HINT] = {TIMEOUT_CONNECT_US, TIMEOUT_SILENCE_US, 2 * REQUEST_TRIPS},
    [STAKE_ANSWER] = {TIMEOUT_CONNECT_US, TIMEOUT_CONNECT_US, 2 * REQUEST_TRIPS},
    [STAKE_VERDICT] = {VERDICT_US, VERDICT_US, 3 * REQUEST_TRIPS},
};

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

int64_t timeout_for(const struct rtt *d, enum stake stake)
{
    const int64_t us =
        d != NULL && d->connecting > 0 ? waits[stake].connect_us : waits[stake].work_us;

    return us + (d != NULL ? waits[stake].trips * d->rtt_us : 0);
}

bool timeout_wait(struct cond *changed, struct lock *held, int64_t until_us)
{
    const int64_t now_us = clock_mono_us(), look_us = now_us + TIMEOUT_LOOK_US;

    if (now_us < until_us)
        (void)cond_wait_until(changed, held, until_us < look_us ? until_us : look_us);
    return now_us < until_us;
}
