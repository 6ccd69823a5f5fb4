/*
 * A connection's state machine: it sends, serves pipelined requests and reads until the socket
 * would block, as edge-triggered epoll requires. Runs on the connection's current owner: the
 * listener until a message is complete, and then a worker.
 */
#include "server_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/net/key_use.h"
#include "p2pdi/common/net/tls.h"

#include <assert.h>

/* After serving a connection for this long, a worker defers its next message to a new turn. */
#define TURN_US (5 * CLOCK_US_PER_MS)
/* Maximum bytes that a connection sends per turn, for fairness between connections. */
#define TURN_SEND_BYTES (UINT64_C(256) << 10)
/* Responses to pipelined requests are batched up to this size before they are sent. */
#define BATCH_BYTES (UINT64_C(64) << 10)
/* Maximum input that a lingering close discards while waiting for the client to close. */
#define LINGER_BYTES (UINT64_C(16) << 20)
#define READ_BYTES 16384
#define TURN_READS 32 /* maximum reads per turn, for fairness between connections */
#define REFUSAL_MAX 4096

/* What the owner of a connection does after a step of the state machine. */
enum step {
    STEP_CONTINUE, /* take the next step at once */
    STEP_WAIT,     /* release the connection until an event or its deadline */
    STEP_QUEUE,    /* put the connection into the workers' queue */
    STEP_THROTTLE, /* queue the connection until the rate limit lets it send */
    STEP_CLOSE
};

/* The budget of one thread's turn with one connection. */
struct turn_budget {
    bool is_listener;
    unsigned reads_left;    /* remaining reads in this turn */
    uint64_t bytes_left;    /* remaining bytes to send in this turn */
    bool has_served;        /* this turn has begun to serve messages */
    int64_t serve_until_us; /* when this turn stops serving; valid if has_served */
};

/* ---- the TLS handshake, if the process has keys ---- */

/*
 * Detects whether the client begins a TLS handshake, and advances the handshake. The listener
 * leaves the handshake to a worker, since it is CPU-intensive.
 */
static enum step negotiate_tls(struct server_conn *c, const struct turn_budget *w)
{
    const bool is_handshaking = c->link.state == LINK_HANDSHAKE;

    if (atomic_load_explicit(&c->server->is_stopping, memory_order_relaxed))
        return STEP_CLOSE;
    if (c->is_write_blocked || !c->is_readable)
        return STEP_WAIT;
    if (is_handshaking && w->is_listener)
        return STEP_QUEUE;

    enum net_io result;

    if (is_handshaking)
        result = net_link_handshake(&c->link);
    else
        result = net_link_detect_tls(&c->link);
    if (result == NET_IO_ENDED || result == NET_IO_BROKEN) {
        if (is_handshaking)
            STATS_ADD(c->server->stats, handshakes_failed_total, 1);
        return STEP_CLOSE;
    }
    if (c->link.state == LINK_SECURE)
        net_keys_count_connection(tls_key_name(c->link.tls));
    c->is_readable = result != NET_IO_WANTS_READ;
    c->is_write_blocked = result == NET_IO_WANTS_WRITE;
    return STEP_CONTINUE;
}

/* ---- sending ---- */

/* Returns how many bytes c may send now; 0 if c has to wait for the server's rate limit. */
static uint64_t send_allowance(struct server_conn *c, const struct turn_budget *w)
{
    struct server_throttle *t = &c->server->throttle;

    if (t->quantum_bytes == 0 || c->is_refused)
        return w->bytes_left;
    if (c->send_allowance_bytes == 0 && !server_throttle_acquire(t, c))
        return 0;
    return DI_MIN(c->send_allowance_bytes, w->bytes_left);
}

