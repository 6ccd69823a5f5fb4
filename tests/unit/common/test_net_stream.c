/* Client connections: deadlines, wakers, ends and their errors. */
/* ld: -Wl,--wrap=system_poll */
#include "../../support/test.h"
#include "../waited.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/net/stream.h"

#include <netdb.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* ld: -Wl,--wrap=getaddrinfo */

int __real_getaddrinfo(const char *node, const char *service, const struct addrinfo *hints,
                       struct addrinfo **res);
int __wrap_getaddrinfo(const char *node, const char *service, const struct addrinfo *hints,
                       struct addrinfo **res);

static bool resolver_knows_nothing;

/* A name has three IPv6 addresses and one IPv4 address, in this order. */
static int resolve_many(struct addrinfo **res)
{
    static const char *const hosts[] = {"2001:db8::1", "2001:db8::2", "2001:db8::3", "192.0.2.1"};
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM};
    struct addrinfo **end = res;

    for (size_t i = 0; i < sizeof(hosts) / sizeof(hosts[0]); i++) {
        int rc = __real_getaddrinfo(hosts[i], NULL, &hints, end);

        if (rc != 0)
            return rc;
        end = &(*end)->ai_next;
    }
    return 0;
}

int __wrap_getaddrinfo(const char *node, const char *service, const struct addrinfo *hints,
                       struct addrinfo **res)
{
    if (strcmp(node, "many.example") == 0)
        return resolve_many(res);
    return resolver_knows_nothing ? EAI_AGAIN : __real_getaddrinfo(node, service, hints, res);
}

#define SOON (clock_mono_us() + 20 * CLOCK_US_PER_MS)
#define LATE (clock_mono_us() + 60 * CLOCK_US_PER_S)

/* A listening socket on 127.0.0.1. */
static int listen_somewhere(struct addr *at, int backlog)
{
    struct sockaddr_in in = {.sin_family = AF_INET};
    socklen_t len = sizeof(in);
    int fd = socket(AF_INET, SOCK_STREAM, 0);

    in.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    assert_true(fd >= 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&in, sizeof(in)), 0);
    assert_int_equal(listen(fd, backlog), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&in, &len), 0);
    *at = addr_ipv4(127, 0, 0, 1, ntohs(in.sin_port));
    return fd;
}

struct pair {
    struct addr to;
    int listener, peer;
    struct net_waker *waker;
    struct net_stream *stream;
};

static int connect_pair(void **state)
{
    struct pair *p = calloc(1, sizeof(*p));

    assert_non_null(p);
    signal(SIGPIPE, SIG_IGN);
    p->listener = listen_somewhere(&p->to, 8);
    assert_int_equal(net_waker_new(&p->waker), DI_OK);
    assert_int_equal(net_stream_open(&p->to, LATE, p->waker, &p->stream), DI_OK);
    p->peer = accept(p->listener, NULL, NULL);
    assert_true(p->peer >= 0);
    *state = p;
    return 0;
}

static int close_pair(void **state)
{
    struct pair *p = *state;

    net_stream_close(p->stream);
    net_waker_free(p->waker);
    if (p->peer >= 0)
        close(p->peer);
    close(p->listener);
    free(p);
    return 0;
}

static void close_peer(struct pair *p)
{
    close(p->peer);
    p->peer = -1;
}

#define ON_A_PAIR(f) TEST_WITH(f, connect_pair, close_pair)

ON_A_PAIR(bytes_go_both_ways)
{
    struct pair *p = *state;
    char got[16];
    size_t n;

    assert_int_equal(net_stream_send(p->stream, "hello", 5, LATE), DI_OK);
    assert_int_equal(recv(p->peer, got, sizeof(got), MSG_WAITALL | MSG_DONTWAIT), 5);
    assert_memory_equal(got, "hello", 5);
    assert_int_equal(send(p->peer, "you", 3, 0), 3);
    assert_int_equal(net_stream_recv(p->stream, got, sizeof(got), &n, LATE), DI_OK);
    assert_int_equal(n, 3);
    assert_memory_equal(got, "you", 3);
}

ON_A_PAIR(bytes_that_are_there_are_received_after_the_deadline)
{
    struct pair *p = *state;
    char got[16];
    size_t n;

    assert_int_equal(send(p->peer, "you", 3, 0), 3);
    assert_int_equal(net_stream_recv(p->stream, got, sizeof(got), &n, 0), DI_OK);
    assert_int_equal(n, 3);
}

ON_A_PAIR(receiving_ends_at_the_deadline)
{
    struct pair *p = *state;
    int64_t deadline = SOON;
    char got[16];
    size_t n;

    assert_int_equal(net_stream_recv(p->stream, got, sizeof(got), &n, deadline), DI_TIMEOUT);
    assert_int_equal(n, 0);
    assert_true(clock_mono_us() >= deadline);
}

