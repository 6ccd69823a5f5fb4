/*
 * The listener thread: accepts connections, reads what arrives, watches the deadlines. It waits for
 * nothing but the poller (and a moment for the workers, see net_pool_wait_drained), without bound while
 * there is no connection.
 */
#include "server_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/server/tunnel.h"

#include <errno.h>
#include <string.h>

#define ACCEPT_ROUND 128
#define TICK_US CLOCK_US_PER_S
#define SWEEP_MIN_US (5 * CLOCK_US_PER_MS)
#define STOP_LOOK_US (10 * CLOCK_US_PER_MS)
#define REFUSAL_MAX 4096

/* Connections of one address: a class behind one NAT router stays far below. */
static const struct quota_rate arrival_rate = {.at_once = 5000, .per_s = 500};

struct loop {
    struct net_server *s;
    struct net_queue jobs; /* for the workers, pushed together at the end of a round */
    int64_t now_us;        /* of the round */
    int64_t sweep_us;      /* between looks at the deadlines */
    int64_t swept_us;      /* the last one */
    int64_t next_tick_us;
};

/* The listener owns c. */
static void work_on(struct loop *l, struct net_conn *c)
{
    if (net_conn_work(c, true))
        net_queue_add(&l->jobs, c);
}

/* ---- accepting ---- */

/*
 * Tells a client why it gets no slot, if it listens at once. That is plain text also with keys: a
 * handshake would cost what the refusal is to save.
 */
static void turn_away(struct net_server *s, int fd, enum net_refusal why)
{
    struct net_link link = {.fd = fd};
    char bytes[4096];
    struct buf answer;
    size_t n;

    /* Errors come in the form of the request, if it is there already. */
    (void)net_link_receive(&link, bytes, sizeof(bytes), &n);
    buf_init(&answer, REFUSAL_MAX);
    s->service.refuse(s->ctx, why, bytes, n, &answer);

    struct iovec v = net_link_vector(buf_bytes(&answer), answer.len);

    if (answer.len > 0)
        (void)net_link_send(&link, &v, 1, false, &n);
    buf_fini(&answer);
    net_link_end(&link);
    /* Something unread would make the close a reset. */
    for (int i = 0; i < 16 && net_link_receive(&link, bytes, sizeof(bytes), &n) == NET_IO_DONE; i++)
        ;
    net_link_close(&link);
}

static void accept_round(struct loop *l)
{
    struct net_server *s = l->s;
    enum net_accepted result = ACCEPTED;
    struct net_queue fresh;
    struct net_conn *c;
    bool full = false;

    net_queue_init(&fresh);
    for (int i = 0; i < ACCEPT_ROUND && (result == ACCEPTED || result == ACCEPTED_SPARE); i++) {
        struct addr remote;
        int fd = -1;

        result = net_acceptor_take(&s->acceptor, &fd, &remote);
        if (result == ACCEPTED_SPARE || result == ACCEPTED_FAILED) {
            STATS_ADD(s->stats, accept_paused_total, 1);
            full = true;
        }
        if (fd < 0)
            continue;
        if (!full && !quota_take(&s->arrivals, arrival_rate, &remote, l->now_us)) {
            STATS_ADD(s->stats, connections_limited_total, 1);
            turn_away(s, fd, NET_REFUSE_LIMIT);
            continue;
        }
        c = full ? NULL : net_conn_open(s, fd, &remote);
        if (c != NULL) {
            net_queue_add(&fresh, c);
        } else {
            STATS_ADD(s->stats, connections_refused_total, 1);
            turn_away(s, fd, NET_REFUSE_BUSY);
            full = true;
        }
    }
    net_acceptor_restore(&s->acceptor);
    /* Clients that come back at once must not keep the listener from its work. */
    if (full)
        net_acceptor_pause(&s->acceptor, s->poller, l->now_us);
    else
        s->acceptor.pause_us = 0;
    /* Only now, since by now more of them have sent their request. */
    while ((c = net_queue_take(&fresh)) != NULL)
        work_on(l, c);
}

