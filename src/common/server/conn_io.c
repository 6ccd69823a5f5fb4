/*
 * Runs a connection's state machine: it sends, serves pipelined requests and reads until the socket
 * would block, as edge-triggered epoll demands. A connection has one owner at a time, and that
 * thread runs this file: the listener until a message is whole, and then a worker.
 */
#include "server_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/net/key_use.h"
#include "p2pdi/common/net/tls.h"

#include <assert.h>

/* Once a worker has served one connection for this long, the next message waits for a new turn. */
#define WORK_US (5 * CLOCK_US_PER_MS)
/* Once a connection has sent this much, the other connections get their turn. */
#define SEND_BYTES (UINT64_C(256) << 10)
/* Answers to pipelined requests are collected up to this size, and then sent together. */
#define BATCH_BYTES (UINT64_C(64) << 10)
/* The most input that a closing connection discards while it waits for the client to close. */
#define LINGER_BYTES (UINT64_C(16) << 20)
#define READ_BYTES 16384
#define READS 32 /* the most reads from one connection before the others get their turn */
#define REFUSAL_MAX 4096

/* What the owner of a connection does after a step of the state machine. */
enum step {
    STEP_ON,       /* take the next step at once */
    STEP_WAIT,     /* release the connection until an event or its deadline */
    STEP_QUEUE,    /* put the connection into the workers' queue */
    STEP_THROTTLE, /* queue the connection until the rate limit lets it send */
    STEP_CLOSE
};

/* The budget of one thread's turn with one connection. */
struct work {
    bool is_listener;
    unsigned reads;   /* how many more reads this turn may make */
    uint64_t bytes;   /* how many more bytes this turn may send */
    bool has_served;  /* this turn has begun to serve messages */
    int64_t until_us; /* when this turn stops serving; valid if has_served */
};

/* ---- the TLS handshake, if the process has keys ---- */

/*
 * Finds out whether the client begins a TLS handshake, and takes the handshake's next step. The
 * listener leaves the handshake to a worker, since it costs processor time.
 */
static enum step open_link(struct server_conn *c, const struct work *w)
{
    const bool is_shaking = c->link.state == LINK_HANDSHAKE;

    if (atomic_load_explicit(&c->server->stopping, memory_order_relaxed))
        return STEP_CLOSE;
    if (c->blocked || !c->readable)
        return STEP_WAIT;
    if (is_shaking && w->is_listener)
        return STEP_QUEUE;

    enum net_io result;

    if (is_shaking)
        result = net_link_handshake(&c->link);
    else
        result = net_link_detect_tls(&c->link);
    if (result == NET_IO_ENDED || result == NET_IO_BROKEN) {
        if (is_shaking)
            STATS_ADD(c->server->stats, handshakes_failed_total, 1);
        return STEP_CLOSE;
    }
    if (c->link.state == LINK_SECURE)
        net_keys_count(tls_key_name(c->link.tls));
    c->readable = result != NET_IO_WANTS_READ;
    c->blocked = result == NET_IO_WANTS_WRITE;
    return STEP_ON;
}

/* ---- sending ---- */

/* Returns how many bytes c may send now; 0 if c has to wait for the server's rate limit. */
static uint64_t allowed(struct server_conn *c, const struct work *w)
{
    struct server_throttle *t = &c->server->throttle;

    if (t->portion == 0 || c->refused)
        return w->bytes;
    if (c->allowance == 0 && !server_throttle_take(t, c))
        return 0;
    return DI_MIN(c->allowance, w->bytes);
}

static void count_sent(struct server_conn *c, struct work *w, uint64_t n)
{
    struct server_throttle *t = &c->server->throttle;

    STATS_ADD(c->server->stats, bytes_sent_total, (int64_t)n);
    stats_window_add(&c->server->stats->sent, n);
    if (c->count != NULL)
        atomic_fetch_add_explicit(c->count, n, memory_order_relaxed);
    w->bytes -= n;
    if (t->portion > 0 && c->refused) {
        server_throttle_spend(t, n);
    } else {
        /* n may exceed the allowance if there was no rate limit when the bytes were sent. */
        c->allowance -= DI_MIN(n, c->allowance);
    }
}

/* Will the TCP connection close right after a send of at most max bytes? */
static bool is_last_send(const struct server_conn *c, uint64_t max)
{
    const bool more_follows = c->parked || c->later.len > 0 || c->out.size > max;

    return c->ending == ENDING_CLOSE && !more_follows && !c->is_tether;
}

