/*
 * What the owner of a connection does with it until it would have to wait: sends, serves, reads,
 * and so on. Workers run it, and the listener until a message is whole.
 */
#include "server_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/net/key_use.h"
#include "p2pdi/common/net/tls.h"

#include <assert.h>

#define WORK_US (5 * CLOCK_US_PER_MS)    /* no message is begun later */
#define SEND_BYTES (UINT64_C(256) << 10) /* then the other connections come first */
#define BATCH_BYTES                                                                                \
    (UINT64_C(64) << 10) /* answers to pipelined requests leave together up to here */
#define LINGER_BYTES (UINT64_C(16) << 20)
#define READ_BYTES 16384
#define READS 32
#define REFUSAL_MAX 4096

enum step { STEP_ON, STEP_WAIT, STEP_QUEUE, STEP_THROTTLE, STEP_CLOSE };

struct work {
    bool is_listener;
    unsigned reads;   /* that are left */
    uint64_t bytes;   /* to send that are left */
    int64_t until_us; /* 0: no message yet */
};

/* ---- with keys: the beginning ---- */

/* Finds out whether the client begins a handshake, and leaves that to a worker. */
static enum step open_link(struct net_conn *c, const struct work *w)
{
    const bool is_shaking = c->link.state == LINK_SHAKING;

    if (atomic_load_explicit(&c->server->stopping, memory_order_relaxed))
        return STEP_CLOSE;
    if (c->blocked || !c->readable)
        return STEP_WAIT;
    if (is_shaking && w->is_listener)
        return STEP_QUEUE;

    enum net_io result = is_shaking ? net_link_shake(&c->link) : net_link_look(&c->link);

    if (result == NET_IO_ENDED || result == NET_IO_BROKEN) {
        STATS_ADD(c->server->stats, handshakes_failed_total, is_shaking);
        return STEP_CLOSE;
    }
    if (c->link.state == LINK_SECURE)
        net_keys_count(tls_key_name(c->link.tls));
    c->readable = result != NET_IO_WANTS_READ;
    c->blocked = result == NET_IO_WANTS_WRITE;
    return STEP_ON;
}

/* ---- sending ---- */

/* How much may be sent now. 0: nothing, until the server's limit allows it. */
static uint64_t allowed(struct net_conn *c, const struct work *w)
{
    struct net_throttle *t = &c->server->throttle;

    if (t->portion == 0 || c->refused)
        return w->bytes;
    if (c->allowance == 0 && !net_throttle_take(t, c))
        return 0;
    return c->allowance < w->bytes ? c->allowance : w->bytes;
}

static void count_sent(struct net_conn *c, struct work *w, uint64_t n)
{
    struct net_throttle *t = &c->server->throttle;

    STATS_ADD(c->server->stats, bytes_sent_total, (int64_t)n);
    stats_window_add(&c->server->stats->sent, n);
    if (c->count != NULL)
        atomic_fetch_add_explicit(c->count, n, memory_order_relaxed);
    w->bytes -= n;
    if (t->portion > 0 && c->refused)
        net_throttle_spend(t, n);
    else /* the limit may be newer than these bytes */
        c->allowance -= n < c->allowance ? n : c->allowance;
}

static enum step send_output(struct net_conn *c, struct work *w)
{
    uint64_t sent = 0;

    if (c->blocked)
        return STEP_WAIT;
    if ((w->is_listener && !c->refused) || w->bytes == 0)
        return STEP_QUEUE;

    uint64_t max = allowed(c, w);

    if (max == 0)
        return STEP_THROTTLE;
    if (c->ending == ENDING_CLOSE && !c->parked && c->later.len == 0 && max >= c->out.size &&
        !c->is_tether) {
        /* The last packet waits for the close, which comes at once, so that it can say that it is
         * the last. Should this fail, there is one packet more. A tether's end does not come. */
        system_socket_hint(c->link.fd, SOCKET_ENDS_SOON);
    }

