/*
 * Limits of what a server sends and of what streams receive, over real sockets. What is asserted
 * holds on a machine of any load: never faster than the limit. How much slower is only told.
 */
/* ld: -Wl,--wrap=system_poll,--wrap=sendmsg */
#include "../../support/line_service.h"
#include "../../support/test.h"
#include "../waited.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/net/stream.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define RATE UINT64_C(2000000)
#define PORTION (RATE / 100)
#define LATE (clock_mono_us() + 60 * CLOCK_US_PER_S)

static struct line_service *start(uint64_t rate)
{
    struct server_config cfg = line_config();

    cfg.send_rate_max = rate;
    return line_service_start(&cfg);
}

/* With one worker, a stall delays all readers alike. With several, it costs one reader its turns. */
static struct line_service *start_with_one_worker(void)
{
    struct server_config cfg = line_config();

    cfg.send_rate_max = RATE;
    cfg.worker_count = 1;
    return line_service_start(&cfg);
}

/* At most the rate for that time, and 5%. */
static void assert_not_faster(const char *what, uint64_t bytes, uint64_t rate, int64_t took_us)
{
    double share = (double)bytes / ((double)rate * (double)took_us / (double)CLOCK_US_PER_S);

    print_message("%s: %.1f%% of the limit in %.2f s\n", what, 100 * share, (double)took_us / 1e6);
    assert_true(share <= 1.05);
}

static int64_t timed_out(const struct line_service *ls)
{
    return STATS_GET(&ls->stats, connections_timed_out_total);
}

/* ---- sending ---- */

#define BULK 3

/* Takes what has come on any of them; waits for it until then. */
static void take_some(const int fds[BULK], uint64_t got[BULK], int64_t until_us)
{
    static char bytes[65536];
    struct pollfd p[BULK];
    int64_t left_us = until_us - clock_mono_us();

    for (size_t i = 0; i < BULK; i++)
        p[i] = (struct pollfd){.fd = fds[i], .events = POLLIN};
    if (left_us <= 0 || poll(p, BULK, (int)(left_us / CLOCK_US_PER_MS) + 1) <= 0)
        return;
    for (size_t i = 0; i < BULK; i++) {
        ssize_t n = p[i].revents != 0 ? recv(fds[i], bytes, sizeof(bytes), MSG_DONTWAIT) : 0;

        got[i] += n > 0 ? (uint64_t)n : 0;
    }
}

static uint64_t sum_of(const uint64_t got[BULK])
{
    uint64_t sum = 0;

    for (size_t i = 0; i < BULK; i++)
        sum += got[i];
    return sum;
}

static void take_until(const int fds[BULK], uint64_t got[BULK], uint64_t sum)
{
    for (int64_t until_us = LATE; sum_of(got) < sum; take_some(fds, got, until_us))
        assert_true(clock_mono_us() < until_us);
}

/* One of them reads a file, which leaves by another way. */
TEST(several_readers_share_a_limit_equally)
{
    struct line_service *ls = start_with_one_worker();
    int64_t start_us = clock_mono_us();
    int fds[BULK];
    uint64_t got[BULK] = {0}, before[BULK], least = UINT64_MAX, most = 0;

    line_service_file(ls, 100000000);
    for (size_t i = 0; i < BULK; i++) {
        fds[i] = line_connect(server_addr(ls->server));
        line_send(fds[i], i == 0 ? "file\n" : "zeros 100000000\n");
    }
    /* The shares count from when all have begun, and nothing of the time before is under way. */
    WAIT_UNTIL(STATS_GET(&ls->stats, requests_total) == BULK);
    take_until(fds, got, (uint64_t)STATS_GET(&ls->stats, bytes_sent_total) + RATE / 4);
    memcpy(before, got, sizeof(before));
    take_until(fds, got, sum_of(before) + RATE * 5 / 4);

    int64_t took_us = clock_mono_us() - start_us;

    for (size_t i = 0; i < BULK; i++) {
        uint64_t share = got[i] - before[i];

        least = share < least ? share : least;
        most = share > most ? share : most;
        close(fds[i]);
    }
    assert_not_faster("three readers", sum_of(got), RATE, took_us);
    print_message("of them %llu to %llu bytes each\n", (unsigned long long)least,
                  (unsigned long long)most);
    assert_true(most * 10 <= least * 13);
    line_service_stop(ls);
}

