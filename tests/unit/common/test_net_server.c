/* The server's behaviour as a client sees it: framing, answers, parked requests, closing. */
/* ld: -Wl,--wrap=setsockopt */
#include "../../support/line_service.h"
#include "../../support/test.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/server/tether.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static int start(void **state)
{
    struct server_config cfg = line_config();

    *state = line_service_start(&cfg);
    return 0;
}

static int stop(void **state)
{
    line_service_stop(*state);
    return 0;
}

static const struct addr *addr_of(void **state)
{
    struct line_service *ls = *state;

    return server_addr(ls->server);
}

#define ON_A_SERVER(f) TEST_WITH(f, start, stop)

/* ---- requests ---- */

ON_A_SERVER(requests_get_their_answers)
{
    static const struct {
        const char *request, *answer;
        bool ends;
    } rows[] = {
        {"echo a\necho b\n", "a\nb\n", false},
        {"body 0\nbody 3\n!!!echo after a body\n", "ok\nok\nafter a body\n", false},
        {"close bye\necho unheard\n", "bye\n", true},
        {"echo fine\n!\n", "fine\nbad\n", true},
        {"self\n", "self\n", true}, /* parked, and answered before serve() returned */
    };

    for (size_t i = 0; i < 50 * sizeof(rows) / sizeof(rows[0]); i++) {
        size_t row = i % (sizeof(rows) / sizeof(rows[0]));

        line_talk(addr_of(state), rows[row].request, rows[row].answer, rows[row].ends);
    }
}

static _Atomic(unsigned) corks;

int __real_setsockopt(int fd, int level, int name, const void *value, socklen_t len);
int __wrap_setsockopt(int fd, int level, int name, const void *value, socklen_t len);

int __wrap_setsockopt(int fd, int level, int name, const void *value, socklen_t len)
{
    corks += level == IPPROTO_TCP && name == TCP_CORK;
    return __real_setsockopt(fd, level, name, value, len);
}

/* With TCP_CORK the system holds back the last packet until the close, or for 200 ms. */
ON_A_SERVER(the_answer_on_a_tether_is_not_held_back)
{
    test_needs_linux("TCP_CORK");
    struct line_service *ls = *state;
    int fd = line_connect(addr_of(state));

    corks = 0;
    line_send(fd, "tie a\n");
    line_expect(fd, "a\n");
    assert_int_equal(corks, 0);
    assert_true(server_tether_is_open(ls->tether));
    server_tether_close(ls->tether);
    line_expect_end(fd, false);
    close(fd);
    line_talk(addr_of(state), "close bye\n", "bye\n", true);
    assert_int_equal(corks, 1);
}

ON_A_SERVER(pipelined_requests_are_answered_in_order)
{
    enum { N = 5000 };
    int fd = line_connect(addr_of(state));
    static char all[N * 16];
    size_t len = 0;

    for (int i = 0; i < N; i++)
        len += (size_t)snprintf(all + len, 16, "echo %d\n", i);
    /* The server stops reading while we do not: but this much fits into the buffers between us. */
    line_send_bytes(fd, all, len);
    for (int i = 0; i < N; i++) {
        char want[16];

        snprintf(want, sizeof(want), "%d\n", i);
        line_expect(fd, want);
    }
    close(fd);
}

/* Receives once, and expects all of this and nothing more. */
static void expect_recv(int fd, const char *text)
{
    char got[100] = "";

    assert_int_equal(recv(fd, got, sizeof(got) - 1, 0), strlen(text));
    assert_string_equal(got, text);
}

ON_A_SERVER(a_pause_ends_a_message_that_allows_it)
{
    int fd = line_connect(addr_of(state));
    int64_t start_us = clock_mono_us();

    line_send(fd, "pause one");
    expect_recv(fd, "one");
    assert_true(clock_mono_us() - start_us >= SERVER_PAUSE_US);
    expect_recv(fd, "later");
    line_send(fd, "echo the next\n");
    expect_recv(fd, "the next\n");
    /* Nothing more can come, so there is no reason to wait. */
    line_send(fd, "pause last");
    assert_int_equal(shutdown(fd, SHUT_WR), 0);
    expect_recv(fd, "last");
    expect_recv(fd, "later");
    line_expect_end(fd, false);
    close(fd);
}

