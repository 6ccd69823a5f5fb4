/*
 * Determines whether downloads from neighbours take bandwidth from the fastest holder. Pure, under
 * the caller's lock.
 */
#include "contention.h"

/* Is the holder a neighbour whose flag is set? `flags` is one of the arrays in s->neighbours. */
static bool has_neighbour_flag(const struct sched *s, const bool *flags, const struct holder *h)
{
    const struct sched_neighbours *n = &s->neighbours;

    for (size_t i = 0; i < n->count; i++)
        if (flags[i] && addr_equal(&n->addrs[i], &h->addr))
            return true;
    return false;
}

bool contention_shares_path(const struct sched *s, const struct holder *h)
{
    return h->route == SCHED_ROUTE_TUNNEL || has_neighbour_flag(s, s->neighbours.is_wireless, h);
}

bool contention_may_share_path(const struct sched *s, const struct holder *h)
{
    return contention_shares_path(s, h) || has_neighbour_flag(s, s->neighbours.has_stated_wifi, h);
}

static bool are_most_behind_tunnels(const struct sched *s)
{
    const unsigned others = HASH_COUNT(s->holders) - 1;
    unsigned tunnels = 0;

    /*
     * With no other holder known, keep the previous result. The scheduler forgets a holder whenever
     * that holder offers no wanted document.
     */
    if (others == 0)
        return s->neighbour_trial.contends_with_lead;
    for (const struct holder *h = s->holders; h != NULL; h = h->hh.next)
        if (h->route == SCHED_ROUTE_TUNNEL)
            tunnels++;
    return 2 * tunnels > others;
}

bool contention_is_rate_limited(const struct sched *s, const struct holder *lead)
{
    const bool only_lead_has_limit =
        s->upload_limits.has_unlimited_holder && !s->upload_limits.has_several_limited_holders;

    return lead->is_throttled && !only_lead_has_limit;
}

bool contention_affects_lead(const struct sched *s, const struct holder *lead)
{
    const struct sched_neighbours *n = &s->neighbours;

    if (n->wifi == SCHED_WIFI_DENIED || contention_is_rate_limited(s, lead))
        return false;
    if (n->wifi != SCHED_WIFI_UNKNOWN && !has_neighbour_flag(s, n->is_wireless, lead))
        return true;
    return lead->route == SCHED_ROUTE_AT_SERVER && !n->has_distant_server &&
           are_most_behind_tunnels(s);
}
