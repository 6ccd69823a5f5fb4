/*
 * Starts and stops a worker-pool server, and delivers responses to parked requests. Runs on the
 * caller's thread.
 */
#include "server_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/net/connect.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#define CONNECTIONS_CAP 16384U

/* A quarter of the file descriptors, but at most this many, is reserved for open documents. */
#define DOCUMENT_FDS ((rlim_t)16384)
/*
 * Three eighths of the file descriptors, but at most this many, are reserved for uses other than
 * connections and documents.
 */
#define OTHER_FDS ((rlim_t)320)

#define IDLE_US (60 * CLOCK_US_PER_S)
#define HEAD_US (10 * CLOCK_US_PER_S)
#define SEND_US (10 * CLOCK_US_PER_S)
#define SEND_RATE_MIN 100 /* bytes/s; matches our clients' minimum of 1 KB in 10 s */

static unsigned connections_max_by_rlimit(void)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY)
        return CONNECTIONS_CAP;

    const rlim_t documents = DI_MIN(limit.rlim_cur / 4, DOCUMENT_FDS);
    const rlim_t other = DI_MIN(limit.rlim_cur / 8 * 3, OTHER_FDS);
    const rlim_t left = DI_MAX(limit.rlim_cur - documents - other, 1U);

    return (unsigned)DI_MIN(left, CONNECTIONS_CAP);
}

static void apply_defaults(struct server_config *cfg)
{
    if (cfg->worker_count == 0)
        cfg->worker_count = 1;
    if (cfg->connections_max == 0)
        cfg->connections_max = CONNECTIONS_CAP;
    /* Cap the connections, so that descriptors remain for documents. */
    cfg->connections_max = DI_MIN(cfg->connections_max, connections_max_by_rlimit());
    if (cfg->idle_timeout_us == 0)
        cfg->idle_timeout_us = IDLE_US;
    if (cfg->head_timeout_us == 0)
        cfg->head_timeout_us = HEAD_US;
    if (cfg->send_check_interval_us == 0)
        cfg->send_check_interval_us = SEND_US;
    if (cfg->send_rate_min == 0)
        cfg->send_rate_min = SEND_RATE_MIN;
    if (cfg->thread_prefix == NULL)
        cfg->thread_prefix = "net";
}

static enum di_err open_poller(struct server *s)
{
    const unsigned wants = POLLER_LEVEL_TRIGGERED | POLLER_READABLE;

    errno = ENOMEM;
    s->poller = poller_new();
    if (s->poller == NULL ||
        poller_watch(s->poller, s->acceptor.fd, EVENT_LISTEN, wants, &s->acceptor.watched_events) !=
            0 ||
        poller_watch(s->poller, net_waker_fd(s->waker), EVENT_WAKER, wants, &(uint32_t){0}) != 0)
        return di_err_from_errno(errno);
    return DI_OK;
}

/* Creates the server's slots, waker, listening socket and poller, but starts no thread. */
static enum di_err create_resources(struct server *s, char why[SERVER_WHY_SIZE])
{
    enum di_err err;

    /* A slot's pages stay untouched, and cost no memory, until a connection uses the slot. */
    s->conns = calloc(s->cfg.connections_max, sizeof(*s->conns));
    if (s->conns == NULL)
        return DI_NOMEM;
    err = net_waker_new(&s->waker);
    if (err != DI_OK)
        return err;
    err = server_acceptor_open(&s->acceptor, &s->cfg.listen_addr, &s->addr, why);
    if (err != DI_OK && s->cfg.listen_failed != NULL)
        *s->cfg.listen_failed = true;
    if (err != DI_OK)
        return err;
    return open_poller(s);
}

static enum di_err start_threads(struct server *s)
{
    char name[16];
    enum di_err err = worker_pool_start(&s->pool, s->cfg.worker_count, s->cfg.thread_prefix);

    if (err != DI_OK)
        return err;
    snprintf(name, sizeof(name), "%.8s-net", s->cfg.thread_prefix);
    s->cfg.thread_prefix =
        NULL; /* the string belongs to the caller, and may not outlive this call */
    err = thread_start(&s->listener, name, listener_run, s);
    if (err != DI_OK) {
        worker_pool_stop(&s->pool);
        worker_pool_free(&s->pool);
    }
    return err;
}

