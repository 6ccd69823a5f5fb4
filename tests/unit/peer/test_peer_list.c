/* How a peer applies the lists of a registration server: whole ones, samples, and changes. */
#include "../../support/test.h"

#include "../canned.h"
#include "../peer_world.h"

#include "../../../src/peer/join/registrar_impl.h"

#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static struct canned rs;
static struct node node;

static int start(void **state)
{
    (void)state;
    canned_start(&rs);
    canned_say(&rs, WIRE_REGISTER, REGISTERED, NULL);
    canned_say(&rs, WIRE_LEAVE, OK, NULL);
    world.rs_addr = rs.addr;
    node_init(&node, "a");
    node_start(&node, &world);
    return 0;
}

static int stop(void **state)
{
    (void)state;
    node_fini(&node);
    canned_stop(&rs);
    return 0;
}

/* Rows of peers at 192.0.2.1, where nobody is. */
#define ROW(peer, active, port, registrations)                                                     \
    "192.0.2.1\t" peer "\t" active "\t7200\t" port "\t" registrations                              \
    "\t2026-11-27T12:00:00Z\tyes\n"

static enum di_err ask(const char *head, const char *rows)
{
    static char answer[2][100000];
    static size_t turn;
    /* Two that alternate: the one before may still be being sent. */
    char *text = answer[turn++ % 2];

    snprintf(text, sizeof(answer[0]), P "200 OK" E "%s" E "Content-Length: %zu" E E "%s", head,
             strlen(PEERS_HEADER) + strlen(rows), "");
    strcat(text, PEERS_HEADER);
    strcat(text, rows);
    canned_say(&rs, WIRE_PQUERY, text, NULL);
    return peer_pquery(node.peer, WORLD_WAIT_US);
}

#define WHOLE "Index-Version: a.1" E "Active-Peers: 2"
#define CHANGED "Index-Version: a.2" E "Active-Peers: 2" E "Delta: yes"

/* The port of the peer with that id; 0: there is none. */
static unsigned port_of(const char *peer)
{
    struct addr a;

    return peer_resolve(node.peer, slice_of(peer), &a) == DI_OK ? a.port : 0;
}

static size_t count_peers(void)
{
    struct seen ev = {0};

    assert_true(node_seen(&node, PEER_EV_PEERS, 0, &ev) > 0);
    return ev.ev.count;
}

#define LIST_TEST(f) TEST_WITH(f, start, stop)

LIST_TEST(a_peer_that_moved_is_listed_once)
{
    assert_int_equal(ask(WHOLE, ROW("5", "1", "4001", "1") ROW("6", "1", "4002", "1")), DI_OK);
    assert_int_equal(count_peers(), 2);
    assert_int_equal(port_of("5"), 4001);
    assert_int_equal(ask(CHANGED, ROW("5", "1", "4005", "2")), DI_OK);
    assert_int_equal(count_peers(), 2);
    assert_int_equal(port_of("5"), 4005);
    assert_int_equal(port_of("6"), 4002);
    /* Another peer takes over an address. */
    assert_int_equal(
        ask("Index-Version: a.3" E "Active-Peers: 2" E "Delta: yes", ROW("7", "1", "4002", "1")),
        DI_OK);
    assert_int_equal(count_peers(), 2);
    assert_int_equal(port_of("6"), 0);
    assert_int_equal(port_of("7"), 4002);
}

LIST_TEST(a_peer_that_left_is_gone_whatever_address_the_list_names)
{
    assert_int_equal(ask(WHOLE, ROW("5", "1", "4001", "1") ROW("6", "1", "4002", "1")), DI_OK);
    assert_int_equal(ask(CHANGED, ROW("5", "0", "4001", "1") ROW("6", "0", "4009", "2")), DI_OK);
    assert_int_equal(count_peers(), 0);
    assert_int_equal(port_of("5"), 0);
    assert_int_equal(port_of("6"), 0);
    /* The same again, and a peer that was never listed, change nothing. */
    assert_int_equal(ask(CHANGED, ROW("5", "0", "4001", "1") ROW("9", "0", "4010", "1")), DI_OK);
    assert_int_equal(count_peers(), 0);
}

/* Each change costs a search of the table: a hostile server would send many. */
LIST_TEST(more_changes_than_a_server_sends_are_refused)
{
    enum { CHANGES = 1024 };
    struct buf rows;

    buf_init(&rows, 100000);
    assert_int_equal(ask(WHOLE, ROW("5", "1", "4001", "1")), DI_OK);
    for (int i = 0; i < CHANGES; i++)
        buf_printf(&rows, "192.0.2.2\t%d\t0\t0\t%d\t1\t2026-11-27T12:00:00Z\tno\n", 10 + i,
                   2000 + i);
    buf_append(&rows, "", 1);
    assert_int_equal(ask(CHANGED, buf_bytes(&rows)), DI_OK);
    buf_clear(&rows);
    for (int i = 0; i <= CHANGES; i++)
        buf_printf(&rows, "192.0.2.2\t%d\t0\t0\t%d\t1\t2026-11-27T12:00:00Z\tno\n", 10 + i,
                   2000 + i);
    buf_append(&rows, "", 1);
    assert_int_equal(ask(CHANGED, buf_bytes(&rows)), DI_PROTOCOL);
    buf_fini(&rows);
}

