/*
 * The server's event loop, with edge-triggered epoll on Linux and one owner per connection. The
 * listener thread accepts connections, reads input, queues complete messages for the workers and
 * checks the deadlines.
 *
 * It blocks only in the poller, and briefly in worker_pool_wait_drained. While no connection is
 * open, it sleeps without a timeout.
 */
#include "server_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/server/tunnel.h"

#include <errno.h>
#include <string.h>

#define ACCEPT_BATCH 128
#define TICK_US CLOCK_US_PER_S
#define SWEEP_MIN_US (5 * CLOCK_US_PER_MS)
#define STOP_POLL_US (10 * CLOCK_US_PER_MS)
#define REFUSAL_MAX 4096

/* Connection rate limit per address. A classroom behind one NAT router stays far below it. */
static const struct quota_rate arrival_rate = {.burst = 5000, .actions_per_s = 500};

struct event_loop {
    struct server *server;
    struct conn_queue
        jobs;       /* connections for the workers, collected during one round of the loop */
    int64_t now_us; /* when the poller last returned */
    int64_t sweep_period_us; /* normal interval between deadline sweeps */
    int64_t last_sweep_us;   /* when all deadlines were last checked */
    int64_t next_tick_us;
};

/*
 * Handles c as far as the listener can, and queues it for a worker if work remains. The listener
 * must own c.
 */
static void process_conn(struct event_loop *l, struct server_conn *c)
{
    if (server_conn_run_io(c, true))
        conn_queue_add(&l->jobs, c);
}

/* ---- accepting ---- */

/*
 * Sends a refusal to a client that gets no slot, without waiting, and closes fd. The refusal is
 * plain text even with keys, since a TLS handshake would add to the overload.
 */
static void reject_client(struct server *s, int fd, enum server_refusal why)
{
    struct net_link link = {.fd = fd};
    char bytes[4096];
    struct buf response;
    size_t n;

    /* Read the request if it has arrived, so that the refusal can use the client's protocol. */
    (void)net_link_receive(&link, bytes, sizeof(bytes), &n);
    buf_init(&response, REFUSAL_MAX);
    s->service.write_refusal(s->ctx, why, bytes, n, &response);

    struct iovec v = net_link_iovec(buf_bytes(&response), response.len);

    if (response.len > 0)
        (void)net_link_send(&link, &v, 1, false, &n);
    buf_fini(&response);
    net_link_shutdown(&link);
    /* Discard unread input, or closing would send a TCP reset. */
    for (int i = 0; i < 16; i++)
        if (net_link_receive(&link, bytes, sizeof(bytes), &n) != NET_IO_DONE)
            break;
    net_link_close(&link);
}

static void refuse_as_busy(struct server *s, int fd)
{
    STATS_ADD(s->stats, connections_refused_total, 1);
    reject_client(s, fd, SERVER_REFUSE_BUSY);
}

/*
 * Creates a connection for fd, or refuses the client and closes fd. Returns DI_LIMIT if the
 * client's address connects too often, and DI_BUSY if all slots are in use.
 */
static enum di_err admit_client(const struct event_loop *l, int fd, const struct addr *remote,
                                struct server_conn **out)
{
    struct server *s = l->server;

    if (!quota_take(&s->connect_quota, arrival_rate, remote, l->now_us)) {
        STATS_ADD(s->stats, connections_limited_total, 1);
        reject_client(s, fd, SERVER_REFUSE_LIMIT);
        return DI_LIMIT;
    }
    *out = server_conn_open(s, fd, remote);
    if (*out == NULL) {
        refuse_as_busy(s, fd);
        return DI_BUSY;
    }
    return DI_OK;
}

/*
 * Accepts up to ACCEPT_BATCH clients, and adds their connections to fresh. Once slots or
 * descriptors run out, refuses the remaining clients and returns false.
 */
static bool accept_clients(const struct event_loop *l, struct conn_queue *fresh)
{
    struct server *s = l->server;
    bool has_room = true;

    for (int i = 0; i < ACCEPT_BATCH; i++) {
        struct addr remote;
        int fd = -1;
        const enum server_accept_result result = server_acceptor_accept(&s->acceptor, &fd, &remote);

        if (result == ACCEPTED_SPARE || result == ACCEPTED_FAILED) {
            STATS_ADD(s->stats, accept_paused_total, 1);
            has_room = false;
        }
        if (fd < 0)
            break;
        if (!has_room) {
            refuse_as_busy(s, fd);
            continue;
        }

        struct server_conn *c = NULL;
        const enum di_err err = admit_client(l, fd, &remote, &c);

        if (err == DI_OK)
            conn_queue_add(fresh, c);
        else if (err == DI_BUSY)
            has_room = false;
    }
    return has_room;
}

