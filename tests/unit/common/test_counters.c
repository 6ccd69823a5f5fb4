/* The counters and their Prometheus text. */
/* ld: -Wl,--wrap=clock_mono_us */
#include "../../support/test.h"

#include <stdio.h>
#include <string.h>

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/stats/counters.h"

static int64_t now_us;

int64_t held_mono_us(void) __asm__("__wrap_clock_mono_us");
int64_t held_mono_us(void)
{
    return now_us;
}

static void bump(void *arg)
{
    struct stats_counters *s = arg;

    for (int i = 0; i < 10000; i++) {
        STATS_ADD(s, requests_total, 1);
        STATS_ADD(s, connections_open, i % 2 == 0 ? 1 : -1);
    }
}

TEST(threads_lose_no_count)
{
    struct stats_counters s = {0};
    struct thread t[4];

    for (int i = 0; i < 4; i++)
        assert_int_equal(thread_start(&t[i], "bump", bump, &s), DI_OK);
    for (int i = 0; i < 4; i++)
        thread_join(&t[i]);
    assert_int_equal(STATS_GET(&s, requests_total), 40000);
    assert_int_equal(STATS_GET(&s, connections_open), 0);
    STATS_SET(&s, connections_open, 3);
    assert_int_equal(STATS_GET(&s, connections_open), 3);
}

TEST(the_peak_of_busy_workers_lasts_through_the_next_second)
{
    static const struct {
        int64_t second;
        uint64_t busy, shown; /* busy 0: no work begins */
    } steps[] = {
        {1, 3, 3}, {1, 2, 3}, {2, 0, 3}, {2, 1, 3}, {3, 0, 1},
        {3, 2, 2}, {4, 4, 4}, {6, 0, 0}, {6, 1, 1},
    };
    struct stats_counters s = {0};

    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        now_us = steps[i].second * CLOCK_US_PER_S;
        if (steps[i].busy > 0)
            stats_window_update_max(&s.workers_busy, steps[i].busy);
        assert_int_equal(stats_load(&s).workers_busy, steps[i].shown);
    }
}

TEST(text_has_help_type_and_value_of_each)
{
    struct stats_counters s = {0};
    struct buf out;
    char line[128];
    size_t names = 0, lines = 0;

    buf_init(&out, 1u << 16);
#define X(name, kind, help) STATS_SET(&s, name, 1000 + (int64_t)names++);
    STATS_MAP(X)
#undef X
    STATS_SET(&s, peers_active, 5);
    STATS_SET(&s, bytes_sent_total, INT64_MAX);
    stats_format_prometheus(&out, &s, "rs");
    assert_int_equal(buf_status(&out), DI_OK);
    buf_append_char(&out, '\0');

    const char *text = buf_bytes(&out);

    assert_non_null(strstr(text, "# HELP p2pdi_peers_active Peers currently active\n"
                                 "# TYPE p2pdi_peers_active gauge\n"
                                 "p2pdi_peers_active{role=\"rs\"} 5\n"));
#define X(name, kind, help)                                                                        \
    snprintf(line, sizeof(line), "\np2pdi_" #name "{role=\"rs\"} %lld\n",                          \
             (long long)STATS_GET(&s, name));                                                      \
    if (strstr(text, line) == NULL || strstr(text, "# HELP p2pdi_" #name " " help "\n") == NULL)   \
        fail_msg("the metric " #name " is missing or wrong");
    STATS_MAP(X)
#undef X
    for (const char *c = text; *c != '\0'; c++)
        lines += *c == '\n';
    assert_int_equal(lines, 3 * (names + 3)); /* busy workers and both rates */
    buf_fini(&out);
}