static void count_sent(struct server_conn *c, struct turn_budget *w, uint64_t n)
{
    struct server_throttle *t = &c->server->throttle;

    STATS_ADD(c->server->stats, bytes_sent_total, (int64_t)n);
    stats_window_add(&c->server->stats->sent_bytes, n);
    if (c->sent_counter != NULL)
        atomic_fetch_add_explicit(c->sent_counter, n, memory_order_relaxed);
    w->bytes_left -= n;
    if (t->quantum_bytes > 0 && c->is_refused) {
        server_throttle_spend(t, n);
    } else {
        /* n may exceed the allowance if there was no rate limit when the bytes were sent. */
        c->send_allowance_bytes -= DI_MIN(n, c->send_allowance_bytes);
    }
}

/* Will the TCP connection close right after a send of at most max bytes? */
static bool is_last_send(const struct server_conn *c, uint64_t max)
{
    const bool more_follows =
        c->is_parked || c->delayed_output.len > 0 || c->out.unsent_bytes > max;

    return c->close_mode == CLOSE_MODE_NORMAL && !more_follows && !c->is_tether;
}

static enum step send_output(struct server_conn *c, struct turn_budget *w)
{
    uint64_t sent = 0;

    if (c->is_write_blocked)
        return STEP_WAIT;
    if ((w->is_listener && !c->is_refused) || w->bytes_left == 0)
        return STEP_QUEUE;

    uint64_t max = send_allowance(c, w);

    if (max == 0)
        return STEP_THROTTLE;
    /* Piggyback the FIN on the last data packet. If the hint fails, it costs one extra packet. */
    if (is_last_send(c, max))
        system_socket_hint(c->link.fd, SOCKET_WILL_CLOSE);

    enum net_io result = server_output_send(&c->out, &c->link, max, &sent);

    count_sent(c, w, sent);
    c->is_write_blocked = result == NET_IO_WANTS_WRITE;
    if (result == NET_IO_ENDED && !c->is_parked && c->delayed_output.len == 0 &&
        c->close_mode != CLOSE_MODE_LINGER) {
        /* A file has become unreadable. A reset could destroy the responses before it. */
        server_output_fini(&c->out);
        c->close_mode = CLOSE_MODE_LINGER;
        return STEP_CONTINUE;
    }
    return result == NET_IO_BROKEN || result == NET_IO_ENDED ? STEP_CLOSE : STEP_CONTINUE;
}

/* ---- reading ---- */

/* Reads once from c into bytes, which must have room for READ_BYTES. */
static enum step receive(struct server_conn *c, char *bytes, size_t *got)
{
    enum net_io result = net_link_receive(&c->link, bytes, READ_BYTES, got);

    if (result == NET_IO_WANTS_READ) {
        c->is_readable = false;
        return STEP_WAIT;
    }
    if (result != NET_IO_DONE)
        return STEP_CLOSE;
    /*
     * Once the socket is empty, the poller will report new input. But a half-closed socket gets no
     * further event, so keep reading until its end.
     */
    if (c->link.is_drained && !c->is_half_closed)
        c->is_readable = false;
    STATS_ADD(c->server->stats, bytes_received_total, (int64_t)*got);
    return STEP_CONTINUE;
}

/* Returns STEP_CONTINUE if c has input and this turn's budget allows another read. Counts that read. */
static enum step charge_read(const struct server_conn *c, struct turn_budget *w)
{
    if (!c->is_readable)
        return STEP_WAIT;
    if (w->reads_left == 0)
        return STEP_QUEUE;
    w->reads_left--;
    return STEP_CONTINUE;
}

static enum step read_more(struct server_conn *c, struct turn_budget *w)
{
    char bytes[READ_BYTES];
    size_t got;

    if (atomic_load_explicit(&c->server->is_stopping, memory_order_relaxed))
        return STEP_CLOSE;

    enum step next = charge_read(c, w);

    if (next == STEP_CONTINUE)
        next = receive(c, bytes, &got);
    if (next == STEP_CLOSE && c->frame.can_end_by_pause) {
        c->frame.message_len = c->in.len;
        return STEP_CONTINUE;
    }
    if (next != STEP_CONTINUE)
        return next;
    buf_append(&c->in, bytes, got);
    return buf_status(&c->in) == DI_OK ? STEP_CONTINUE : STEP_CLOSE;
}

