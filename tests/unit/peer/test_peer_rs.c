/* A peer and its registration server: registering, renewing, outages and cancelling. */
/* ld: -Wl,--wrap=downloads_set_neighbours */
/* ld: -Wl,--wrap=system_poll */
#include "../../support/test.h"

#include "../peer_world.h"
#include "../waited.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/client/sliding_deadline.h"
#include "p2pdi/common/net/identity.h"
#include "p2pdi/common/wire/rows.h"
#include "p2pdi/peer/sched/sched.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* The peer id that the scheduler was told last. */
static _Atomic(uint32_t) told_id;

struct downloads;
void __real_downloads_set_neighbours(struct downloads *d,
                                     const struct sched_neighbours *neighbours);
void __wrap_downloads_set_neighbours(struct downloads *d,
                                     const struct sched_neighbours *neighbours);

void __wrap_downloads_set_neighbours(struct downloads *d, const struct sched_neighbours *neighbours)
{
    told_id = neighbours->self_id;
    __real_downloads_set_neighbours(d, neighbours);
}

static struct node a, b;

static int start(void **state)
{
    (void)state;
    world_start(&world);
    node_init(&a, "a");
    node_init(&b, "b");
    node_start(&a, &world);
    node_start(&b, &world);
    return 0;
}

static int stop(void **state)
{
    (void)state;
    node_fini(&b);
    node_fini(&a);
    world_stop(&world);
    return 0;
}

static uint32_t peer_id(struct node *n)
{
    struct peer_status s;
    peer_status(n->peer, &s);
    return s.peer_id;
}

static void enrol(struct node *n)
{
    assert_int_equal(peer_register(n->peer, WORLD_WAIT_US), DI_OK);
}

/* Starts the RS again at the same address, with its records or without. */
static void restart_rs(bool lost)
{
    char why[256];
    char dir[256];
    help_make_dir(dir, "rs-new");
    rs_stop(world.rs);
    struct rs_config cfg = {
        .listen_addr = world.rs_addr, .state_dir = lost ? dir : world.rs_dir, .worker_count = 2};
    if (rs_start(&cfg, &world.rs, why) != DI_OK)
        fail_msg("rs: %s", why);
}

#define RS_TEST(f) TEST_WITH(f, start, stop)

RS_TEST(a_registered_peer_has_an_id_and_a_ttl)
{
    struct seen ev;
    struct peer_status s;
    assert_false(peer_is_registered(a.peer));
    assert_int_equal(peer_keepalive(a.peer, WORLD_WAIT_US), DI_NOT_FOUND);
    enrol(&a);
    assert_true(peer_is_registered(a.peer));
    assert_int_equal(node_seen(&a, PEER_EV_REGISTERED, 0, &ev), 1);
    assert_int_equal(ev.ev.ttl_s, 7200);
    peer_status(a.peer, &s);
    assert_int_equal(s.peer_id, ev.ev.peer_id);
    assert_true(s.ttl_s > 7000);
    assert_int_equal(peer_keepalive(a.peer, WORLD_WAIT_US), DI_OK);
    assert_int_equal(peer_leave(a.peer, WORLD_WAIT_US), DI_OK);
    assert_false(peer_is_registered(a.peer));
    assert_int_equal(node_seen(&a, PEER_EV_LEFT, 0, NULL), 1);
}

RS_TEST(a_server_is_no_stranger_at_an_address_where_a_peer_was_listed)
{
    net_identity_expect(&(struct wire_peer_row){.addr = world.rs_addr, .cookie_tag = 7}, 1);
    enrol(&a);
    assert_int_equal(peer_keepalive(a.peer, WORLD_WAIT_US), DI_OK);
    assert_int_equal(peer_pquery(a.peer, WORLD_WAIT_US), DI_OK);
    assert_int_equal(peer_leave(a.peer, WORLD_WAIT_US), DI_OK);
}

