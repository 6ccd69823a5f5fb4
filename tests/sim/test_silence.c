/* How long a get waits for a peer that only the server reaches, in virtual time (scene.h). */
/* ld: @tests/sim/world.ld */
#include "../support/test.h"

#include "times.h"

#include <stdio.h>
#include <unistd.h>

#define SIZE 20000 /* bytes of an RFC */

/* HOLDER has RFC 1, and OTHER has `rfcs` RFCs. OTHER accepts no connection after the server's. */
static struct peer *start_class(int rfcs, uint64_t down_rate)
{
    scene_start_server();
    scene_put_rfcs(HOLDER, 1, SIZE);
    scene_put_rfcs(OTHER, rfcs, SIZE);
    (void)scene_join(HOLDER, (struct peer_config){.compress = PEER_COMPRESS_NEVER});
    (void)scene_join(OTHER, (struct peer_config){0});
    scene_sleep(3 * SECOND);
    w.host[OTHER].is_firewalled = true;
    return scene_join(PEER, (struct peer_config){.down_rate = down_rate});
}

static bool keep_silent_peers(void *arg, const struct peer_get *get, const struct get_snapshot *end)
{
    (void)get;
    *(struct silent_peers *)arg = end->gaps.silent;
    return true;
}

static struct silent_peers get_all(struct peer *p)
{
    struct silent_peers silent = {0};
    const struct peer_get get = {
        .all = true, .timeout = SCHED_SHORT, .judge = keep_silent_peers, .arg = &silent};
    struct peer_result result;

    EXPECT(peer_get(p, &get, &result) == DI_OK && result.done == 1);
    return silent;
}

static int64_t time_until_excused(UNUSED)
{
    struct peer *p = start_class(1, 0);
    const int64_t start_us = w.now_us;

    EXPECT(get_all(p).excused.count == 1);
    return w.now_us - start_us;
}

static int64_t arrived_us;

static void note_arrival(void *peer)
{
    EXPECT(peer_wait_rfcs(peer, 1, -1) == DI_OK);
    arrived_us = w.now_us;
}

static int64_t time_after_long_download(UNUSED)
{
    struct peer *p = start_class(2, SIZE / 30);

    (void)task_start(task_proc(), "arrival", note_arrival, p);
    EXPECT(get_all(p).unheard.count == 1);
    return w.now_us - arrived_us;
}

static int64_t time_without_requests(UNUSED)
{
    (void)start_class(1, 0);
    const int64_t start_us = scene_mark();

    return scene_await(HOLDER, SERVER, CONNECTS) - start_us;
}

static int64_t play(scene_fn *scene)
{
    test_needs_linux("the kernel that the world simulates");
    return scene_play(scene, 0, 1);
}

TEST(a_peer_is_excused_only_after_its_time_to_connect)
{
    assert_in_range(play(time_until_excused), 5 * SECOND, 7 * SECOND);
}

TEST(a_peer_that_is_still_silent_costs_no_second_wait)
{
    assert_in_range(play(time_after_long_download), 0, SECOND);
}

TEST(an_idle_peer_tells_what_it_holds_only_when_it_renews)
{
    assert_in_range(play(time_without_requests), 30 * MINUTE, 2 * HOUR);
}

/* What runs at the end of a program must not write to the world's disks. */
int main(void)
{
    const int failed = test_run();

    (void)fflush(stdout);
    _exit(failed);
}
