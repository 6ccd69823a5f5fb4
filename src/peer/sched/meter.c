/* Measures rates as a moving average over the time of waiting. Pure, under the caller's lock. */
#include "meter.h"

#define MEMORY_US 1e6 /* time constant of the moving average */
#define BURST_US 2000 /* added to the measured time, so that a single burst has a finite rate */

void meter_advance(struct meter *m, int64_t now_us)
{
    if (m->requests == 0 || now_us <= m->counted_us)
        return;

    const double passed_us = (double)(now_us - m->counted_us);
    const double kept = MEMORY_US / (MEMORY_US + passed_us);

    m->counted_us = now_us;
    m->total.us += passed_us;
    m->recent.us = m->recent.us * kept + passed_us;
    m->recent.bytes *= kept;
}

void meter_on_request(struct meter *m, int64_t due_us)
{
    if (m->requests == 0)
        m->counted_us = due_us;
    m->requests++;
}

void meter_on_request_end(struct meter *m, int64_t now_us)
{
    meter_advance(m, now_us);
    m->requests--;
}

void meter_on_bytes(struct meter *m, size_t bytes, int64_t now_us)
{
    meter_advance(m, now_us);
    m->total.bytes += (double)bytes;
    m->recent.bytes += (double)bytes;
}

void meter_skip_until(struct meter *m, int64_t until_us)
{
    m->counted_us = until_us;
}

void meter_forget(struct meter *m)
{
    m->total = m->recent = (struct meter_reading){0};
}

double meter_rate(const struct meter *m)
{
    return m->recent.bytes / (m->recent.us + BURST_US);
}