void net_conn_exempt(struct net_conn *c)
{
    quota_return(&c->server->arrivals, arrival_rate, &c->remote);
}

static void adopt(struct loop *l, struct net_adopted *a)
{
    struct net_server *s = l->s;

    if (a->is_tunnel && !s->allows_tunnels) {
        net_link_close(&(struct net_link){.fd = a->fd});
        return;
    }
    const bool is_allowed = quota_take(&s->arrivals, arrival_rate, &a->remote, l->now_us);
    struct net_conn *c = is_allowed ? net_conn_open(s, a->fd, &a->remote) : NULL;
    if (c == NULL) {
        STATS_ADD(s->stats, connections_limited_total, !is_allowed);
        STATS_ADD(s->stats, connections_refused_total, is_allowed);
        turn_away(s, a->fd, is_allowed ? NET_REFUSE_BUSY : NET_REFUSE_LIMIT);
        buf_fini(&a->in);
        return;
    }
    c->is_tunnel = a->is_tunnel;
    c->in = a->in;
    work_on(l, c);
}

/* ---- events ---- */

static void on_woken(struct loop *l)
{
    struct net_server *s = l->s;

    net_waker_reset(s->waker);
    if (atomic_exchange(&s->cuts_tunnels, false))
        for (struct net_conn *c = s->conns; c < s->conns + s->used; c++)
            if (c->is_tunnel && net_conn_claim(c, c->generation, POLLER_GONE, NULL))
                work_on(l, c);
    for (struct net_adopted a; net_server_take_adopted(s, &a);)
        adopt(l, &a);
}

static void on_event(struct loop *l, const struct poller_event *ev)
{
    struct net_conn *c = &l->s->conns[(uint32_t)ev->id];

    if (net_conn_claim(c, (uint32_t)(ev->id >> 32), ev->news, NULL))
        work_on(l, c);
}

/* ---- deadlines: the table is at enum net_phase ---- */

static bool reads_fast_enough(const struct net_conn *c)
{
    const struct net_server_config *cfg = &c->server->cfg;
    uint64_t least = cfg->send_rate_min * (uint64_t)cfg->send_us / CLOCK_US_PER_S;

    return net_link_taken(&c->link) >= c->mark + (least > 0 ? least : 1);
}

/* The listener owns c, and its time is over. */
static void on_deadline(struct loop *l, struct net_conn *c)
{
    bool is_late = !c->gone && c->phase != PHASE_PARKED && c->phase != PHASE_LINGER;

    if (!c->gone && net_conn_continue(c, l->now_us)) {
        work_on(l, c);
        return;
    }
    if (is_late && c->phase == PHASE_SEND && reads_fast_enough(c)) {
        c->phase = PHASE_NEW;
        work_on(l, c);
        return;
    }
    if (is_late)
        STATS_ADD(l->s->stats, connections_timed_out_total, 1);
    if (is_late && c->phase == PHASE_HEAD) {
        net_conn_refuse(c, NET_REFUSE_TIMEOUT);
        work_on(l, c);
        return;
    }
    net_conn_close(c);
}

/* Looks at all deadlines. */
static void sweep(struct loop *l)
{
    l->swept_us = l->now_us;
    for (uint32_t i = 0; i < l->s->used; i++)
        if (net_conn_claim_late(&l->s->conns[i], l->now_us))
            on_deadline(l, &l->s->conns[i]);
}

/* When to look again. */
static int64_t next_sweep_us(const struct loop *l)
{
    bool is_soon = atomic_load(&l->s->look_until_us) > l->swept_us && l->sweep_us > NET_LOOK_US;

    return l->swept_us + (is_soon ? NET_LOOK_US : l->sweep_us);
}

static int64_t sweep_interval_us(const struct net_server_config *cfg)
{
    int64_t us = cfg->idle_us < cfg->head_us ? cfg->idle_us : cfg->head_us;

    us = (us < cfg->send_us ? us : cfg->send_us) / 4;
    if (us > TICK_US)
        return TICK_US;
    return us < SWEEP_MIN_US ? SWEEP_MIN_US : us;
}

