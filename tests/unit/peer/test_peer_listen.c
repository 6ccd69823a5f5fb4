/* Long polls to neighbours bring news while a round of questions waits, and do not block others. */
#include "../../support/test.h"
#include "../peer_world.h"

#include "p2pdi/common/base/clock.h"

#include "p2pdi/peer/catalog/catalog.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static struct node poller, holder;

/* Listens where the RS was, and answers nothing. */
static int silent_rs(void)
{
    struct sockaddr_in a = {.sin_family = AF_INET,
                            .sin_addr = {htonl(INADDR_LOOPBACK)},
                            .sin_port = htons(world.rs_addr.port)};
    int on = 1, fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    assert_true(fd >= 0);
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)), 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&a, sizeof(a)), 0);
    assert_int_equal(listen(fd, 16), 0);
    return fd;
}

/* Accepts connections up to that of the next PQUERY that is no long poll, and reads it. */
static int next_question(int fd, char *text, size_t size)
{
    struct pollfd at = {.fd = fd, .events = POLLIN};

    for (;;) {
        assert_int_equal(poll(&at, 1, (int)(WORLD_WAIT_US / 1000)), 1);

        int asker = accept(fd, NULL, NULL);
        ssize_t n = recv(asker, text, size - 1, 0);

        assert_true(n > 0);
        text[n] = '\0';
        if (strncmp(text, "KEEP-ALIVE ", 11) != 0 && strstr(text, "\r\nWait: ") == NULL)
            return asker;
        (void)close(asker); /* a peer has noticed that the RS is gone, or has repeated its poll */
    }
}

static bool is_still_open(int fd)
{
    char byte;

    return recv(fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) == -1 && errno == EAGAIN;
}

static bool note_entry(void *arg, const struct rfc_entry *e)
{
    (void)e;
    *(bool *)arg = true;
    return false;
}

static void expect(uint32_t rfc, bool known)
{
    int64_t deadline_us = clock_mono_us() + WORLD_WAIT_US;
    bool is = !known;

    while (is != known) {
        assert_true(clock_mono_us() < deadline_us);
        is = false;
        catalog_walk_rfc(peer_modules(poller.peer).catalog, rfc, note_entry, &is);
        clock_retry_sleep();
    }
}

static void expect_polled(void)
{
    int64_t deadline_us = clock_mono_us() + WORLD_WAIT_US;

    while (STATS_GET(peer_stats(holder.peer), connections_parked) != 1) {
        assert_true(clock_mono_us() < deadline_us);
        clock_retry_sleep();
    }
}

static int start(void **state)
{
    (void)state;
    world_start(&world);
    node_init(&poller, "poller");
    node_init(&holder, "holder");
    node_write(&holder, 8600, 1, 1000);
    node_start(&holder, &world);
    node_join(&holder);
    node_start(&poller, &world);
    peer_watch(poller.peer);
    expect(8600, true);
    expect_polled();
    return 0;
}

static int stop(void **state)
{
    (void)state;
    node_stop(&poller);
    node_stop(&holder);
    node_fini(&poller);
    node_fini(&holder);
    return 0;
}

TEST_WITH(a_peer_that_left_and_came_back_is_known_again, start, stop)
{
    for (int i = 0; i < 3; i++) {
        assert_int_equal(peer_leave(holder.peer, WORLD_WAIT_US), DI_OK);
        expect(8600, false);
        node_join(&holder);
        expect(8600, true);
    }
    world_stop(&world);
}

TEST_WITH(a_polled_peer_can_be_asked, start, stop)
{
    for (int i = 0; i < 3; i++) {
        expect_polled();
        assert_int_equal(peer_rfcquery(poller.peer, peer_addr(holder.peer), WORLD_WAIT_US), DI_OK);
    }
    world_stop(&world);
}

TEST_WITH(news_come_while_a_round_waits, start, stop)
{
    char question[2048];

    int64_t accepted = STATS_GET(peer_stats(holder.peer), connections_accepted_total);

    world_stop(&world);

    int rs = silent_rs(), asker = next_question(rs, question, sizeof(question));

    assert_memory_equal(question, "PQUERY ", 7);
    node_write(&holder, 8601, 1, 1000);
    expect(8601, true);
    assert_true(is_still_open(asker));
    assert_int_equal(STATS_GET(peer_stats(holder.peer), connections_accepted_total), accepted);
    (void)close(asker);
    (void)close(rs);
}
