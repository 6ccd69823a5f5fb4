/*
 * A peer's end of tunnels. For each ring, the thread "tunnels" connects to the registration server, and
 * hands the connection to the listener. It starts with the first ring.
 */
#include "server_impl.h"

#include "p2pdi/common/net/connect.h"
#include "p2pdi/common/net/tunnel_dial.h"
#include "p2pdi/common/server/tunnel.h"

#include <stdlib.h>

#define RINGS_MAX 256 /* that wait; a server makes no more tunnels to one peer */
#define DIALS_MAX 64

struct net_pickups {
    struct net_server *server;
    struct thread thread;
    struct net_waker *waker;
    struct dial dials[DIALS_MAX];
    /* Below: under the server's lock. */
    struct dial_request rings[RINGS_MAX];
    size_t count;
};

static bool take_ring(struct net_pickups *p, struct dial_request *out)
{
    lock_acquire(&p->server->lock);
    const bool has_one = p->count > 0;
    if (has_one)
        *out = p->rings[--p->count];
    lock_release(&p->server->lock);
    return has_one;
}

static void go_on(struct net_server *s, struct dial *d, bool is_ready)
{
    dial_step(d, is_ready);
    if (clock_mono_us() >= d->began_us + NET_PICK_UP_US)
        dial_cancel(d);
    if (d->state != DIAL_OVER || d->err != DI_OK)
        return;
    /* An asker on the server's machine must not pass for one on this machine. */
    const struct addr *asker = addr_is_loopback(&d->other) ? &d->to.server : &d->other;
    net_limit_unsent(d->link.fd);
    net_server_adopt(s, d->link.fd, asker, NULL);
}

static void run(void *arg)
{
    struct net_pickups *p = arg;
    struct pollfd fds[DIALS_MAX + 1];
    struct dial_request ring;

    for (net_waker_reset(p->waker); !p->server->stopping; net_waker_reset(p->waker)) {
        int64_t until_us = INT64_MAX;

        for (size_t i = 0; i < DIALS_MAX; i++) {
            while (p->dials[i].state == DIAL_OVER && take_ring(p, &ring))
                dial_begin(&p->dials[i], &ring);
            fds[i] = dial_pollfd(&p->dials[i]);
            until_us = fds[i].fd >= 0 ? clock_mono_us() + TIMEOUT_LOOK_US : until_us;
        }
        fds[DIALS_MAX] = (struct pollfd){.fd = net_waker_fd(p->waker), .events = POLLIN};
        const enum di_err err = poll_until(fds, DIALS_MAX + 1, until_us);
        if (err != DI_OK && err != DI_TIMEOUT)
            clock_nap();
        for (size_t i = 0; i < DIALS_MAX; i++)
            if (fds[i].fd >= 0)
                go_on(p->server, &p->dials[i], fds[i].revents != 0);
    }
    for (size_t i = 0; i < DIALS_MAX; i++)
        dial_cancel(&p->dials[i]);
}

void net_pickups_free(struct net_pickups *p)
{
    if (p == NULL)
        return;
    if (p->thread.started)
        net_waker_wake(p->waker);
    thread_join(&p->thread);
    net_waker_free(p->waker);
    free(p);
}

static struct net_pickups *start(struct net_server *s)
{
    struct net_pickups *p = calloc(1, sizeof(*p));

    if (p == NULL)
        return NULL;
    p->server = s;
    if (net_waker_new(&p->waker) == DI_OK && thread_start(&p->thread, "tunnels", run, p) == DI_OK)
        return p;
    net_pickups_free(p);
    return NULL;
}

void net_server_pick_up(struct net_server *s, const struct addr *rs, int64_t rtt_us,
                        uint64_t cookie)
{
    if (!s->allows_tunnels)
        return;
    lock_acquire(&s->lock);
    struct net_pickups *p = s->pickups = s->pickups != NULL ? s->pickups : start(s);
    if (p != NULL && p->count < RINGS_MAX) {
        p->rings[p->count++] =
            (struct dial_request){.server = *rs, .rtt_us = rtt_us, .cookie = cookie};
        net_waker_wake(p->waker);
    }
    lock_release(&s->lock);
}

void net_server_allow_tunnels(struct net_server *s, bool allows)
{
    if (atomic_exchange(&s->allows_tunnels, allows) && !allows) {
        s->cuts_tunnels = true;
        net_waker_wake(s->waker);
    }
}

bool net_conn_is_tunnel(const struct net_conn *c)
{
    return c->is_tunnel;
}