static void on_time(struct loop *l)
{
    struct net_server *s = l->s;
    bool any_open = atomic_load_explicit(&s->open, memory_order_relaxed) > 0;

    if (any_open && l->now_us >= next_sweep_us(l))
        sweep(l);
    if (atomic_exchange(&s->tick, false) || (any_open && l->now_us >= l->next_tick_us)) {
        l->next_tick_us = l->now_us + TICK_US;
        if (s->service.tick != NULL)
            s->service.tick(s->ctx, l->now_us);
    }
    if (s->acceptor.paused && l->now_us >= s->acceptor.resume_us)
        net_acceptor_resume(&s->acceptor, s->poller);
    net_throttle_grant(&s->throttle, l->now_us, &l->jobs);
}

/* ---- the loop ---- */

static int timeout_ms(const struct loop *l, int64_t latest_us)
{
    struct net_server *s = l->s;
    int64_t at = net_throttle_when(&s->throttle);

    if (latest_us < at)
        at = latest_us;
    if (atomic_load_explicit(&s->open, memory_order_relaxed) > 0 && next_sweep_us(l) < at)
        at = next_sweep_us(l);
    if (s->acceptor.paused && s->acceptor.resume_us < at)
        at = s->acceptor.resume_us;
    if (atomic_load_explicit(&s->stopping, memory_order_relaxed))
        at = l->now_us + STOP_LOOK_US;
    if (at == INT64_MAX)
        return -1;
    at -= clock_mono_us();
    return at <= 0 ? 0 : (int)((at + CLOCK_US_PER_MS - 1) / CLOCK_US_PER_MS);
}

static void round_of_events(struct loop *l)
{
    struct net_server *s = l->s;
    struct poller_event events[POLLER_EVENTS];
    bool accepting = false;

    int64_t latest_us = net_pool_wait_drained(&s->pool) ? l->now_us + NET_LOOK_US : INT64_MAX;
    int n = poller_wait(s->poller, events, timeout_ms(l, latest_us));

    if (n < 0 && errno != EINTR)
        clock_nap(); /* the rest is still done, above all the end of the server */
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
    net_pool_push(&s->pool, &l->jobs);
    on_time(l);
    net_pool_push(&s->pool, &l->jobs);
}

/* ---- stopping ---- */

/* Closes what only waits for its client. true: what is still open waits for the service. */
static bool is_quiet(struct loop *l)
{
    struct net_server *s = l->s;
    unsigned parked = 0;

    for (uint32_t i = 0; i < s->used; i++) {
        struct net_conn *c = &s->conns[i];

        if (!net_conn_claim_late(c, INT64_MAX))
            continue;
        parked += c->phase == PHASE_PARKED;
        /* Once the server stops, this closes a connection that has nothing to send. */
        work_on(l, c);
    }
    return atomic_load(&s->open) <= parked;
}

static void close_all(struct loop *l)
{
    struct net_server *s = l->s;
    struct net_conn *c;

    net_pool_push(&s->pool, &l->jobs);
    net_pool_stop(&s->pool);
    /* An answer that comes meanwhile may make one more connection a job: then look again. */
    while (atomic_load(&s->open) > 0) {
        while ((c = net_pool_drop(&s->pool)) != NULL)
            net_conn_close(c);
        while ((c = net_throttle_drop(&s->throttle)) != NULL)
            net_conn_close(c);
        for (uint32_t i = 0; i < s->used; i++)
            if (net_conn_claim_late(&s->conns[i], INT64_MAX))
                net_conn_close(&s->conns[i]);
    }
}

void net_listener_run(void *arg)
{
    struct net_server *s = arg;
    struct loop l = {.s = s, .sweep_us = sweep_interval_us(&s->cfg)};

    net_queue_init(&l.jobs);
    while (!atomic_load_explicit(&s->stopping, memory_order_acquire))
        round_of_events(&l);

    poller_forget(s->poller, s->acceptor.fd);
    net_acceptor_close(&s->acceptor);
    s->acceptor.paused = false;
    while (!is_quiet(&l) && l.now_us < s->stop_us)
        round_of_events(&l);
    close_all(&l);
}