static void accept_round(struct event_loop *l)
{
    struct server *s = l->server;
    struct conn_queue fresh;
    struct server_conn *c;

    conn_queue_init(&fresh);
    const bool is_full = !accept_clients(l, &fresh);

    server_acceptor_restore_spare(&s->acceptor);
    /* Pause accepting when full, or clients that retry immediately would keep the listener busy. */
    if (is_full)
        server_acceptor_pause(&s->acceptor, s->poller, l->now_us);
    else
        s->acceptor.pause_duration_us = 0;
    /* Read from the new connections last, because more of their requests have arrived by then. */
    while ((c = conn_queue_pop(&fresh)) != NULL)
        process_conn(l, c);
}

void server_conn_exempt_from_quota(struct server_conn *c)
{
    quota_return(&c->server->connect_quota, arrival_rate, &c->remote);
}

static void adopt_conn(struct event_loop *l, struct server_adopted_conn *a)
{
    struct server_conn *c = NULL;

    if (a->is_tunnel && !l->server->allows_tunnels) {
        net_link_close(&(struct net_link){.fd = a->fd});
        return;
    }
    if (admit_client(l, a->fd, &a->remote, &c) != DI_OK) {
        buf_fini(&a->in);
        return;
    }
    c->is_tunnel = a->is_tunnel;
    c->in = a->in;
    process_conn(l, c);
}

/* ---- events ---- */

static void close_tunnels(struct event_loop *l)
{
    for (uint32_t i = 0; i < l->server->slots_used; i++) {
        struct server_conn *c = &l->server->conns[i];

        if (c->is_tunnel && server_conn_claim(c, c->generation, POLLER_BROKEN, NULL))
            process_conn(l, c);
    }
}

static void on_woken(struct event_loop *l)
{
    struct server *s = l->server;
    struct server_adopted_conn adopted;

    net_waker_reset(s->waker);
    if (atomic_exchange(&s->should_close_tunnels, false))
        close_tunnels(l);
    while (server_pop_adopted(s, &adopted))
        adopt_conn(l, &adopted);
}

static void on_event(struct event_loop *l, const struct poller_event *ev)
{
    struct server_conn *c = &l->server->conns[(uint32_t)ev->id];

    if (server_conn_claim(c, (uint32_t)(ev->id >> 32), ev->events, NULL))
        process_conn(l, c);
}

/* ---- deadlines; enum server_phase in server_impl.h lists them ---- */

static bool reads_fast_enough(const struct server_conn *c)
{
    const struct server_config *cfg = &c->server->cfg;
    uint64_t least = cfg->send_rate_min * (uint64_t)cfg->send_check_interval_us / CLOCK_US_PER_S;

    return net_link_acked_bytes(&c->link) >= c->acked_bytes_at_start + DI_MAX(least, UINT64_C(1));
}

/* Continues, refuses or closes c, whose deadline has passed. The listener must own c. */
static void on_deadline(struct event_loop *l, struct server_conn *c)
{
    const bool is_finished =
        c->is_broken_or_detached || c->phase == PHASE_PARKED || c->phase == PHASE_LINGER;

    if (is_finished) {
        server_conn_close(c);
        return;
    }
    if (server_conn_resume_at_deadline(c, l->now_us)) {
        process_conn(l, c);
        return;
    }
    if (c->phase == PHASE_SEND && reads_fast_enough(c)) {
        c->phase = PHASE_NEW;
        process_conn(l, c);
        return;
    }
    STATS_ADD(l->server->stats, connections_timed_out_total, 1);
    if (c->phase == PHASE_HEAD) {
        server_conn_refuse(c, SERVER_REFUSE_TIMEOUT);
        process_conn(l, c);
        return;
    }
    server_conn_close(c);
}

/* Checks the deadlines of all connections, and handles those that have passed. */
static void sweep_deadlines(struct event_loop *l)
{
    l->last_sweep_us = l->now_us;
    for (uint32_t i = 0; i < l->server->slots_used; i++)
        if (server_conn_claim_expired(&l->server->conns[i], l->now_us))
            on_deadline(l, &l->server->conns[i]);
}

/* Returns when the listener has to check the connections' deadlines again. */
static int64_t next_sweep_us(const struct event_loop *l)
{
    const bool has_short_timeout = atomic_load(&l->server->fast_check_until_us) > l->last_sweep_us;

    if (has_short_timeout)
        return l->last_sweep_us + DI_MIN(l->sweep_period_us, SERVER_FAST_CHECK_US);
    return l->last_sweep_us + l->sweep_period_us;
}

static int64_t sweep_interval_us(const struct server_config *cfg)
{
    const int64_t receive_us = DI_MIN(cfg->idle_timeout_us, cfg->head_timeout_us);
    const int64_t shortest_us = DI_MIN(receive_us, cfg->send_check_interval_us);
    const int64_t interval_us = DI_MIN(shortest_us / 4, TICK_US);

    return DI_MAX(interval_us, SWEEP_MIN_US);
}