struct drain {
    int fds[BULK];
    _Atomic(bool) stop;
};

static void drain(void *arg)
{
    struct drain *d = arg;
    uint64_t got[BULK] = {0};

    while (!d->stop)
        take_some(d->fds, got, clock_mono_us() + 50 * CLOCK_US_PER_MS);
}

static int by_size(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

    return (x > y) - (x < y);
}

static _Atomic(struct line_service *) watched;
static _Atomic(int64_t) sent_before_short; /* by that server, when the short answer left it */

__typeof__(sendmsg) __real_sendmsg, __wrap_sendmsg;

ssize_t __wrap_sendmsg(int fd, const struct msghdr *m, int flags)
{
    const struct line_service *ls = watched;

    if (ls != NULL && m->msg_iov[0].iov_len > 0 && *(const char *)m->msg_iov[0].iov_base == 's')
        sent_before_short = STATS_GET(&ls->stats, bytes_sent_total);
    return __real_sendmsg(fd, m, flags);
}

/* Counted in what the server sends meanwhile, so that the machine's own delays hardly matter. */
TEST(a_short_answer_comes_after_a_portion_of_each)
{
    enum { N = 31 };
    struct line_service *ls = start_with_one_worker();
    struct drain d = {.stop = false};
    struct thread t = {0};
    int64_t passed[N];
    int fd = line_connect(server_addr(ls->server));

    for (size_t i = 0; i < BULK; i++) {
        d.fds[i] = line_connect(server_addr(ls->server));
        line_send(d.fds[i], "zeros 100000000\n");
    }
    assert_int_equal(thread_start(&t, "drain", drain, &d), DI_OK);
    WAIT_UNTIL(STATS_GET(&ls->stats, bytes_sent_total) > (int64_t)(2 * BULK * PORTION));
    watched = ls;
    for (int i = 0; i < N; i++) {
        int64_t before = STATS_GET(&ls->stats, bytes_sent_total);

        line_send(fd, "echo short\n");
        line_expect(fd, "short\n");
        passed[i] = sent_before_short - before;
        assert_true(passed[i] >= 0);
    }
    watched = NULL;
    qsort(passed, N, sizeof(passed[0]), by_size);
    print_message("behind %lld bytes in the middle case, %lld in the worst\n",
                  (long long)passed[N / 2], (long long)passed[N - 1]);
    assert_true(passed[N / 2] <= (int64_t)((BULK + 2) * PORTION));
    d.stop = true;
    thread_join(&t);
    for (size_t i = 0; i < BULK; i++)
        close(d.fds[i]);
    close(fd);
    line_service_stop(ls);
}

/* Each gets 3,000 bytes a second, though the server asks of a reader that it takes 30,000. */
TEST(a_client_that_waits_for_the_limit_is_not_slow)
{
    struct server_config cfg = line_config();
    int fds[BULK];

    cfg.send_rate_max = 9000;
    cfg.send_rate_min = 30000;
    cfg.send_check_interval_us = 20 * CLOCK_US_PER_MS;

    struct line_service *ls = line_service_start(&cfg);

    for (size_t i = 0; i < BULK; i++) {
        fds[i] = line_connect_narrow(server_addr(ls->server));
        line_send(fds[i], "zeros 4000\necho end\n");
    }
    for (size_t i = 0; i < BULK; i++) {
        line_expect_zeros(fds[i], 4000);
        line_expect(fds[i], "end\n");
        close(fds[i]);
    }
    assert_int_equal(timed_out(ls), 0);
    line_service_stop(ls);
}

