/*
 * Lets the service inspect a connection and queue its response. Runs on a worker, inside serve().
 */
#include "server_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/net/sockaddr.h"

#include <assert.h>

const struct addr *server_conn_remote(const struct server_conn *c)
{
    return &c->remote;
}

bool server_conn_has_key(const struct server_conn *c)
{
    return c->link.state == LINK_SECURE;
}

void server_conn_count_sent(struct server_conn *c, _Atomic(uint64_t) *sent)
{
    c->sent_counter = sent;
}

const struct addr *server_conn_local(struct server_conn *c)
{
    struct sockaddr_storage sa;
    socklen_t len = sizeof(sa);

    if (c->local.port == 0 && getsockname(c->link.fd, (struct sockaddr *)&sa, &len) == 0)
        (void)sockaddr_to_addr(&sa, &c->local);
    return &c->local;
}

int64_t server_conn_rtt_us(const struct server_conn *c)
{
    return system_tcp_status(c->link.fd).rtt_us;
}

void server_conn_send_buf(struct server_conn *c, struct buf *b)
{
    server_output_add_buf(&c->out, b);
}

void server_conn_send_delayed(struct server_conn *c, struct buf *b)
{
    assert(c->delayed_output.len == 0);
    /* If b is in an error state, close the connection, or the client would wait for lost bytes. */
    if (buf_status(b) != DI_OK)
        c->out.has_failed = true;
    c->delayed_output = *b;
    buf_init(b, b->max);
}

void server_conn_send_shared(struct server_conn *c, const void *bytes, size_t len,
                             void (*release)(void *arg), void *arg)
{
    server_output_add(&c->out, &(struct server_piece){
                                   .bytes = bytes, .len = len, .release = release, .arg = arg});
}

void server_conn_send_from_reader(struct server_conn *c, server_read_fn *read, uint64_t offset,
                                  uint64_t len, void (*release)(void *arg), void *arg)
{
    server_output_add(
        &c->out, &(struct server_piece){
                     .read = read, .offset = offset, .len = len, .release = release, .arg = arg});
}

void server_conn_close_after_send(struct server_conn *c)
{
    if (c->close_mode == CLOSE_MODE_NONE)
        c->close_mode = CLOSE_MODE_NORMAL;
}

struct server_token server_conn_park(struct server_conn *c)
{
    assert(!c->is_parked);
    c->is_parked = true;
    c->parked_label = 0;
    STATS_ADD(c->server->stats, connections_parked, 1);
    return server_conn_token(c);
}

void server_conn_label_parked(struct server_conn *c, uint64_t label)
{
    c->parked_label = label;
}
