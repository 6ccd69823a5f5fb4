/*
 * A direct holder is preferred unless it fails, redirects, or is far slower than a tunnel. A silent one
 * is the slowest of all. The tunnels are tried only once a download lasts. Pure, under the caller's lock.
 */
#include "direct_first.h"

#define UPDATE_US INT64_C(50000)
#define MEASURED_US 1000000  /* a holder's rate is known after so long, */
#define MEASURED_BYTES 50000 /* and a tunnel's also after so much */
#define FASTER_TIMES 4

/* Returns the rate of the fastest tunnel; -1: none is known. */
static double best_tunnel_rate(struct sched *s, int64_t now_us)
{
    double best = -1;

    for (struct holder *h = s->holders; h != NULL; h = h->hh.next) {
        meter_advance(&h->meter, now_us);
        if (h->way == SCHED_WAY_TUNNEL && h->meter.total.bytes >= MEASURED_BYTES &&
            meter_rate(&h->meter) > best)
            best = meter_rate(&h->meter);
    }
    return best;
}

static bool is_measured(const struct holder *h)
{
    return h->meter.total.us >= MEASURED_US;
}

static bool does_well(const struct holder *h, double tunnel_rate, int64_t now_us)
{
    if (h->failures + h->refusals + h->slow_links > 0 || h->redirected_us != 0 ||
        plan_is_stuck(h, now_us))
        return false;
    return !is_measured(h) ||
           (tunnel_rate >= 0 && tunnel_rate < FASTER_TIMES * meter_rate(&h->meter));
}

int64_t direct_first_update(struct sched *s, int64_t now_us)
{
    if (s->cfg.way_to != NULL && now_us >= s->ways_us + UPDATE_US) {
        const double tunnel_rate = best_tunnel_rate(s, now_us);

        s->ways_us = now_us;
        s->tries_tunnels = false;
        for (struct holder *h = s->holders; h != NULL; h = h->hh.next) {
            plan_set_way(s, h, s->cfg.way_to(&h->addr),
                         !s->has_tunnels || does_well(h, tunnel_rate, now_us));
            s->tries_tunnels |= tunnel_rate < 0 && h->way == SCHED_WAY_DIRECT && is_measured(h);
        }
    }
    return s->has_tunnels && s->listed > 0 ? s->ways_us + UPDATE_US : INT64_MAX;
}
