/*
 * Keeps this peer registered with one server: renews the lease, and retries with exponential
 * backoff and jitter. Each server has its own "registrar" thread, so a server that hangs does not
 * delay the others.
 */
#include "registrar_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/server/tunnel.h"
#include "p2pdi/peer/join/rs_client.h"

#define BACKOFF_MIN_US CLOCK_US_PER_S
/*
 * The maximum backoff, before jitter. It ensures that all peers contact a restarted server within
 * 60 s.
 */
#define BACKOFF_MAX_US (40 * CLOCK_US_PER_S)
/* The average delay before reconnecting after the tether (the persistent connection) has closed. */
#define TETHER_LOST_US (10 * CLOCK_US_PER_S)
/* The peer expects further tunnels for this long after the server last announced one. */
#define RECENT_TUNNEL_US (600 * CLOCK_US_PER_S)
/* The final LEAVE must finish this long before the deadline for stopping the peer. */
#define LEAVE_MARGIN_US (300 * CLOCK_US_PER_MS)

/* ---- this machine's address ------------------------------------------------------------------ */

/* Returns the address from which this machine reaches the server, or all zero without a route. */
static struct addr find_source_address(const struct membership *m)
{
    bool silent = false;
    struct addr source, rs = rs_client_address(m->registrar->rs, m->server_index, &silent);
    if (!net_source_address(&rs, &source))
        return (struct addr){0};
    return source;
}

/*
 * Does `source` differ from the address from which we registered, and which the server lists? A
 * switch between IPv4 and IPv6 does not count, since a machine may have an address of each family.
 */
static bool has_address_changed_locked(const struct membership *m, const struct addr *source)
{
    if (addr_is_any(source) || addr_same_host(source, &m->source_addr))
        return false;
    return addr_is_any(&m->source_addr) || addr_is_ipv4(source) == addr_is_ipv4(&m->source_addr);
}

void membership_on_network_changed(struct membership *m, bool woke)
{
    struct registrar *r = m->registrar;
    const struct addr source = find_source_address(m);
    lock_acquire(&r->lock);
    const bool may_be_unlisted =
        woke || has_address_changed_locked(m, &source) || m->backoff_us > 0;
    if (may_be_unlisted && !addr_is_any(&source)) {
        m->renewal_due_us = clock_mono_us() + registrar_jitter_locked(r, BACKOFF_MIN_US);
        m->backoff_us = 0;
        m->has_network_changed = true;
        membership_wake_locked(m);
        if (!m->is_leaving)
            /* cancel the call in flight: its response would go to our old address */
            net_waker_wake(m->waker);
    }
    lock_release(&r->lock);
}

/* ---- scheduling ------------------------------------------------------------------------------ */

static int64_t next_due_us_locked(const struct membership *m)
{
    if (!m->is_registered)
        return m->renewal_due_us;
    int64_t due_us = DI_MIN(m->renewal_due_us, m->tether_due_us);
    if (m->backoff_us == 0)
        due_us = DI_MIN(due_us, m->update_due_us);
    return due_us;
}

/*
 * Returns when the thread must act next: 0 if a caller is waiting, INT64_MAX if nothing is
 * scheduled.
 */
static int64_t next_action_us_locked(const struct membership *m)
{
    if (m->finished_request_count != m->posted_request_count)
        return 0;
    return m->registrar->should_register ? next_due_us_locked(m) : INT64_MAX;
}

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
 * Schedules a retry after a failure, and reports each outage once, releasing the lock to do so.
 * request_seq is the sequence number of the failed request.
 */
static void handle_failure_locked(struct membership *m, uint64_t request_seq, const char *what,
                                  enum di_err err)
{
    struct registrar *r = m->registrar;
    lock_assert_held(&r->lock);
    /*
     * Grow the backoff by a quarter. With doubling, the retries of peers with different delays
     * would coincide, and the peak per second would exceed three times the average.
     */
    if (m->backoff_us == 0 || had_tunnel_request_within(m, 2 * BACKOFF_MAX_US))
        m->backoff_us = BACKOFF_MIN_US;
    else
        m->backoff_us = DI_MIN(m->backoff_us + m->backoff_us / 4, BACKOFF_MAX_US);
    m->renewal_due_us = clock_mono_us() + registrar_jitter_locked(r, m->backoff_us);
    m->tether_due_us = m->renewal_due_us;
    m->last_error = err;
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
static void send_due_request_locked(struct membership *m, const struct addr *source)
{
    struct registrar *r = m->registrar;
    const int64_t now_us = clock_mono_us();
    const int64_t deadline_us = DI_MAX(now_us + timeout_scaled(WAIT_CALL), m->deadline_us);
    uint64_t request_seq = m->posted_request_count;
    enum registration_target target = m->target;
    const struct addr before = m->source_addr;
    bool is_wanted = r->should_register, registered = m->is_registered;
    bool renews =
        registered && !has_address_changed_locked(m, source) && target < TARGET_REREGISTER;
    bool is_due = target >= TARGET_RENEWED || now_us >= next_due_us_locked(m);
    /* Callers that only want the peer to be listed succeed even if the renewal fails. */
    bool is_done = is_wanted && renews && target < TARGET_RENEWED;
    enum di_err err = DI_OK;
    m->target = TARGET_NONE;
    m->deadline_us = 0;
    m->source_addr = *source;
    m->has_network_changed = false;
    if (!stop_is_requested(&r->env->stop))
        net_waker_reset(m->waker);
    lock_release(&r->lock);
    if (!is_wanted && registered)
        err = rs_request_leave(m, deadline_us);
    else if (is_wanted && !renews)
        err = rs_request_register(m, deadline_us);
    else if (is_wanted && is_due)
        err = rs_request_keepalive(m, deadline_us);
    lock_acquire(&r->lock);
    if (err != DI_OK)
        m->source_addr = before;
    if (err != DI_OK && m->has_network_changed && !stop_is_requested(&r->env->stop)) {
        /* The network has changed during the call. Repeat the request from the new address. */
        m->target = (enum registration_target)DI_MAX(target, m->target);
        m->tether_due_us = m->renewal_due_us;
        return;
    }
    if (is_wanted && err != DI_OK && err != DI_CANCELLED)
        handle_failure_locked(m, request_seq,
                              renews ? "cannot renew the registration (will retry)"
                                     : "registration failed (will retry)",
                              err);
    complete_request_locked(m, request_seq, is_done ? DI_OK : err);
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
    if (!r->should_register) {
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
        m->tether_due_us =
            clock_mono_us() +
            registrar_jitter_locked(r, needs_tunnels_locked(m) ? BACKOFF_MIN_US : TETHER_LOST_US);
}

/*
 * Sends LEAVE to the server when the peer stops, if the peer is registered there. registrar_stop
 * can interrupt that request by waking m->waker.
 */
static void leave_on_stop_locked(struct membership *m)
{
    struct registrar *r = m->registrar;
    lock_assert_held(&r->lock);
    m->is_leaving = m->is_registered;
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
        } else if (clock_mono_us() < next_action_us_locked(m)) {
            wait_for_work_locked(m, next_action_us_locked(m));
        } else {
            lock_release(&r->lock);
            const struct addr source = find_source_address(m);
            lock_acquire(&r->lock);
            send_due_request_locked(m, &source);
        }
    }
    leave_on_stop_locked(m);
    lock_release(&r->lock);
}
