/*
 * A holder redirects clients to the first peer that has downloaded an RFC. If that peer cannot be
 * reached, or has left, they insist on the holder. In virtual time (scene.h).
 */
/* ld: @tests/sim/world.ld */
#include "compare.h"

#define RFCS 500
#define WANTED 100 /* the other peer has these RFCs before the client asks for them */

static void download(int rfc)
{
    EXPECT(scene_has(scene_ask(OTHER, HOLDER, "GET RFC %d" V1 "Port: 4000\r\n", rfc), OK));
}

/* While first copies keep leaving the holder, it sends no RFC twice. */
static void download_the_rest(void *arg)
{
    (void)arg;
    for (int rfc = WANTED + 1; rfc <= RFCS; rfc++) {
        download(rfc);
        scene_sleep(10 * MS);
    }
}

static int64_t time_download(int has_left)
{
    struct rfc_range wanted = {1, WANTED};
    const struct get_request get = {.ranges = &wanted, .range_count = 1, .origin = GET_SCRIPT};
    struct peer_result result;

    scene_start_server();
    scene_put_rfcs(HOLDER, RFCS, 100);
    (void)scene_join(HOLDER, (struct peer_config){0});
    struct peer *p = scene_join(PEER, (struct peer_config){0});
    const char *cookie = scene_register(OTHER, "");

    if (has_left)
        EXPECT(scene_has(scene_ask(OTHER, SERVER, "LEAVE" V1 "Cookie: %s\r\n", cookie), OK));
    for (int rfc = 1; rfc <= WANTED; rfc++)
        download(rfc);
    (void)task_start(task_proc(), "other", download_the_rest, NULL);
    const int64_t start_us = w.now_us;

    EXPECT(peer_get(p, &get, &result) == DI_OK && result.done_count == WANTED);
    EXPECT(scene_last(HOLDER, PEER, "302 Found") != 0);
    EXPECT(scene_last(PEER, HOLDER, "Redirect: no") != 0);
    return w.now_us - start_us;
}

TEST(a_client_insists_if_the_named_peer_is_unreachable_or_has_left)
{
    test_needs_linux("the kernel that the world simulates");
    assert_in_range(scene_play(time_download, false, 1), 0, 3 * SECOND);
    assert_in_range(scene_play(time_download, true, 1), 0, 3 * SECOND);
}

int main(void)
{
    compare_main();
}
