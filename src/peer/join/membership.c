/*
 * Keeps this peer registered with one server: sends the requests that lease.c plans, and watches
 * the tether. Each server has its own "registrar" thread, so a server that hangs does not delay the
 * others.
 */
#include "registrar_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/server/tunnel.h"
#include "p2pdi/peer/join/rs_client.h"

/* The peer expects further tunnels for this long after the server last announced one. */
#define RECENT_TUNNEL_US (600 * CLOCK_US_PER_S)
/* The final LEAVE must finish this long before the deadline for stopping the peer. */
#define LEAVE_MARGIN_US (300 * CLOCK_US_PER_MS)

/* ---- this machine's address ------------------------------------------------------------------ */

/*
 * Returns the address from which this machine reaches the server, or all zero without a route. The
 * lock is held for this lookup, so that the lease never gets an older address after a newer one.
 */
static struct addr find_source_address_locked(const struct membership *m)
{
    bool silent = false;
    struct addr source, rs = rs_client_address(m->registrar->rs, m->server_index, &silent);
    if (!net_source_address(&rs, &source))
        return (struct addr){0};
    return source;
}

void membership_on_network_changed(struct membership *m, bool woke)
{
    lock_acquire(&m->registrar->lock);
    const struct addr source = find_source_address_locked(m);
    if (lease_on_network_changed(&m->lease, &source, woke, clock_mono_us())) {
        membership_wake_locked(m);
        if (!m->is_leaving)
            net_waker_wake(m->waker);
    }
    lock_release(&m->registrar->lock);
}

/* ---- the thread ------------------------------------------------------------------------------ */

/* Has the server asked this peer to open a tunnel within the last span_us? */
static bool had_tunnel_request_within(const struct membership *m, int64_t span_us)
{
    return m->last_tunnel_notice_us != 0 && clock_mono_us() < m->last_tunnel_notice_us + span_us;
}

/* Do other peers need tunnels to reach this peer? If so, a lost tether is reopened sooner. */
static bool needs_tunnels_locked(const struct membership *m)
{
    return m->serves_by_tunnel &&
           (m->reachable != WIRE_REACHABLE_YES || had_tunnel_request_within(m, RECENT_TUNNEL_US));
}

/*
 * Reports each outage once, releasing the lock to do so. request_seq is the sequence number of the
 * failed request.
 */
static void report_outage_locked(struct membership *m, uint64_t request_seq, const char *what,
                                 enum di_err err)
{
    struct registrar *r = m->registrar;
    lock_assert_held(&r->lock);
    if (m->is_outage_reported)
        return;
    m->is_outage_reported = true;
    m->last_reported_seq = request_seq;
    lock_release(&r->lock);
    (void)rs_report_server_error(r->rs, m->server_index, what, err);
    lock_acquire(&r->lock);
}

static void complete_request_locked(struct membership *m, uint64_t request_seq, enum di_err err)
{
    lock_assert_held(&m->registrar->lock);
    if (m->finished_request_count == request_seq)
        return;
    m->finished_request_count = request_seq;
    m->last_result = err;
    membership_wake_locked(m);
}

/* Registers, renews or leaves, whichever is due or was requested. Releases the lock meanwhile. */
static void send_due_request_locked(struct membership *m)
{
    struct registrar *r = m->registrar;
    const int64_t now_us = clock_mono_us();
    const int64_t deadline_us = DI_MAX(now_us + timeout_scaled(WAIT_CALL), m->deadline_us);
    const uint64_t request_seq = m->posted_request_count;
    const struct addr source = find_source_address_locked(m);
    const struct lease_request q = lease_begin_request(&m->lease, &source, now_us);
    const bool renews = q.method == LEASE_KEEP_ALIVE;
    enum di_err err = DI_OK;
    m->deadline_us = 0;
    if (!stop_is_requested(&r->env->stop))
        net_waker_reset(m->waker);
    lock_release(&r->lock);
    if (q.method == LEASE_LEAVE)
        err = rs_request_leave(m, deadline_us);
    else if (q.method == LEASE_REGISTER)
        err = rs_request_register(m, deadline_us);
    else if (renews)
        err = rs_request_keepalive(m, deadline_us);
    lock_acquire(&r->lock);
    const bool is_urgent = had_tunnel_request_within(m, 2 * LEASE_BACKOFF_MAX_US);
    if (!lease_end_request(&m->lease, &q, err, is_urgent, clock_mono_us()))
        return;
    if (q.method != LEASE_LEAVE && err != DI_OK && err != DI_CANCELLED)
        report_outage_locked(m, request_seq,
                             renews ? "cannot renew the registration (will retry)"
                                    : "registration failed (will retry)",
                             err);
    /* Callers that only want the peer to be listed succeed even if the renewal fails. */
    complete_request_locked(m, request_seq, renews && q.target < TARGET_RENEWED ? DI_OK : err);
}

