/*
 * Keeps this peer registered with one server: decides when to register, renew and leave. Each server
 * has a thread "registrar" for that, so one that hangs delays no other.
 */
#include "registrar_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/server/tunnel.h"
#include "p2pdi/peer/join/rs_client.h"

#define BACKOFF_FIRST_US CLOCK_US_PER_S
#define BACKOFF_LAST_US (40 * CLOCK_US_PER_S) /* so that an RS that returns knows all in 60 s */
/* An RS that returns is asked by all of its peers, about so long after it went. */
#define TETHER_LOST_US (10 * CLOCK_US_PER_S)
#define RUNG_LATELY_US (600 * CLOCK_US_PER_S)
#define LEAVE_BEFORE_US (300 * CLOCK_US_PER_MS) /* the peer ends that long after the last LEAVE */

/* ---- this machine's address ------------------------------------------------------------------ */

/* The address from which this machine reaches the server. All zero: it does not. */
static struct addr find_source(const struct membership *m)
{
    bool silent = false;
    struct addr source, rs = rs_client_address(m->all->rs, m->server, &silent);
    return net_source(&rs, &source) ? source : (struct addr){0};
}

/* The RS lists a peer with the address that it registered from. It may know one of each family. */
static bool has_moved_locked(const struct membership *m, const struct addr *source)
{
    return !addr_is_any(source) && !addr_same_host(source, &m->source) &&
           (addr_is_any(&m->source) || addr_is_ipv4(source) == addr_is_ipv4(&m->source));
}

void membership_on_changed(struct membership *m, bool woke)
{
    struct registrar *r = m->all;
    const struct addr source = find_source(m);
    lock_acquire(&r->lock);
    if (!addr_is_any(&source) && (woke || has_moved_locked(m, &source) || m->backoff_us > 0)) {
        m->due_us = clock_mono_us() + registrar_jitter_locked(r, BACKOFF_FIRST_US);
        m->backoff_us = 0;
        m->is_changed = true;
        registrar_tell_locked(m);
        if (!m->leaving)
            net_waker_wake(m->waker); /* no answer comes to the address that is gone */
    }
    lock_release(&r->lock);
}

/* ---- what is due ----------------------------------------------------------------------------- */

static int64_t next_due_us_locked(const struct membership *m)
{
    const int64_t soon_us =
        m->holds_us < m->tether_due_us && m->backoff_us == 0 ? m->holds_us : m->tether_due_us;
    return m->registered && soon_us < m->due_us ? soon_us : m->due_us;
}

/* When the thread has to do something. */
static int64_t next_us_locked(const struct membership *m)
{
    if (m->answered != m->asked)
        return 0;
    return m->all->wanted ? next_due_us_locked(m) : INT64_MAX;
}

/* Do others need the server to reach this peer? Then it returns to it soon. */
static bool is_needed_locked(const struct membership *m)
{
    return m->gives && (m->reachable != WIRE_REACHABLE_YES ||
                        (m->rung_us != 0 && clock_mono_us() < m->rung_us + RUNG_LATELY_US));
}

/* Plans the next try. Gives up the lock to tell the user. asked: the request that has failed. */
static void fail_locked(struct membership *m, uint64_t asked, const char *what, enum di_err err)
{
    struct registrar *r = m->all;
    lock_assert_held(&r->lock);
    /* The pause grows by a quarter. If it doubled, peers with many different pauses would mix, and
     * more than three times the average would come back in one second. */
    int64_t more_us = m->backoff_us + m->backoff_us / 4;
    if (m->backoff_us == 0 ||
        (m->rung_us != 0 && clock_mono_us() < m->rung_us + 2 * BACKOFF_LAST_US))
        more_us = BACKOFF_FIRST_US;
    m->backoff_us = more_us < BACKOFF_LAST_US ? more_us : BACKOFF_LAST_US;
    m->due_us = clock_mono_us() + registrar_jitter_locked(r, m->backoff_us);
    m->tether_due_us = m->due_us;
    bool first = !m->reported;
    m->reported = true;
    if (!first)
        return;
    m->told = asked;
    lock_release(&r->lock);
    (void)rs_report_one(r->rs, m->server, what, err);
    lock_acquire(&r->lock);
}

