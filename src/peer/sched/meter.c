/* Measures rates as a moving average over the waiting time. Pure, under the caller's lock. */
#include "meter.h"

#define TIME_CONSTANT_US 1e6 /* time constant of the moving average */
#define BURST_US 2000 /* added to the measured time, so that a single burst has a finite rate */

void meter_advance(struct meter *m, int64_t now_us)
{
    if (m->in_flight_count == 0 || now_us <= m->counted_until_us)
        return;

    const double passed_us = (double)(now_us - m->counted_until_us);
    const double decay = TIME_CONSTANT_US / (TIME_CONSTANT_US + passed_us);

    m->counted_until_us = now_us;
    m->total.wait_us += passed_us;
    m->recent.wait_us = m->recent.wait_us * decay + passed_us;
    m->recent.bytes *= decay;
}

void meter_on_request(struct meter *m, int64_t due_us)
{
    if (m->in_flight_count == 0)
        m->counted_until_us = due_us;
    m->in_flight_count++;
}

void meter_on_request_end(struct meter *m, int64_t now_us)
{
    meter_advance(m, now_us);
    m->in_flight_count--;
}

void meter_on_bytes(struct meter *m, size_t bytes, int64_t now_us)
{
    meter_advance(m, now_us);
    m->total.bytes += (double)bytes;
    m->recent.bytes += (double)bytes;
}

void meter_skip_until(struct meter *m, int64_t until_us)
{
    m->counted_until_us = until_us;
}

void meter_reset(struct meter *m)
{
    m->total = m->recent = (struct meter_reading){0};
}

double meter_rate(const struct meter *m)
{
    return m->recent.bytes / (m->recent.wait_us + BURST_US);
}
