/* A slow download of a companion is hedged with other holders that come and go. In virtual time. */
/* ld: @tests/sim/world.ld */
#include "../support/test.h"

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/library/companion/companions.h"
#include "p2pdi/peer/companion_sync/companion_sync.h"

#include "scene.h"

#include <stdio.h>
#include <unistd.h>

#define ERRATA 600
#define ERRATUM_BYTES 1000
#define SLOW_RATE UINT64_C(2000) /* the file takes five minutes */
#define REQUEST "GET Companion errata.json"

static int warnings;

static void on_log(void *arg, enum log_level level, const char *line)
{
    (void)arg;
    if (level <= LOG_WARN && scene_has(line, "errata.json"))
        warnings++;
}

/* Starts a holder whose errata.json is dated on that day of a month. */
static void start_holder(int host, uint64_t rate, int day)
{
    struct buf errata;

    buf_init(&errata, (size_t)2 * ERRATA * ERRATUM_BYTES);
    for (int id = 1; id <= ERRATA; id++)
        buf_printf(&errata,
                   "%c{\"errata_id\":\"%d\",\"doc-id\":\"RFC1\","
                   "\"update_date\":\"2020-01-%02d 10:00:00\",\"notes\":\"%0*d\"}",
                   id == 1 ? '[' : ',', id, day, ERRATUM_BYTES, 0);
    buf_printf(&errata, "]");
    disk_put(w.host[host].disk, "/lib/errata.json", buf_bytes(&errata), errata.len);
    buf_fini(&errata);
    scene_put_rfcs(host, 1, 1000);
    (void)scene_join(host, (struct peer_config){.up_rate = rate, .compress = PEER_COMPRESS_NEVER});
}

/* Gives a host an rfc-index.txt that takes about two minutes at SLOW_RATE. */
static void put_index(int host)
{
    struct buf index;

    buf_init(&index, (size_t)ERRATA * ERRATUM_BYTES);
    buf_printf(&index, "(CREATED ON: 01/02/2020.)\n\n");
    for (int rfc = 1; rfc <= 1000; rfc++)
        buf_printf(&index, "%d Fish %0*d. A. Pike. May 2019. (Format: TXT) (Status: UNKNOWN)\n\n",
                   rfc, 150, 0);
    disk_put(w.host[host].disk, "/lib/rfc-index.txt", buf_bytes(&index), index.len);
    buf_fini(&index);
}

/* Starts a mirror that downloads from HOLDER, and waits until it hedges with a new holder OTHER. */
static struct companion_sync *start_hedge(uint64_t rate, int day)
{
    log_set_level(LOG_WARN);
    log_set_sink(on_log, NULL);
    scene_start_server();
    start_holder(HOLDER, SLOW_RATE, 2);
    struct peer *peer = scene_join(PEER, (struct peer_config){0});

    EXPECT(peer_sync(peer) == DI_OK);
    (void)scene_await(PEER, HOLDER, REQUEST);
    start_holder(OTHER, rate, day);
    (void)scene_await(PEER, OTHER, REQUEST);
    return peer_modules(peer).companion_sync;
}

/* Waits for the end of the downloads. Returns the time since the last request to HOLDER. */
static int64_t await_errata(struct companion_sync *sync)
{
    EXPECT(companion_sync_download(sync, NULL, NULL) == 0);
    EXPECT(file_stat("/lib/errata.json", &(struct stat){0}) == 0);
    return clock_mono_us() - scene_last(PEER, HOLDER, REQUEST);
}

static int64_t hedge_fails_late(int variant)
{
    (void)variant;
    struct companion_sync *sync = start_hedge(4 * SLOW_RATE, 2);
    const int64_t first_us = scene_last(PEER, HOLDER, REQUEST);

    scene_sleep(70 * SECOND);
    EXPECT(companion_sync_progress(sync).received_bytes > 4 * SLOW_RATE * 60);
    w.cut[PEER][OTHER] = w.cut[OTHER][PEER] = true;
    const int64_t took_us = await_errata(sync);

    EXPECT(scene_last(PEER, HOLDER, REQUEST) == first_us && warnings == 0);
    return took_us;
}

TEST(a_failed_hedge_does_not_delay_the_first_download)
{
    test_needs_linux("the kernel that the world simulates");
    assert_in_range(scene_play(hedge_fails_late, 0, 1), 5 * MINUTE, 330 * SECOND);
}