LIST_TEST(a_whole_list_drops_peers_that_it_does_not_name)
{
    assert_int_equal(ask(WHOLE, ROW("5", "1", "4001", "1") ROW("6", "1", "4002", "1")), DI_OK);
    assert_int_equal(ask("Index-Version: b.1" E "Active-Peers: 1", ROW("6", "1", "4002", "2")),
                     DI_OK);
    assert_int_equal(count_peers(), 1);
    assert_int_equal(port_of("5"), 0);
    assert_int_equal(port_of("6"), 4002);
}

/* The server names only some of many peers, each time others. */
LIST_TEST(a_sample_drops_no_peer_that_was_asked)
{
#define SAMPLE "Index-Version: a.1" E "Active-Peers: 2000"
    struct canned six; /* hangs up on whoever asks */
    char rows[300];

    canned_start(&six);
    snprintf(rows, sizeof(rows),
             ROW("5", "1", "4001", "1") "127.0.0.1\t6\t1\t7200\t%u\t1\t2026-11-27T12:00:00Z\tyes\n",
             six.addr.port);
    assert_int_equal(ask(SAMPLE, rows), DI_OK);
    assert_int_equal(count_peers(), 2);
    assert_int_equal(peer_rfcquery(node.peer, &six.addr, WORLD_WAIT_US), DI_CLOSED);
    assert_int_equal(ask(SAMPLE, ROW("7", "1", "4003", "1")), DI_OK);
    assert_int_equal(count_peers(), 2);
    assert_int_equal(port_of("5"), 0);
    assert_int_equal(port_of("6"), six.addr.port);
    assert_int_equal(port_of("7"), 4003);
    canned_stop(&six);
}

LIST_TEST(a_wrong_list_is_an_error_and_corrected_by_the_next)
{
    assert_int_equal(ask(WHOLE, ROW("5", "1", "4001", "1")), DI_OK);
    assert_int_equal(ask(CHANGED, ROW("6", "1", "4002", "1") ROW("x", "1", "4003", "1")),
                     DI_PROTOCOL);
    assert_int_equal(port_of("5"), 4001);
    assert_int_equal(ask(WHOLE, ROW("5", "1", "4001", "1")), DI_OK);
    assert_int_equal(port_of("6"), 0);
}

LIST_TEST(a_peer_does_not_list_itself)
{
    char row[200];

    snprintf(row, sizeof(row), "127.0.0.1\t3\t1\t7200\t%u\t1\t2026-11-27T12:00:00Z\tyes\n",
             peer_addr(node.peer)->port);
    assert_int_equal(ask(WHOLE, row), DI_OK);
    assert_int_equal(count_peers(), 0);
}

LIST_TEST(an_unknown_cookie_is_replaced)
{
    assert_int_equal(peer_register(node.peer, WORLD_WAIT_US), DI_OK);
    canned_say(&rs, WIRE_PQUERY, UNKNOWN, NOBODY);
    assert_int_equal(peer_pquery(node.peer, WORLD_WAIT_US), DI_OK);
    assert_int_equal(rs.asked[WIRE_REGISTER], 2);
    assert_int_equal(rs.asked[WIRE_PQUERY], 2);
    assert_true(peer_is_registered(node.peer));
    /* A server that knows no cookie at all is asked twice only. */
    canned_say(&rs, WIRE_PQUERY, UNKNOWN, NULL);
    assert_int_equal(peer_pquery(node.peer, WORLD_WAIT_US), DI_PROTOCOL);
    assert_int_equal(rs.asked[WIRE_PQUERY], 2);
    canned_say(&rs, WIRE_REGISTER, FAILURE, NULL);
    assert_int_equal(peer_pquery(node.peer, WORLD_WAIT_US), DI_REMOTE);
    assert_int_equal(rs.asked[WIRE_PQUERY], 3);
    assert_false(peer_is_registered(node.peer));
}

/* Such a registration would be renewed again and again without a pause. */
LIST_TEST(a_registration_that_runs_out_at_once_is_refused)
{
    canned_say(&rs, WIRE_REGISTER, P "200 OK" E "Cookie: 76" E "Peer: 3" E "TTL: 0" E E,
               REGISTERED);
    assert_int_equal(peer_register(node.peer, WORLD_WAIT_US), DI_PROTOCOL);
    assert_false(peer_is_registered(node.peer));
    assert_int_equal(peer_register(node.peer, WORLD_WAIT_US), DI_OK);
    canned_say(&rs, WIRE_KEEP_ALIVE, P "200 OK" E "TTL: 0" E E, NULL);
    assert_int_equal(peer_keepalive(node.peer, WORLD_WAIT_US), DI_PROTOCOL);
}

