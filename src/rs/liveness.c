/*
 * Failure detector for peers that have exited without a LEAVE (PROTOCOL.md "Dead peers"). The
 * "liveness" thread sleeps until a peer's tether closes. After an interval it connects to that
 * peer's port, and repeats this until the connection is refused, the peer returns or the record
 * expires.
 *
 * The "net-monitor" thread marks the peers of a network that this machine has left. Strangers may
 * have their addresses on the current network.
 */
#include "internal.h"

#include "p2pdi/common/base/log.h"
#include "p2pdi/common/client/fanout.h"
#include "p2pdi/common/net/keys.h"
#include "p2pdi/common/net/monitor.h"
#include "p2pdi/common/net/stream.h"

#include <inttypes.h>
#include <stdlib.h>

/* Default delay before each liveness check; long enough for a peer to restart. */
#define INTERVAL_US (40 * CLOCK_US_PER_S)
#define CONNECT_TIMEOUT_US (3 * CLOCK_US_PER_S)
#define SUSPECTS_MAX 64 /* maximum number of concurrent probes */
/* A peer on the same network finds the server's new address within this time. */
#define MOVED_US (90 * CLOCK_US_PER_S)
#define CHECKED_MAX 16 /* size of the cache in struct address_check */

struct liveness {
    struct rs *rs;
    int64_t interval_us;
    struct thread thread;    /* the registry's lock guards the start of this thread */
    struct net_waker *waker; /* cancels the connection attempts */
    _Atomic(bool) should_stop;
    struct wake_fd wake_fd; /* wakes the thread to stop, or when checks were added */
    struct net_monitor *monitor;
    struct peer_record suspects[SUSPECTS_MAX];
};

static void check_suspect(void *arg, size_t i)
{
    const struct liveness *l = arg;
    const struct peer_record *r = &l->suspects[i];
    char at[ADDR_TEXT_SIZE];
    if (net_probe_port(&r->addr, clock_mono_us() + CONNECT_TIMEOUT_US, l->waker) != DI_REFUSED ||
        !registry_mark_dead(l->rs->registry, r))
        return;
    addr_format(&r->addr, at);
    log_write(LOG_INFO, "peer %" PRIu32 " at %s stopped without unregistering; marking it as dead",
              r->peer_id, at);
}

/* Fills l->suspects with peers whose check is due, and returns the count. */
static size_t collect_suspects_locked(struct liveness *l, struct registry_time t)
{
    struct registry *g = l->rs->registry;
    struct sha256 cookie;
    size_t count = 0;
    while (count < SUSPECTS_MAX && tethers_next_check_us(&g->tethers, &cookie) <= t.mono_us) {
        struct peer_record *r = &l->suspects[count];
        const bool was_reached =
            peer_index_find(g->index, &cookie, t.mono_us, t.wall_s, r) == DI_OK && r->was_reached;
        tethers_schedule_check(&g->tethers, &cookie, was_reached ? t.mono_us + l->interval_us : 0);
        if (was_reached && !r->is_away)
            count++;
    }
    return count;
}

static void run_detector(void *arg)
{
    struct liveness *l = arg;
    struct registry *g = l->rs->registry;
    struct poller_event events[POLLER_EVENTS];
    struct sha256 cookie;
    int timeout_ms = 0;
    while (!l->should_stop) {
        const int ready = poller_wait(g->tethers.poller, events, timeout_ms);
        wake_fd_clear(l->wake_fd);
        lock_acquire(&g->lock);
        const struct registry_time t = registry_tick_locked(g);
        for (int i = 0; i < ready; i++)
            tethers_on_event(&g->tethers, events[i].id, t.mono_us + l->interval_us);
        const size_t count = collect_suspects_locked(l, t);
        const int64_t next_us = tethers_next_check_us(&g->tethers, &cookie);
        lock_release(&g->lock);
        if (count > 0) {
            fanout_run(&(struct fanout){.count = count, .query = check_suspect, .arg = l});
            server_wake(l->rs->service.server);
            timeout_ms = 0;
        } else if (next_us == INT64_MAX) {
            timeout_ms = -1;
        } else {
            timeout_ms = (int)((next_us - t.mono_us) / CLOCK_US_PER_MS) + 1;
        }
    }
}