static int64_t hedge_wins(int day)
{
    struct companion_sync *sync = start_hedge(5 * SLOW_RATE, day);
    const int64_t took_us = await_errata(sync);
    const struct companion_progress p = companion_sync_progress(sync);
    const struct addr other = scene_addr(OTHER);
    const size_t hedge = addr_equal(&p.senders[0].addr, &other) ? 0 : 1;

    EXPECT(p.name == NULL && addr_equal(&p.senders[hedge].addr, &other));
    EXPECT(p.senders[hedge].total_bytes / ERRATA / ERRATUM_BYTES == 1);
    EXPECT(p.senders[1 - hedge].total_bytes > MINUTE / SECOND * SLOW_RATE);
    EXPECT(p.senders[1 - hedge].total_bytes < 2 * MINUTE / SECOND * SLOW_RATE);
    scene_sleep(SECOND);
    const int64_t ended_us = clock_mono_us();

    scene_sleep(10 * SECOND);
    EXPECT(scene_bytes(PEER, ended_us) < 2 * (int64_t)SLOW_RATE && warnings == 0);
    return took_us;
}

TEST(a_faster_holder_of_the_same_or_a_newer_edition_ends_the_first_download)
{
    test_needs_linux("the kernel that the world simulates");
    assert_in_range(scene_play(hedge_wins, 2, 1), MINUTE, 90 * SECOND);
    assert_in_range(scene_play(hedge_wins, 3, 1), MINUTE, 90 * SECOND);
}

static int64_t rival_leaves(int variant)
{
    (void)variant;
    struct companion_sync *sync = start_hedge(SLOW_RATE, 2);

    scene_sleep(5 * SECOND);
    scene_stop_peer(OTHER);
    scene_sleep(MINUTE);
    const int64_t last_us = scene_last(PEER, OTHER, CONNECTS);

    (void)await_errata(sync);
    EXPECT(scene_last(PEER, OTHER, CONNECTS) == last_us && warnings == 0);
    return 0;
}

TEST(a_holder_that_has_left_gets_no_further_hedges)
{
    test_needs_linux("the kernel that the world simulates");
    assert_int_equal(scene_play(rival_leaves, 0, 1), 0);
}

static int64_t first_holder_leaves(int is_rival_silent)
{
    struct companion_sync *sync = start_hedge(SLOW_RATE, 2);

    w.cut[PEER][OTHER] = w.cut[OTHER][PEER] = is_rival_silent != 0;
    scene_sleep(MINUTE);
    w.cut[PEER][OTHER] = w.cut[OTHER][PEER] = false;
    scene_stop_peer(HOLDER);
    (void)await_errata(sync);
    return 0;
}

TEST(a_holder_whose_hedges_were_given_up_takes_over_from_one_that_leaves)
{
    test_needs_linux("the kernel that the world simulates");
    assert_int_equal(scene_play(first_holder_leaves, false, 1), 0);
    assert_int_equal(scene_play(first_holder_leaves, true, 1), 0);
}

enum failure { FALLS_SILENT, LEAVES };

static int64_t first_holder_fails(int failure)
{
    struct companion_sync *sync = start_hedge(SLOW_RATE, 2);

    scene_sleep(10 * SECOND); /* the hedge has lost */
    if (failure == LEAVES)
        scene_stop_peer(HOLDER);
    w.cut[PEER][HOLDER] = w.cut[HOLDER][PEER] = failure == FALLS_SILENT;
    (void)await_errata(sync);
    return warnings;
}

TEST(a_failed_download_causes_no_warning_if_another_holder_delivers_the_file)
{
    test_needs_linux("the kernel that the world simulates");
    assert_int_equal(scene_play(first_holder_fails, FALLS_SILENT, 1), 0);
    assert_int_equal(scene_play(first_holder_fails, LEAVES, 1), 0);
}

struct get {
    struct peer *peer;
    struct get_request what;
    struct peer_result result;
    struct thread thread;
};

static void run_get(void *arg)
{
    struct get *g = arg;

    EXPECT(peer_get(g->peer, &g->what, &g->result) == DI_OK);
}

