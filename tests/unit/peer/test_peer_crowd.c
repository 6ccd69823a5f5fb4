/*
 * A peer among many: whom it asks and polls does not grow with their number. The others are one
 * thread with a listening socket for each of them. They hold nothing, count how often they are
 * asked, and hold long polls back for two seconds.
 */
#include "../../support/test.h"

#include "../peer_world.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/text.h"

#include <arpa/inet.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define CROWD 300
#define OPEN_MAX 256
#define COOKIE_SIZE 64
#define PARTNERS 6 /* PARTNERS_MAX of src/peer/discover/search_policy.c */
#define FIRST 54   /* partners, and the others that are asked once when a get begins */
#define OTHERS 4   /* asked in turn in each round */

/* ld: -Wl,--wrap=clock_mono_us,--wrap=cond_wait_until */

/* All clocks can be put forward. */
static _Atomic(int64_t) ahead_us;

int64_t __real_clock_mono_us(void);
int64_t __wrap_clock_mono_us(void);
bool __real_cond_wait_until(struct cond *c, struct lock *l, int64_t deadline_us);
bool __wrap_cond_wait_until(struct cond *c, struct lock *l, int64_t deadline_us);

int64_t __wrap_clock_mono_us(void)
{
    return __real_clock_mono_us() + ahead_us;
}

bool __wrap_cond_wait_until(struct cond *c, struct lock *l, int64_t deadline_us)
{
    return __real_cond_wait_until(c, l,
                                  deadline_us == INT64_MAX ? INT64_MAX : deadline_us - ahead_us);
}

struct visitor {
    int fd;
    int64_t until_us; /* when its long poll is over; 0: there was no request yet */
};

static struct {
    struct pollfd at[CROWD + OPEN_MAX];
    struct visitor visitor[OPEN_MAX];
    size_t visitors;
    uint16_t port[CROWD];
    char cookie[CROWD][COOKIE_SIZE];
    struct thread thread;

    struct lock lock;
    struct cond was_asked;
    /* guarded by lock */
    unsigned asked[CROWD];
    unsigned rounds; /* the highest of them */
    size_t polled;   /* at most so many were polled at the same time */
    bool stop;
} crowd;

static void listen_at(size_t i)
{
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t len = sizeof(a);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    assert_true(fd >= 0 && bind(fd, (struct sockaddr *)&a, sizeof(a)) == 0 && listen(fd, 16) == 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&a, &len), 0);
    crowd.at[i] = (struct pollfd){.fd = fd, .events = POLLIN};
    crowd.port[i] = ntohs(a.sin_port);
}

static void leave(size_t i)
{
    (void)close(crowd.visitor[i].fd);
    crowd.visitor[i] = crowd.visitor[--crowd.visitors];
}

#define UNCHANGED "P2P-DI/1.0 304 Not Modified\r\nIndex-Version: 1\r\n\r\n"

/* Answers a request, unless it is a long poll. Requests are small, so each comes whole. */
static void take_request(size_t i, int64_t now_us)
{
    static const char rows[] = "RFC\tTitle\tHostname\tPort\tTTL\tSize\tSHA-256\n";
    char text[2048];
    ssize_t n = recv(crowd.visitor[i].fd, text, sizeof(text) - 1, 0);

    if (n > 0 && crowd.visitor[i].until_us == 0) {
        text[n] = '\0';
        if (strstr(text, "Wait: ") != NULL) {
            crowd.visitor[i].until_us = now_us + 2 * CLOCK_US_PER_S;
            return;
        }
        if (strstr(text, "Since: ") != NULL)
            n = snprintf(text, sizeof(text), UNCHANGED);
        else
            n = snprintf(text, sizeof(text),
                         "P2P-DI/1.0 200 OK\r\nIndex-Version: 1\r\nContent-Length: %zu\r\n\r\n%s",
                         sizeof(rows) - 1, rows);
        (void)!send(crowd.visitor[i].fd, text, (size_t)n, MSG_NOSIGNAL);
    }
    leave(i);
}

