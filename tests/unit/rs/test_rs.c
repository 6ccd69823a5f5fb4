/* The registration server over real sockets: what the dialogues of PROTOCOL.md do not show. */
/* ld: -Wl,--wrap=timeout_unscaled,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=strndup,--wrap=clock_wall_s */
#include "../../support/failing_alloc.h"
#include "../../support/test.h"

#include "../caller.h"
#include "../canned.h"
#include "../peer_world.h"
#include "rs_fixture.h"

#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/wire/line.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SOON (clock_mono_us() + 20 * CLOCK_US_PER_S)

/* How far somebody has set the clock. */
static _Atomic(int64_t) clock_set_s;
int64_t __real_clock_wall_s(void);
int64_t __wrap_clock_wall_s(void);

int64_t __wrap_clock_wall_s(void)
{
    return __real_clock_wall_s() + clock_set_s;
}

/* ---- records --------------------------------------------------------------------------------- */

TEST_RS(a_record_is_renewed_and_left_only_from_its_own_port)
{
    static const struct {
        const char *method, *fields;
        int status;
        size_t active;
    } steps[] = {
        {"REGISTER", "Port: 40001\r\n", 200, 1},
        {"KEEP-ALIVE", "Port: 40002\r\n", 404, 1},
        {"KEEP-ALIVE", "Port: 40001\r\n", 200, 1},
        {"LEAVE", "Port: 40002\r\n", 200, 1},
        {"LEAVE", "Port: 40001\r\n", 200, 0},
        {"LEAVE", "", 200, 0},
        {"KEEP-ALIVE", "", 404, 0},
        {"REGISTER", "Port: 40003\r\n", 200, 1},
    };
    struct caller c;
    caller_open(&c, rs_addr(rs));
    uint64_t cookie = enter(&c, 40002);
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        assert_int_equal(ask(&c, steps[i].method, cookie, steps[i].fields), steps[i].status);
        assert_int_equal(count_active(&c), steps[i].active);
    }
    struct wire_peer_row row;
    assert_int_equal(rows(&c, &row), 1);
    assert_int_equal(row.addr.port, 40003);
    assert_int_equal(row.registration_count, 3);
    caller_close(&c);
}

TEST_RS(peers_stay_listed_when_the_clock_is_set)
{
    const int64_t day_s = 24 * 3600;
    const int64_t set_s[] = {day_s, -day_s, 20000 * day_s, 0};
    struct caller c;
    caller_open(&c, rs_addr(rs));
    (void)enter(&c, 40001);
    for (size_t i = 0; i < sizeof(set_s) / sizeof(set_s[0]); i++) {
        clock_set_s = set_s[i];
        assert_int_equal(count_active(&c), 1);
        caller_close(&c);
        restart(0);
        caller_open(&c, rs_addr(rs));
        assert_int_equal(count_active(&c), 1);
    }
    caller_close(&c);
}

/* The end of a tether, which a KEEP-ALIVE with a Nonce has asked for. */
static void assert_ends(struct caller *c)
{
    assert_int_equal(caller_wait(c), 0);
    caller_close(c);
}

TEST_RS(a_tether_stays_open_until_the_peer_leaves_or_the_server_ends)
{
    struct caller c, tether, next;
    caller_open(&c, rs_addr(rs));
    uint64_t cookie = enter(&c, 40001);
    caller_open(&tether, rs_addr(rs));
    assert_int_equal(ask(&tether, "KEEP-ALIVE", cookie, "Nonce: 1\r\n"), 200);
    assert_true(client_is_idle_alive(tether.client));
    assert_int_equal(ask(&c, "LEAVE", cookie, ""), 200);
    assert_ends(&tether);

    assert_int_equal(ask(&c, "REGISTER", cookie, "Port: 40001\r\n"), 200);
    caller_open(&tether, rs_addr(rs));
    assert_int_equal(ask(&tether, "KEEP-ALIVE", cookie, "Nonce: 1\r\n"), 200);
    caller_open(&next, rs_addr(rs));
    assert_int_equal(ask(&next, "KEEP-ALIVE", cookie, "Nonce: 1\r\n"), 200);
    assert_ends(&tether);
    assert_true(client_is_idle_alive(next.client));
    caller_close(&c);
    restart(0);
    assert_ends(&next);
}

