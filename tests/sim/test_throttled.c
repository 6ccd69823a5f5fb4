/* The field Throttled says whether a peer's --up has lately delayed it. In virtual time (scene.h). */
/* ld: @tests/sim/world.ld */
#include "../support/test.h"

#include "scene.h"

#include <stdio.h>
#include <unistd.h>

#define RATE 20000

static bool says(const char *field)
{
    return scene_has(scene_ask(CLIENT, HOLDER, "GET RFC 1" V1 "Range: bytes=0-9\r\n"), field);
}

static int64_t rest_after_load(int variant)
{
    (void)variant;
    scene_put_rfcs(HOLDER, 1, (size_t)5 * RATE);
    (void)scene_start_peer(HOLDER,
                           (struct peer_config){.up_rate = RATE, .compress = PEER_COMPRESS_NEVER});
    for (int round = 0; round < 2; round++) {
        EXPECT(says("Throttled: no"));
        EXPECT(scene_has(scene_ask(CLIENT, HOLDER, "GET RFC 1" V1), OK));
        EXPECT(says("Throttled: yes"));
        scene_sleep(10 * SECOND);
    }
    return 0;
}

TEST(a_peer_is_throttled_under_load_but_not_after_a_rest)
{
    test_needs_linux("the kernel that the world simulates");
    assert_int_equal(scene_play(rest_after_load, 0, 1), 0);
}

/* What runs at the end of a program must not write to the world's disks. */
int main(void)
{
    const int failed = test_run();

    (void)fflush(stdout);
    _exit(failed);
}