RS_TEST(the_cookie_is_kept_and_never_shown)
{
    char digits[32];
    enrol(&a);
    uint32_t id = peer_id(&a);
    uint64_t cookie = node_cookie(&a);
    node_stop(&a);
    node_start(&a, &world);
    enrol(&a);
    assert_int_equal(peer_id(&a), id);
    snprintf(digits, sizeof(digits), "%ju", (uintmax_t)cookie);
    node_stop(&a); /* so that nothing is added to the trace */
    assert_non_null(memmem(buf_bytes(&a.trace), a.trace.len, "Cookie: ****", 12));
    assert_null(memmem(buf_bytes(&a.trace), a.trace.len, digits, strlen(digits)));
}

/* Peers that begin together divide the work by their ids, so all must use the same ones. */
RS_TEST(the_scheduler_knows_the_id_that_others_know)
{
    enrol(&a);
    assert_int_equal(peer_pquery(b.peer, WORLD_WAIT_US), DI_OK);
    enrol(&b);
    assert_int_equal(told_id, peer_id(&b));
}

RS_TEST(a_peer_that_stops_leaves)
{
    struct seen ev;
    enrol(&a);
    enrol(&b);
    assert_int_equal(peer_pquery(b.peer, WORLD_WAIT_US), DI_OK);
    assert_int_equal(node_seen(&b, PEER_EV_PEERS, 0, &ev), 1);
    assert_int_equal(ev.ev.count, 1);
    node_stop(&a);
    assert_int_equal(node_seen(&a, PEER_EV_LEFT, 0, NULL), 1);
    assert_int_equal(peer_pquery(b.peer, WORLD_WAIT_US), DI_OK);
    assert_int_equal(node_seen(&b, PEER_EV_PEERS, 0, &ev), 2);
    assert_int_equal(ev.ev.count, 0);
}

RS_TEST(peers_register_again_if_the_server_lost_its_records)
{
    enrol(&a);
    enrol(&b);
    uint32_t id = peer_id(&a);
    restart_rs(false);
    assert_int_equal(peer_wait_peers(b.peer, 1, WORLD_WAIT_US), DI_OK);
    assert_int_equal(peer_id(&a), id);
    size_t times_a = node_seen(&a, PEER_EV_REGISTERED, 0, NULL);
    size_t times_b = node_seen(&b, PEER_EV_REGISTERED, 0, NULL);
    restart_rs(true);
    /* They may have noticed it before these calls. */
    assert_int_equal(peer_keepalive(a.peer, WORLD_WAIT_US), DI_OK);
    node_wait(&a, PEER_EV_REGISTERED, 0, times_a + 1);
    assert_int_equal(peer_pquery(b.peer, WORLD_WAIT_US), DI_OK);
    node_wait(&b, PEER_EV_REGISTERED, 0, times_b + 1);
    assert_int_equal(peer_wait_peers(b.peer, 1, WORLD_WAIT_US), DI_OK);
}

/*
 * Sends what an earlier run of peer a sent, and what only arrives now. false: the server refuses it,
 * since it knows by then that peer a is there.
 */
static bool say_late(const char *method, const char *fields)
{
    uint64_t cookie = node_cookie(&a);
    char request[200];
    size_t len = 0;
    snprintf(request, sizeof(request),
             "%s P2P-DI/1.0\r\nCookie: %ju\r\n%sConnection: close\r\n\r\n", method,
             (uintmax_t)cookie, fields);
    char *answer = raw_exchange(&world.rs_addr, request, &len);
    bool is_done = strncmp(answer, "P2P-DI/1.0 200", 14) == 0;
    assert_true(is_done || strncmp(answer, "P2P-DI/1.0 401", 14) == 0);
    free(answer);
    return is_done;
}

static bool take_row(void *arg, const struct wire_peer_row *row)
{
    *(struct wire_peer_row *)arg = *row;
    return true;
}

static void assert_a_is_listed_where_it_listens(void)
{
    struct wire_peer_row row = {0};
    assert_int_equal(peer_wait_peers(b.peer, 1, WORLD_WAIT_US), DI_OK);
    assert_int_equal(peer_pquery(b.peer, WORLD_WAIT_US), DI_OK);
    peer_walk_peers(b.peer, take_row, &row);
    assert_true(addr_equal(&row.addr, peer_addr(a.peer)));
}

