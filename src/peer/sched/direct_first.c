/*
 * A direct holder is preferred unless it fails, redirects, or is far slower than a tunnel. A silent one
 * is the slowest of all. The tunnels are tried only once a download lasts. Pure, under the caller's lock.
 */
#include "direct_first.h"

#define UPDATE_US INT64_C(50000)
#define MEASURED_US INT64_C(1000000) /* a holder's rate is known after so long, */
#define MEASURED_BYTES 50000         /* and a tunnel's also after so much */
#define RECENT_US INT64_C(4000000)
#define FASTER_TIMES 4

static double rate_of(const struct holder *h)
{
    return (double)h->recent_bytes / (double)(h->recent_us + UPDATE_US);
}

/* Returns the rate of the fastest tunnel; -1: none is known. */
static double measure(struct sched *s, int64_t passed_us)
{
    double best = -1;

    for (struct holder *h = s->holders; h != NULL; h = h->hh.next) {
        if (h->way == SCHED_WAY_TUNNEL ? h->requests > 0 : h->links > 0)
            h->recent_us += passed_us;
        if (h->recent_us > RECENT_US) {
            h->recent_us /= 2;
            h->recent_bytes /= 2;
        }
        if (h->way == SCHED_WAY_TUNNEL && h->recent_bytes >= MEASURED_BYTES && rate_of(h) > best)
            best = rate_of(h);
    }
    return best;
}

static bool does_well(const struct holder *h, double tunnel_rate)
{
    if (h->failures + h->refusals + h->slow_links > 0 || h->redirected_us != 0)
        return false;
    return h->recent_us < MEASURED_US ||
           (tunnel_rate >= 0 && tunnel_rate < FASTER_TIMES * rate_of(h));
}

int64_t direct_first_update(struct sched *s, int64_t now_us)
{
    if (s->cfg.way_to != NULL && now_us >= s->ways_us + UPDATE_US) {
        const double tunnel_rate = measure(s, now_us - s->ways_us);

        s->ways_us = now_us;
        s->tries_tunnels = false;
        for (struct holder *h = s->holders; h != NULL; h = h->hh.next) {
            plan_set_way(s, h, s->cfg.way_to(&h->addr),
                         !s->has_tunnels || does_well(h, tunnel_rate));
            s->tries_tunnels |=
                tunnel_rate < 0 && h->way == SCHED_WAY_DIRECT && h->recent_us >= MEASURED_US;
        }
    }
    return s->has_tunnels && s->listed > 0 ? s->ways_us + UPDATE_US : INT64_MAX;
}
