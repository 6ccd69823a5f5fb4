/*
 * Counts a server's uploads. An upload runs until the client has acknowledged its last byte, because
 * on a slow link the socket's send buffer holds several seconds of data. Any thread.
 */
#include "p2pdi/common/server/uploads.h"

#include "server_impl.h"

void net_conn_begin_upload(struct net_conn *c)
{
    lock_acquire(&c->lock);
    c->has_upload = true;
    lock_release(&c->lock);
    atomic_fetch_add(&c->server->uploads_begun, 1);
}

/* Has the client acknowledged all answers? No other thread may own the connection. */
static bool has_delivered_all(const struct net_conn *c)
{
    return net_conn_phase(c) != PHASE_SEND && net_link_taken(&c->link) == c->link.sent;
}

static bool is_uploading(struct net_conn *c)
{
    lock_acquire(&c->lock);
    /* An idle connection has no owner, and the lock keeps other threads from claiming it. */
    if (c->has_upload && c->state == NET_IDLE && has_delivered_all(c))
        c->has_upload = false;
    const bool has_upload = c->has_upload;
    lock_release(&c->lock);
    return has_upload;
}

struct net_uploads net_server_uploads(struct net_server *s)
{
    struct net_uploads uploads = {.begun = s->uploads_begun};

    for (uint32_t i = 0; i < s->used; i++)
        if (is_uploading(&s->conns[i]))
            uploads.running++;
    return uploads;
}
