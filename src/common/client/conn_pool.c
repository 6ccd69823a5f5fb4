/* Shares idle connections among the threads of one command or page. Any thread. */
#include "p2pdi/common/client/conn_pool.h"

void conn_pool_init(struct conn_pool *p)
{
    p->idle.count = 0;
    lock_init(&p->lock);
}

void conn_pool_fini(struct conn_pool *p)
{
    conn_pool_close_all(p);
    lock_fini(&p->lock);
}

static void close_expired(struct conn_pool *p, int64_t now_us)
{
    for (;;) {
        lock_acquire(&p->lock);
        struct client *c = idle_conns_take_expired(&p->idle, now_us);
        lock_release(&p->lock);
        if (c == NULL)
            return;
        client_close(c);
    }
}

void conn_pool_close_all(struct conn_pool *p)
{
    close_expired(p, INT64_MAX);
}

struct client *conn_pool_take(struct conn_pool *p, const struct addr *peer)
{
    close_expired(p, clock_mono_us());
    lock_acquire(&p->lock);
    struct client *c = idle_conns_take(&p->idle, peer);
    lock_release(&p->lock);
    return c;
}

void conn_pool_put(struct conn_pool *p, struct client *c)
{
    lock_acquire(&p->lock);
    struct client *evicted = idle_conns_put(&p->idle, client_suspend(c), clock_mono_us());
    lock_release(&p->lock);
    client_close(evicted);
}