RS_TEST(a_keep_alive_corrects_a_late_register_of_an_earlier_run)
{
    enrol(&a);
    int registrations = say_late("REGISTER", "Port: 1024\r\n") ? 2 : 1;
    assert_int_equal(peer_keepalive(a.peer, WORLD_WAIT_US), DI_OK);
    assert_int_equal(node_seen(&a, PEER_EV_REGISTERED, 0, NULL), registrations);
    assert_a_is_listed_where_it_listens();
    assert_true(say_late("LEAVE", "Port: 1024\r\n")); /* of the same run */
    assert_int_equal(peer_keepalive(a.peer, WORLD_WAIT_US), DI_OK);
    assert_int_equal(node_seen(&a, PEER_EV_REGISTERED, 0, NULL), registrations);
}

RS_TEST(the_next_query_corrects_a_late_leave)
{
    enrol(&a);
    assert_true(say_late("LEAVE", ""));
    assert_int_equal(peer_pquery(a.peer, WORLD_WAIT_US), DI_OK);
    node_wait(&a, PEER_EV_REGISTERED, 0, 2);
    assert_a_is_listed_where_it_listens();
}

RS_TEST(a_server_that_is_not_there_is_an_error_and_tried_again)
{
    struct seen ev;
    char why[256];
    rs_stop(world.rs);
    assert_int_equal(peer_register(a.peer, WORLD_WAIT_US), DI_REFUSED);
    assert_int_equal(node_seen(&a, PEER_EV_ERROR, 0, &ev), 1);
    assert_non_null(strstr(ev.why, "connection refused"));
    struct rfc_range r = {1, 1};
    struct get_request what = {.ranges = &r, .range_count = 1};
    struct peer_result result;
    assert_int_equal(peer_get(a.peer, &what, &result), DI_REFUSED);
    assert_int_equal(node_seen(&a, PEER_EV_COMPLETE, 0, NULL), 1);
    struct rs_config cfg = {
        .listen_addr = world.rs_addr, .state_dir = world.rs_dir, .worker_count = 2};
    assert_int_equal(rs_start(&cfg, &world.rs, why), DI_OK);
    node_wait(&a, PEER_EV_REGISTERED, 0, 1);
}

RS_TEST(waiting_ends_at_its_time)
{
    assert_int_equal(peer_wait_peers(a.peer, 1, 50 * CLOCK_US_PER_MS), DI_TIMEOUT);
    assert_int_equal(peer_wait_rfcs(a.peer, 1, 50 * CLOCK_US_PER_MS), DI_TIMEOUT);
    assert_int_equal(peer_wait_peers(a.peer, 0, 0), DI_OK);
}

/* ---- cancelling ------------------------------------------------------------------------------ */

/* A call on peer a, in a thread of its own. */
struct call {
    enum di_err (*run)(void);
    enum di_err err;
    struct thread thread;
};

static void run_call(void *arg)
{
    struct call *c = arg;
    c->err = c->run();
}

static void begin_call(struct call *c)
{
    assert_int_equal(thread_start(&c->thread, "call", run_call, c), DI_OK);
}

static enum di_err end_call(struct call *c)
{
    thread_join(&c->thread);
    return c->err;
}

static enum di_err wait_get(void)
{
    struct rfc_range r = {85, 85};
    struct get_request what = {.ranges = &r, .range_count = 1};
    struct peer_result result;
    return peer_get(a.peer, &what, &result);
}

static enum di_err wait_peers(void)
{
    return peer_wait_peers(a.peer, 9, -1);
}

static enum di_err wait_rfcs(void)
{
    return peer_wait_rfcs(a.peer, 9, -1);
}

