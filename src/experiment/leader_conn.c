/*
 * Manages a guest's connections to the leader. Runs on the main thread and the leader-poll thread.
 */
#include "leader_conn.h"

#include "workspace.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/net/connect.h"
#include "p2pdi/common/net/waker.h"
#include "p2pdi/common/system/system.h"
#include "p2pdi/experiment/experiment.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define CHUNK_BYTES ((size_t)16 << 10)
#define ADDRESSES_MAX 8
#define RETRY_PAUSE_MS 250
#define JOIN_TRIES 10 /* attempts, one second apart, while the leader responds with `wait` */

static int64_t io_deadline_us(void)
{
    return clock_mono_us() + timeout_scaled(WAIT_EXPERIMENT_SILENCE);
}

static enum di_err send_message(struct net_stream *s, const struct experiment_message *m)
{
    struct buf line;

    buf_init(&line, EXPERIMENT_MSG_LINE_MAX);
    experiment_message_format(&line, m);

    enum di_err err = buf_status(&line);

    if (err == DI_OK)
        err = net_stream_send(s, buf_bytes(&line), line.len, io_deadline_us());
    buf_fini(&line);
    return err;
}

/* Waits for the next line from the stream. `in` buffers the received bytes between calls. */
static enum di_err receive_line(struct net_stream *s, struct buf *in, char **line)
{
    enum di_err err = DI_OK;

    while (err == DI_OK && (*line = experiment_next_line(in)) == NULL) {
        const size_t left = EXPERIMENT_MSG_LINE_MAX - in->len;

        if (left == 0)
            return DI_PROTOCOL;

        char *room = buf_reserve(in, left);
        size_t got = 0;

        if (room == NULL)
            return buf_status(in);
        err = net_stream_recv(s, room, left, &got, io_deadline_us());
        buf_commit(in, got);
    }
    return err;
}

/* ---- the leader-poll thread ------------------------------------------------------------------ */

static void poll_for_orders(void *arg)
{
    struct leader_conn *t = arg;
    struct experiment_message next = {EXPERIMENT_MSG_NEXT, {t->token}, EXPERIMENT_MSG_REPEATS},
                              order = {.kind = EXPERIMENT_MSG_OVER};
    enum di_err err = DI_OK;
    struct buf in;
    char *line = NULL;

    buf_init(&in, EXPERIMENT_MSG_LINE_MAX);
    while (err == DI_OK && order.kind != EXPERIMENT_MSG_BYE) {
        if (order.kind == EXPERIMENT_MSG_OVER)
            err = send_message(t->poll_stream, &next);
        if (err == DI_OK)
            err = receive_line(t->poll_stream, &in, &line);
        if (err == DI_OK)
            err = experiment_message_parse(line, &order);
        if (err == DI_OK && dprintf(t->order_pipe[1], "%s\n", line) < 0)
            err = DI_CANCELLED;
    }
    buf_fini(&in);
    t->poll_error = err == DI_OK ? DI_CLOSED : err;
    close(t->order_pipe[1]);
}

/* ---- the main thread ------------------------------------------------------------------------- */

bool experiment_split_invitation(const char *invitation, struct slice *host, uint16_t *port,
                                 struct slice *code)
{
    *port = 0;
    return addr_split(slice_split(slice_trim(slice_of(invitation)), '/', code), host, port) &&
           host->n > 0 && *port != 0 && code->p != NULL && code->n > 0;
}

/*
 * Connects to the leader, retrying during a network outage. Each attempt is short, because TCP's
 * own retransmissions back off exponentially. If the first connection is refused, the error is
 * final: the user has mistyped the port.
 */
static enum di_err connect_to_leader(struct leader_conn *t, struct net_stream **out)
{
    const int64_t until_us = io_deadline_us();
    struct pollfd cancel = {.fd = t->cancel == NULL ? -1 : net_waker_fd(t->cancel),
                            .events = POLLIN};

    for (;;) {
        const int64_t attempt_us = clock_mono_us() + timeout_scaled(WAIT_EXPERIMENT_REACH);
        const enum di_err err =
            net_stream_open(&t->leader_addr, DI_MIN(attempt_us, until_us), t->cancel, out);
        const bool is_transient = err == DI_TIMEOUT || err == DI_UNREACHABLE ||
                                  (err == DI_REFUSED && t->poll_stream != NULL);

        if (!is_transient || clock_mono_us() >= until_us)
            return err;
        if (err != DI_TIMEOUT && poll(&cancel, 1, RETRY_PAUSE_MS) > 0)
            return DI_CANCELLED;
    }
}

static enum di_err resolve_and_connect(struct leader_conn *t, struct slice host, uint16_t port)
{
    struct addr list[ADDRESSES_MAX];
    size_t count = 0;
    char name[256];

    snprintf(name, sizeof(name), "%.*s", (int)host.n, host.p);

    enum di_err err = net_resolve(name, port, list, ADDRESSES_MAX, &count);

    if (err != DI_OK)
        return err;
    if (count > 1)
        (void)net_prefer_reachable(list, count, io_deadline_us());
    t->leader_addr = list[0];
    return connect_to_leader(t, &t->poll_stream);
}

static enum di_err request_join(struct leader_conn *t, struct slice code,
                                struct experiment_message *response, char why[DI_LONG_WHY_SIZE])
{
    struct experiment_computer self;
    char clean[32], text[512], *line = NULL;
    enum di_err err = DI_OK;
    struct buf in;