TEST_RS(a_copy_of_a_peer_gets_a_cookie_of_its_own)
{
    struct caller c, tether;
    caller_open(&c, rs_addr(rs));
    uint64_t cookie = enter(&c, 40001);
    caller_open(&tether, rs_addr(rs));
    assert_int_equal(ask(&tether, "KEEP-ALIVE", cookie, "Nonce: original\r\n"), 200);
    assert_int_equal(ask(&c, "REGISTER", cookie, "Port: 40002\r\nNonce: copy\r\n"), 401);
    assert_int_equal(ask(&c, "REGISTER", 0, "Port: 40002\r\nNonce: copy\r\n"), 200);
    assert_int_equal(count_active(&c), 2);

    /* The original may move, and who listens at its address has taken its place. */
    assert_int_equal(ask(&c, "REGISTER", cookie, "Port: 40003\r\nNonce: original\r\n"), 200);
    assert_int_equal(ask(&c, "REGISTER", cookie, "Port: 40003\r\nNonce: next\r\n"), 200);
    caller_close(&tether);
    assert_int_equal(ask(&c, "REGISTER", cookie, "Port: 40004\r\nNonce: next\r\n"), 200);
    assert_int_equal(count_active(&c), 2);
    caller_close(&c);
}

static _Atomic(bool) is_patient; /* the factor also lengthens the server's own checks */

__typeof__(timeout_unscaled) __real_timeout_unscaled, __wrap_timeout_unscaled;

int64_t __wrap_timeout_unscaled(enum timeout_kind wait)
{
    return is_patient ? timeout_scaled(wait) : __real_timeout_unscaled(wait);
}

/* A copied virtual machine, with its memory: both processes believe to be the same one. */
/* Peers of the first release have none. */
TEST_RS(a_copy_of_a_peer_without_a_tether_gets_a_cookie_of_its_own_while_that_one_answers)
{
    struct canned first;
    struct caller c;
    canned_start(&first);
    canned_say(&first, WIRE_GET_INDEX, P "200 OK" E "Index-Version: a.1" E E, NULL);
    caller_open(&c, rs_addr(rs));
    uint64_t cookie = enter(&c, first.addr.port);
    is_patient = true;
    assert_int_equal(ask(&c, "REGISTER", cookie, "Port: 40002\r\n"), 401);
    is_patient = false;
    canned_say(&first, WIRE_GET_INDEX, "what is this?", NULL);
    assert_int_equal(ask(&c, "REGISTER", cookie, "Port: 40002\r\n"), 200);
    caller_close(&c);
    canned_stop(&first);
}

TEST_RS(a_copied_process_does_not_take_turns_with_the_original)
{
    struct caller c, tether;
    caller_open(&c, rs_addr(rs));
    uint64_t cookie = enter(&c, 40001);
    caller_open(&tether, rs_addr(rs));
    assert_int_equal(ask(&tether, "KEEP-ALIVE", cookie, "Nonce: same\r\n"), 200);
    assert_int_equal(ask(&c, "REGISTER", cookie, "Port: 40002\r\nNonce: same\r\n"), 200);
    assert_int_equal(ask(&c, "REGISTER", cookie, "Port: 40001\r\nNonce: same\r\n"), 401);
    assert_int_equal(ask(&c, "REGISTER", 0, "Port: 40001\r\nNonce: same\r\n"), 200);
    assert_int_equal(ask(&c, "REGISTER", cookie, "Port: 40002\r\nNonce: same\r\n"), 200);
    assert_int_equal(count_active(&c), 2);

    /* One process alone may go back. */
    caller_close(&tether);
    assert_int_equal(ask(&c, "REGISTER", cookie, "Port: 40003\r\nNonce: same\r\n"), 200);
    assert_int_equal(ask(&c, "REGISTER", cookie, "Port: 40002\r\nNonce: same\r\n"), 200);
    caller_close(&c);
}

TEST_RS(a_port_below_1024_is_refused)
{
    struct caller c;
    caller_open(&c, rs_addr(rs));
    assert_int_equal(ask(&c, "REGISTER", 0, "Port: 1023\r\n"), 400);
    assert_int_equal(caller_wait(&c), 0);
    caller_close(&c);
}

static void assert_listed(struct caller *c, enum wire_reachable reachable)
{
    struct wire_peer_row row;
    assert_int_equal(ask(c, "PQUERY", 0, ""), 200);
    assert_int_equal(rows(c, &row), 1);
    assert_int_equal(row.reachable, reachable);
}