/* Its bytes go to the others, and what it had borrowed comes back (line_service_free looks). */
TEST(a_client_may_hang_up_while_it_waits)
{
    struct line_service *ls = start(30000);
    int fds[BULK];

    for (size_t i = 0; i < BULK; i++) {
        fds[i] = line_connect(server_addr(ls->server));
        line_send(fds[i], "zeros 100000000\n");
    }
    WAIT_UNTIL(STATS_GET(&ls->stats, requests_total) == BULK);
    for (size_t i = 0; i < BULK; i++)
        close(fds[i]);
    WAIT_UNTIL(STATS_GET(&ls->stats, connections_open) == 0);

    int fd = line_connect(server_addr(ls->server));

    line_send(fd, "zeros 3000\necho there\n");
    line_expect_zeros(fd, 3000);
    line_expect(fd, "there\n");
    close(fd);
    line_service_stop(ls);
}

/* A second portion of 1,500 bytes would take longer than the client waits. */
TEST(short_answers_use_little_of_the_limit)
{
    struct line_service *ls = start(20);

    for (int i = 0; i < 5; i++)
        line_talk(server_addr(ls->server), "close x\n", "x\n", true);
    line_service_stop(ls);
}

TEST(a_server_stops_while_connections_wait)
{
    struct server_config cfg = line_config();
    int fds[BULK];

    cfg.send_rate_max = 30000;

    struct line_service *ls = line_service_start(&cfg);

    for (size_t i = 0; i < BULK; i++) {
        fds[i] = line_connect(server_addr(ls->server));
        line_send(fds[i], "zeros 100000000\n");
    }
    WAIT_UNTIL(STATS_GET(&ls->stats, requests_total) == BULK);

    int64_t start_us = clock_mono_us();

    server_stop(ls->server, 100 * CLOCK_US_PER_MS);
    assert_true(clock_mono_us() - start_us >= 100 * CLOCK_US_PER_MS);
    for (size_t i = 0; i < BULK; i++) {
        (void)line_drain(fds[i]);
        close(fds[i]);
    }
    line_service_free(ls);
}

/* Refusals are sent at once, but they count. */
TEST(refusals_do_not_wait)
{
    struct line_service *ls = start(30000);
    int bulk = line_connect(server_addr(ls->server));
    int fd = line_connect(server_addr(ls->server));

    line_send(bulk, "zeros 100000000\n");
    WAIT_UNTIL(STATS_GET(&ls->stats, requests_total) == 1);
    line_send(fd, "!\n");
    line_expect(fd, "bad\n");
    close(fd);
    close(bulk);
    line_service_stop(ls);
}

/* ---- receiving ---- */

struct taker {
    struct thread thread;
    struct addr from;
    struct net_limit *limit;
    uint64_t bytes;
    enum di_err err;
};

static void take(void *arg)
{
    struct taker *t = arg;
    struct net_stream *s = NULL;
    char bytes[65536], request[40];
    uint64_t got = 0;

    snprintf(request, sizeof(request), "zeros %llu\n", (unsigned long long)t->bytes);
    t->err = net_stream_open(&t->from, LATE, NULL, &s);
    if (t->err != DI_OK)
        return;
    net_stream_set_rate_limit(s, t->limit);
    t->err = net_stream_send(s, request, strlen(request), LATE);
    while (t->err == DI_OK && got < t->bytes) {
        size_t n = 0;

        t->err = net_stream_recv(s, bytes, sizeof(bytes), &n, LATE);
        got += n;
    }
    net_stream_close(s);
}

TEST(streams_share_a_limit)
{
    struct line_service *ls = start(0);
    struct net_limit *limit = NULL;
    struct taker takers[BULK] = {0};
    int64_t start_us = clock_mono_us();

    assert_int_equal(net_limit_new(RATE, &limit), DI_OK);
    for (size_t i = 0; i < BULK; i++) {
        takers[i].from = *server_addr(ls->server);
        takers[i].limit = limit;
        takers[i].bytes = RATE / 2;
        assert_int_equal(thread_start(&takers[i].thread, "taker", take, &takers[i]), DI_OK);
    }
    for (size_t i = 0; i < BULK; i++) {
        thread_join(&takers[i].thread);
        assert_int_equal(takers[i].err, DI_OK);
    }
    assert_not_faster("three streams", BULK * RATE / 2, RATE, clock_mono_us() - start_us);
    net_limit_free(limit);
    line_service_stop(ls);
}

struct one {
    struct line_service *ls;
    struct net_waker *waker;
    struct net_limit *limit;
    struct net_stream *stream;
};

