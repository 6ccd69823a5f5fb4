/*
 * Opens a peer's end of tunnels, using reverse connections. The registration server "rings" when a
 * client is waiting there for this peer. For each ring, the "tunnels" thread connects to that
 * server and hands the connection to the listener. The thread starts with the first ring.
 */
#include "server_impl.h"

#include "p2pdi/common/net/connect.h"
#include "p2pdi/common/net/tunnel_dial.h"
#include "p2pdi/common/server/tunnel.h"

#include <stdlib.h>

/* Maximum number of pending tunnels. A registration server never asks one peer for more. */
#define RINGS_MAX 256
#define DIALS_MAX 64

struct tunnel_dialer {
    struct server *server;
    struct thread thread;
    struct net_waker *waker;
    struct dial dials[DIALS_MAX];
    /* The server's lock guards the fields below. */
    struct dial_request pending_requests[RINGS_MAX];
    size_t pending_count;
};

static bool pop_pending_request(struct tunnel_dialer *p, struct dial_request *out)
{
    lock_acquire(&p->server->lock);
    const bool has_one = p->pending_count > 0;
    if (has_one)
        *out = p->pending_requests[--p->pending_count];
    lock_release(&p->server->lock);
    return has_one;
}

/* Takes the next step of opening a tunnel. Once the tunnel is open, hands it to the listener. */
static void advance_dial(struct server *s, struct dial *d, bool is_ready)
{
    dial_step(d, is_ready);
    if (clock_mono_us() >= d->started_at_us + SERVER_PICK_UP_US)
        dial_cancel(d);
    if (d->state != DIAL_OVER || d->err != DI_OK)
        return;
    /*
     * The registration server reports a client on its own machine as loopback. Substitute the
     * server's address, or we would trust that client as a local one.
     */
    const struct addr *client =
        addr_is_loopback(&d->remote_addr) ? &d->request.server : &d->remote_addr;
    server_limit_unsent(d->link.fd);
    server_adopt(s, d->link.fd, client, NULL);
}

/*
 * Starts a dial for each pending tunnel while dial slots are free, and fills `fds` with what each
 * dial waits for. Returns the time at which the dials must be advanced even without an event.
 */
static int64_t begin_dials(struct tunnel_dialer *p, struct pollfd fds[DIALS_MAX])
{
    int64_t until_us = INT64_MAX;
    struct dial_request ring;

    for (size_t i = 0; i < DIALS_MAX; i++) {
        while (p->dials[i].state == DIAL_OVER && pop_pending_request(p, &ring))
            dial_begin(&p->dials[i], &ring);
        fds[i] = dial_pollfd(&p->dials[i]);
        if (fds[i].fd >= 0)
            until_us = clock_mono_us() + TIMEOUT_POLL_US;
    }
    return until_us;
}

static void run_dialer(void *arg)
{
    struct tunnel_dialer *p = arg;
    struct pollfd fds[DIALS_MAX + 1];

    net_waker_reset(p->waker);
    while (!p->server->is_stopping) {
        const int64_t until_us = begin_dials(p, fds);

        fds[DIALS_MAX] = (struct pollfd){.fd = net_waker_fd(p->waker), .events = POLLIN};
        const enum di_err err = poll_until(fds, DIALS_MAX + 1, until_us);
        if (err != DI_OK && err != DI_TIMEOUT)
            clock_retry_sleep();
        for (size_t i = 0; i < DIALS_MAX; i++)
            if (fds[i].fd >= 0)
                advance_dial(p->server, &p->dials[i], fds[i].revents != 0);
        net_waker_reset(p->waker);
    }
    for (size_t i = 0; i < DIALS_MAX; i++)
        dial_cancel(&p->dials[i]);
}

void tunnel_dialer_free(struct tunnel_dialer *p)
{
    if (p == NULL)
        return;
    if (p->thread.is_started)
        net_waker_wake(p->waker);
    thread_join(&p->thread);
    net_waker_free(p->waker);
    free(p);
}

static struct tunnel_dialer *start_dialer(struct server *s)
{
    struct tunnel_dialer *p = calloc(1, sizeof(*p));

    if (p == NULL)
        return NULL;
    p->server = s;
    if (net_waker_new(&p->waker) == DI_OK &&
        thread_start(&p->thread, "tunnels", run_dialer, p) == DI_OK)
        return p;
    tunnel_dialer_free(p);
    return NULL;
}

void server_connect_tunnel(struct server *s, const struct addr *rs, int64_t rtt_us, uint64_t cookie)
{
    if (!s->allows_tunnels)
        return;
    lock_acquire(&s->lock);
    if (s->dialer == NULL)
        s->dialer = start_dialer(s);

    struct tunnel_dialer *p = s->dialer;

    if (p != NULL && p->pending_count < RINGS_MAX) {
        p->pending_requests[p->pending_count++] =
            (struct dial_request){.server = *rs, .rtt_us = rtt_us, .cookie = cookie};
        net_waker_wake(p->waker);
    }
    lock_release(&s->lock);
}

void server_allow_tunnels(struct server *s, bool allows)
{
    if (atomic_exchange(&s->allows_tunnels, allows) && !allows) {
        s->should_close_tunnels = true;
        net_waker_wake(s->waker);
    }
}

bool server_conn_is_tunnel(const struct server_conn *c)
{
    return c->is_tunnel;
}