/* Reads once from c, and discards the bytes. */
static enum step discard_input(struct server_conn *c)
{
    char bytes[READ_BYTES];
    size_t got;
    enum step next = receive(c, bytes, &got);

    c->discard_left_bytes -= DI_MIN(got, c->discard_left_bytes);
    return next;
}

/* ---- closing ---- */

static enum step linger(struct server_conn *c, struct turn_budget *w)
{
    if (c->discard_left_bytes == 0)
        return STEP_CLOSE;

    const enum step next = charge_read(c, w);

    if (next != STEP_CONTINUE)
        return next;
    return discard_input(c);
}

/*
 * Ends a connection whose output has been sent. Closing a socket with unread input sends a TCP
 * reset, which may destroy the response. So if more input may arrive, this begins a lingering
 * close.
 */
static enum step begin_close(struct server_conn *c)
{
    const bool is_input_used_up = c->discard_left_bytes == 0 && c->in.len == 0;

    if (c->close_mode == CLOSE_MODE_NORMAL && is_input_used_up) {
        /* A tether stays open through a duplicate socket, so leave the input for its owner. */
        if (c->is_tether)
            return STEP_CLOSE;
        if (discard_input(c) != STEP_CONTINUE)
            return STEP_CLOSE;
    }
    net_link_shutdown(&c->link);
    buf_fini(&c->in);
    c->is_lingering = true;
    c->is_readable = true;
    c->discard_left_bytes = LINGER_BYTES;
    return STEP_CONTINUE;
}

void server_conn_refuse(struct server_conn *c, enum server_refusal why)
{
    const struct server *s = c->server;
    struct buf response;

    buf_init(&response, REFUSAL_MAX);
    s->service.write_refusal(s->ctx, why, buf_bytes(&c->in), c->in.len, &response);
    if (s->service.on_refused != NULL)
        s->service.on_refused(s->ctx, c, &c->in, &response);
    server_output_add_buf(&c->out, &response);
    buf_fini(&c->in);
    c->frame = (struct server_frame){0};
    c->close_mode = CLOSE_MODE_LINGER;
    c->is_refused = true;
}

/* ---- messages ---- */

/* Skips the body of the previous message, and checks whether c's input has a complete message. */
static enum frame_status find_message(struct server_conn *c)
{
    const struct server *s = c->server;

    if (c->frame.message_len > 0)
        return FRAME_COMPLETE;
    if (c->discard_left_bytes > 0) {
        size_t n = (size_t)DI_MIN(c->discard_left_bytes, c->in.len);

        buf_consume(&c->in, n);
        c->discard_left_bytes -= n;
        if (c->discard_left_bytes == 0)
            c->phase = PHASE_NEW;
    }
    if (c->in.len == 0)
        return FRAME_INCOMPLETE;

    c->frame.can_end_by_pause = false;

    enum frame_status status =
        s->service.find_frame(s->ctx, &c->frame, buf_bytes(&c->in), c->in.len);

    if (status == FRAME_COMPLETE) {
        assert(c->frame.message_len > 0 && c->frame.message_len <= c->in.len);
        c->phase = PHASE_NEW;
    }
    if (status == FRAME_INCOMPLETE && c->in.len >= s->cfg.message_max_bytes)
        return FRAME_MALFORMED;
    return status;
}

static void serve_one(struct server_conn *c)
{
    const struct server *s = c->server;
    size_t len = c->frame.message_len;

    c->discard_left_bytes = c->frame.discard_len;
    c->frame = (struct server_frame){0};
    STATS_ADD(s->stats, requests_total, 1);
    s->service.serve(s->ctx, c, buf_bytes(&c->in), len);
    buf_consume(&c->in, len);
}