RS_TEST(cancelling_ends_all_waiting)
{
    struct fake stalls;
    struct call calls[] = {{.run = wait_get}, {.run = wait_peers}, {.run = wait_rfcs}};
    fake_start_at(&stalls, &world, FAKE_STALLS, 1000, 85, 1, 50000);
    for (size_t i = 0; i < 3; i++)
        begin_call(&calls[i]);
    node_wait(&a, PEER_EV_START, 85, 1);
    waited_us = 0;
    peer_cancel(a.peer);
    for (size_t i = 0; i < 3; i++)
        assert_int_equal(end_call(&calls[i]), DI_CANCELLED);
    node_stop(&a);
    assert_in_range(waited_us, 0, timeout_scaled(WAIT_CALL) / 2);
    fake_stop(&stalls);
}

/* Peer a has this socket for its server: the test answers by hand. */
static int listening;

static int start_by_hand(void **state)
{
    struct sockaddr_in sa = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof(sa);
    struct world by_hand = {0};
    (void)state;
    listening = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(listening, (struct sockaddr *)&sa, len), 0);
    assert_int_equal(listen(listening, 8), 0);
    assert_int_equal(getsockname(listening, (struct sockaddr *)&sa, &len), 0);
    by_hand.rs_addr = addr_ipv4(127, 0, 0, 1, ntohs(sa.sin_port));
    node_init(&a, "a");
    node_start(&a, &by_hand);
    return 0;
}

static int stop_by_hand(void **state)
{
    (void)state;
    assert_int_equal(close(listening), 0);
    node_fini(&a);
    return 0;
}

/* Accepts a connection and reads a request, which has these words. */
static int take_request(const char *method, const char *field)
{
    char head[2000];
    size_t len = 0;
    int fd = accept4(listening, NULL, NULL, SOCK_CLOEXEC);
    do {
        ssize_t n = recv(fd, head + len, sizeof(head) - 1 - len, 0);
        assert_true(n > 0);
        len += (size_t)n;
        head[len] = '\0';
    } while (strstr(head, "\r\n\r\n") == NULL);
    assert_memory_equal(head, method, strlen(method));
    assert_non_null(strstr(head, field));
    return fd;
}

static void answer(int fd, const char *text)
{
    assert_int_equal(send(fd, text, strlen(text), MSG_NOSIGNAL), strlen(text));
    assert_int_equal(close(fd), 0);
}

static enum di_err do_register(void)
{
    return peer_register(a.peer, WORLD_WAIT_US);
}

static enum di_err do_stop(void)
{
    node_stop(&a);
    return DI_OK;
}

/* Otherwise its record would stay active at the server, with a cookie that nobody has. */
TEST_WITH(a_registration_that_arrives_after_the_cancel_is_taken_back, start_by_hand, stop_by_hand)
{
    struct call registering = {.run = do_register}, stopping = {.run = do_stop};
    begin_call(&registering);
    int fd = take_request("REGISTER", "Port: ");
    peer_cancel(a.peer);
    answer(fd, "P2P-DI/1.0 200 OK\r\nCookie: 4711\r\nPeer: 1\r\nTTL: 7200\r\n\r\n");
    assert_int_equal(end_call(&registering), DI_OK);
    begin_call(&stopping);
    answer(take_request("LEAVE", "Cookie: 4711\r\n"), "P2P-DI/1.0 200 OK\r\n\r\n");
    assert_int_equal(end_call(&stopping), DI_OK);
    assert_int_equal(node_seen(&a, PEER_EV_LEFT, 0, NULL), 1);
}

TEST_WITH(a_server_that_hangs_does_not_keep_a_peer_from_ending, start_by_hand, stop_by_hand)
{
    struct call registering = {.run = do_register};
    timeout_set_factor(1);
    begin_call(&registering);
    int fd = take_request("REGISTER", "Port: ");
    waited_us = 0;
    peer_cancel(a.peer);
    assert_int_not_equal(end_call(&registering), DI_OK);
    node_stop(&a);
    assert_in_range(waited_us, 0, timeout_scaled(WAIT_CALL) / 2);
    assert_int_equal(close(fd), 0);
    assert_true(timeout_read_factor());
}