TEST_RS(others_are_told_that_a_peer_is_reached_but_never_that_it_is_not)
{
    struct canned peer;
    struct caller c;
    char port[40];
    canned_start(&peer);
    snprintf(port, sizeof(port), "Port: %u\r\n", peer.addr.port);
    caller_open(&c, rs_addr(rs));
    uint64_t cookie = enter(&c, 1024); /* nobody listens there */
    assert_listed(&c, WIRE_REACHABLE_UNKNOWN);
    assert_int_equal(ask(&c, "REGISTER", cookie, port), 200);
    assert_listed(&c, WIRE_REACHABLE_YES);
    caller_close(&c);

    restart(0);
    caller_open(&c, rs_addr(rs));
    assert_listed(&c, WIRE_REACHABLE_UNKNOWN);
    char fields[120];
    since(&c, "Wait: 20\r\n", fields);
    assert_int_equal(ask(&c, "KEEP-ALIVE", cookie, port), 200);
    assert_int_equal(ask(&c, "PQUERY", 0, fields), 200); /* the RS tries it after its answer */
    assert_listed(&c, WIRE_REACHABLE_YES);
    assert_int_equal(ask(&c, "REGISTER", cookie, "Port: 1024\r\n"), 200);
    assert_listed(&c, WIRE_REACHABLE_UNKNOWN);
    caller_close(&c);
    canned_stop(&peer);
}

TEST_RS(a_peer_that_another_replaced_does_not_come_back_by_a_restart)
{
    struct caller c;
    caller_open(&c, rs_addr(rs));
    uint64_t first = enter(&c, 40001);
    uint64_t second = enter(&c, 40001); /* the same peer, which lost its cookie */
    assert_int_equal(ask(&c, "LEAVE", second, ""), 200);
    caller_close(&c);
    restart(0);
    caller_open(&c, rs_addr(rs));
    assert_int_equal(count_active(&c), 0);
    assert_int_equal(ask(&c, "KEEP-ALIVE", first, ""), 404);
    caller_close(&c);
}

TEST_RS(after_a_restart_the_os_tells_an_original_program)
{
    struct caller c;
    struct wire_peer_row row;
    caller_open(&c, rs_addr(rs));
    assert_int_equal(ask(&c, "REGISTER", 0, "Port: 20001\r\nOS: original\r\n"), 200);
    caller_close(&c);
    restart(0);
    caller_open(&c, rs_addr(rs));
    assert_int_equal(ask(&c, "PQUERY", 0, ""), 200);
    assert_int_equal(rows(&c, &row), 1);
    assert_string_equal(row.version, "original");
    caller_close(&c);
}

TEST_RS(records_that_a_full_registry_drops_are_gone_from_disk_as_well)
{
    struct caller c;
    restart(3);
    caller_open(&c, rs_addr(rs));
    uint64_t first = enter(&c, 40001), dropped = enter(&c, 40002), last = 0;
    for (int i = 0; i < 20; i++)
        last = enter(&c, 40002);
    uint32_t id = c.r.peer_id;
    caller_close(&c);
    restart(100); /* so that everything on disk comes back */
    caller_open(&c, rs_addr(rs));
    assert_int_equal(ask(&c, "KEEP-ALIVE", dropped, ""), 401);
    assert_int_equal(ask(&c, "KEEP-ALIVE", first, ""), 200);
    assert_int_equal(ask(&c, "KEEP-ALIVE", last, ""), 200);
    assert_int_equal(count_active(&c), 2);
    enter(&c, 40003);
    assert_true(c.r.peer_id > id);
    caller_close(&c);
}

TEST_RS(with_more_active_records_than_may_be_it_starts_all_the_same)
{
    struct caller c;
    caller_open(&c, rs_addr(rs));
    uint64_t first = enter(&c, 40001), last = 0;
    for (unsigned port = 40002; port <= 40005; port++)
        last = enter(&c, port);
    caller_close(&c);
    restart(3);
    caller_open(&c, rs_addr(rs));
    assert_int_equal(count_active(&c), 3);
    assert_int_equal(ask(&c, "REGISTER", last, "Port: 40005\r\n"), 401);
    assert_int_equal(ask(&c, "REGISTER", 0, "Port: 40005\r\n"), 503);
    caller_close(&c);
    caller_open(&c, rs_addr(rs));
    assert_int_equal(ask(&c, "LEAVE", first, ""), 200);
    enter(&c, 40005);
    caller_close(&c);
}

