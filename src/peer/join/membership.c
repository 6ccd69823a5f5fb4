/*
 * Keeps this peer registered with one server: renews the lease, and retries with exponential
 * backoff and jitter. Each server has its own thread "registrar", so a server that hangs delays no
 * other.
 */
#include "registrar_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/server/tunnel.h"
#include "p2pdi/peer/join/rs_client.h"

#define BACKOFF_FIRST_US CLOCK_US_PER_S
/*
 * The longest pause between tries, before jitter. So a restarted server hears from all its peers
 * within 60 s.
 */
#define BACKOFF_LAST_US (40 * CLOCK_US_PER_S)
/* The average pause before a peer calls the server again after their standing connection closed. */
#define TETHER_LOST_US (10 * CLOCK_US_PER_S)
/* For this long after the server last announced a tunnel, the peer expects further tunnels. */
#define RUNG_LATELY_US (600 * CLOCK_US_PER_S)
/* The last LEAVE must end this long before the deadline for stopping the peer. */
#define LEAVE_BEFORE_US (300 * CLOCK_US_PER_MS)

/* ---- this machine's address ------------------------------------------------------------------ */

/* Returns the address from which this machine reaches the server, or all zero without a route. */
static struct addr find_source(const struct membership *m)
{
    bool silent = false;
    struct addr source, rs = rs_client_address(m->registrar->rs, m->server, &silent);
    if (!net_source_address(&rs, &source))
        return (struct addr){0};
    return source;
}

/*
 * Does `source` differ from the address from which we registered, and which the server lists? A
 * change between IPv4 and IPv6 is no move, since a machine may have an address of each family.
 */
static bool has_moved_locked(const struct membership *m, const struct addr *source)
{
    if (addr_is_any(source) || addr_same_host(source, &m->source))
        return false;
    return addr_is_any(&m->source) || addr_is_ipv4(source) == addr_is_ipv4(&m->source);
}

void membership_on_changed(struct membership *m, bool woke)
{
    struct registrar *r = m->registrar;
    const struct addr source = find_source(m);
    lock_acquire(&r->lock);
    const bool may_be_unlisted = woke || has_moved_locked(m, &source) || m->backoff_us > 0;
    if (may_be_unlisted && !addr_is_any(&source)) {
        m->due_us = clock_mono_us() + registrar_jitter_locked(r, BACKOFF_FIRST_US);
        m->backoff_us = 0;
        m->is_changed = true;
        membership_wake_locked(m);
        if (!m->leaving)
            net_waker_wake(m->waker); /* cancel a call whose answer would go to our old address */
    }
    lock_release(&r->lock);
}

/* ---- what is due ----------------------------------------------------------------------------- */

static int64_t next_due_us_locked(const struct membership *m)
{
    if (!m->registered)
        return m->due_us;
    int64_t due_us = DI_MIN(m->due_us, m->tether_due_us);
    if (m->backoff_us == 0)
        due_us = DI_MIN(due_us, m->announce_due_us);
    return due_us;
}

/* Returns when the thread has to act next: 0 if a caller waits, INT64_MAX if nothing is planned. */
static int64_t next_us_locked(const struct membership *m)
{
    if (m->requests_done != m->requests_made)
        return 0;
    return m->registrar->wanted ? next_due_us_locked(m) : INT64_MAX;
}

/* Has the server asked this peer to pick up a tunnel within the last span_us? */
static bool was_rung_within(const struct membership *m, int64_t span_us)
{
    return m->rung_us != 0 && clock_mono_us() < m->rung_us + span_us;
}

/* Do other peers need the server's tunnels to reach this peer? Then this peer reconnects sooner. */
static bool is_needed_locked(const struct membership *m)
{
    return m->serves_by_tunnel &&
           (m->reachable != WIRE_REACHABLE_YES || was_rung_within(m, RUNG_LATELY_US));
}

/*
 * Schedules the next try after a failure, and tells the user once for each outage. Releases the
 * lock while it tells. `asked` is the sequence number of the request that has failed.
 */
static void fail_locked(struct membership *m, uint64_t asked, const char *what, enum di_err err)
{
    struct registrar *r = m->registrar;
    lock_assert_held(&r->lock);
    /*
     * The pause grows by a quarter. If it doubled, peers with many different pauses would mix, and
     * more than three times the average would come back in one second.
     */
    if (m->backoff_us == 0 || was_rung_within(m, 2 * BACKOFF_LAST_US))
        m->backoff_us = BACKOFF_FIRST_US;
    else
        m->backoff_us = DI_MIN(m->backoff_us + m->backoff_us / 4, BACKOFF_LAST_US);
    m->due_us = clock_mono_us() + registrar_jitter_locked(r, m->backoff_us);
    m->tether_due_us = m->due_us;
    m->failure = err;
    if (m->is_outage_reported)
        return;
    m->is_outage_reported = true;
    m->last_reported = asked;
    lock_release(&r->lock);
    (void)rs_report_one(r->rs, m->server, what, err);
    lock_acquire(&r->lock);
}