/*
 * Waits on the tether, the persistent connection to the server, and opens a tunnel if the server
 * announces one. Returns false if the tether has closed.
 */
static bool watch_tether(struct membership *m, uint64_t cookie, int64_t until_us)
{
    struct wire_response nothing;
    enum di_err err;
    if (m->has_tunnel_notices)
        err = net_stream_await_tunnel_signal(client_stream(m->tether), until_us);
    else
        err = client_read_head(m->tether, &nothing, until_us);
    if (err == DI_OK && m->has_tunnel_notices) {
        m->last_tunnel_notice_us = clock_mono_us();
        server_connect_tunnel(m->registrar->env->server, client_remote(m->tether),
                              client_rtt_us(m->tether), cookie);
        return true;
    }
    return err == DI_TIMEOUT || err == DI_CANCELLED;
}

/*
 * Waits until until_us, until another thread wakes this one, or until the server announces a tunnel
 * or closes the tether. Releases the lock meanwhile.
 */
static void wait_for_work_locked(struct membership *m, int64_t until_us)
{
    struct registrar *r = m->registrar;
    if (!m->lease.is_wanted) {
        client_close(m->tether);
        m->tether = NULL;
    }
    if (m->tether == NULL) {
        (void)cond_wait_until(&r->changed, &r->lock, until_us);
        return;
    }
    m->is_waiting_on_tether = true;
    const uint64_t cookie = m->cookie;
    lock_release(&r->lock);
    const bool has_ended = !watch_tether(m, cookie, until_us);
    if (has_ended) {
        client_close(m->tether);
        m->tether = NULL;
    }
    lock_acquire(&r->lock);
    m->is_waiting_on_tether = false;
    if (!stop_is_requested(&r->env->stop))
        net_waker_reset(m->waker);
    if (has_ended)
        lease_on_tether_lost(&m->lease, needs_tunnels_locked(m), clock_mono_us());
}

/*
 * Sends LEAVE to the server when the peer stops, if the peer is registered there. registrar_stop
 * can interrupt that request by waking m->waker.
 */
static void leave_on_stop_locked(struct membership *m)
{
    struct registrar *r = m->registrar;
    lock_assert_held(&r->lock);
    m->is_leaving = m->lease.is_registered;
    if (m->is_leaving) {
        net_waker_reset(m->waker);
        lock_release(&r->lock);
        enum di_err err = rs_request_leave(m, r->env->stop.deadline_us - LEAVE_MARGIN_US +
                                                  timeout_extra_us(&m->rtt));
        (void)rs_report_server_error(r->rs, m->server_index, "cannot leave the network", err);
        lock_acquire(&r->lock);
    }
    m->is_finished = true;
    membership_wake_locked(m);
}

void membership_thread(void *arg)
{
    struct membership *m = arg;
    struct registrar *r = m->registrar;
    lock_acquire(&r->lock);
    while (!r->should_stop) {
        if (stop_is_requested(&r->env->stop)) {
            complete_request_locked(m, m->posted_request_count, DI_CANCELLED);
            cond_wait(&r->changed, &r->lock);
        } else if (clock_mono_us() < lease_due_us(&m->lease)) {
            wait_for_work_locked(m, lease_due_us(&m->lease));
        } else {
            send_due_request_locked(m);
        }
    }
    leave_on_stop_locked(m);
    lock_release(&r->lock);
}