/* The second peer takes the first one's address, while one allocation after the other fails. */
TEST_RS(a_peer_is_not_forgotten_for_one_whose_registration_failed)
{
    struct buf request;
    int refused = 0;
    bool failed = true;
    buf_init(&request, 1000);
    buf_append_str(&request, "REGISTER P2P-DI/1.0\r\nPort: 40001\r\n\r\n");
    for (int n = 1; failed; n++) {
        struct caller c;
        caller_open(&c, rs_addr(rs));
        uint64_t first = enter(&c, 40001);
        failing_alloc_at(n); /* what this thread calls meanwhile allocates nothing */
        bool is_acknowledged = client_send(c.client, &request, SOON) == DI_OK &&
                               client_read_head(c.client, &c.r, SOON) == DI_OK && c.r.status == 200;
        failed = failing_alloc_off();
        refused += !is_acknowledged;
        caller_close(&c);
        restart(0);
        caller_open(&c, rs_addr(rs));
        if (count_active(&c) != 1)
            fail_msg("without allocation %d nobody is at the port", n);
        if (is_acknowledged)
            assert_int_equal(ask(&c, "KEEP-ALIVE", first, ""), 404);
        caller_close(&c);
    }
    buf_fini(&request);
    assert_true(refused > 3);
}

/* ---- lists ----------------------------------------------------------------------------------- */

/* So many more peers register, from port 1024 + *count on. */
static void crowd(unsigned *count, unsigned n)
{
    enum { CLIENTS = 32 };
    static struct caller c[CLIENTS];
    for (unsigned i = 0; i < CLIENTS; i++)
        caller_open(&c[i], rs_addr(rs));
    for (unsigned i = 0; i < n; i++) {
        caller_send(&c[i % CLIENTS], "REGISTER P2P-DI/1.0\r\nPort: %u\r\n\r\n", 1024 + (*count)++);
    }
    for (unsigned i = 0; i < n; i++)
        assert_int_equal(caller_wait(&c[i % CLIENTS]), 200);
    for (unsigned i = 0; i < CLIENTS; i++)
        caller_close(&c[i]);
}

TEST_RS(a_delta_or_a_sample_has_at_most_1024_rows)
{
    struct caller c;
    struct wire_peer_row row;
    char fields[120];
    unsigned count = 0;
    caller_open(&c, rs_addr(rs));
    uint64_t cookie = enter(&c, 40001);
    assert_int_equal(ask(&c, "PQUERY", cookie, ""), 204);
    since(&c, "", fields);
    assert_int_equal(ask(&c, "REGISTER", cookie, "Port: 40002\r\n"), 200);
    crowd(&count, 1024);
    assert_int_equal(ask(&c, "PQUERY", cookie, fields), 200); /* its own row does not count */
    assert_true(c.r.is_delta && rows(&c, &row) == 1024);
    assert_int_equal(ask(&c, "PQUERY", 0, fields), 200);
    assert_true(!c.r.is_delta && rows(&c, &row) == 1025);

    static const struct {
        const char *limit;
        size_t rows;
    } samples[] = {{"Limit: 1000\r\n", 1000}, {"Limit: 1029\r\n", 1024}, {"Limit: 1030\r\n", 1030}};
    crowd(&count, 5);
    assert_int_equal(ask(&c, "PQUERY", cookie, fields), 200); /* too many changes for a delta */
    assert_true(!c.r.is_delta && rows(&c, &row) >= 1024);
    for (size_t i = 0; i < 3; i++) {
        int64_t until_us = SOON;
        do /* the whole list may be a second old */
            assert_int_equal(ask(&c, "PQUERY", 0, samples[i].limit), 200);
        while (c.r.active_peer_count != 1030 && clock_mono_us() < until_us);
        assert_int_equal(rows(&c, &row), samples[i].rows);
    }
    caller_close(&c);
}

TEST_RS(all_clients_that_wait_hear_of_a_change_but_not_of_themselves)
{
    enum { WAITING = 20 };
    struct caller c[WAITING], other;
    struct wire_peer_row row;
    uint64_t cookie[WAITING];
    char fields[120];
    caller_open(&other, rs_addr(rs));
    for (unsigned i = 0; i < WAITING; i++) {
        caller_open(&c[i], rs_addr(rs));
        cookie[i] = enter(&c[i], 40001 + i);
    }
    assert_int_equal(ask(&other, "PQUERY", 0, ""), 200);
    since(&other, "Wait: 60\r\n", fields);
    for (unsigned i = 0; i < WAITING; i++) {
        caller_send(&c[i], "PQUERY P2P-DI/1.0\r\nCookie: %llu\r\n%s\r\nLEAVE P2P-DI/1.0\r\n\r\n",
                    (unsigned long long)cookie[i], fields);
    }
    /* This one changes its own record: that is news for the others only. */
    assert_int_equal(ask(&other, "REGISTER", cookie[0], "Port: 40001\r\n"), 200);
    for (unsigned i = 1; i < WAITING; i++) {
        assert_int_equal(caller_wait(&c[i]), 200);
        assert_true(c[i].r.is_delta && rows(&c[i], &row) == 1 && row.addr.port == 40001);
        assert_int_equal(caller_wait(&c[i]), 401); /* the request behind it was not lost */
    }
    enter(&other, 50000);
    assert_int_equal(caller_wait(&c[0]), 200);
    assert_true(rows(&c[0], &row) == 1 && row.addr.port == 50000);
    for (unsigned i = 0; i < WAITING; i++)
        caller_close(&c[i]);

    assert_int_equal(ask(&other, "PQUERY", 0, ""), 200);
    since(&other, "Wait: 1\r\n", fields);
    assert_int_equal(ask(&other, "PQUERY", 0, fields), 304);
    caller_close(&other);
}

