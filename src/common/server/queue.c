/* Keeps connections in a first-in, first-out queue, as an intrusive list. The caller locks. */
#include "server_impl.h"

void net_queue_init(struct net_queue *q)
{
    q->first = NULL;
    q->end = &q->first;
}

void net_queue_add(struct net_queue *q, struct net_conn *c)
{
    c->next = NULL;
    *q->end = c;
    q->end = &c->next;
}

struct net_conn *net_queue_take(struct net_queue *q)
{
    struct net_conn *c = q->first;

    if (c == NULL)
        return NULL;
    q->first = c->next;
    if (q->first == NULL)
        q->end = &q->first;
    return c;
}
