/*
 * Opens one end of a tunnel at a registration server, as a non-blocking state machine. One thread
 * at a time.
 */
#include "p2pdi/common/net/tunnel_dial.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/net/connect.h"
#include "p2pdi/common/net/key_use.h"
#include "p2pdi/common/net/tls.h"
#include "p2pdi/common/wire/message.h"

#include <string.h>

static void finish_dial(struct dial *d, enum di_err err)
{
    d->state = DIAL_OVER;
    d->next_step_us = INT64_MAX;
    d->err = err == DI_BUSY ? DI_NO_TUNNEL : err;
    if (err != DI_OK)
        net_link_release(&d->link);
}

/*
 * Starts a new connection to the server. Unless is_second is set, also schedules a second attempt,
 * because TCP would resend a lost SYN only after a second.
 */
static void start_connect(struct dial *d, bool is_second)
{
    net_link_release(&d->link);
    d->state = DIAL_CONNECTING;
    d->poll_events = POLLOUT;
    d->started_at_us = clock_mono_us();
    d->next_step_us =
        is_second ? INT64_MAX : d->started_at_us + TIMEOUT_RETRY_US + 2 * d->request.rtt_us;
    const enum di_err err = connect_begin(&d->request.server, !is_second, &d->link.fd);
    if (err != DI_OK)
        finish_dial(d, err);
}

/*
 * Sends TUNNEL in a single write, which always fits in a new socket's buffer. The response arrives
 * without TLS.
 */
static void send_request(struct dial *d)
{
    const struct wire_request request = {.method = WIRE_TUNNEL,
                                         .peer_id = d->request.peer_id,
                                         .has_port = d->request.peer_id != 0,
                                         .port = d->request.port,
                                         .has_cookie = d->request.peer_id == 0,
                                         .cookie = d->request.cookie};
    struct buf text;

    buf_init(&text, WIRE_HEAD_MAX);
    wire_request_format(&text, &request);
    struct iovec v = net_link_iovec(buf_bytes(&text), text.len);
    d->state = DIAL_READING;
    d->poll_events = POLLIN;
    if (buf_status(&text) != DI_OK ||
        net_link_send(&d->link, &v, 1, false, &(size_t){0}) != NET_IO_DONE)
        finish_dial(d, DI_CLOSED);
    net_link_drop_tls(&d->link);
    buf_fini(&text);
}

static void continue_handshake(struct dial *d)
{
    const enum net_io result = net_link_handshake(&d->link);

    d->state = DIAL_HANDSHAKING;
    if (result == NET_IO_DONE) {
        send_request(d);
    } else if (result == NET_IO_WANTS_READ || result == NET_IO_WANTS_WRITE) {
        d->poll_events = result == NET_IO_WANTS_READ ? POLLIN : POLLOUT;
    } else if (tls_handshake_error(d->link.tls) == DI_KEY_UNKNOWN) {
        d->key_index++;
        start_connect(d, false);
    } else {
        finish_dial(d, tls_handshake_error(d->link.tls));
    }
}

static void on_connected(struct dial *d)
{
    struct key_list keys;

    d->connect_duration_us = clock_mono_us() - d->started_at_us + 1;
    d->next_step_us = INT64_MAX;
    connect_keep_nat_mapping(d->link.fd);
    if (!net_keys_are_used()) {
        send_request(d);
        return;
    }
    net_keys_to_try(&keys);
    if (d->key_index < keys.count && net_link_start_tls(&d->link, &keys.key[d->key_index]))
        continue_handshake(d);
    else
        finish_dial(d, DI_KEY_UNKNOWN);
}

static enum di_err parse_response(struct dial *d)
{
    struct wire_response head;

    if (wire_response_parse(d->response, d->response_len, &head, &(struct wire_fault){0}) != DI_OK)
        return DI_PROTOCOL;
    if (head.status == 503 || head.status == 429)
        return DI_BUSY;
    if (head.status != 200)
        return DI_NOT_FOUND;
    if (head.location.p == NULL || !addr_parse(head.location, &d->remote_addr))
        return DI_PROTOCOL;
    return DI_OK;
}

/*
 * Reads the server's response up to the end of its head. Later bytes come from the tunnel's other
 * end, so they must stay in the socket.
 */
static void read_response(struct dial *d)
{
    char *room = d->response + d->response_len;
    size_t got = 0;
    const enum net_io result =
        net_link_peek(&d->link, room, sizeof(d->response) - d->response_len, &got);
    const char *last = memmem(d->response, d->response_len + got, "\r\n\r\n", 4);

    if (result == NET_IO_WANTS_READ)
        return;
    if (last != NULL)
        got = (size_t)(last + 4 - room);
    d->response_len += got;
    if (result != NET_IO_DONE || net_link_receive(&d->link, room, got, &got) != NET_IO_DONE)
        finish_dial(d, DI_CLOSED);
    else if (last != NULL)
        finish_dial(d, parse_response(d));
    else if (d->response_len == sizeof(d->response))
        finish_dial(d, DI_PROTOCOL);
}

void dial_begin(struct dial *d, const struct dial_request *to)
{
    *d = (struct dial){.request = *to, .link.fd = -1};
    start_connect(d, false);
}

struct pollfd dial_pollfd(const struct dial *d)
{
    return (struct pollfd){.fd = d->state == DIAL_OVER ? -1 : d->link.fd, .events = d->poll_events};
}

void dial_step(struct dial *d, bool is_ready)
{
    if (!is_ready) {
        if (d->state == DIAL_CONNECTING && clock_mono_us() >= d->next_step_us)
            start_connect(d, true);
    } else if (d->state == DIAL_HANDSHAKING) {
        continue_handshake(d);
    } else if (d->state == DIAL_READING) {
        read_response(d);
    } else if (connect_outcome(d->link.fd) == DI_OK) {
        on_connected(d);
    } else {
        finish_dial(d, DI_UNREACHABLE);
    }
}

void dial_cancel(struct dial *d)
{
    if (d->state != DIAL_OVER)
        finish_dial(d, DI_CANCELLED);
}