ON_A_PAIR(sending_ends_at_the_deadline)
{
    struct pair *p = *state;
    size_t len = 50000000;
    char *much = calloc(1, len);
    int64_t deadline = SOON;

    assert_non_null(much);
    assert_int_equal(net_stream_send(p->stream, much, len, deadline), DI_TIMEOUT);
    assert_true(clock_mono_us() >= deadline);
    free(much);
}

ON_A_PAIR(the_end_is_not_taken_for_silence)
{
    struct pair *p = *state;
    char got[16];
    size_t n;

    assert_true(net_stream_is_idle_alive(p->stream));
    assert_int_equal(send(p->peer, "x", 1, 0), 1);
    assert_int_equal(shutdown(p->peer, SHUT_WR), 0);
    assert_int_equal(net_stream_recv(p->stream, got, sizeof(got), &n, LATE), DI_OK);
    assert_int_equal(net_stream_recv(p->stream, got, sizeof(got), &n, LATE), DI_CLOSED);
    assert_false(net_stream_is_idle_alive(p->stream));
}

ON_A_PAIR(a_spare_connection_with_bytes_to_read_is_not_used)
{
    struct pair *p = *state;

    assert_int_equal(send(p->peer, "x", 1, 0), 1);
    assert_false(net_stream_is_idle_alive(p->stream));
}

ON_A_PAIR(a_reset_connection_counts_as_closed)
{
    struct pair *p = *state;
    struct linger reset = {.l_onoff = 1};
    char got[16];
    size_t n;

    assert_int_equal(setsockopt(p->peer, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset)), 0);
    close_peer(p);
    assert_int_equal(net_stream_recv(p->stream, got, sizeof(got), &n, LATE), DI_CLOSED);
    assert_int_equal(net_stream_send(p->stream, "x", 1, LATE), DI_CLOSED);
    assert_false(net_stream_is_idle_alive(p->stream));
}

static void wake(void *arg)
{
    net_waker_wake(arg);
}

ON_A_PAIR(a_wake_up_ends_a_wait)
{
    struct pair *p = *state;
    struct thread t;
    char got[16];
    size_t n;

    assert_int_equal(thread_start(&t, "waker", wake, p->waker), DI_OK);
    assert_int_equal(net_stream_recv(p->stream, got, sizeof(got), &n, LATE), DI_CANCELLED);
    thread_join(&t);
    /* It stays so, for all calls, until reset. */
    assert_int_equal(net_stream_send(p->stream, "x", 1, LATE), DI_CANCELLED);
    net_waker_reset(p->waker);
    assert_int_equal(net_stream_send(p->stream, "x", 1, LATE), DI_OK);
    assert_int_equal(net_stream_recv(p->stream, got, sizeof(got), &n, SOON), DI_TIMEOUT);
}

ON_A_PAIR(no_stream_opens_while_its_waker_is_awake)
{
    struct pair *p = *state;
    struct net_stream *s;

    net_waker_wake(p->waker);
    assert_int_equal(net_stream_open(&p->to, LATE, p->waker, &s), DI_CANCELLED);
    assert_null(s);
}

TEST(a_port_without_a_listener_refuses)
{
    struct addr to;
    struct net_stream *s;

    close(listen_somewhere(&to, 1));
    assert_int_equal(net_stream_open(&to, LATE, NULL, &s), DI_REFUSED);
    assert_null(s);
}

/* ld: -Wl,--wrap=connect */

int __real_connect(int fd, const struct sockaddr *to, socklen_t len);
int __wrap_connect(int fd, const struct sockaddr *to, socklen_t len);

#define BUSY_US 150000
static bool is_machine_busy;

int __wrap_connect(int fd, const struct sockaddr *to, socklen_t len)
{
    if (is_machine_busy)
        usleep(BUSY_US);
    return __real_connect(fd, to, len);
}

TEST(a_busy_machine_is_not_far_from_itself)
{
    struct addr to;
    struct net_stream *s = NULL;
    const int listener = listen_somewhere(&to, 1);

    is_machine_busy = true;
    assert_int_equal(net_stream_open(&to, LATE, NULL, &s), DI_OK);
    is_machine_busy = false;
    assert_true(net_stream_rtt_us(s) < BUSY_US);
    net_stream_close(s);
    close(listener);
}

/* A full backlog drops what comes: the connection is neither made nor refused. */
struct silent {
    struct addr addr;
    struct net_stream *kept[16];
    int listener;
};

static struct silent fall_silent(void)
{
    struct silent s = {.listener = listen_somewhere(&s.addr, 0)};
    enum di_err err = DI_OK;