/* The length of the answer's body over HTTP; *said: what Content-Length says. */
static size_t fetch(const char *method, const char *accept, size_t *said)
{
    char request[200];
    size_t len = 0;
    snprintf(
        request, sizeof(request),
        "%s /peers.json HTTP/1.1\r\nHost: a\r\nAccept-Encoding: %s\r\nConnection: close\r\n\r\n",
        method, accept);
    char *answer = raw_exchange(rs_addr(rs), request, &len);
    const char *field = strstr(answer, "\r\nContent-Length: "), *body = strstr(answer, "\r\n\r\n");
    assert_true(field != NULL && body != NULL);
    *said = strtoul(field + 18, NULL, 10);
    len -= (size_t)(body + 4 - answer);
    free(answer);
    return len;
}

TEST_RS(head_has_the_length_that_get_would_have)
{
    static const char *const accepts[] = {"identity", "gzip", "zstd"};
    unsigned count = 0;
    crowd(&count, 100);
    for (size_t i = 0; i < 3; i++) {
        size_t said = 0;
        size_t len = fetch("GET", accepts[i], &said);
        assert_int_equal(len, said);
        assert_int_equal(fetch("HEAD", accepts[i], &said), 0);
        assert_true(said > 0);
    }
}

TEST_RS(each_request_is_counted_once)
{
    struct caller c;
    size_t len = 0;
    caller_open(&c, rs_addr(rs));
    enter(&c, 40001);
    for (int i = 0; i < 3; i++)
        assert_int_equal(count_active(&c), 1);
    caller_close(&c);
    char *answer = raw_exchange(rs_addr(rs), "GET /metrics HTTP/1.0\r\n\r\n", &len);
    assert_non_null(strstr(answer, "\np2pdi_requests_total{role=\"rs\"} 5\n"));
    free(answer);
}

/* ---- the one-line form ----------------------------------------------------------------------- */

/* Sends a line without an end. answer: what one recv() returns. */
static void say_line(const char *line, char answer[200])
{
    struct net_stream *s = NULL;
    size_t got = 0;
    assert_int_equal(net_stream_open(rs_addr(rs), SOON, NULL, &s), DI_OK);
    assert_int_equal(net_stream_send(s, line, strlen(line), SOON), DI_OK);
    assert_int_equal(net_stream_recv(s, answer, 199, &got, SOON), DI_OK);
    answer[got] = '\0';
    net_stream_close(s);
}

/* The original's RS gives cookies of two digits, and its clients bring them here. */
TEST_RS(a_cookie_of_another_server_opens_no_record)
{
    static const char *const lines[] = {
        "KEEP-ALIVE P2P-DI/1.0 Host: h Cookie: 76 40001 ",
        "LEAVE P2P-DI/1.0 Host: h Cookie: 76 40001 ",
    };
    unsigned long long cookies[2];
    char answer[200];
    for (size_t i = 0; i < 2; i++) {
        say_line("REGISTER P2P-DI/1.0 Host: h Cookie: 76 Port: 40001 ", answer);
        assert_int_equal(sscanf(answer, "P2P-DI/1.0 200 OK Cookie: %llu ", &cookies[i]), 1);
        assert_true(cookies[i] != 76);
    }
    assert_true(cookies[0] != cookies[1]);
    for (size_t i = 0; i < 2; i++) {
        say_line(lines[i], answer);
        assert_string_equal(answer, "P2P-DI/1.0 401 Unauthorized");
    }
}

TEST_RS(peers_of_the_original_are_known_as_such_after_a_restart)
{
    struct wire_peer_row row = {0};
    struct caller c;
    char answer[200];
    say_line("REGISTER P2P-DI/1.0 Host: h Port: 40001 ", answer);
    for (int i = 0; i < 2; i++) {
        caller_open(&c, rs_addr(rs));
        assert_int_equal(ask(&c, "PQUERY", 0, ""), 200);
        assert_int_equal(rows(&c, &row), 1);
        assert_string_equal(row.version, WIRE_LINE_VERSION);
        caller_close(&c);
        restart(0);
    }
}
