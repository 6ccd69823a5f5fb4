/* A real peer and a real server keep the deadlines that PROTOCOL.md names. */
/* ld: -Wl,--wrap=clock_mono_us,--wrap=clock_wall_s,--wrap=cond_wait_until */
#include "../../support/line_service.h"
#include "../../support/test.h"

#include "../peer_world.h"
#include "../skipped_time.h"

#include <poll.h>
#include <unistd.h>

/* Sends these bytes. The server must wait for `limit_s`, and end the connection soon afterwards. */
static void assert_deadline(const struct addr *server, const char *bytes, int64_t limit_s)
{
    const int64_t start_us = clock_mono_us();
    struct pollfd end = {.fd = line_connect(server), .events = POLLIN};

    line_send(end.fd, bytes);
    /* The listener looks at its deadlines once a second. */
    for (int halves = 0; poll(&end, 1, 1100) == 0; halves++) {
        assert_true(halves < 30);
        if (halves < 3)
            skipped_s += limit_s / 2;
    }
    assert_true(clock_mono_us() - start_us >= limit_s * CLOCK_US_PER_S);
    (void)line_drain(end.fd);
    close(end.fd);
}

TEST_WITH(idle_connections_and_unfinished_heads_end_in_time, world_setup, world_teardown)
{
    struct node node;

    node_init(&node, "node");
    node_start(&node, &world);
    assert_deadline(peer_addr(node.peer), "GET RFC 1 P2P-DI/1.0\r\nHo", 10);
    assert_deadline(peer_addr(node.peer), "", 60);
    assert_deadline(&world.rs_addr, "", 300);
    node_fini(&node);
}