static void answer_locked(struct membership *m, uint64_t asked, enum di_err err)
{
    lock_assert_held(&m->all->lock);
    if (m->answered == asked)
        return;
    m->answered = asked;
    m->result = err;
    registrar_tell_locked(m);
}

/* Does what is due or wished. Gives up the lock meanwhile. */
static void act_locked(struct membership *m, const struct addr *source)
{
    struct registrar *r = m->all;
    int64_t now_us = clock_mono_us(), deadline_us = now_us + timeout_of(WAIT_CALL);
    uint64_t asked = m->asked;
    enum target target = m->target;
    const struct addr before = m->source;
    bool is_wanted = r->wanted, registered = m->registered;
    bool renews = registered && !has_moved_locked(m, source) && target < TARGET_ANEW;
    bool is_due = target >= TARGET_RENEWED || now_us >= next_due_us_locked(m);
    bool is_done = is_wanted && renews && target < TARGET_RENEWED; /* all that callers want */
    enum di_err err = DI_OK;
    if (m->deadline_us > deadline_us)
        deadline_us = m->deadline_us;
    m->target = TARGET_NONE;
    m->deadline_us = 0;
    m->source = *source;
    m->is_changed = false;
    if (!stop_is_requested(&r->env->stop))
        net_waker_reset(m->waker);
    lock_release(&r->lock);
    if (!is_wanted && registered)
        err = exchange_leave(m, deadline_us);
    else if (is_wanted && !renews)
        err = exchange_register(m, deadline_us);
    else if (is_wanted && is_due)
        err = exchange_keepalive(m, deadline_us);
    lock_acquire(&r->lock);
    if (err != DI_OK)
        m->source = before;
    if (err != DI_OK && m->is_changed && !stop_is_requested(&r->env->stop)) {
        m->target = target > m->target ? target : m->target; /* once more, from the new address */
        m->tether_due_us = m->due_us;
        return;
    }
    if (is_wanted && err != DI_OK && err != DI_CANCELLED)
        fail_locked(m, asked,
                    renews ? "the registration was not renewed; trying again"
                           : "registering failed; trying again",
                    err);
    answer_locked(m, asked, is_done ? DI_OK : err);
}

/* Waits until then, until something changes, or until the tether rings or ends. */
static void wait_locked(struct membership *m, int64_t until_us)
{
    struct registrar *r = m->all;
    struct wire_response nothing;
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
    enum di_err err = m->is_rung ? net_stream_await_ring(client_stream(m->tether), until_us)
                                 : client_head(m->tether, &nothing, until_us);
    bool has_ended = err != DI_TIMEOUT && err != DI_CANCELLED;
    if (err == DI_OK && m->is_rung) {
        has_ended = false;
        m->rung_us = clock_mono_us();
        net_server_pick_up(r->env->server, client_remote(m->tether), client_rtt_us(m->tether),
                           cookie);
    }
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

/* The peer ends: sends the last LEAVE. registrar_stop ends that early by the waker. */
static void end_locked(struct membership *m)
{
    struct registrar *r = m->all;
    lock_assert_held(&r->lock);
    m->leaving = m->registered;
    if (m->leaving) {
        net_waker_reset(m->waker);
        lock_release(&r->lock);
        enum di_err err = exchange_leave(m, r->env->stop.done_by_us - LEAVE_BEFORE_US +
                                                timeout_extra_us(&m->rtt));
        (void)rs_report_one(r->rs, m->server, "leaving failed", err);
        lock_acquire(&r->lock);
    }
    m->is_over = true;
    registrar_tell_locked(m);
}

void membership_run(void *arg)
{
    struct membership *m = arg;
    struct registrar *r = m->all;
    lock_acquire(&r->lock);
    while (!r->stop) {
        if (stop_is_requested(&r->env->stop)) {
            answer_locked(m, m->asked, DI_CANCELLED);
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