    enum net_io result = net_output_send(&c->out, &c->link, max, &sent);

    count_sent(c, w, sent);
    c->blocked = result == NET_IO_WANTS_WRITE;
    return result == NET_IO_BROKEN ? STEP_CLOSE : STEP_ON;
}

/* ---- reading ---- */

/* Reads once into bytes, of which there are READ_BYTES. */
static enum step receive(struct net_conn *c, char *bytes, size_t *got)
{
    enum net_io result = net_link_receive(&c->link, bytes, READ_BYTES, got);

    if (result == NET_IO_WANTS_READ) {
        c->readable = false;
        return STEP_WAIT;
    }
    if (result != NET_IO_DONE)
        return STEP_CLOSE;
    /* There is no more, and the poller will tell of what comes; but not once it has told of the end. */
    if (c->link.is_drained && !c->half_closed)
        c->readable = false;
    STATS_ADD(c->server->stats, bytes_received_total, (int64_t)*got);
    return STEP_ON;
}

/* Is it this thread's to read on? */
static enum step may_read(const struct net_conn *c, struct work *w)
{
    if (!c->readable)
        return STEP_WAIT;
    if (w->reads == 0)
        return STEP_QUEUE;
    w->reads--;
    return STEP_ON;
}

static enum step read_more(struct net_conn *c, struct work *w)
{
    char bytes[READ_BYTES];
    size_t got;

    if (atomic_load_explicit(&c->server->stopping, memory_order_relaxed))
        return STEP_CLOSE;

    enum step next = may_read(c, w);

    if (next == STEP_ON)
        next = receive(c, bytes, &got);
    if (next == STEP_CLOSE && c->frame.ends_by_pause) {
        c->frame.message_len = c->in.len;
        return STEP_ON;
    }
    if (next != STEP_ON)
        return next;
    buf_append(&c->in, bytes, got);
    return buf_status(&c->in) == DI_OK ? STEP_ON : STEP_CLOSE;
}

/* Reads once and throws away. */
static enum step discard(struct net_conn *c)
{
    char bytes[READ_BYTES];
    size_t got;
    enum step next = receive(c, bytes, &got);

    c->skip_left -= got < c->skip_left ? got : c->skip_left;
    return next;
}

/* ---- the end ---- */

static enum step linger(struct net_conn *c, struct work *w)
{
    enum step next = c->skip_left == 0 ? STEP_CLOSE : may_read(c, w);

    return next == STEP_ON ? discard(c) : next;
}

/*
 * Everything is sent. Closing with something unread would make a reset, which may overtake the
 * answer.
 */
static enum step finish(struct net_conn *c)
{
    /* What comes on a tether is for its new owner. */
    if (c->ending == ENDING_CLOSE && c->skip_left == 0 && c->in.len == 0 &&
        (c->is_tether || discard(c) != STEP_ON))
        return STEP_CLOSE;
    net_link_end(&c->link);
    buf_fini(&c->in);
    c->lingering = c->readable = true;
    c->skip_left = LINGER_BYTES;
    return STEP_ON;
}

void net_conn_refuse(struct net_conn *c, enum net_refusal why)
{
    const struct net_server *s = c->server;
    struct buf answer;

    buf_init(&answer, REFUSAL_MAX);
    s->service.refuse(s->ctx, why, buf_bytes(&c->in), c->in.len, &answer);
    if (s->service.refused != NULL)
        s->service.refused(s->ctx, c, &c->in, &answer);
    net_output_take(&c->out, &answer);
    buf_fini(&c->in);
    c->frame = (struct net_frame){0};
    c->ending = ENDING_LINGER;
    c->refused = true;
}

/* ---- messages ---- */

/* What is at the front of the input? */
static enum net_verdict find_message(struct net_conn *c)
{
    const struct net_server *s = c->server;

