/* Moves a connection out of a server, or into one. Any thread. */
#include "server_impl.h"

#include <stdlib.h>
#include <utlist.h>

int server_conn_detach(struct server_conn *c)
{
    const int fd = c->link.fd;

    poller_remove(c->server->poller, fd);
    net_link_drop_tls(&c->link);
    c->link.fd = -1;
    c->is_broken_or_detached = true;
    c->close_mode = CLOSE_MODE_NORMAL;
    return fd;
}

void server_adopt(struct server *s, int fd, const struct addr *remote, const struct buf *received)
{
    struct server_adopted_conn *a = malloc(sizeof(*a));

    if (a == NULL) {
        net_link_close(&(struct net_link){.fd = fd});
        return;
    }
    *a = (struct server_adopted_conn){.fd = fd, .remote = *remote, .is_tunnel = received == NULL};
    buf_init(&a->in, SIZE_MAX);
    if (received != NULL)
        buf_append(&a->in, buf_bytes(received), received->len);
    lock_acquire(&s->lock);
    LL_APPEND(s->adopted_conns, a);
    lock_release(&s->lock);
    net_waker_wake(s->waker);
}

void server_conn_hand_over(struct server_conn *c, struct server *to)
{
    server_adopt(to, server_conn_detach(c), &c->remote, &c->in);
}

bool server_pop_adopted(struct server *s, struct server_adopted_conn *out)
{
    lock_acquire(&s->lock);
    struct server_adopted_conn *a = s->adopted_conns;
    if (a != NULL)
        s->adopted_conns = a->next;
    lock_release(&s->lock);
    if (a == NULL)
        return false;
    *out = *a;
    free(a);
    return true;
}