static enum step send_output(struct server_conn *c, struct work *w)
{
    uint64_t sent = 0;

    if (c->blocked)
        return STEP_WAIT;
    if ((w->is_listener && !c->refused) || w->bytes == 0)
        return STEP_QUEUE;

    uint64_t max = allowed(c, w);

    if (max == 0)
        return STEP_THROTTLE;
    /*
     * Let the last data packet carry the FIN. If the hint fails, that only costs one more packet.
     */
    if (is_last_send(c, max))
        system_socket_hint(c->link.fd, SOCKET_ENDS_SOON);

    enum net_io result = server_output_send(&c->out, &c->link, max, &sent);

    count_sent(c, w, sent);
    c->blocked = result == NET_IO_WANTS_WRITE;
    return result == NET_IO_BROKEN ? STEP_CLOSE : STEP_ON;
}

/* ---- reading ---- */

/* Reads once from c into bytes, which must have room for READ_BYTES. */
static enum step receive(struct server_conn *c, char *bytes, size_t *got)
{
    enum net_io result = net_link_receive(&c->link, bytes, READ_BYTES, got);

    if (result == NET_IO_WANTS_READ) {
        c->readable = false;
        return STEP_WAIT;
    }
    if (result != NET_IO_DONE)
        return STEP_CLOSE;
    /*
     * Once the socket is empty, the poller will report new input. But a half-closed socket gets no
     * further event, so keep reading until its end.
     */
    if (c->link.is_drained && !c->half_closed)
        c->readable = false;
    STATS_ADD(c->server->stats, bytes_received_total, (int64_t)*got);
    return STEP_ON;
}

/* Returns STEP_ON if c has input and this turn's budget allows another read. Counts that read. */
static enum step may_read(const struct server_conn *c, struct work *w)
{
    if (!c->readable)
        return STEP_WAIT;
    if (w->reads == 0)
        return STEP_QUEUE;
    w->reads--;
    return STEP_ON;
}

static enum step read_more(struct server_conn *c, struct work *w)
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

/* Reads once from c, and throws the bytes away. */
static enum step discard(struct server_conn *c)
{
    char bytes[READ_BYTES];
    size_t got;
    enum step next = receive(c, bytes, &got);

    c->skip_left -= DI_MIN(got, c->skip_left);
    return next;
}

/* ---- closing ---- */

static enum step linger(struct server_conn *c, struct work *w)
{
    if (c->skip_left == 0)
        return STEP_CLOSE;

    const enum step next = may_read(c, w);

    if (next != STEP_ON)
        return next;
    return discard(c);
}

/*
 * Ends a connection whose output is sent. Closing a socket with unread input sends a TCP reset,
 * which may destroy the answer. So if more input may come, this begins a lingering close.
 */
static enum step finish(struct server_conn *c)
{
    const bool is_input_used_up = c->skip_left == 0 && c->in.len == 0;

    if (c->ending == ENDING_CLOSE && is_input_used_up) {
        /* A duplicate of the socket keeps this connection open. Leave the input for its owner. */
        if (c->is_tether)
            return STEP_CLOSE;
        if (discard(c) != STEP_ON)
            return STEP_CLOSE;
    }
    net_link_shutdown(&c->link);
    buf_fini(&c->in);
    c->lingering = true;
    c->readable = true;
    c->skip_left = LINGER_BYTES;
    return STEP_ON;
}

void server_conn_refuse(struct server_conn *c, enum server_refusal why)
{
    const struct server *s = c->server;
    struct buf answer;

    buf_init(&answer, REFUSAL_MAX);
    s->service.refuse(s->ctx, why, buf_bytes(&c->in), c->in.len, &answer);
    if (s->service.refused != NULL)
        s->service.refused(s->ctx, c, &c->in, &answer);
    server_output_take(&c->out, &answer);
    buf_fini(&c->in);
    c->frame = (struct server_frame){0};
    c->ending = ENDING_LINGER;
    c->refused = true;
}

/* ---- messages ---- */

/*
 * Skips the body of the previous message, and tells whether a whole message is next in c's input.
 */
static enum frame_status find_message(struct server_conn *c)
{
    const struct server *s = c->server;

