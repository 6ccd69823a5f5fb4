/*
 * The network: TCP connections with delays. Bytes arrive in order within a connection, and in any order
 * between connections. Hosts can be cut from each other: then segments wait, and in the end the
 * connection breaks. Connections can also be reset or go silent on both sides. Runs in the world's one
 * thread.
 */
#include "world_net.h"

#include "p2pdi/common/base/minmax.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RETRY_US (300 * MS)        /* lost segments are sent again after this time */
#define PATIENCE_US (100 * SECOND) /* the connection breaks when nothing arrived for so long */
#define HEADER_BYTES 52            /* of IP and TCP */

static struct sock *listeners;

struct sock *sock_new(void)
{
    struct sock *s = must(calloc(1, sizeof(*s)));
    static const uint64_t rates[] = {40000, 1000000, 20000000, 1000000000};

    s->proc = w.current != NULL ? task_proc() : NULL;
    s->host = s->proc != NULL ? s->proc->host : NULL;
    s->end = &s->first;
    s->rate = rates[prng_below(&w.prng, 4)];
    if (w.delay_us != 0)
        s->rate = rates[3];
    s->next = w.socks;
    w.socks = s;
    return s;
}

void net_free(void)
{
    listeners = NULL;
    while (w.socks != NULL) {
        struct sock *s = w.socks;

        w.socks = s->next;
        while (s->first != NULL) {
            struct segment *g = s->first;

            s->first = g->next;
            free(g);
        }
        free(s->in);
        free(s);
    }
}

bool sock_is_ghost(const struct sock *s)
{
    return s->proc != NULL && s->proc->is_ghost;
}

void sock_wake(struct sock *s)
{
    if (s->is_closed)
        return;
    task_wake(s);
    if (s->watch != NULL)
        fd_edge(s->watch);
}

static void fail(struct sock *s, int error)
{
    s->got_reset = true;
    if (s->error == 0)
        s->error = error;
    sock_wake(s);
}

/* ---- lines ----------------------------------------------------------------------------------- */

static struct host_line *remote_line(const struct sock *s)
{
    static struct host_line none;
    struct host *to = host_of(&s->remote);

    return to != NULL ? &to->line : &none;
}

int64_t sock_delay_us(const struct sock *s)
{
    return w.delay_us + s->host->line.delay_us + remote_line(s)->delay_us;
}

bool sock_is_slow(const struct sock *s)
{
    return s->host->line.rate != 0 || remote_line(s)->rate != 0;
}

/* Queues a segment for one direction of a line. Returns when the segment has crossed it. */
static int64_t take_turn(int64_t *free_us, int64_t rate, size_t len)
{
    if (rate == 0)
        return w.now_us;
    *free_us = DI_MAX(*free_us, w.now_us) + ((int64_t)len + HEADER_BYTES) * SECOND / rate;
    return *free_us;
}

/* Each connection queues one segment at a time, so the connections share a line fairly. */
static void cross_lines(const struct sock *s, struct segment *g)
{
    struct host_line *up = &s->host->line, *down = remote_line(s);
    const int64_t up_us = take_turn(&up->up_free_us, up->rate, g->len);
    const int64_t down_us = take_turn(&down->down_free_us, down->rate, g->len);

    g->due_us = DI_MAX(up_us, down_us);
    g->has_crossed = true;
}

/* TCP repeats the first packet of a connection after a second. */
static void lose_first_packet(const struct sock *s, struct segment *g)
{
    const unsigned bit = 1U << s->host->at;

    if ((remote_line(s)->lossy_hosts & bit) != 0)
        g->due_us += SECOND;
    remote_line(s)->lossy_hosts &= ~bit;
}

/* ---- on the way ------------------------------------------------------------------------------ */

static void run_head(void *arg);

static void schedule_head(struct sock *s)
{
    if (s->first == NULL || s->is_running)
        return;
    s->is_running = true;
    world_at(s->first->due_us, run_head, s);
}

static int64_t delay_us(const struct sock *s, size_t len)
{
    if (w.delay_us != 0)
        return sock_delay_us(s);

    int64_t us = between(50, 2 * MS) + (int64_t)((uint64_t)len * SECOND / s->rate);

    if (chance(100))
        us += between(0, 60 * MS);
    if (chance(2))
        us += between(0, 4 * SECOND);
    return us;
}

