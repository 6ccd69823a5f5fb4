/* Which peers the registration server marks as dead. */
#include "../canned.h"
#include "rs_fixture.h"

#include <string.h>

#include "p2pdi/common/stats/snapshot.h"

static void open_tether(struct caller *tether, uint64_t cookie)
{
    caller_open(tether, rs_addr(rs));
    assert_int_equal(ask(tether, "KEEP-ALIVE", cookie, "Nonce: 1\r\n"), 200);
}

/* Waits for the changes since the last answer, and returns their only row. */
static struct wire_peer_row next_change(struct caller *c)
{
    struct wire_peer_row row;
    char fields[120];
    since(c, "Wait: 20\r\n", fields);
    assert_int_equal(ask(c, "PQUERY", 0, fields), 200);
    assert_int_equal(rows(c, &row), 1);
    return row;
}

TEST_RS(a_peer_is_dead_if_it_was_reached_and_its_tether_has_closed_and_its_port_refuses)
{
    enum { LISTENS, HOLDS_TETHER, KILLED, PEERS };
    struct canned peers[PEERS];
    struct caller c, other, tethers[PEERS];
    struct wire_peer_row row;
    uint64_t cookie = 0;
    caller_open(&c, rs_addr(rs));
    open_tether(&other, enter(&c, 1024)); /* was never reached */
    caller_close(&other);
    for (size_t i = 0; i < PEERS; i++) {
        canned_start(&peers[i]);
        cookie = enter(&c, peers[i].addr.port);
        open_tether(&tethers[i], cookie);
    }
    const unsigned port = peers[KILLED].addr.port;
    assert_int_equal(count_active(&c), PEERS + 1);
    caller_close(&tethers[LISTENS]);
    canned_stop(&peers[HOLDS_TETHER]);
    canned_stop(&peers[KILLED]);
    caller_close(&tethers[KILLED]);
    row = next_change(&c);
    assert_int_equal(row.addr.port, port);
    assert_true(row.is_dead && row.is_active && row.ttl_s > 0 &&
                row.reachable == WIRE_REACHABLE_YES);

    caller_open(&other, rs_addr(rs));
    for (int i = 0; i < 20; i++) { /* it comes last in a sample */
        assert_int_equal(ask(&other, "PQUERY", 0, i % 2 ? "Limit: 4\r\n" : "Limit: 3\r\n"), 200);
        assert_int_equal(rows(&other, &row), 3 + i % 2);
        assert_int_equal(row.is_dead, i % 2);
    }
    assert_int_equal(ask(&other, "KEEP-ALIVE", cookie, ""), 200);
    assert_false(next_change(&c).is_dead);
    canned_stop(&peers[LISTENS]); /* its port is tried again */
    assert_true(next_change(&c).is_dead);
    caller_close(&tethers[HOLDS_TETHER]);
    caller_close(&other);
    caller_close(&c);
}

/* Returns how many are dead, once that is at least so many. */
static size_t await_dead(size_t least, size_t listed)
{
    struct caller c;
    struct wire_peer_row row;
    size_t dead = 0;
    caller_open(&c, rs_addr(rs));
    const int64_t deadline_us = test_deadline_us();
    do {
        struct wire_rows_cursor cursor = {0};
        assert_true(clock_mono_us() < deadline_us);
        clock_retry_sleep();
        assert_int_equal(count_active(&c), listed);
        for (dead = 0;
             wire_peer_rows_next(&cursor, (struct slice){buf_bytes(&c.body), c.body.len}, &row);)
            dead += row.is_dead ? 1 : 0;
    } while (dead < least);
    caller_close(&c);
    return dead;
}

TEST_RS(a_restarted_server_finds_its_dead)
{
    struct canned peers[3];
    struct caller c;
    caller_open(&c, rs_addr(rs));
    (void)enter(&c, 1024); /* was never reached */
    for (size_t i = 0; i < 3; i++) {
        canned_start(&peers[i]);
        (void)enter(&c, peers[i].addr.port);
    }
    caller_close(&c);
    for (size_t i = 0; i < 3; i++) {
        canned_stop(&peers[i]);
        restart(0);
        assert_true(await_dead(0, 4) >= i);
        assert_int_equal(await_dead(i + 1, 4), i + 1);
    }
}

/* The server checks fewer peers at once, and queues fewer probes. */
TEST_RS(each_of_many_peers_on_one_host_is_found_dead)
{
    enum { PEERS = 70 };
    static struct canned peers[PEERS];
    struct caller c;
    caller_open(&c, rs_addr(rs));
    for (size_t i = 0; i < PEERS; i++) {
        canned_start(&peers[i]);
        (void)enter(&c, peers[i].addr.port);
    }
    caller_close(&c);
    restart(0); /* all checks are due together */
    for (size_t i = 0; i < PEERS; i++)
        canned_stop(&peers[i]);
    assert_int_equal(await_dead(PEERS, PEERS), PEERS);
}

TEST_RS(holds_is_repeated_only_for_a_peer_that_is_not_reached)
{
    struct canned peer;
    struct caller c;
    struct wire_peer_row row;
    caller_open(&c, rs_addr(rs));
    canned_start(&peer);
    const uint64_t reached = enter(&c, peer.addr.port), walled = enter(&c, 1024);
    const struct {
        const char *method, *fields;
        uint64_t cookie;
        bool is_firewalled;
    } steps[] = {
        {"KEEP-ALIVE", "Holds: 1-3,9\r\n", reached, false},
        {"KEEP-ALIVE", "Holds: 1-3,9\r\n", walled, true},
        {"PQUERY", "", walled, true},
        {"KEEP-ALIVE", "", walled, false},
        {"KEEP-ALIVE", "Holds: 1\t2\r\n", walled, false},
        {"KEEP-ALIVE", "Holds: none\r\n", walled, true},
        {"REGISTER", "Port: 1024\r\n", walled, false},
    };
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        assert_int_equal(ask(&c, steps[i].method, steps[i].cookie, steps[i].fields), 200);
        assert_int_equal(ask(&c, "PQUERY", steps[i].cookie == walled ? reached : walled, ""), 200);
        assert_int_equal(rows(&c, &row), 1);
        assert_int_equal(row.is_firewalled, steps[i].is_firewalled);
        assert_int_equal(memmem(buf_bytes(&c.body), c.body.len, "\t1-3,9\n", 7) != NULL,
                         i == 1 || i == 2);
    }
    canned_stop(&peer);
    caller_close(&c);
}

static void ignore_news(void *arg)
{
    (void)arg;
}

static bool is_shown_dead(void)
{
    struct snapshot *s = rs_snapshot(rs);
    assert_int_equal(s->content.records.count, 1);
    const struct snap_record *r = rows_at(&s->content.records, 0);
    const bool is_dead = r->is_dead;
    snapshot_unref(s);
    return is_dead;
}

TEST_RS(an_open_screen_learns_that_a_peer_is_dead_and_that_it_is_back)
{
    struct canned peer;
    struct caller c, tether;
    on_news = ignore_news;
    restart(0);
    on_news = NULL;
    canned_start(&peer);
    caller_open(&c, rs_addr(rs));
    const uint64_t cookie = enter(&c, peer.addr.port);
    open_tether(&tether, cookie);
    assert_int_equal(count_active(&c), 1);
    assert_false(is_shown_dead());
    canned_stop(&peer);
    caller_close(&tether);
    assert_true(next_change(&c).is_dead);
    assert_true(is_shown_dead());
    assert_int_equal(ask(&c, "KEEP-ALIVE", cookie, ""), 200);
    assert_false(is_shown_dead());
    caller_close(&c);
}