static void count_question(size_t i)
{
    lock_acquire(&crowd.lock);
    if (++crowd.asked[i] > crowd.rounds)
        crowd.rounds = crowd.asked[i];
    cond_signal(&crowd.was_asked);
    lock_release(&crowd.lock);
}

/* Also counts how many are polled. */
static bool shall_stop(void)
{
    size_t polled = 0;

    for (size_t i = 0; i < crowd.visitors; i++)
        polled += crowd.visitor[i].until_us != 0;
    lock_acquire(&crowd.lock);
    bool stop = crowd.stop;
    crowd.polled = polled > crowd.polled ? polled : crowd.polled;
    lock_release(&crowd.lock);
    return stop;
}

static void serve(void *arg)
{
    (void)arg;
    while (!shall_stop()) {
        for (size_t i = 0; i < crowd.visitors; i++)
            crowd.at[CROWD + i] = (struct pollfd){.fd = crowd.visitor[i].fd, .events = POLLIN};

        size_t visitors = crowd.visitors;
        int some = poll(crowd.at, CROWD + visitors, 50);
        int64_t now_us = clock_mono_us();

        for (size_t i = visitors; i-- > 0;) {
            if (some > 0 && crowd.at[CROWD + i].revents != 0) {
                take_request(i, now_us);
            } else if (crowd.visitor[i].until_us != 0 && now_us >= crowd.visitor[i].until_us) {
                (void)!send(crowd.visitor[i].fd, UNCHANGED, sizeof(UNCHANGED) - 1, MSG_NOSIGNAL);
                leave(i);
            }
        }
        for (size_t i = 0; i < CROWD && some > 0; i++) {
            if (crowd.at[i].revents == 0 || crowd.visitors == OPEN_MAX)
                continue;
            crowd.visitor[crowd.visitors++] =
                (struct visitor){.fd = accept(crowd.at[i].fd, NULL, NULL)};
            count_question(i);
        }
    }
}

/* Sends the same request for each of them over one connection; cookies: with its cookie. */
static char *ask_rs_for_all(const char *method, bool cookies)
{
    struct buf text;
    size_t len = 0;

    buf_init(&text, (size_t)1 << 20);
    for (size_t i = 0; i < CROWD; i++) {
        buf_printf(&text, "%s P2P-DI/1.0\r\nPort: %u\r\n", method, (unsigned)crowd.port[i]);
        if (cookies)
            buf_printf(&text, "Cookie: %s\r\n", crowd.cookie[i]);
        buf_printf(&text, "%s\r\n", i + 1 == CROWD ? "Connection: close\r\n" : "");
    }
    buf_append(&text, "", 1);

    char *answers = raw_exchange(&world.rs_addr, buf_bytes(&text), &len);

    buf_fini(&text);
    return answers;
}

/* All register. The first `gone` of them are unreachable then, but still listed. */
static void crowd_start(size_t gone)
{
    for (size_t i = 0; i < CROWD; i++)
        listen_at(i);

    char *answers = ask_rs_for_all("REGISTER", false);
    const char *at = answers;
    for (size_t i = 0; i < CROWD; i++) {
        at = strstr(at, "Cookie: ");
        assert_non_null(at);
        at += strlen("Cookie: ");
        (void)snprintf(crowd.cookie[i], COOKIE_SIZE, "%.*s", (int)strcspn(at, "\r"), at);
    }
    free(answers);
    for (size_t i = 0; i < CROWD; i++) /* the RS has tried whether they can be reached */
        (void)close(accept(crowd.at[i].fd, NULL, NULL));
    lock_init(&crowd.lock);
    cond_init(&crowd.was_asked);
    crowd.stop = false;
    crowd.rounds = 0;
    crowd.polled = 0;
    memset(crowd.asked, 0, sizeof(crowd.asked));
    for (size_t i = 0; i < gone; i++) {
        assert_int_equal(close(crowd.at[i].fd), 0);
        crowd.at[i].fd = -1;
    }
    assert_int_equal(thread_start(&crowd.thread, "crowd", serve, NULL), DI_OK);
}