ON_A_SERVER(many_pauses_end_at_the_same_time)
{
    enum { N = 50 };
    int fds[N];

    for (int i = 0; i < N; i++) {
        fds[i] = line_connect(addr_of(state));
        line_send(fds[i], i % 2 == 0 ? "pause x" : "pause x\n");
    }
    for (int i = 0; i < N; i++) {
        line_expect(fds[i], i % 2 == 0 ? "xlater" : "x\nlater");
        close(fds[i]);
    }
}

ON_A_SERVER(a_request_may_come_byte_by_byte)
{
    static const char text[] = "echo one\necho two\n";
    int fd = line_connect(addr_of(state));

    for (size_t i = 0; i < sizeof(text) - 1; i++)
        line_send_bytes(fd, text + i, 1);
    line_expect(fd, "one\ntwo\n");
    close(fd);
}

ON_A_SERVER(a_client_that_sends_no_more_gets_all_answers)
{
    int fd = line_connect(addr_of(state));

    line_send(fd, "echo a\nzeros 3000000\necho b\n");
    shutdown(fd, SHUT_WR);
    line_expect(fd, "a\n");
    line_expect_zeros(fd, 3000000);
    line_expect(fd, "b\n");
    line_expect_end(fd, false);
    close(fd);
}

/* What the client sent too much has arrived, but nobody has read it when the server closes. */
ON_A_SERVER(unread_bytes_do_not_reset_the_connection)
{
    struct line_service *ls = *state;
    int fd = line_connect(addr_of(state));

    line_send(fd, "last\n");
    line_service_wait(ls, &ls->holding, 1);
    line_send(fd, "echo unheard\n");
    line_service_resume(ls);
    line_expect(fd, "last\n");
    line_expect_end(fd, false);
    close(fd);
}

/* All of it is sent before anything is read: a reset would have destroyed the answer by then. */
ON_A_SERVER(a_megabyte_is_skipped_or_refused)
{
    static const struct {
        const char *request, *answer;
        char filler;
    } rows[] = {
        {"body 1048576\n", "ok\n", '!'},
        {"!", "bad\n", '!'},
        {"an endless line", "bad\n", 'x'},
    };
    static char body[1 << 20];

    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        int fd = line_connect(addr_of(state));

        memset(body, rows[i].filler, sizeof(body));
        line_send(fd, rows[i].request);
        line_send_bytes(fd, body, sizeof(body));
        line_expect(fd, rows[i].answer);
        if (i > 0) {
            line_expect_end(fd, false);
        } else {
            line_send(fd, "echo after\n");
            line_expect(fd, "after\n");
        }
        close(fd);
    }
}

ON_A_SERVER(a_file_is_sent_between_other_bytes)
{
    struct line_service *ls = *state;
    int fd = line_connect(addr_of(state));

    line_service_file(ls, 20000000);
    line_send(fd, "file\necho after\n");
    line_expect(fd, "file:");
    line_expect_zeros(fd, ls->file_len);
    line_expect(fd, "\nafter\n");
    close(fd);
}

ON_A_SERVER(a_file_that_gets_shorter_ends_the_connection)
{
    struct line_service *ls = *state;
    int fd = line_connect_narrow(addr_of(state));

    line_service_file(ls, 50000000);
    line_send(fd, "file\n");
    line_expect(fd, "file:");
    assert_int_equal(ftruncate(ls->file_fd, 1000), 0);
    assert_true(line_drain(fd) < ls->file_len);
    close(fd);
}

/* ---- parked requests ---- */

ON_A_SERVER(a_parked_request_is_answered_in_its_place)
{
    struct line_service *ls = *state;
    int fd = line_connect(addr_of(state));

    line_send(fd, "echo before\npark\necho behind\n");
    line_service_wait(ls, &ls->parked, 1);
    assert_int_equal(STATS_GET(&ls->stats, connections_parked), 1);
    line_service_answer_shared(ls, 0, "answer ", "shared\n");
    line_service_answer(ls, 0, "a second answer\n");
    line_expect(fd, "before\nanswer shared\nbehind\n");
    line_service_answer(ls, 0, "a third answer\n");
    /* Again on the same connection, which then sends no more. */
    line_send(fd, "park\n");
    line_service_wait(ls, &ls->parked, 2);
    line_send(fd, "echo behind\n");
    shutdown(fd, SHUT_WR);
    line_service_answer(ls, 1, "again\n");
    line_expect(fd, "again\nbehind\n");
    line_expect_end(fd, false);
    close(fd);
}

