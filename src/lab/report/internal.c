/* Sums, rounding and seconds for the reports. Pure. */
#include "internal.h"

#include <stdio.h>

const char *system_name(enum experiment_task task)
{
    static const char *const names[] = {
        [EXPERIMENT_CENTRALISED] = "Centralised",
        [EXPERIMENT_BEST] = "Distributed (best case)",
        [EXPERIMENT_WORST] = "Distributed (worst case)",
        [EXPERIMENT_SWARM] = "The swarm",
    };

    return names[task];
}

/* Microseconds in one unit of the last decimal. */
static int64_t unit_us(unsigned decimals)
{
    int64_t unit = 1;

    for (unsigned i = decimals; i < 6; i++)
        unit *= 10;
    return unit;
}

int64_t seconds_round(int64_t us, unsigned decimals)
{
    int64_t unit = unit_us(decimals);

    return (us + unit / 2) / unit * unit;
}

struct value_text seconds_text(int64_t us, unsigned decimals)
{
    struct value_text out;
    int64_t rounded = seconds_round(us, decimals);
    long long whole = rounded / 1000000, rest = rounded % 1000000 / unit_us(decimals);

    if (decimals == 0)
        snprintf(out.s, sizeof(out.s), "%lld", whole);
    else
        snprintf(out.s, sizeof(out.s), "%lld.%0*lld", whole, (int)decimals, rest);
    return out;
}

struct value_text seconds_text_short(int64_t us)
{
    struct value_text out;
    long long tenths_ms = (us + 50) / 100, ms = (us + 500) / 1000,
              hundredths_s = (us + 5000) / 10000;

    if (us < 1000)
        snprintf(out.s, sizeof(out.s), "%lld us", (long long)us);
    else if (tenths_ms < 1000)
        snprintf(out.s, sizeof(out.s), "%lld.%lld ms", tenths_ms / 10, tenths_ms % 10);
    else if (ms < 1000)
        snprintf(out.s, sizeof(out.s), "%lld ms", ms);
    else
        snprintf(out.s, sizeof(out.s), "%lld.%02lld s", hundredths_s / 100, hundredths_s % 100);
    return out;
}

struct value_text ratio_text(int64_t a, int64_t b)
{
    struct value_text out;
    long long hundredths = (a / b) * 100 + ((a % b) * 100 + b / 2) / b;

    snprintf(out.s, sizeof(out.s), "%lld.%02lld", hundredths / 100, hundredths % 100);
    return out;
}

struct value_text links_text(const struct experiment *e)
{
    struct value_text out = {"no link was limited"};
    char rate[TEXT_HUMAN_SIZE];

    text_human_bytes(e->up_bps, rate);
    if (e->up_bps != 0)
        snprintf(out.s, sizeof(out.s), "each peer sends at most %s/s", rate);
    return out;
}

int64_t peer_sum_us(const struct experiment_peer *p)
{
    int64_t sum = 0;

    for (size_t i = 0; i < p->count; i++)
        sum += p->files[i].us;
    return sum;
}

int64_t peer_sum_from_us(const struct experiment_peer *p, size_t holder)
{
    int64_t sum = 0;

    for (size_t i = 0; i < p->count; i++)
        sum += p->files[i].holder == holder ? p->files[i].us : 0;
    return sum;
}

struct run_totals run_totals(const struct experiment *e, enum experiment_task task)
{
    const struct experiment_run *run = e->runs[task];
    struct run_totals t = {0};

    for (size_t i = 0; i < e->peers; i++) {
        const struct experiment_peer *p = &run->peer[i];

        if (p->count == 0)
            continue;
        t.downloaders++;
        t.files += p->count;
        t.sum_us += peer_sum_us(p);
        for (size_t k = 0; k < p->count; k++) {
            t.bytes += p->files[k].bytes;
            t.wire_bytes += p->files[k].wire_bytes;
        }
        if (p->elapsed_us > t.slowest_us || t.downloaders == 1) {
            t.slowest = i;
            t.slowest_us = p->elapsed_us;
        }
    }
    return t;
}
