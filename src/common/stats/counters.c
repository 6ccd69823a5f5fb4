/*
 * Per-second statistics, and the counters as Prometheus text (exposition format 0.0.4). Any thread.
 */
#include "p2pdi/common/stats/counters.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"

#include <stdatomic.h>

static void advance_window(struct stats_window *w)
{
    const int64_t now_s = clock_mono_us() / CLOCK_US_PER_S;
    int64_t second = w->current_second;

    if (second >= now_s || !atomic_compare_exchange_strong(&w->current_second, &second, now_s))
        return;
    const uint64_t ended = atomic_exchange(&w->current_value, 0);
    w->previous_value = second + 1 == now_s ? ended : 0;
}

void stats_window_add(struct stats_window *w, uint64_t n)
{
    advance_window(w);
    w->current_value += n;
    atomic_fetch_add_explicit(&w->total, n, memory_order_relaxed);
}

void stats_window_update_max(struct stats_window *w, uint64_t n)
{
    advance_window(w);
    if (n > w->current_value)
        w->current_value = n;
}

static uint64_t window_value(const struct stats_window *w, int64_t second)
{
    if (w->current_second == second)
        return w->current_value;
    return w->current_second == second + 1 ? w->previous_value : 0;
}

struct stats_load stats_load(const struct stats_counters *s)
{
    const int64_t last_s = clock_mono_us() / CLOCK_US_PER_S - 1;
    const uint64_t busy_before = window_value(&s->workers_busy, last_s);
    const uint64_t busy_now = window_value(&s->workers_busy, last_s + 1);

    return (struct stats_load){.connections = (uint64_t)STATS_GET(s, connections_open),
                               .workers = (uint64_t)STATS_GET(s, workers),
                               .workers_busy = DI_MAX(busy_before, busy_now),
                               .downloaders = (uint64_t)STATS_GET(s, downloaders),
                               .downloaders_busy = (uint64_t)STATS_GET(s, downloaders_busy),
                               .paused = (uint64_t)STATS_GET(s, downloads_paused),
                               .down_bps = window_value(&s->downloaded_bytes, last_s),
                               .up_bps = window_value(&s->sent_bytes, last_s),
                               .tunnels = (uint64_t)STATS_GET(s, tunnels_open),
                               .tunnels_max = (uint64_t)STATS_GET(s, tunnels_possible),
                               .tunnel_bps = window_value(&s->tunnelled_bytes, last_s),
                               .down_limit_bps = (uint64_t)STATS_GET(s, down_limit_bytes),
                               .up_limit_bps = (uint64_t)STATS_GET(s, up_limit_bytes)};
}

void stats_format_prometheus(struct buf *out, const struct stats_counters *s, const char *role)
{
    const struct stats_load load = stats_load(s);

#define PUT(name, kind, help, value)                                                               \
    buf_append_str(out, "# HELP p2pdi_" #name " " help "\n# TYPE p2pdi_" #name " " #kind "\n");    \
    buf_printf(out, "p2pdi_" #name "{role=\"%s\"} %lld\n", role, (long long)(value));
#define X(name, kind, help) PUT(name, kind, help, STATS_GET(s, name))
    STATS_MAP(X)
#undef X
    PUT(workers_busy, gauge, "Peak number of busy workers in the last second", load.workers_busy)
    PUT(down_rate_bytes, gauge, "Bytes downloaded in the last second", load.down_bps)
    PUT(up_rate_bytes, gauge, "Bytes sent in the last second", load.up_bps)
#undef PUT
}