/* Frees the server and all its parts except the worker pool. */
static void free_server(struct server *s)
{
    struct server_adopted_conn adopted;

    while (server_pop_adopted(s, &adopted)) {
        net_link_close(&(struct net_link){.fd = adopted.fd});
        buf_fini(&adopted.in);
    }
    poller_free(s->poller);
    server_acceptor_close(&s->acceptor);
    net_waker_free(s->waker);
    server_throttle_fini(&s->throttle);
    for (uint32_t i = 0; i < s->slots_used; i++)
        lock_fini(&s->conns[i].lock);
    lock_fini(&s->lock);
    free(s->conns);
    free(s);
}

enum di_err server_start(const struct server_config *cfg, const struct server_callbacks *service,
                         void *ctx, struct stats_counters *stats, struct server **out,
                         char why[SERVER_WHY_SIZE])
{
    struct server *s = calloc(1, sizeof(*s));
    enum di_err err = DI_NOMEM;

    *out = NULL;
    why[0] = '\0';
    if (s == NULL)
        goto fail;
    s->cfg = *cfg;
    apply_defaults(&s->cfg);
    s->service = *service;
    s->ctx = ctx;
    s->stats = stats;
    s->acceptor.fd = s->acceptor.spare_fd = -1;
    lock_init(&s->lock);
    conn_queue_init(&s->free_slots);
    server_throttle_init(&s->throttle, cfg->send_rate_max);
    err = create_resources(s, why);
    if (err != DI_OK)
        goto fail;

    /* Set the output arguments before the threads start, since the first callback may need them. */
    *out = s;
    if (cfg->bound_addr != NULL)
        *cfg->bound_addr = s->addr;
    err = start_threads(s);
    if (err != DI_OK)
        goto fail;
    return DI_OK;

fail:
    *out = NULL;
    if (s != NULL)
        free_server(s);
    if (why[0] == '\0')
        snprintf(why, SERVER_WHY_SIZE, "cannot start the server: %s", di_err_text(err));
    return err;
}

const struct addr *server_addr(const struct server *s)
{
    return &s->addr;
}

void server_stop(struct server *s, int64_t grace_us)
{
    s->stop_deadline_us = clock_mono_us() + grace_us;
    atomic_store_explicit(&s->is_stopping, true, memory_order_release);
    net_waker_wake(s->waker);
    tunnel_dialer_free(s->dialer);
    s->dialer = NULL;
    thread_join(&s->listener);
}

void server_free(struct server *s)
{
    if (s == NULL)
        return;
    worker_pool_free(&s->pool);
    free_server(s);
}

static void post_response(struct server *s, struct server_token token,
                          struct server_response *response)
{
    struct server_conn *c = &s->conns[token.slot];

    if (server_conn_claim(c, token.generation, 0, response)) {
        const bool woke_worker = worker_pool_add(&s->pool, c);

        /* The running workers may be blocked. The listener wakes more if the job stays queued. */
        if (!woke_worker)
            net_waker_wake(s->waker);
    }
    server_response_free(response); /* no-op if the connection took ownership */
}

void server_respond(struct server *s, struct server_token token, struct buf *head,
                    const struct server_shared_bytes *pieces, size_t count)
{
    struct server_response response = {.head = *head, .piece_count = count};

    assert(count <= SERVER_SHARED_MAX);
    buf_init(head, head->max);
    for (size_t i = 0; i < count; i++)
        response.pieces[i] = pieces[i];
    post_response(s, token, &response);
}

void server_serve_again(struct server *s, struct server_token token, struct slice request)
{
    struct server_response response = {.is_requeued_request = true};

    buf_init(&response.head, SIZE_MAX);
    buf_append(&response.head, request.p, request.n);
    post_response(s, token, &response);
}

void server_wake(struct server *s)
{
    if (!atomic_exchange(&s->is_tick_requested, true))
        net_waker_wake(s->waker);
}

void server_set_rate_limit(struct server *s, uint64_t rate)
{
    server_throttle_set(&s->throttle, rate);
    net_waker_wake(s->waker);
}
