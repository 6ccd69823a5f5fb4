/* A FIFO queue of connections, as an intrusive list. The caller is responsible for locking. */
#include "server_impl.h"

void conn_queue_init(struct conn_queue *q)
{
    q->first = NULL;
    q->tail = &q->first;
}

void conn_queue_add(struct conn_queue *q, struct server_conn *c)
{
    c->next = NULL;
    *q->tail = c;
    q->tail = &c->next;
}

struct server_conn *conn_queue_pop(struct conn_queue *q)
{
    struct server_conn *c = q->first;

    if (c == NULL)
        return NULL;
    q->first = c->next;
    if (q->first == NULL)
        q->tail = &q->first;
    return c;
}