static void run_timers(struct event_loop *l)
{
    struct server *s = l->server;
    bool any_open = atomic_load_explicit(&s->open_count, memory_order_relaxed) > 0;

    if (any_open && l->now_us >= next_sweep_us(l))
        sweep_deadlines(l);
    if (atomic_exchange(&s->is_tick_requested, false) ||
        (any_open && l->now_us >= l->next_tick_us)) {
        l->next_tick_us = l->now_us + TICK_US;
        if (s->service.tick != NULL)
            s->service.tick(s->ctx, l->now_us);
    }
    if (s->acceptor.is_paused && l->now_us >= s->acceptor.resume_at_us)
        server_acceptor_resume(&s->acceptor, s->poller);
    server_throttle_grant(&s->throttle, l->now_us, &l->jobs);
}

/* ---- the loop ---- */

/* Returns the poll timeout until the next timer or latest_us, whichever is first; -1: none. */
static int poll_timeout_ms(const struct event_loop *l, int64_t latest_us)
{
    struct server *s = l->server;
    int64_t wake_us = DI_MIN(server_throttle_next_grant_us(&s->throttle), latest_us);

    if (atomic_load_explicit(&s->open_count, memory_order_relaxed) > 0)
        wake_us = DI_MIN(wake_us, next_sweep_us(l));
    if (s->acceptor.is_paused)
        wake_us = DI_MIN(wake_us, s->acceptor.resume_at_us);
    if (atomic_load_explicit(&s->is_stopping, memory_order_relaxed))
        wake_us = l->now_us + STOP_POLL_US;
    if (wake_us == INT64_MAX)
        return -1;

    const int64_t left_us = DI_MAX(wake_us - clock_mono_us(), 0);

    return (int)((left_us + CLOCK_US_PER_MS - 1) / CLOCK_US_PER_MS);
}

static void run_loop_once(struct event_loop *l)
{
    struct server *s = l->server;
    struct poller_event events[POLLER_EVENTS];
    bool accepting = false;

    const bool is_worker_waking = worker_pool_wait_drained(&s->pool);
    const int64_t latest_us = is_worker_waking ? l->now_us + SERVER_FAST_CHECK_US : INT64_MAX;
    int n = poller_wait(s->poller, events, poll_timeout_ms(l, latest_us));

    /*
     * If the poller fails, sleep briefly and continue, so that timers run and the server can stop.
     */
    if (n < 0 && errno != EINTR)
        clock_retry_sleep();
    l->now_us = clock_mono_us();
    for (int i = 0; i < n; i++) {
        if (events[i].id == EVENT_LISTEN)
            accepting = true;
        else if (events[i].id == EVENT_WAKER)
            on_woken(l);
        else
            on_event(l, &events[i]);
    }
    if (accepting && s->acceptor.fd >= 0)
        accept_round(l);
    worker_pool_add_all(&s->pool, &l->jobs);
    run_timers(l);
    worker_pool_add_all(&s->pool, &l->jobs);
}

/* ---- stopping ---- */

/*
 * Closes the connections that are waiting for a request. Returns true if all remaining connections
 * are parked, so that a stopping server need not wait any longer.
 */
static bool close_idle_conns(struct event_loop *l)
{
    struct server *s = l->server;
    unsigned parked = 0;

    for (uint32_t i = 0; i < s->slots_used; i++) {
        struct server_conn *c = &s->conns[i];

        if (!server_conn_claim_expired(c, INT64_MAX))
            continue;
        if (c->phase == PHASE_PARKED)
            parked++;
        /* In a stopping server, process_conn closes a connection instead of reading a request. */
        process_conn(l, c);
    }
    return atomic_load(&s->open_count) <= parked;
}

static void close_all(struct event_loop *l)
{
    struct server *s = l->server;
    struct server_conn *c;

    worker_pool_add_all(&s->pool, &l->jobs);
    worker_pool_stop(&s->pool);
    /* Repeat until all are closed, since server_respond may queue a connection meanwhile. */
    while (atomic_load(&s->open_count) > 0) {
        while ((c = worker_pool_pop_leftover(&s->pool)) != NULL)
            server_conn_close(c);
        while ((c = server_throttle_pop_waiting(&s->throttle)) != NULL)
            server_conn_close(c);
        for (uint32_t i = 0; i < s->slots_used; i++)
            if (server_conn_claim_expired(&s->conns[i], INT64_MAX))
                server_conn_close(&s->conns[i]);
    }
}

void listener_run(void *arg)
{
    struct server *s = arg;
    struct event_loop l = {.server = s, .sweep_period_us = sweep_interval_us(&s->cfg)};

    conn_queue_init(&l.jobs);
    while (!atomic_load_explicit(&s->is_stopping, memory_order_acquire))
        run_loop_once(&l);

    poller_remove_before_close(s->poller, s->acceptor.fd);
    server_acceptor_close(&s->acceptor);
    s->acceptor.is_paused = false;
    while (!close_idle_conns(&l) && l.now_us < s->stop_deadline_us)
        run_loop_once(&l);
    close_all(&l);
}