void sock_post(struct sock *s, enum segment_kind kind, const void *bytes, size_t len)
{
    struct segment *g = must(malloc(sizeof(*g) + len));

    *g = (struct segment){
        .kind = kind, .since_us = w.now_us, .due_us = w.now_us + delay_us(s, len), .len = len};
    if (len > 0)
        memcpy(g->bytes, bytes, len);
    if (kind == SEG_SYN)
        lose_first_packet(s, g);
    if (w.tap != NULL)
        w.tap(s, (int)kind, g->bytes, len);
    *s->end = g;
    s->end = &g->next;
    s->under_way += len;
    schedule_head(s);
}

static struct sock *find_listener(const struct host *h, const struct addr *a)
{
    for (struct sock *s = listeners; s != NULL; s = s->next_listener)
        if (!s->is_closed && !sock_is_ghost(s) && s->host == h && s->local.port == a->port &&
            (addr_is_any(&s->local) || addr_equal(&s->local, a)))
            return s;
    return NULL;
}

struct host *host_of(const struct addr *a)
{
    for (unsigned h = 0; h < w.hosts; h++)
        if (addr_same_host(&w.host[h].ip, a))
            return &w.host[h];
    return NULL;
}

bool net_is_way(const struct host *from, const struct host *to)
{
    return from->is_up && to->is_up && !from->is_asleep && !to->is_asleep &&
           !w.cut[from->at][to->at];
}

static void arrive_syn(struct sock *s)
{
    struct sock *l = find_listener(host_of(&s->remote), &s->remote);

    if (host_of(&s->remote)->is_firewalled)
        return;
    if (l == NULL || l->backlog_count == BACKLOG) {
        fail(s, ECONNREFUSED);
        return;
    }

    struct sock *other = sock_new();

    other->proc = l->proc;
    other->host = l->host;
    other->local = s->remote;
    other->remote = s->local;
    other->is_connected = true;
    other->other = s;
    other->rate = s->rate;
    s->other = other;
    l->backlog[l->backlog_count++] = other;
    sock_wake(l);
    sock_post(other, SEG_ACCEPTED, NULL, 0);
}

static void take_bytes(struct sock *s, const struct segment *g)
{
    if (s->in_at == s->in_len)
        s->in_at = s->in_len = 0;
    if (s->in_len + g->len > s->in_room) {
        s->in_room = 2 * s->in_room + g->len;
        s->in = must(realloc(s->in, s->in_room));
    }
    memcpy(s->in + s->in_len, g->bytes, g->len);
    s->in_len += g->len;
}

/* Segment g of s arrives at the other side. */
static void arrive(struct sock *s, const struct segment *g)
{
    struct sock *o = s->other;

    if (g->kind == SEG_SYN) {
        arrive_syn(s);
        return;
    }
    if (o == NULL)
        return;
    if (o->is_closed && g->kind != SEG_RESET) {
        /* The other side is gone. */
        if (!s->got_reset && !s->is_closed)
            fail(s, g->kind == SEG_DATA ? ECONNRESET : 0);
        return;
    }
    world_note((uint64_t)g->kind << 32 | g->len);
    switch (g->kind) {
    case SEG_DATA:
        take_bytes(o, g);
        break;
    case SEG_FIN:
        o->got_fin = true;
        break;
    case SEG_RESET:
        fail(o, ECONNRESET);
        break;
    case SEG_ACCEPTED:
        o->is_connected = true;
        break;
    case SEG_SYN:
    case SEG_REFUSED:
        break;
    }
    sock_wake(o);
}

/* Can bytes of s get there now? */
static bool is_open_way(const struct sock *s)
{
    const struct host *to = host_of(&s->remote);

    return to != NULL && net_is_way(s->host, to) && addr_same_host(&s->local, &s->host->ip);
}