static void answer_locked(struct membership *m, uint64_t asked, enum di_err err)
{
    lock_assert_held(&m->registrar->lock);
    if (m->requests_done == asked)
        return;
    m->requests_done = asked;
    m->result = err;
    membership_wake_locked(m);
}

/* Registers, renews or leaves, whichever is due or was requested. Releases the lock meanwhile. */
static void act_locked(struct membership *m, const struct addr *source)
{
    struct registrar *r = m->registrar;
    const int64_t now_us = clock_mono_us();
    const int64_t deadline_us = DI_MAX(now_us + timeout_scaled(WAIT_CALL), m->deadline_us);
    uint64_t asked = m->requests_made;
    enum target target = m->target;
    const struct addr before = m->source;
    bool is_wanted = r->wanted, registered = m->registered;
    bool renews = registered && !has_moved_locked(m, source) && target < TARGET_ANEW;
    bool is_due = target >= TARGET_RENEWED || now_us >= next_due_us_locked(m);
    /* Callers that only want the peer to be listed succeed even if the renewal fails. */
    bool is_done = is_wanted && renews && target < TARGET_RENEWED;
    enum di_err err = DI_OK;
    m->target = TARGET_NONE;
    m->deadline_us = 0;
    m->source = *source;
    m->is_changed = false;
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
        m->source = before;
    if (err != DI_OK && m->is_changed && !stop_is_requested(&r->env->stop)) {
        /* The network has changed during the call. Repeat the request from the new address. */
        m->target = (enum target)DI_MAX(target, m->target);
        m->tether_due_us = m->due_us;
        return;
    }
    if (is_wanted && err != DI_OK && err != DI_CANCELLED)
        fail_locked(m, asked,
                    renews ? "cannot renew the registration (will retry)"
                           : "registration failed (will retry)",
                    err);
    answer_locked(m, asked, is_done ? DI_OK : err);
}

/*
 * Waits on the tether, the standing connection to the server, and picks up a tunnel if the server
 * announces one. Returns false if the tether has ended.
 */
static bool watch_tether(struct membership *m, uint64_t cookie, int64_t until_us)
{
    struct wire_response nothing;
    enum di_err err;
    if (m->is_rung)
        err = net_stream_await_ring(client_stream(m->tether), until_us);
    else
        err = client_head(m->tether, &nothing, until_us);
    if (err == DI_OK && m->is_rung) {
        m->rung_us = clock_mono_us();
        server_connect_tunnel(m->registrar->env->server, client_remote(m->tether),
                              client_rtt_us(m->tether), cookie);
        return true;
    }
    return err == DI_TIMEOUT || err == DI_CANCELLED;
}

/*
 * Waits until until_us, until another thread wakes this one, or until the server announces a tunnel
 * or closes the standing connection. Releases the lock meanwhile.
 */
static void wait_locked(struct membership *m, int64_t until_us)
{
    struct registrar *r = m->registrar;
    if (!r->wanted) {
        client_close(m->tether);
        m->tether = NULL;
    }
    if (m->tether == NULL) {
        (void)cond_wait_until(&r->changed, &r->lock, until_us);
        return;
    }
    m->has_tether = true;
    const uint64_t cookie = m->cookie;
    lock_release(&r->lock);
    const bool has_ended = !watch_tether(m, cookie, until_us);
    if (has_ended) {
        client_close(m->tether);
        m->tether = NULL;
    }
    lock_acquire(&r->lock);
    m->has_tether = false;
    if (!stop_is_requested(&r->env->stop))
        net_waker_reset(m->waker);
    if (has_ended)
        m->tether_due_us =
            clock_mono_us() +
            registrar_jitter_locked(r, is_needed_locked(m) ? BACKOFF_FIRST_US : TETHER_LOST_US);
}

/*
 * Sends LEAVE to the server when the peer stops, if the peer is registered there. registrar_stop
 * can interrupt that request by waking m->waker.
 */
static void end_locked(struct membership *m)
{
    struct registrar *r = m->registrar;
    lock_assert_held(&r->lock);
    m->leaving = m->registered;
    if (m->leaving) {
        net_waker_reset(m->waker);
        lock_release(&r->lock);
        enum di_err err = rs_request_leave(m, r->env->stop.deadline_us - LEAVE_BEFORE_US +
                                                  timeout_extra_us(&m->rtt));
        (void)rs_report_one(r->rs, m->server, "cannot leave the network", err);
        lock_acquire(&r->lock);
    }
    m->is_finished = true;
    membership_wake_locked(m);
}

void membership_run(void *arg)
{
    struct membership *m = arg;
    struct registrar *r = m->registrar;
    lock_acquire(&r->lock);
    while (!r->stop) {
        if (stop_is_requested(&r->env->stop)) {
            answer_locked(m, m->requests_made, DI_CANCELLED);
            cond_wait(&r->changed, &r->lock);
        } else if (clock_mono_us() < next_us_locked(m)) {
            wait_locked(m, next_us_locked(m));
        } else {
            lock_release(&r->lock);
            const struct addr source = find_source(m);
            lock_acquire(&r->lock);
            act_locked(m, &source);
        }
    }
    end_locked(m);
    lock_release(&r->lock);
}