/* Returns how long a get of everything takes after its holders have fallen silent. */
static int64_t holders_fall_silent(int holder_count)
{
    scene_start_server();
    for (int host = HOLDER; host < HOLDER + holder_count; host++) {
        put_index(host);
        start_holder(host, SLOW_RATE, 2);
    }
    struct peer *peer = scene_join(PEER, (struct peer_config){0});
    struct get g = {.peer = peer, .what = {.wants_all = true, .origin = GET_SCRIPT}};

    EXPECT(thread_start(&g.thread, "get", run_get, &g) == DI_OK);
    while (companion_sync_progress(peer_modules(peer).companion_sync).name == NULL)
        scene_sleep(10 * MS);
    const int64_t begun_us = clock_mono_us();

    for (int host = HOLDER; host < HOLDER + holder_count; host++)
        w.cut[PEER][host] = w.cut[host][PEER] = true;
    thread_join(&g.thread);
    EXPECT(g.result.missing_companion_mask == (1U << COMPANION_COUNT) - 1);
    return clock_mono_us() - begun_us;
}

TEST(a_second_silent_holder_does_not_double_the_wait_for_the_companions)
{
    test_needs_linux("the kernel that the world simulates");
    assert_in_range(scene_play(holders_fall_silent, 1, 1), 40 * SECOND, 55 * SECOND);
    assert_in_range(scene_play(holders_fall_silent, 2, 1), 40 * SECOND, 55 * SECOND);
}

enum latecomer { NONE, FAST, NEWER_AND_SLOW, NEWER_AND_GONE, FAST_BUT_FROM, FAST_BUT_MANUAL };

/* Returns how long a get of everything takes if another holder starts after the download. */
static int64_t get_beside(int latecomer)
{
    scene_start_server();
    put_index(HOLDER); /* errata.json is downloaded second, when the latecomer is known */
    start_holder(HOLDER, SLOW_RATE, 2);
    struct get g = {
        .peer = scene_join(PEER, (struct peer_config){.is_manual = latecomer == FAST_BUT_MANUAL}),
        .what = {.wants_all = true,
                 .has_from = latecomer == FAST_BUT_FROM,
                 .from = scene_addr(HOLDER)},
    };
    EXPECT(thread_start(&g.thread, "get", run_get, &g) == DI_OK);
    const int64_t begun_us = scene_await(PEER, HOLDER, "GET Companion");

    scene_sleep(5 * SECOND);
    put_index(OTHER);
    if (latecomer == NEWER_AND_SLOW || latecomer == NEWER_AND_GONE)
        start_holder(OTHER, SLOW_RATE / 2, 3);
    else if (latecomer != NONE)
        start_holder(OTHER, 100 * SLOW_RATE, 2);
    if (latecomer == NEWER_AND_GONE) {
        scene_sleep(MINUTE);
        scene_stop_peer(OTHER);
    }
    thread_join(&g.thread);
    EXPECT(g.result.missing_companion_mask == 0);
    return clock_mono_us() - begun_us;
}

TEST(a_get_changes_to_a_fast_latecomer)
{
    test_needs_linux("the kernel that the world simulates");
    assert_in_range(scene_play(get_beside, FAST, 1), 0, 30 * SECOND);
}

TEST(a_get_does_not_depend_on_a_latecomers_newer_edition)
{
    test_needs_linux("the kernel that the world simulates");
    const int64_t alone_us = scene_play(get_beside, NONE, 1);

    assert_in_range(alone_us, 6 * MINUTE, 9 * MINUTE);
    assert_in_range(scene_play(get_beside, NEWER_AND_SLOW, 1), 0, alone_us * 11 / 10);
    assert_in_range(scene_play(get_beside, NEWER_AND_GONE, 1), 0, alone_us * 11 / 10);
}

TEST(a_get_with_from_or_manual_looks_for_no_latecomer)
{
    test_needs_linux("the kernel that the world simulates");
    assert_in_range(scene_play(get_beside, FAST_BUT_FROM, 1), 6 * MINUTE, 9 * MINUTE);
    assert_in_range(scene_play(get_beside, FAST_BUT_MANUAL, 1), 6 * MINUTE, 9 * MINUTE);
}

/* What runs at the end of a program must not write to the world's disks. */
int main(void)
{
    const int failed = test_run();

    (void)fflush(stdout);
    _exit(failed);
}