    for (size_t n = 0; err == DI_OK && n < 16; n++)
        err = net_stream_open(&s.addr, SOON, NULL, &s.kept[n]);
    assert_int_equal(err, DI_TIMEOUT);
    return s;
}

static void silent_close(struct silent *s)
{
    for (size_t i = 0; i < 16; i++)
        net_stream_close(s->kept[i]);
    close(s->listener);
}

TEST(connecting_ends_at_the_deadline)
{
    struct silent s = fall_silent();

    silent_close(&s);
}

TEST(an_address_that_accepts_is_preferred_to_dead_ones)
{
    struct silent dead = fall_silent();
    struct addr list[4] = {dead.addr}, want[4];
    int listener = listen_somewhere(&list[2], 4);
    int other = listen_somewhere(&list[3], 4);
    int64_t from_us = clock_mono_us();

    close(listen_somewhere(&list[1], 1)); /* refuses, so the next one does not wait */
    want[0] = list[2];
    want[1] = list[0];
    want[2] = list[1];
    want[3] = list[3];
    waited_us = 0;
    assert_true(net_prefer_reachable(list, 4, LATE));
    assert_true(clock_mono_us() - from_us >= NET_STAGGER_US);
    assert_in_range(waited_us, 0, NET_STAGGER_US);
    for (size_t i = 0; i < 4; i++)
        assert_true(addr_equal(&list[i], &want[i]));
    close(other);
    close(listener);
    silent_close(&dead);
}

TEST(the_order_stays_if_no_address_accepts)
{
    struct silent dead = fall_silent();
    struct addr list[2] = {dead.addr}, gone;

    close(listen_somewhere(&gone, 1));
    list[1] = gone;
    assert_false(net_prefer_reachable(list, 2, clock_mono_us() + 300 * CLOCK_US_PER_MS));
    assert_true(addr_equal(&list[0], &dead.addr) && addr_equal(&list[1], &gone));
    silent_close(&dead);
}

TEST(ipv6_and_ipv4_take_turns)
{
    static const char *const want[] = {"2001:db8::1", "192.0.2.1", "2001:db8::2", "2001:db8::3"};
    char host[ADDR_HOST_SIZE];
    struct addr a[8];
    size_t n;

    assert_int_equal(net_resolve("many.example", 4000, a, 8, &n), DI_OK);
    assert_int_equal(n, 4);
    for (size_t i = 0; i < n; i++) {
        addr_format_host(&a[i], host);
        assert_string_equal(host, want[i]);
    }
}

TEST(numbers_resolve_without_asking)
{
    struct addr a[4];
    struct addr want = addr_ipv4(192, 0, 2, 7, 4000);
    size_t n;

    assert_int_equal(net_resolve("192.0.2.7", 4000, a, 4, &n), DI_OK);
    assert_int_equal(n, 1);
    assert_true(addr_equal(&a[0], &want));
    assert_int_equal(net_resolve("2001:db8::7", 4000, a, 4, &n), DI_OK);
    assert_int_equal(n, 1);
    assert_int_equal(a[0].port, 4000);
    assert_false(addr_is_ipv4(&a[0]));
}

TEST(localhost_is_a_loopback_address)
{
    struct addr a[4];
    size_t n;

    assert_int_equal(net_resolve("localhost", 4000, a, 4, &n), DI_OK);
    assert_in_range(n, 1, 4);
    for (size_t i = 0; i < n; i++) {
        assert_true(addr_is_loopback(&a[i]));
        assert_int_equal(a[i].port, 4000);
    }
    assert_int_equal(net_resolve("localhost", 4000, a, 1, &n), DI_OK);
    assert_int_equal(n, 1);
}

/* As in a container that was given no table of hosts. */
TEST(localhost_is_known_where_the_resolver_knows_nothing)
{
    struct addr a[4];
    struct addr want = addr_ipv4(127, 0, 0, 1, 4000);
    size_t n;

    resolver_knows_nothing = true;
    assert_int_equal(net_resolve("LocalHost", 4000, a, 4, &n), DI_OK);
    assert_int_equal(n, 1);
    assert_true(addr_equal(&a[0], &want));
    assert_int_equal(net_resolve("localhost.example", 4000, a, 4, &n), DI_UNREACHABLE);
    assert_int_equal(n, 0);
    resolver_knows_nothing = false;
}

/* Without a name server in reach nobody can tell that there is no such name. */
TEST(an_impossible_name_is_not_found)
{
    struct addr a;
    size_t n = 9;
    enum di_err err = net_resolve("not a name", 4000, &a, 1, &n);

    assert_true(err == DI_NOT_FOUND || err == DI_UNREACHABLE);
    assert_int_equal(n, 0);
}
