/* Which peers the registration server marks as dead. */
#include "../../../src/rs/internal.h"
#include "../canned.h"
#include "../records_help.h"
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

    struct records_loaded l; /* they stay dead even if their machines fall silent */
    rs_stop(rs);
    rs = NULL;
    (void)snprintf(records_path, sizeof(records_path), "%s/records.db", dir);
    records_load_at(clock_wall_s(), &l);
    for (size_t i = 1; i <= 3; i++)
        assert_true(l.record[i].record.is_dead && !l.record[i].record.is_provisional);
    free(l.record);
}

/* A change of routes cancels the probes in flight, and the next sweep repeats them. */
TEST(a_check_that_was_due_stays_overdue_until_it_is_cancelled)
{
    struct tethers t = {.poller = poller_new()};
    const struct sha256 cookie = {{1}};
    assert_false(tethers_advance_check(&t, &cookie, 10, 50));
    assert_false(tethers_advance_check(&t, &cookie, 20, 60));
    assert_true(tethers_advance_check(&t, &cookie, 50, 90));
    assert_true(tethers_advance_check(&t, &cookie, 51, 91));
    tethers_cancel_check(&t, &cookie);
    assert_false(tethers_advance_check(&t, &cookie, 52, 92));
    tethers_free(&t);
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

#define KNOWS "Knows-Cookie-Tag: yes\r\n"
#define PROBED(field) P "200 OK" E "Nonce: 0" E field E
#define YES PROBED("Cookie-Tag: yes" E)
#define NO PROBED("Cookie-Tag: no" E)

static uint64_t enter_with(struct caller *c, unsigned port, const char *field)
{
    char fields[80];
    (void)snprintf(fields, sizeof(fields), "Port: %u\r\n%s", port, field);
    assert_int_equal(ask(c, "REGISTER", 0, fields), 200);
    return c->r.cookie;
}

static bool is_only_peer_dead(void)
{
    return await_dead(0, 1) == 1;
}

TEST_RS(only_the_response_of_another_peer_replaces_a_record)
{
    static const struct {
        const char *response;
        bool is_dead;
    } steps[] = {
        {P "503 Service Unavailable" E "Nonce: 0" E E, false},
        {OK, false},
        {NULL, false},
        {NO, true},
        {P "429 Too Many Requests" E E, true},
        {NULL, true},
        {YES, false},
        {PROBED(""), true}, /* a peer that does not know the tag */
    };
    struct canned peer;
    struct caller c;
    canned_start(&peer);
    caller_open(&c, rs_addr(rs));
    (void)enter_with(&c, peer.addr.port, KNOWS);
    caller_close(&c);
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        const bool was_dead = is_only_peer_dead();
        canned_say(&peer, WIRE_PROBE, steps[i].response, NULL);
        restart(0);
        if (steps[i].is_dead != was_dead)
            WAIT_UNTIL(is_only_peer_dead() == steps[i].is_dead);
        else
            canned_wait(&peer, WIRE_PROBE, 3); /* the check is repeated */
        assert_int_equal(is_only_peer_dead(), steps[i].is_dead);
    }
    canned_stop(&peer);
}

TEST_RS(only_a_peer_that_knows_the_tag_is_sent_a_probe)
{
    enum { MINIMAL, RENEWS, PEERS };
    struct canned peers[PEERS];
    struct caller c;
    uint64_t cookie = 0;
    caller_open(&c, rs_addr(rs));
    for (size_t i = 0; i < PEERS; i++) {
        canned_start(&peers[i]);
        canned_say(&peers[i], WIRE_PROBE, NO, NULL);
        cookie = enter(&c, peers[i].addr.port);
    }
    assert_int_equal(ask(&c, "KEEP-ALIVE", cookie, KNOWS), 200);
    caller_close(&c);
    restart(0);
    assert_int_equal(await_dead(1, PEERS), 1);
    canned_stop(&peers[RENEWS]);
    canned_stop(&peers[MINIMAL]);
    assert_int_equal(await_dead(PEERS, PEERS), PEERS);
    assert_int_equal(peers[MINIMAL].asked[WIRE_PROBE], 0);
}

TEST_RS(the_tether_of_a_displaced_peer_does_not_excuse_a_stranger)
{
    struct canned stranger;
    struct caller c, displaced, tether;
    canned_start(&stranger);
    canned_say(&stranger, WIRE_PROBE, PROBED("Tunnel: 7" E "Cookie-Tag: no" E), NULL);
    caller_open(&c, rs_addr(rs));
    open_tether(&displaced, enter(&c, stranger.addr.port));
    const uint64_t cookie = enter(&c, stranger.addr.port);
    caller_open(&tether, rs_addr(rs));
    assert_int_equal(ask(&tether, "KEEP-ALIVE", cookie, KNOWS "Nonce: 2\r\n"), 200);
    caller_close(&tether);
    assert_int_equal(await_dead(1, 1), 1);
    caller_close(&displaced);
    caller_close(&c);
    canned_stop(&stranger);
}

TEST_RS(a_peer_that_tunnels_through_a_forwarded_port_is_not_sought_at_its_loopback_address)
{
    struct canned other;
    struct caller c;
    canned_start(&other);
    canned_say(&other, WIRE_PROBE, NO, NULL);
    caller_open(&c, rs_addr(rs));
    const uint64_t cookie = enter(&c, other.addr.port);
    assert_int_equal(ask(&c, "KEEP-ALIVE", cookie, KNOWS "Tunnel: yes\r\nNonce: 1\r\n"), 200);
    caller_close(&c);
    WAIT_UNTIL(other.stats.connections_accepted_total >= 3 || other.asked[WIRE_PROBE] > 0);
    assert_false(is_only_peer_dead());
    assert_int_equal(other.asked[WIRE_PROBE], 0);
    canned_stop(&other);
}

/* Only a sweep checks a dead peer. The others were never reached, so their refusals do not count. */
TEST_RS(a_sweep_reaches_the_last_of_many_peers_at_a_limited_rate)
{
    enum { UNREACHED = 256, PROBES_PER_S = 200 };
    struct canned last;
    struct caller c;
    caller_open(&c, rs_addr(rs));
    for (unsigned i = 0; i < UNREACHED; i++)
        (void)enter_with(&c, 2000 + i, KNOWS);
    canned_start(&last);
    canned_say(&last, WIRE_PROBE, NO, NULL);
    (void)enter_with(&c, last.addr.port, KNOWS);
    caller_close(&c);
    restart(0);
    assert_int_equal(await_dead(1, UNREACHED + 1), 1);

    rs_stop(rs);
    rs = NULL;
    const int64_t began_us = clock_mono_us();
    canned_say(&last, WIRE_PROBE, YES, NULL);
    restart(0);
    WAIT_UNTIL(await_dead(0, UNREACHED + 1) == 0);
    assert_true(clock_mono_us() - began_us >= UNREACHED * CLOCK_US_PER_S / PROBES_PER_S);
    canned_stop(&last);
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