    workspace_describe_computer(&self);
    text_sanitise(clean, sizeof(clean), code);
    snprintf(text, sizeof(text), "%s\t%s\t%s", clean, self.name, self.machine);
    buf_init(&in, EXPERIMENT_MSG_LINE_MAX);
    response->kind = EXPERIMENT_MSG_WAIT;
    for (int i = 0; i < JOIN_TRIES && err == DI_OK && response->kind == EXPERIMENT_MSG_WAIT; i++) {
        if (i > 0)
            sleep(1);
        err = send_message(
            t->poll_stream,
            &(struct experiment_message){EXPERIMENT_MSG_JOIN, {EXPERIMENT_MSG_VERSION}, text});
        if (err == DI_OK)
            err = receive_line(t->poll_stream, &in, &line);
        if (err == DI_OK)
            err = experiment_message_parse(line, response);
    }
    if (err == DI_OK && response->kind != EXPERIMENT_MSG_WELCOME) {
        text_sanitise(why, DI_LONG_WHY_SIZE,
                      response->kind == EXPERIMENT_MSG_WAIT
                          ? SLICE("too many attempts with an incorrect code")
                          : slice_of(response->text));
        err = DI_ACCESS;
    }
    response->text = NULL;
    buf_fini(&in);
    return err;
}

enum di_err leader_conn_open(struct leader_conn *t, const char *invitation,
                             struct net_waker *cancel, struct experiment_message *welcome,
                             char why[DI_LONG_WHY_SIZE])
{
    struct slice host, code;
    uint16_t port;

    *t = (struct leader_conn){.cancel = cancel, .order_pipe = {-1, -1}};
    buf_init(&t->orders, 2 * EXPERIMENT_MSG_LINE_MAX);
    if (!experiment_split_invitation(invitation, &host, &port, &code))
        return DI_INVALID;

    enum di_err err = resolve_and_connect(t, host, port);

    if (err == DI_OK)
        err = request_join(t, code, welcome, why);
    if (err == DI_OK)
        err = connect_to_leader(t, &t->request_stream);
    if (err == DI_OK)
        err = connect_to_leader(t, &t->presence_stream);
    if (err == DI_OK)
        err = send_message(
            t->presence_stream,
            &(struct experiment_message){EXPERIMENT_MSG_STAY, .numbers = {welcome->numbers[0]}});
    if (err != DI_OK && why[0] == '\0')
        snprintf(why, DI_LONG_WHY_SIZE, "no response from the leader: %s", di_err_text(err));
    if (err != DI_OK)
        return err;
    t->token = welcome->numbers[0];
    if (system_pipe(t->order_pipe) != 0)
        return di_err_from_errno(errno);
    err = thread_start(&t->poll_thread, "leader-poll", poll_for_orders, t);
    if (err != DI_OK)
        close(t->order_pipe[1]);
    return err;
}

void leader_conn_close(struct leader_conn *t, const char *why)
{
    if (why != NULL && t->request_stream != NULL) {
        net_stream_set_waker(t->request_stream, NULL);
        /* If the message is lost, the leader still notices that the connections close. */
        (void)leader_conn_send(t, (struct experiment_message){EXPERIMENT_MSG_LEAVE, .text = why});
    }
    net_waker_wake(t->cancel);
    close_if_open(t->order_pipe[0]);
    thread_join(&t->poll_thread);
    net_stream_close(t->presence_stream);
    net_stream_close(t->request_stream);
    net_stream_close(t->poll_stream);
    buf_fini(&t->orders);
}

bool leader_conn_await_orders(struct leader_conn *t, int64_t until_us)
{
    struct pollfd orders = {.fd = t->order_pipe[0], .events = POLLIN};

    if (t->poll_error != DI_OK)
        return true;
    return orders.fd >= 0 && clock_mono_us() < until_us &&
           poll_until(&orders, 1, until_us) == DI_OK;
}

enum di_err leader_conn_read_orders(struct leader_conn *t)
{
    char *room = buf_reserve(&t->orders, CHUNK_BYTES);

    if (room == NULL)
        return buf_status(&t->orders);

    ssize_t n = read(t->order_pipe[0], room, CHUNK_BYTES);

    if (n < 0)
        return errno == EINTR ? DI_OK : di_err_from_errno(errno);
    buf_commit(&t->orders, (size_t)n);
    return n == 0 ? t->poll_error : DI_OK;
}

enum di_err leader_conn_send(struct leader_conn *t, struct experiment_message m)
{
    m.numbers[REPORT_TOKEN] = t->token;
    return send_message(t->request_stream, &m);
}

enum di_err leader_conn_send_filler(struct leader_conn *t, uint64_t bytes)
{
    static const char zeros[CHUNK_BYTES];
    enum di_err err = DI_OK;

    while (bytes > 0 && err == DI_OK) {
        size_t n = (size_t)DI_MIN(bytes, CHUNK_BYTES);

        err = net_stream_send(t->request_stream, zeros, n, io_deadline_us());
        bytes -= n;
    }
    return err;
}

enum di_err leader_conn_receive(struct leader_conn *t, uint64_t bytes, struct buf *out)
{
    enum di_err err = DI_OK;

    while (bytes > 0 && err == DI_OK) {
        char piece[CHUNK_BYTES];
        size_t got = 0;

        err = net_stream_recv(t->request_stream, piece, (size_t)DI_MIN(bytes, CHUNK_BYTES), &got,
                              io_deadline_us());
        if (out != NULL)
            buf_append(out, piece, got);
        bytes -= got;
    }
    return err == DI_OK && out != NULL ? buf_status(out) : err;
}