static void run_head(void *arg)
{
    struct sock *s = arg;
    struct segment *g = s->first;

    s->is_running = false;
    if (g == NULL)
        return;
    if (s->is_silent || sock_is_ghost(s)) {
        /* The segment is lost. under_way stays, since no acknowledgement comes. */
        s->first = g->next;
        if (s->first == NULL)
            s->end = &s->first;
        free(g);
        schedule_head(s);
        return;
    }
    if (!is_open_way(s)) {
        if (w.now_us - g->since_us > PATIENCE_US) {
            fail(s, ETIMEDOUT);
            s->is_silent = true;
            g->due_us = w.now_us;
        } else {
            g->due_us = w.now_us + RETRY_US + between(0, RETRY_US);
        }
        schedule_head(s);
        return;
    }
    if (!g->has_crossed && sock_is_slow(s)) {
        cross_lines(s, g);
        schedule_head(s);
        return;
    }
    s->first = g->next;
    if (s->first == NULL)
        s->end = &s->first;
    s->under_way -= g->len;
    arrive(s, g);
    free(g);
    if (s->first != NULL && s->first->due_us < w.now_us)
        s->first->due_us = w.now_us;
    schedule_head(s);
    if (s->wants_room && s->under_way < SEND_BUFFER / 2) {
        s->wants_room = false;
        sock_wake(s);
    }
}

/* ---- listening ------------------------------------------------------------------------------- */

int sock_bind(struct sock *s, const struct addr *a)
{
    s->local = *a;
    if (s->local.port == 0)
        s->local.port = s->host->next_port++;
    if (find_listener(s->host, &s->local) != NULL) {
        errno = EADDRINUSE;
        return -1;
    }
    return 0;
}

int sock_listen(struct sock *s)
{
    s->is_listening = true;
    s->next_listener = listeners;
    listeners = s;
    return 0;
}

/* ---- keep-alive ------------------------------------------------------------------------------ */

bool sock_is_answered(const struct sock *s)
{
    return s->is_connected && !s->got_reset && s->other != NULL && !s->other->got_reset &&
           !s->other->is_closed && is_open_way(s) && is_open_way(s->other);
}

static bool has_ended(const struct sock *s)
{
    return s->is_closed && !s->is_listening && s->first == NULL && !s->is_running;
}

void net_keep_alive(void)
{
    struct sock **at = &w.socks;

    for (struct sock *s = w.socks; s != NULL; s = s->next) {
        if (!s->is_connected || s->is_closed || s->got_reset || s->host->is_asleep)
            continue;
        s->unanswered = sock_is_answered(s) ? 0 : s->unanswered + 1;
        if (s->unanswered > 2)
            fail(s, ETIMEDOUT);
    }
    while (*at != NULL) {
        struct sock *s = *at;

        if (!has_ended(s) || (s->other != NULL && !has_ended(s->other))) {
            at = &s->next;
            continue;
        }
        if (s->other != NULL)
            s->other->other = NULL;
        *at = s->next;
        free(s->in);
        free(s);
    }
}

/* ---- faults ---------------------------------------------------------------------------------- */

void net_crash(struct proc *p, bool power)
{
    for (struct sock *s = w.socks; s != NULL; s = s->next) {
        if (s->proc != p || s->is_closed)
            continue;
        sock_wake(s); /* wakes the tasks that wait for it */
        if (power) {
            s->is_closed = true;
            s->is_silent = true;
        } else {
            /* The system closes what the process had open. */
            void *watch = s->watch;

            sock_close(s);
            s->watch = watch;
        }
        s->got_reset = true;
    }
}

void net_fault(void)
{
    struct sock *chosen = NULL;
    uint64_t seen = 0;

    for (struct sock *s = w.socks; s != NULL; s = s->next)
        if (s->is_connected && !s->is_closed && !s->got_reset && !s->is_silent &&
            s->other != NULL && !s->other->is_closed && prng_below(&w.prng, ++seen) == 0)
            chosen = s;
    if (chosen == NULL)
        return;
    if (chance(500)) {
        world_tell("a connection of %u breaks", chosen->host->at);
        w.result->resets++;
        fail(chosen, ECONNRESET);
        fail(chosen->other, ECONNRESET);
    } else {
        world_tell("a connection of %u goes silent", chosen->host->at);
        w.result->halves++;
        chosen->is_silent = true;
        if (chance(500))
            chosen->other->is_silent = true;
    }
}

/* Sends and never reads. */
void net_repeat(struct host *from, const void *bytes, size_t len)
{
    struct sock *s = sock_new();

    s->host = from;
    s->local = from->ip;
    s->local.port = from->next_port++;
    s->remote = w.host[0].ip;
    s->remote.port = RS_PORT;
    sock_post(s, SEG_SYN, NULL, 0);
    sock_post(s, SEG_DATA, bytes, len);
    s->sent_fin = true;
    sock_post(s, SEG_FIN, NULL, 0);
}
