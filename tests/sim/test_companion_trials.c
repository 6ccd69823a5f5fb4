/* A slow download of a companion survives a failed trial of another holder. In virtual time. */
/* ld: @tests/sim/world.ld */
#include "../support/test.h"

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/base/log.h"

#include "scene.h"

#include <stdio.h>
#include <unistd.h>

#define ERRATA 600
#define ERRATUM_BYTES 1000
#define SLOW_RATE 2000 /* the file takes five minutes */
#define REQUEST "GET Companion errata.json"

static int warnings;

static void on_log(void *arg, enum log_level level, const char *line)
{
    (void)arg;
    if (level <= LOG_WARN && scene_has(line, "errata.json"))
        warnings++;
}

static void start_holder(int host, uint64_t rate)
{
    struct buf errata;

    buf_init(&errata, (size_t)2 * ERRATA * ERRATUM_BYTES);
    for (int id = 1; id <= ERRATA; id++)
        buf_printf(&errata,
                   "%c{\"errata_id\":\"%d\",\"doc-id\":\"RFC1\","
                   "\"update_date\":\"2020-01-02 10:00:00\",\"notes\":\"%0*d\"}",
                   id == 1 ? '[' : ',', id, ERRATUM_BYTES, 0);
    buf_printf(&errata, "]");
    disk_put(w.host[host].disk, "/lib/errata.json", buf_bytes(&errata), errata.len);
    buf_fini(&errata);
    scene_put_rfcs(host, 1, 1000);
    (void)scene_join(host, (struct peer_config){.up_rate = rate, .compress = PEER_COMPRESS_NEVER});
}

/* The trial lasts until the slow holder has closed the paused connection. Then it fails. */
static int64_t trial_fails_late(int variant)
{
    (void)variant;
    log_set_level(LOG_WARN);
    log_set_sink(on_log, NULL);
    scene_start_server();
    start_holder(HOLDER, SLOW_RATE);
    EXPECT(peer_sync(scene_join(PEER, (struct peer_config){0})) == DI_OK);
    (void)scene_await(PEER, HOLDER, REQUEST);
    start_holder(OTHER, 4 * SLOW_RATE);
    const int64_t trial_us = scene_await(PEER, OTHER, REQUEST);

    scene_sleep(trial_us + 70 * SECOND - clock_mono_us());
    w.cut[PEER][OTHER] = w.cut[OTHER][PEER] = true;
    const int64_t again_us = scene_await(PEER, HOLDER, REQUEST);

    scene_sleep(MINUTE);
    EXPECT(scene_bytes(PEER, again_us) > (int64_t)30 * SLOW_RATE);
    EXPECT(warnings == 0);
    return 0;
}

TEST(a_holder_is_not_blamed_for_closing_a_paused_download)
{
    test_needs_linux("the kernel that the world simulates");
    assert_int_equal(scene_play(trial_fails_late, 0, 1), 0);
}

/* What runs at the end of a program must not write to the world's disks. */
int main(void)
{
    const int failed = test_run();

    (void)fflush(stdout);
    _exit(failed);
}
