/* Moves a connection out of a server, or into one. Any thread. */
#include "server_impl.h"

#include <stdlib.h>
#include <utlist.h>

int net_conn_detach(struct net_conn *c)
{
    const int fd = c->link.fd;

    poller_remove(c->server->poller, fd);
    net_link_drop_tls(&c->link);
    c->link.fd = -1;
    c->gone = true;
    c->ending = ENDING_CLOSE;
    return fd;
}

void net_server_adopt(struct net_server *s, int fd, const struct addr *remote,
                      const struct buf *received)
{
    struct net_adopted *a = malloc(sizeof(*a));

    if (a == NULL) {
        net_link_close(&(struct net_link){.fd = fd});
        return;
    }
    *a = (struct net_adopted){.fd = fd, .remote = *remote, .is_tunnel = received == NULL};
    buf_init(&a->in, SIZE_MAX);
    if (received != NULL)
        buf_append(&a->in, buf_bytes(received), received->len);
    lock_acquire(&s->lock);
    LL_APPEND(s->adopted, a);
    lock_release(&s->lock);
    net_waker_wake(s->waker);
}

void net_conn_pass(struct net_conn *c, struct net_server *to)
{
    net_server_adopt(to, net_conn_detach(c), &c->remote, &c->in);
}

bool net_server_take_adopted(struct net_server *s, struct net_adopted *out)
{
    lock_acquire(&s->lock);
    struct net_adopted *a = s->adopted;
    if (a != NULL)
        s->adopted = a->next;
    lock_release(&s->lock);
    if (a == NULL)
        return false;
    *out = *a;
    free(a);
    return true;
}