    if (c->frame.message_len > 0)
        return FRAME_COMPLETE;
    if (c->skip_left > 0) {
        size_t n = (size_t)DI_MIN(c->skip_left, c->in.len);

        buf_consume(&c->in, n);
        c->skip_left -= n;
        if (c->skip_left == 0)
            c->phase = PHASE_NEW;
    }
    if (c->in.len == 0)
        return FRAME_INCOMPLETE;

    c->frame.ends_by_pause = false;

    enum frame_status verdict = s->service.frame(s->ctx, &c->frame, buf_bytes(&c->in), c->in.len);

    if (verdict == FRAME_COMPLETE) {
        assert(c->frame.message_len > 0 && c->frame.message_len <= c->in.len);
        c->phase = PHASE_NEW;
    }
    if (verdict == FRAME_INCOMPLETE && c->in.len >= s->cfg.message_max)
        return FRAME_MALFORMED;
    return verdict;
}

static void serve_one(struct server_conn *c)
{
    const struct server *s = c->server;
    size_t len = c->frame.message_len;

    c->skip_left = c->frame.skip_len;
    c->frame = (struct server_frame){0};
    STATS_ADD(s->stats, requests_total, 1);
    s->service.serve(s->ctx, c, buf_bytes(&c->in), len);
    buf_consume(&c->in, len);
}

/* Has this turn time left for another message? The first call starts the turn's clock. */
static bool is_in_time(struct work *w)
{
    int64_t now_us = clock_mono_us();

    if (!w->has_served) {
        w->has_served = true;
        w->until_us = now_us + WORK_US;
    }
    return now_us < w->until_us;
}

/* May the answer to the next pipelined request join c's output before that output is sent? */
static bool may_batch_more(const struct server_conn *c)
{
    const bool is_answer_complete = !c->parked && c->later.len == 0 && !c->out.failed;

    return is_answer_complete && c->ending == ENDING_NONE && c->out.size < BATCH_BYTES;
}

static enum step serve(struct server_conn *c, struct work *w)
{
    if (w->is_listener || !is_in_time(w))
        return STEP_QUEUE;
    do
        serve_one(c);
    while (may_batch_more(c) && is_in_time(w) && find_message(c) == FRAME_COMPLETE);
    return STEP_ON;
}

bool server_conn_continue(struct server_conn *c, int64_t now_us)
{
    const bool pause_ends_message = c->phase == PHASE_HEAD && c->frame.ends_by_pause &&
                                    now_us < c->since_us + c->server->cfg.head_us;

    if (c->phase == PHASE_LATER)
        server_output_take(&c->out, &c->later);
    else if (pause_ends_message)
        c->frame.message_len = c->in.len;
    else
        return false;
    c->phase = PHASE_NEW;
    return true;
}

/* ---- the state machine ---- */

static enum step step(struct server_conn *c, struct work *w)
{
    if (c->gone)
        return STEP_CLOSE;
    if (c->link.state == LINK_UNKNOWN || c->link.state == LINK_HANDSHAKE)
        return open_link(c, w);
    switch (server_conn_phase(c)) {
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
    case FRAME_COMPLETE:
        return serve(c, w);
    case FRAME_INCOMPLETE:
        return read_more(c, w);
    case FRAME_MALFORMED:
        break;
    }
    server_conn_refuse(c, SERVER_REFUSE_BAD);
    return STEP_ON;
}

/*
 * Handles c's new events, and takes steps until one does not return STEP_ON. Returns that result.
 */
static enum step run_steps(struct server_conn *c, struct work *w)
{
    enum step next = STEP_ON;

    server_conn_apply_posted(c);
    while (next == STEP_ON)
        next = step(c, w);
    return next;
}

bool server_conn_work(struct server_conn *c, bool is_listener)
{
    struct server *s = c->server;
    struct work w = {.is_listener = is_listener, .reads = READS, .bytes = SEND_BYTES};

    do {
        switch (run_steps(c, &w)) {
        case STEP_QUEUE:
            return true;
        case STEP_THROTTLE:
            if (server_throttle_wait(&s->throttle, c))
                net_waker_wake(s->waker);
            return false;
        case STEP_CLOSE:
            if (is_listener || !c->parked) {
                server_conn_close(c);
                return false;
            }
            /*
             * Leave a parked connection for the listener to close, because only the listener may
             * call the service's dropped().
             */
            c->gone = true;
            break;
        case STEP_WAIT:
        case STEP_ON:
            break;
        }
    } while (!server_conn_release(c));
    return false;
}