/* It has asked for so many bytes. */
static struct one start_one(uint64_t rate, unsigned bytes)
{
    struct one o = {.ls = start(0)};
    char request[40];
    int len = snprintf(request, sizeof(request), "zeros %u\n", bytes);

    assert_int_equal(net_waker_new(&o.waker), DI_OK);
    assert_int_equal(net_limit_new(rate, &o.limit), DI_OK);
    assert_int_equal(net_stream_open(server_addr(o.ls->server), LATE, o.waker, &o.stream), DI_OK);
    net_stream_set_rate_limit(o.stream, o.limit);
    assert_int_equal(net_stream_send(o.stream, request, (size_t)len, LATE), DI_OK);
    return o;
}

static void end_one(struct one *o)
{
    net_stream_close(o->stream);
    net_limit_free(o->limit);
    net_waker_free(o->waker);
    line_service_stop(o->ls);
}

TEST(waiting_for_the_limit_is_no_timeout)
{
    struct one o = start_one(20000, 1000);
    char bytes[65536];
    int64_t start_us = clock_mono_us();

    net_limit_spend(o.limit, 10000); /* half a second, but for the 3,000 that may be there */
    for (size_t sum = 0, n = 0; sum < 1000; sum += n) {
        assert_int_equal(net_stream_recv(o.stream, bytes, sizeof(bytes), &n, LATE), DI_OK);
        assert_in_range(n, 1, 1500);
    }
    /* Nothing else comes. The 40 ms begin when the limit lets it receive again. */
    size_t n = 0;
    assert_int_equal(
        net_stream_recv(o.stream, bytes, sizeof(bytes), &n, clock_mono_us() + 40 * CLOCK_US_PER_MS),
        DI_TIMEOUT);
    assert_true(clock_mono_us() - start_us >= 430 * CLOCK_US_PER_MS);
    end_one(&o);
}

TEST(a_waker_ends_the_wait_for_the_limit)
{
    struct one o = start_one(1000, 100000);
    char bytes[65536];
    size_t n = 0;

    net_limit_spend(o.limit, 100000); /* it may receive again in five seconds */
    assert_int_equal(net_stream_recv(o.stream, bytes, sizeof(bytes), &n, LATE), DI_OK);
    waited_us = 0;
    net_waker_wake(o.waker);
    assert_int_equal(net_stream_recv(o.stream, bytes, sizeof(bytes), &n, LATE), DI_CANCELLED);
    assert_int_equal(waited_us, 0);
    end_one(&o);
}

TEST(bytes_received_elsewhere_are_waited_for_afterwards)
{
    struct one o = start_one(100000, 100000);
    char bytes[65536];
    size_t n = 0;
    int64_t start_us = clock_mono_us();

    net_limit_spend(o.limit, 50000);
    assert_int_equal(net_stream_recv(o.stream, bytes, sizeof(bytes), &n, LATE), DI_OK);
    assert_int_equal(net_stream_recv(o.stream, bytes, sizeof(bytes), &n, LATE), DI_OK);
    assert_true(clock_mono_us() - start_us > 470 * CLOCK_US_PER_MS);
    end_one(&o);
    net_limit_spend(NULL, 1);
}

/* Else the limit would take it for one that receives, and save up more than 20 ms for it. */
TEST(a_stream_that_is_taken_from_a_limit_leaves_it)
{
    struct one o = start_one(100000, 1000);
    struct taker t = {.from = *server_addr(o.ls->server), .limit = o.limit, .bytes = 20000};
    char bytes[100];
    size_t n = 0;

    assert_int_equal(net_stream_recv(o.stream, bytes, sizeof(bytes), &n, LATE), DI_OK);
    net_stream_set_rate_limit(o.stream, NULL);
    for (int64_t end_us = clock_mono_us() + 300 * CLOCK_US_PER_MS; clock_mono_us() < end_us;)
        line_nap();

    int64_t start_us = clock_mono_us();

    take(&t);
    assert_int_equal(t.err, DI_OK);
    assert_true(clock_mono_us() - start_us > 120 * CLOCK_US_PER_MS);
    end_one(&o);
}

int main(void)
{
    signal(SIGPIPE, SIG_IGN);
    return test_run();
}