static void crowd_stop(void)
{
    lock_acquire(&crowd.lock);
    crowd.stop = true;
    lock_release(&crowd.lock);
    thread_join(&crowd.thread);
    while (crowd.visitors > 0)
        leave(0);
    for (size_t i = 0; i < CROWD; i++)
        (void)close(crowd.at[i].fd);
    cond_fini(&crowd.was_asked);
    lock_fini(&crowd.lock);
}

/* How many were asked at all. */
static size_t count_asked_locked(void)
{
    size_t count = 0;

    lock_assert_held(&crowd.lock);
    for (size_t i = 0; i < CROWD; i++)
        count += crowd.asked[i] > 0;
    return count;
}

static void wait_for_rounds_locked(unsigned rounds)
{
    int64_t end_us = clock_mono_us() + 60 * CLOCK_US_PER_S;

    while (crowd.rounds < rounds)
        assert_true(cond_wait_until(&crowd.was_asked, &crowd.lock, end_us) ||
                    crowd.rounds >= rounds);
}

static struct node n, holder;

static int start(void **state)
{
    (void)state;
    world_start(&world);
    node_init(&n, "one");
    node_init(&holder, "holder");
    node_write(&holder, 8609, 1, 30000);
    return 0;
}

static int stop(void **state)
{
    (void)state;
    node_fini(&n);
    node_fini(&holder);
    world_stop(&world);
    return 0;
}

#define CROWD_TEST(f) TEST_WITH(f, start, stop)

CROWD_TEST(a_peer_polls_as_few_others_in_a_large_swarm)
{
    crowd_start(0);
    node_start(&n, &world);
    const int64_t start_us = clock_mono_us();
    assert_int_equal(peer_sync(n.peer), DI_OK);
    lock_acquire(&crowd.lock);
    wait_for_rounds_locked(7); /* the partners are asked again and again */

    /* A round may begin each second, also while the partners hold their polls back. */
    unsigned rounds = crowd.rounds + (unsigned)((clock_mono_us() - start_us) / CLOCK_US_PER_S);
    size_t polled = crowd.polled, asked = count_asked_locked();

    lock_release(&crowd.lock);
    assert_in_range(polled, PARTNERS / 2, PARTNERS);
    assert_in_range(asked, PARTNERS, FIRST + OTHERS * rounds);
    node_stop(&n);
    crowd_stop();
}

CROWD_TEST(a_document_is_found_although_no_partner_has_it)
{
    node_start(&holder, &world);
    node_join(&holder);
    crowd_start(0);
    node_start(&n, &world);
    assert_int_equal(node_get(&n, 8609, NULL).done_count, 1);
    assert_true(node_holds(&n, 8609, 1, 30000));
    /* What nobody has is given up once all peers were asked. */
    assert_int_equal(node_get(&n, 8610, NULL).no_holder_count, 1);
    node_stop(&n);
    crowd_stop();
}

/* The rounds ask all others in turn, but never get an answer from that one. */
CROWD_TEST(a_peer_that_is_gone_does_not_prolong_a_search)
{
    crowd_start(1);
    node_start(&n, &world);
    for (uint32_t rfc = 8610; rfc < 8613; rfc++)
        assert_int_equal(node_get(&n, rfc, NULL).no_holder_count, 1);
    node_stop(&n);
    crowd_stop();
}

/* Among so many, no long poll tells of changes. */
CROWD_TEST(sync_finds_others_when_all_known_peers_are_gone)
{
    crowd_start(0);
    node_start(&n, &world);
    assert_int_equal(peer_sync(n.peer), DI_OK);
    lock_acquire(&crowd.lock);
    wait_for_rounds_locked(3);
    lock_release(&crowd.lock);
    free(ask_rs_for_all("LEAVE", true));
    crowd_stop();
    node_start(&holder, &world);
    node_join(&holder);
    ahead_us = 60 * CLOCK_US_PER_S;
    assert_int_equal(peer_wait_rfcs(n.peer, 1, WORLD_WAIT_US), DI_OK);
}
