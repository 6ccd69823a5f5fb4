/*
 * How the server stops: it finishes what is under way, within the time it was given; also under
 * load.
 */
#include "../../support/line_service.h"
#include "../../support/test.h"

#include "p2pdi/common/base/clock.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static void stop(void *arg)
{
    struct line_service *ls = arg;

    server_stop(ls->server, 60 * CLOCK_US_PER_S);
}

TEST(stopping_waits_for_requests_and_answers_under_way)
{
    struct server_config cfg = line_config();

    cfg.worker_count = 1;

    struct line_service *ls = line_service_start(&cfg);
    int held = line_connect(server_addr(ls->server));
    int reader = line_connect_narrow(server_addr(ls->server));
    int idle = line_connect(server_addr(ls->server));
    int parked = line_connect(server_addr(ls->server));
    struct thread stopper;

    line_send(parked, "park\n");
    line_service_wait(ls, &ls->parked, 1);
    line_send(reader, "zeros 10000000\n");
    line_expect_zeros(reader, 1);
    line_send(held, "hold\n");
    line_service_wait(ls, &ls->holding, 1);
    assert_int_equal(thread_start(&stopper, "stopper", stop, ls), DI_OK);
    /* The idle one is closed at once, before the worker is done. */
    line_expect_end(idle, false);
    line_service_resume(ls);
    line_expect(held, "held\n");
    line_expect_end(held, false);
    line_expect_zeros(reader, 9999999);
    line_expect_end(reader, false);
    line_expect_end(parked, false);
    thread_join(&stopper);
    assert_int_equal(ls->dropped, 1);
    line_service_free(ls);
    close(held);
    close(reader);
    close(idle);
    close(parked);
}

TEST(stopping_waits_no_longer_than_it_may)
{
    struct server_config cfg = line_config();

    cfg.send_check_interval_us =
        3600 * CLOCK_US_PER_S; /* so nothing else ends the wait for this reader */

    struct line_service *ls = line_service_start(&cfg);
    int fd = line_connect_narrow(server_addr(ls->server));
    int64_t start_us;

    line_send(fd, "zeros 50000000\n");
    line_expect_zeros(fd, 1);
    start_us = clock_mono_us();
    server_stop(ls->server, 50 * CLOCK_US_PER_MS);
    assert_true(clock_mono_us() - start_us >= 50 * CLOCK_US_PER_MS);
    line_service_free(ls);
    close(fd);
}

static _Atomic(bool) enough;

struct hammer {
    struct thread thread;
    struct addr to;
};

static void hammer(void *arg)
{
    struct hammer *h = arg;

    while (!atomic_load(&enough)) {
        int fd = line_try_connect(&h->to);
        char got[64];

        for (int i = 0; fd >= 0 && i < 20; i++) {
            const char *request = i % 4 == 3 ? "park\n" : "echo a\nzeros 1000\necho b\n";

            if (send(fd, request, strlen(request), MSG_NOSIGNAL) <= 0 ||
                recv(fd, got, sizeof(got), 0) <= 0)
                break;
        }
        if (fd >= 0)
            close(fd);
    }
}

static void answer_all(void *arg)
{
    struct line_service *ls = arg;
    unsigned next = 0;

    while (!atomic_load(&enough)) {
        lock_acquire(&ls->lock);
        unsigned parked = ls->parked;

        lock_release(&ls->lock);
        for (; next < parked; next++)
            line_service_answer(ls, next % TOKENS_MAX, "answer\n");
        line_nap();
    }
}

TEST(a_server_stops_under_load)
{
    enum { CLIENTS = 8 };

    for (int round = 0; round < 10; round++) {
        struct server_config cfg = line_config();
        struct line_service *ls = line_service_start(&cfg);
        struct hammer h[CLIENTS];
        struct thread answerer;

        atomic_store(&enough, false);
        assert_int_equal(thread_start(&answerer, "answerer", answer_all, ls), DI_OK);
        for (int i = 0; i < CLIENTS; i++) {
            h[i].to = *server_addr(ls->server);
            assert_int_equal(thread_start(&h[i].thread, "client", hammer, &h[i]), DI_OK);
        }
        WAIT_UNTIL(STATS_GET(&ls->stats, requests_total) > 200 * (round + 1));
        server_stop(ls->server, 20 * CLOCK_US_PER_MS);
        atomic_store(&enough, true);
        for (int i = 0; i < CLIENTS; i++)
            thread_join(&h[i].thread);
        thread_join(&answerer);
        line_service_free(ls);
    }
}