struct address_check {
    struct registry *registry;
    struct checked_address {
        struct addr addr;
        bool is_lost;
    } cache[CHECKED_MAX]; /* indexed by the address's last byte */
};

static bool check_local_addr(void *arg, const struct peer_record *r)
{
    struct address_check *c = arg;
    struct registry *g = c->registry;
    struct checked_address *a = &c->cache[r->local_addr.ip[15] % CHECKED_MAX];
    struct peer_record changed;
    if (!addr_equal(&a->addr, &r->local_addr))
        *a = (struct checked_address){r->local_addr, net_has_lost_address(&r->local_addr)};
    if (a->is_lost)
        g->moved_until_us = clock_mono_us() + MOVED_US;
    if (a->is_lost == r->is_away)
        return true;
    peer_index_set_away(g->index, &r->cookie_digest, a->is_lost);
    if (g->on_change != NULL && peer_index_find(g->index, &r->cookie_digest, clock_mono_us(),
                                                clock_wall_s(), &changed) == DI_OK)
        g->on_change(g->on_change_arg, &changed);
    return true;
}

/*
 * Marks a peer as away while this machine does not have the address at which that peer reached it.
 * With a key this is needless, since a stranger fails the handshake.
 */
static void check_local_addrs(struct registry *g)
{
    if (net_keys_are_used())
        return;
    lock_acquire(&g->lock);
    g->moved_until_us = 0; /* a lost address may have come back */
    peer_index_walk(g->index, PEER_WALK_ACTIVE, clock_mono_us(), clock_wall_s(), check_local_addr,
                    &(struct address_check){.registry = g});
    lock_release(&g->lock);
}

static void on_network_change(void *arg, bool woke)
{
    struct rs *rs = arg;
    (void)woke;
    check_local_addrs(rs->registry);
    server_wake(rs->service.server);
}

enum di_err liveness_new(struct rs *rs, int64_t interval_us, struct liveness **out)
{
    struct liveness *l = calloc(1, sizeof(*l));
    uint32_t watched_events = 0;
    if (l == NULL)
        return DI_NOMEM;
    l->rs = rs;
    l->interval_us = interval_us > 0 ? interval_us : INTERVAL_US;
    if (wake_fd_open(&l->wake_fd) != 0 || net_waker_new(&l->waker) != DI_OK ||
        poller_watch(rs->registry->tethers.poller, l->wake_fd.fd, 0,
                     POLLER_READABLE | POLLER_LEVEL_TRIGGERED, &watched_events) != 0) {
        liveness_free(l);
        return DI_NOMEM;
    }
    check_local_addrs(rs->registry);
    *out = l;
    return DI_OK;
}

void liveness_start(struct liveness *l)
{
    lock_acquire(&l->rs->registry->lock);
    /* If the thread cannot start, the next call tries again. */
    if (!l->thread.is_started)
        (void)!thread_start(&l->thread, "liveness", run_detector, l);
    lock_release(&l->rs->registry->lock);
}

static bool restore_tether(void *arg, const struct peer_record *r)
{
    const struct liveness *l = arg;
    if (!r->was_reached || (r->is_dead && !r->is_away))
        return true;
    return tethers_restore_check(&l->rs->registry->tethers, &r->cookie_digest,
                                 clock_mono_us() + l->interval_us);
}

void liveness_resume(struct liveness *l)
{
    struct registry *g = l->rs->registry;
    if (!addr_is_loopback(server_addr(l->rs->service.server)) &&
        net_monitor_start(on_network_change, l->rs, &l->monitor) == DI_OK)
        on_network_change(l->rs, false); /* for a change since liveness_new */
    lock_acquire(&g->lock);
    peer_index_walk(g->index, PEER_WALK_ACTIVE, clock_mono_us(), clock_wall_s(), restore_tether, l);
    const bool has_checks = g->tethers.check_queue != NULL;
    lock_release(&g->lock);
    if (has_checks) {
        liveness_start(l);
        wake_fd_signal(l->wake_fd);
    }
}

void liveness_free(struct liveness *l)
{
    if (l == NULL)
        return;
    net_monitor_free(l->monitor);
    if (l->thread.is_started) {
        l->should_stop = true;
        net_waker_wake(l->waker);
        wake_fd_signal(l->wake_fd);
        thread_join(&l->thread);
    }
    wake_fd_close(l->wake_fd);
    net_waker_free(l->waker);
    free(l);
}
