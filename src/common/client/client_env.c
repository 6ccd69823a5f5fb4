/* Counts the bytes that a program downloads, and reports slowly arriving lists. Any thread. */
#include "p2pdi/common/client/client_env.h"

#include "p2pdi/common/stats/counters.h"

#define REPORT_INTERVAL_US (5 * CLOCK_US_PER_S)

void client_env_count_download(struct client_env *s, size_t bytes)
{
    if (s->download_stats != NULL)
        stats_window_add(s->download_stats, bytes);
}

void client_env_report_progress(struct client_env *s, const struct addr *from, uint64_t bytes,
                                uint64_t received, int64_t *next_us)
{
    int64_t now_us = clock_mono_us();
    if (*next_us == 0)
        *next_us = now_us + CLIENT_ENV_FIRST_REPORT_US;
    if (now_us < *next_us || s->on_slow_list == NULL)
        return;
    *next_us = now_us + REPORT_INTERVAL_US;
    s->on_slow_list(s->slow_list_arg, from, bytes, received);
}
