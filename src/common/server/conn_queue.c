/* Keeps connections in a first-in, first-out queue, as an intrusive list. The caller locks. */
#include "server_impl.h"

void conn_queue_init(struct conn_queue *q)
{
    q->first = NULL;
    q->end = &q->first;
}

void conn_queue_add(struct conn_queue *q, struct server_conn *c)
{
    c->next = NULL;
    *q->end = c;
    q->end = &c->next;
}

struct server_conn *conn_queue_take(struct conn_queue *q)
{
    struct server_conn *c = q->first;

    if (c == NULL)
        return NULL;
    q->first = c->next;
    if (q->first == NULL)
        q->end = &q->first;
    return c;
}