ON_A_SERVER(the_service_hears_when_a_parked_client_hangs_up)
{
    struct line_service *ls = *state;
    struct linger reset = {.l_onoff = 1};
    int fds[4];

    for (unsigned i = 0; i < 4; i++) {
        fds[i] = line_connect(addr_of(state));
        line_send(fds[i], "park\n");
        line_service_wait(ls, &ls->parked, i + 1);
        if (i == 1) {
            /* The next two get the places of the first two. */
            setsockopt(fds[0], SOL_SOCKET, SO_LINGER, &reset, sizeof(reset));
            close(fds[0]);
            close(fds[1]);
            line_service_wait(ls, &ls->dropped, 2);
        }
    }
    line_service_answer(ls, 0, "nobody\n");
    line_service_answer_shared(ls, 1, "nobody ", "either\n");
    for (unsigned i = 2; i < 4; i++) {
        line_service_answer(ls, i, "somebody\n");
        line_expect(fds[i], "somebody\n");
        close(fds[i]);
    }
}

ON_A_SERVER(a_thousand_parked_requests_are_answered_at_once)
{
    enum { N = 1000 };
    struct line_service *ls = *state;
    static int fds[N];

    for (unsigned i = 0; i < N; i++) {
        fds[i] = line_connect(addr_of(state));
        line_send(fds[i], "park\n");
    }
    line_service_wait(ls, &ls->parked, N);
    for (unsigned i = 0; i < N; i++)
        line_service_answer(ls, i, "go\n");
    for (unsigned i = 0; i < N; i++) {
        line_expect(fds[i], "go\n");
        close(fds[i]);
    }
}

ON_A_SERVER(the_service_ticks_when_woken)
{
    struct line_service *ls = *state;

    server_wake(ls->server);
    line_service_wait(ls, &ls->ticks, 1);
}

/* ---- addresses ---- */

TEST(one_port_serves_ipv4_and_ipv6)
{
    struct server_config cfg = line_config();
    struct addr at = {.port = 0}, v6 = {.ip = {[15] = 1}};
    char answer[ADDR_TEXT_SIZE + 1];
    int probe = socket(AF_INET6, SOCK_STREAM, 0);
    struct sockaddr_in6 loopback = {.sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT};

    if (probe < 0 || bind(probe, (struct sockaddr *)&loopback, sizeof(loopback)) != 0) {
        close(probe);
        print_message("no IPv6 here\n");
        skip();
    }
    close(probe);
    memset(cfg.listen_addr.ip, 0, sizeof(cfg.listen_addr.ip));
    cfg.bound_addr = &at;

    struct line_service *ls = line_service_start(&cfg);
    struct addr v4 = addr_ipv4(127, 0, 0, 1, at.port);

    assert_true(addr_equal(&at, server_addr(ls->server)));
    v6.port = at.port;
    snprintf(answer, sizeof(answer), "127.0.0.1:%u\n", at.port);
    line_talk(&v4, "local\n", answer, false);
    snprintf(answer, sizeof(answer), "[::1]:%u\n", at.port);
    line_talk(&v6, "local\n", answer, false);
    line_service_stop(ls);
}

ON_A_SERVER(a_port_in_use_is_named)
{
    struct server_config cfg = line_config();
    struct server *server;
    struct server_callbacks service = {0};
    struct stats_counters stats = {0};
    char why[160] = "";

    cfg.listen_addr = *addr_of(state);
    assert_int_equal(server_start(&cfg, &service, NULL, &stats, &server, why), DI_IN_USE);
    assert_non_null(strstr(why, "127.0.0.1:"));
    assert_non_null(strstr(why, "in use"));
    assert_null(server);
}