    if (c->frame.message_len > 0)
        return NET_WHOLE;
    if (c->skip_left > 0) {
        size_t n = c->skip_left < c->in.len ? (size_t)c->skip_left : c->in.len;

        buf_consume(&c->in, n);
        c->skip_left -= n;
        if (c->skip_left == 0)
            c->phase = PHASE_NEW;
    }
    if (c->in.len == 0)
        return NET_MORE;

    c->frame.ends_by_pause = false;

    enum net_verdict verdict = s->service.frame(s->ctx, &c->frame, buf_bytes(&c->in), c->in.len);

    if (verdict == NET_WHOLE) {
        assert(c->frame.message_len > 0 && c->frame.message_len <= c->in.len);
        c->phase = PHASE_NEW;
    }
    return verdict == NET_MORE && c->in.len >= s->cfg.message_max ? NET_BAD : verdict;
}

static void serve_one(struct net_conn *c)
{
    const struct net_server *s = c->server;
    size_t len = c->frame.message_len;

    c->skip_left = c->frame.skip_len;
    c->frame = (struct net_frame){0};
    STATS_ADD(s->stats, requests_total, 1);
    s->service.serve(s->ctx, c, buf_bytes(&c->in), len);
    buf_consume(&c->in, len);
}

static bool is_in_time(struct work *w)
{
    int64_t now_us = clock_mono_us();

    if (w->until_us == 0)
        w->until_us = now_us + WORK_US;
    return now_us < w->until_us;
}

static enum step serve(struct net_conn *c, struct work *w)
{
    if (w->is_listener || !is_in_time(w))
        return STEP_QUEUE;
    do
        serve_one(c);
    while (!c->parked && c->later.len == 0 && c->ending == ENDING_NONE && !c->out.failed &&
           c->out.size < BATCH_BYTES && is_in_time(w) && find_message(c) == NET_WHOLE);
    return STEP_ON;
}

bool net_conn_continue(struct net_conn *c, int64_t now_us)
{
    if (c->phase == PHASE_LATER)
        net_output_take(&c->out, &c->later);
    else if (c->phase == PHASE_HEAD && c->frame.ends_by_pause &&
             now_us < c->since_us + c->server->cfg.head_us)
        c->frame.message_len = c->in.len;
    else
        return false;
    c->phase = PHASE_NEW;
    return true;
}

/* ---- all of it ---- */

static enum step step(struct net_conn *c, struct work *w)
{
    if (c->gone)
        return STEP_CLOSE;
    if (c->link.state == LINK_UNKNOWN || c->link.state == LINK_SHAKING)
        return open_link(c, w);
    switch (net_conn_phase(c)) {
    case PHASE_SEND:
        return send_output(c, w);
    case PHASE_LINGER:
        return linger(c, w);
    case PHASE_LATER:
    case PHASE_PARKED:
        return STEP_WAIT;
    default:
        break;
    }
    if (c->ending != ENDING_NONE)
        return finish(c);
    switch (find_message(c)) {
    case NET_WHOLE:
        return serve(c, w);
    case NET_MORE:
        return read_more(c, w);
    case NET_BAD:
        break;
    }
    net_conn_refuse(c, NET_REFUSE_BAD);
    return STEP_ON;
}

bool net_conn_work(struct net_conn *c, bool is_listener)
{
    struct net_server *s = c->server;
    struct work w = {.is_listener = is_listener, .reads = READS, .bytes = SEND_BYTES};
    enum step next;

    do {
        net_conn_hear(c);
        do
            next = step(c, &w);
        while (next == STEP_ON);

        if (next == STEP_QUEUE)
            return true;
        if (next == STEP_THROTTLE) {
            if (net_throttle_wait(&s->throttle, c))
                net_waker_wake(s->waker);
            return false;
        }
        if (next == STEP_CLOSE && (is_listener || !c->parked)) {
            net_conn_close(c);
            return false;
        }
        /* The service hears only from the listener that a parked connection closed. */
        c->gone = c->gone || next == STEP_CLOSE;
    } while (!net_conn_release(c));
    return false;
}