LIST_TEST(users_name_a_peer_by_id_or_address)
{
    struct addr a;

    assert_int_equal(ask(WHOLE, ROW("5", "1", "4001", "1")), DI_OK);
    assert_int_equal(port_of("5"), 4001);
    assert_int_equal(port_of("127.0.0.1:4000"), 4000);
    assert_int_equal(peer_resolve(node.peer, SLICE("127.0.0.1"), &a), DI_NOT_FOUND);
    assert_int_equal(peer_resolve(node.peer, SLICE("127.0.0.1:0"), &a), DI_NOT_FOUND);
    assert_int_equal(peer_resolve(node.peer, SLICE("nobody"), &a), DI_NOT_FOUND);
    assert_int_equal(peer_resolve(node.peer, SLICE("99"), &a), DI_NOT_FOUND);
}

/* ---- many peers ------------------------------------------------------------------------------ */

#define FIRST_ID 100
#define LEAVERS (ROSTER_DEPARTED_MAX + 10)

/* The server's whole list has these peers. A peer's port is its id plus 2000. */
static void list_peers(unsigned first, unsigned count)
{
    char head[100];
    struct buf rows;

    buf_init(&rows, 100000);
    for (unsigned id = first; id < first + count; id++)
        buf_printf(&rows, ROW("%u", "1", "%u", "1"), id, id + 2000);
    buf_append(&rows, "", 1);
    (void)snprintf(head, sizeof(head), "Index-Version: a.1" E "Active-Peers: %u", count);
    assert_int_equal(ask(head, buf_bytes(&rows)), DI_OK);
    assert_int_equal(count_peers(), count);
    buf_fini(&rows);
}

static bool note_newcomer(void *is_new, const struct wire_peer_row *row)
{
    ((bool *)is_new)[row->peer_id - FIRST_ID] = row->last_absent_at_us != 0;
    return true;
}

/* A get need not wait for a newcomer, but it must wait for a peer that has only been away. */
LIST_TEST(the_peers_that_left_last_are_no_newcomers_when_they_return)
{
    bool is_new[LEAVERS + 1] = {false};

    list_peers(FIRST_ID, LEAVERS);
    list_peers(FIRST_ID - 1, 1);
    list_peers(FIRST_ID, LEAVERS + 1);
    peer_walk_peers(node.peer, note_newcomer, is_new);
    for (int i = 0; i < LEAVERS; i++)
        if (is_new[i] != (i < LEAVERS - ROSTER_DEPARTED_MAX))
            fail_msg("leaver %d of %d returns as %s, but newcomers.c should remember the last %d "
                     "(ROSTER_DEPARTED_MAX)",
                     i + 1, LEAVERS, is_new[i] ? "a newcomer" : "a known peer",
                     ROSTER_DEPARTED_MAX);
    assert_true(is_new[LEAVERS]);
}

/* Returns a socket that refuses connections, and appends the row of a peer at its port. */
static int add_refusing_peer(struct buf *rows, int id)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof(at);
    const int fd = socket(AF_INET, SOCK_STREAM, 0);

    assert_int_equal(bind(fd, (struct sockaddr *)&at, len), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&at, &len), 0);
    buf_printf(rows, "127.0.0.1\t%d\t1\t7200\t%u\t1\t2026-11-27T12:00:00Z\tyes\n", id,
               ntohs(at.sin_port));
    return fd;
}

LIST_TEST(rfcquery_counts_each_of_many_peers_that_do_not_answer)
{
    enum { PEERS = 300 };
    int fds[PEERS];
    struct buf rows;
    struct seen error = {0};

    test_needs_linux("a port that is only bound refuses connections");
    buf_init(&rows, 100000);
    for (int i = 0; i < PEERS; i++)
        fds[i] = add_refusing_peer(&rows, FIRST_ID + i);
    buf_append(&rows, "", 1);
    assert_int_equal(ask("Index-Version: a.1" E "Active-Peers: 300", buf_bytes(&rows)), DI_OK);
    buf_fini(&rows);
    const enum di_err err = peer_rfcquery(node.peer, NULL, WORLD_WAIT_US);
    assert_int_equal(node_seen(&node, PEER_EV_ERROR, 0, &error), 1);
    if (strstr(error.why, "0 of 300 peers responded") == NULL)
        fail_msg("peer_rfcquery asked 300 peers in vain, but says: %.24s", error.why);
    assert_int_equal(err, DI_REFUSED);
    for (int i = 0; i < PEERS; i++)
        assert_int_equal(close(fds[i]), 0);
}
