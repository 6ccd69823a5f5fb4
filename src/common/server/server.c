/* Starting and stopping a server, and what other threads may ask of it. */
#include "server_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/net/connect.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#define CONNECTIONS_MOST 16384

/*
 * What is left of the descriptor limit for other files: a quarter for documents that are served, of
 * which no more than this are kept open, and some for the rest.
 */
#define DOCUMENT_FDS 16384
#define OTHER_FDS 320

#define IDLE_US (60 * CLOCK_US_PER_S)
#define HEAD_US (10 * CLOCK_US_PER_S)
#define SEND_US (10 * CLOCK_US_PER_S)
#define SEND_RATE_MIN 100 /* as little as a client waits for: 1 KB in 10 s */

static unsigned connections_by_limit(void)
{
    struct rlimit limit;
    rlim_t n = CONNECTIONS_MOST;

    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY) {
        rlim_t documents = limit.rlim_cur / 4;
        rlim_t other = limit.rlim_cur / 8 * 3;

        n = limit.rlim_cur - (documents < DOCUMENT_FDS ? documents : DOCUMENT_FDS) -
            (other < OTHER_FDS ? other : OTHER_FDS);
    }
    if (n > CONNECTIONS_MOST)
        return CONNECTIONS_MOST;
    return n < 1 ? 1 : (unsigned)n;
}

static void fill_in(struct net_server_config *cfg)
{
    if (cfg->workers == 0)
        cfg->workers = 1;
    /*
     * More are of no use, whatever was asked for: there would be no descriptor left for the
     * documents.
     */
    unsigned most = connections_by_limit();

    if (cfg->connections_max == 0 || cfg->connections_max > most)
        cfg->connections_max = most;
    if (cfg->idle_us == 0)
        cfg->idle_us = IDLE_US;
    if (cfg->head_us == 0)
        cfg->head_us = HEAD_US;
    if (cfg->send_us == 0)
        cfg->send_us = SEND_US;
    if (cfg->send_rate_min == 0)
        cfg->send_rate_min = SEND_RATE_MIN;
    if (cfg->name == NULL)
        cfg->name = "net";
}

static enum di_err open_poller(struct net_server *s)
{
    const unsigned wants = POLLER_STEADY | POLLER_INPUT;

    errno = ENOMEM;
    s->poller = poller_new();
    if (s->poller == NULL ||
        poller_watch(s->poller, s->acceptor.fd, EVENT_LISTEN, wants, &s->acceptor.watched) != 0 ||
        poller_watch(s->poller, net_waker_fd(s->waker), EVENT_WAKER, wants, &(uint32_t){0}) != 0)
        return di_err_from_errno(errno);
    return DI_OK;
}

/* All but the threads. */
static enum di_err prepare(struct net_server *s, char why[NET_WHY_SIZE])
{
    enum di_err err;

    /* Memory of slots that were never used is never touched. */
    s->conns = calloc(s->cfg.connections_max, sizeof(*s->conns));
    if (s->conns == NULL)
        return DI_NOMEM;
    err = net_waker_new(&s->waker);
    if (err == DI_OK)
        err = net_acceptor_open(&s->acceptor, &s->cfg.listen, &s->addr, why);
    return err == DI_OK ? open_poller(s) : err;
}

static enum di_err start_threads(struct net_server *s)
{
    char name[16];
    enum di_err err = net_pool_start(&s->pool, s->cfg.workers, s->cfg.name);

    if (err != DI_OK)
        return err;
    snprintf(name, sizeof(name), "%.8s-net", s->cfg.name);
    s->cfg.name = NULL; /* it is the caller's */
    err = thread_start(&s->listener, name, net_listener_run, s);
    if (err != DI_OK) {
        net_pool_stop(&s->pool);
        net_pool_free(&s->pool);
    }
    return err;
}

/* All but the pool. */
static void free_server(struct net_server *s)
{
    for (struct net_adopted a; net_server_take_adopted(s, &a); buf_fini(&a.in))
        net_link_close(&(struct net_link){.fd = a.fd});
    poller_free(s->poller);
    net_acceptor_close(&s->acceptor);
    net_waker_free(s->waker);
    net_throttle_fini(&s->throttle);
    for (uint32_t i = 0; i < s->used; i++)
        lock_fini(&s->conns[i].lock);
    lock_fini(&s->lock);
    free(s->conns);
    free(s);
}

enum di_err net_server_start(const struct net_server_config *cfg, const struct net_service *service,
                             void *ctx, struct stats_counters *stats, struct net_server **out,
                             char why[NET_WHY_SIZE])
{
    struct net_server *s = calloc(1, sizeof(*s));
    enum di_err err = DI_NOMEM;

    *out = NULL;
    why[0] = '\0';
    if (s != NULL) {
        s->cfg = *cfg;
        fill_in(&s->cfg);
        s->service = *service;
        s->ctx = ctx;
        s->stats = stats;
        s->acceptor.fd = s->acceptor.spare_fd = -1;
        lock_init(&s->lock);
        net_queue_init(&s->free);
        net_throttle_init(&s->throttle, cfg->send_rate_max);
        err = prepare(s, why);
    }
    if (err == DI_OK) {
        /* The first callback may need these. */
        *out = s;
        if (cfg->addr != NULL)
            *cfg->addr = s->addr;
        err = start_threads(s);
    }
    if (err == DI_OK)
        return DI_OK;
    *out = NULL;
    if (s != NULL)
        free_server(s);
    if (why[0] == '\0')
        snprintf(why, NET_WHY_SIZE, "cannot start the server: %s", di_err_text(err));
    return err;
}

const struct addr *net_server_addr(const struct net_server *s)
{
    return &s->addr;
}

void net_server_stop(struct net_server *s, int64_t grace_us)
{
    s->stop_us = clock_mono_us() + grace_us;
    atomic_store_explicit(&s->stopping, true, memory_order_release);
    net_waker_wake(s->waker);
    net_pickups_free(s->pickups);
    s->pickups = NULL;
    thread_join(&s->listener);
}

void net_server_free(struct net_server *s)
{
    if (s == NULL)
        return;
    net_pool_free(&s->pool);
    free_server(s);
}

static void give(struct net_server *s, struct net_token token, struct net_answer *answer)
{
    struct net_conn *c = &s->conns[token.slot];

    /* If all workers that may run are held up, the listener soon wakes more. */
    if (net_conn_claim(c, token.generation, 0, answer) && !net_pool_add(&s->pool, c))
        net_waker_wake(s->waker);
    net_answer_free(answer); /* what the connection did not take */
}

void net_server_answer(struct net_server *s, struct net_token token, struct buf *head,
                       const struct net_shared *pieces, size_t count)
{
    struct net_answer answer = {.head = *head, .count = count};

    assert(count <= NET_SHARED_MAX);
    buf_init(head, head->max);
    for (size_t i = 0; i < count; i++)
        answer.pieces[i] = pieces[i];
    give(s, token, &answer);
}

void net_server_serve_again(struct net_server *s, struct net_token token, struct slice request)
{
    struct net_answer answer = {.is_request = true};

    buf_init(&answer.head, SIZE_MAX);
    buf_append(&answer.head, request.p, request.n);
    give(s, token, &answer);
}

void net_server_wake(struct net_server *s)
{
    if (!atomic_exchange(&s->tick, true))
        net_waker_wake(s->waker);
}

void net_server_limit(struct net_server *s, uint64_t rate)
{
    net_throttle_set(&s->throttle, rate);
    net_waker_wake(s->waker);
}