/* Is there time left in this turn for another message? The first call starts the turn's clock. */
static bool has_time_left(struct turn_budget *w)
{
    int64_t now_us = clock_mono_us();

    if (!w->has_served) {
        w->has_served = true;
        w->serve_until_us = now_us + TURN_US;
    }
    return now_us < w->serve_until_us;
}

/* Can the response to the next pipelined request be batched with c's pending output? */
static bool may_batch_more(const struct server_conn *c)
{
    const bool is_response_complete =
        !c->is_parked && c->delayed_output.len == 0 && !c->out.has_failed;

    return is_response_complete && c->close_mode == CLOSE_MODE_NONE &&
           c->out.unsent_bytes < BATCH_BYTES;
}

static enum step serve_messages(struct server_conn *c, struct turn_budget *w)
{
    if (w->is_listener || !has_time_left(w))
        return STEP_QUEUE;
    do
        serve_one(c);
    while (may_batch_more(c) && has_time_left(w) && find_message(c) == FRAME_COMPLETE);
    return STEP_CONTINUE;
}

bool server_conn_resume_at_deadline(struct server_conn *c, int64_t now_us)
{
    const bool pause_ends_message = c->phase == PHASE_HEAD && c->frame.can_end_by_pause &&
                                    now_us < c->phase_start_us + c->server->cfg.head_timeout_us;

    if (c->phase == PHASE_DELAYED)
        server_output_add_buf(&c->out, &c->delayed_output);
    else if (pause_ends_message)
        c->frame.message_len = c->in.len;
    else
        return false;
    c->phase = PHASE_NEW;
    return true;
}

/* ---- the state machine ---- */

static enum step step(struct server_conn *c, struct turn_budget *w)
{
    if (c->is_broken_or_detached)
        return STEP_CLOSE;
    if (c->link.state == LINK_UNKNOWN || c->link.state == LINK_HANDSHAKE)
        return negotiate_tls(c, w);
    switch (server_conn_phase(c)) {
    case PHASE_SEND:
        return send_output(c, w);
    case PHASE_LINGER:
        return linger(c, w);
    case PHASE_DELAYED:
    case PHASE_PARKED:
        return STEP_WAIT;
    default:
        break;
    }
    if (c->close_mode != CLOSE_MODE_NONE)
        return begin_close(c);
    switch (find_message(c)) {
    case FRAME_COMPLETE:
        return serve_messages(c, w);
    case FRAME_INCOMPLETE:
        return read_more(c, w);
    case FRAME_MALFORMED:
        break;
    }
    server_conn_refuse(c, SERVER_REFUSE_BAD);
    return STEP_CONTINUE;
}

/*
 * Applies c's pending events, and runs steps while they return STEP_CONTINUE. Returns the last
 * step's result.
 */
static enum step run_steps(struct server_conn *c, struct turn_budget *w)
{
    enum step next = STEP_CONTINUE;

    server_conn_apply_posted(c);
    while (next == STEP_CONTINUE)
        next = step(c, w);
    return next;
}

bool server_conn_run_io(struct server_conn *c, bool is_listener)
{
    struct server *s = c->server;
    struct turn_budget w = {
        .is_listener = is_listener, .reads_left = TURN_READS, .bytes_left = TURN_SEND_BYTES};

    do {
        switch (run_steps(c, &w)) {
        case STEP_QUEUE:
            return true;
        case STEP_THROTTLE:
            if (server_throttle_enqueue(&s->throttle, c))
                net_waker_wake(s->waker);
            return false;
        case STEP_CLOSE:
            if (is_listener || !c->is_parked) {
                server_conn_close(c);
                return false;
            }
            /*
             * Leave a parked connection for the listener to close, because only the listener may
             * call the service's on_parked_closed().
             */
            c->is_broken_or_detached = true;
            break;
        case STEP_WAIT:
        case STEP_CONTINUE:
            break;
        }
    } while (!server_conn_release(c));
    return false;
}
