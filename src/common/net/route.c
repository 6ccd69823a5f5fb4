/*
 * Connects to a peer by racing connections, as in Happy Eyeballs (RFC 8305). Direct attempts get a
 * head start, and stay open while the peer's servers are asked for a tunnel, one at a time. They go
 * to the caller's address, and to every other address at which a server has reached the peer. If a
 * tunnel wins, the direct attempt continues in the background. Tunnels then get the head start for
 * a while, unless that attempt connects. Any thread.
 */
#include "route_impl.h"
#include "route_pending.h"
#include "route_table.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"

#include <stdatomic.h>

/*
 * Maximum round trips needed to open a tunnel: three with a key, and two more if the peer is
 * renewing its registration at the time.
 */
#define OPEN_ROUND_TRIPS 5
/* How long tunnels count as scarce after a server has refused one with 503. */
#define SCARCE_US (30 * CLOCK_US_PER_S)
/*
 * For this long after a tunnel wins, new connections try tunnels before connecting directly,
 * because a virtual machine's NAT keeps a socket for each unanswered attempt. Must be less than
 * TUNNEL_LIFE_US in stream.c.
 */
#define DIRECT_PAUSE_US (40 * CLOCK_US_PER_S)

static_assert(ROUTE_SERVERS_MAX <= RACE_EXTRA_FDS_MAX,
              "a connection race must be able to poll every server");

/* ---- backoff after a server runs out of tunnels ---------------------------------------------- */

/*
 * After a 503, no thread requests a tunnel until this time. Then threads try one at a time until
 * one succeeds. 0: no backoff.
 */
static _Atomic(int64_t) paused_until_us;
static _Atomic(int64_t) scarce_until_us;

bool net_tunnels_are_scarce(void)
{
    return clock_mono_us() < scarce_until_us;
}

static void begin_tunnel_backoff(int64_t now_us)
{
    paused_until_us = now_us + TIMEOUT_RETRY_US;
    scarce_until_us = now_us + SCARCE_US;
}

static void end_tunnel_backoff(void)
{
    paused_until_us = 0;
}

/* Returns the time at which the next thread may ask for a tunnel after a 503; 0: at once. */
static int64_t next_backoff_slot_us(void)
{
    return net_tunnels_are_scarce() ? paused_until_us : 0;
}

/* Claims the backoff slot at turn_us for a tunnel request. Only one waiting thread succeeds. */
static bool claim_backoff_slot(int64_t turn_us, int64_t now_us)
{
    if (turn_us == 0)
        return true;
    return atomic_compare_exchange_strong(&paused_until_us, &turn_us, now_us + TIMEOUT_RETRY_US);
}

/* ---- one connection -------------------------------------------------------------------------- */

/* The race between a direct connection to one peer and the tunnels through its servers. */
struct route_attempt {
    struct route_addresses addresses;
    const struct net_waker *cancel;
    struct race direct_race; /* the direct connection attempts; empty while they are postponed */
    /* No direct connection is being tried yet, because a tunnel won recently. */
    bool is_direct_deferred;
    /* With is_direct_deferred: when to try a direct connection, even if a tunnel may still open. */
    int64_t direct_start_us;
    struct route routes[ROUTE_SERVERS_MAX];
    struct dial dials[ROUTE_SERVERS_MAX]; /* dials[i] opens the tunnel of routes[i] */
    size_t route_count;
    size_t started_dial_count; /* servers asked for a tunnel so far */
    /* When to ask the next server for a tunnel, even if earlier attempts are still running. */
    int64_t next_dial_at_us;
    int64_t deadline_us; /* when the direct connection attempts time out */
    /*
     * Once the peer's main address and all tunnels have failed, the attempts to its other addresses
     * may continue until this time.
     */
    int64_t other_addrs_deadline_us;
    bool has_short_deadline; /* the caller's deadline is short, and is not extended for a tunnel */
};

/*
 * Returns how long to try a direct connection before also requesting a tunnel. If the server could
 * connect to the peer, this allows for one lost packet.
 */
static int64_t head_start_us(const struct route *r)
{
    if (r->is_tunnel)
        return 0; /* a tunnel takes two round trips, so a direct connection can still win */
    return r->rtt_us + (r->is_reached_by_server ? TIMEOUT_TWO_TRIES_US : TIMEOUT_POLL_US);
}

/*
 * Returns the round-trip time through tunnel i: the routing table's value, plus any extra delay
 * that was seen while connecting to the server.
 */
static int64_t tunnel_rtt_us(const struct route_attempt *a, size_t i)
{
    const int64_t more_us = a->dials[i].connect_duration_us - a->routes[i].dial_request.rtt_us;

    return a->routes[i].rtt_us + DI_MAX(more_us, 0);
}

static bool has_pending_dial(const struct route_attempt *a)
{
    for (size_t i = 0; i < a->started_dial_count; i++)
        if (a->dials[i].state != DIAL_OVER)
            return true;
    return false;
}

/* Has any tunnel request ended with this result? */
static bool has_dial_result(const struct route_attempt *a, enum di_err result)
{
    for (size_t i = 0; i < a->started_dial_count; i++)
        if (a->dials[i].state == DIAL_OVER && a->dials[i].err == result)
            return true;
    return false;
}

static bool is_connected(const struct route_attempt *a)
{
    return race_is_won(&a->direct_race) || has_dial_result(a, DI_OK);
}

/*
 * Returns when the attempt times out. A tunnel gets extra time for its later start and longer path.
 */
static int64_t attempt_deadline_us(const struct route_attempt *a)
{
    int64_t open_us = 0;

    if (a->has_short_deadline || (a->started_dial_count > 0 && !has_pending_dial(a)))
        return a->deadline_us;
    for (size_t i = 0; i < a->started_dial_count; i++)
        if (a->dials[i].state != DIAL_OVER)
            open_us =
                DI_MAX(open_us, OPEN_ROUND_TRIPS * (tunnel_rtt_us(a, i) + a->routes[i].margin_us));
    return a->deadline_us + head_start_us(a->routes) + open_us;
}

/* Returns when to ask the next server for a tunnel: at once if the previous attempt has failed. */
static int64_t next_dial_us(const struct route_attempt *a)
{
    if (a->started_dial_count == a->route_count)
        return INT64_MAX;
    if (a->started_dial_count == 0)
        return race_is_over(&a->direct_race) ? 0 : a->next_dial_at_us;
    return has_pending_dial(a) ? a->next_dial_at_us : 0;
}

static void begin_direct(struct route_attempt *a, int64_t now_us)
{
    a->is_direct_deferred = false;
    a->other_addrs_deadline_us = now_us + a->routes[0].rtt_us + TIMEOUT_TWO_TRIES_US;
    race_begin(&a->direct_race, a->addresses.addrs, a->addresses.count, a->cancel);
}

/*
 * Postpones the direct connection, so that tunnels are tried first. At least half of the time
 * remains for the direct connection, in case the server hangs.
 */
static void defer_direct(struct route_attempt *a, int64_t now_us)
{
    const int64_t late_us = timeout_scaled(WAIT_PROMPT) + OPEN_ROUND_TRIPS * a->routes[0].rtt_us;

    a->is_direct_deferred = true;
    a->direct_start_us = now_us + DI_MIN(late_us, (a->deadline_us - now_us) / 2);
    race_begin(&a->direct_race, NULL, 0, a->cancel);
}

static void begin_dial(struct route_attempt *a, struct rtt *rtt, int64_t now_us)
{
    const struct route *r = &a->routes[a->started_dial_count];

    dial_begin(&a->dials[a->started_dial_count++], &r->dial_request);
    rtt_record(rtt, a->has_short_deadline ? rtt->rtt_us : r->rtt_us + r->margin_us);
    a->next_dial_at_us = now_us + TIMEOUT_RETRY_US + 3 * r->rtt_us;
}

/* Waits for any socket of the attempt, and advances its state. A timeout is not an error. */
static enum di_err await_any_socket(struct route_attempt *a, int64_t until_us)
{
    struct pollfd fds[ROUTE_SERVERS_MAX];

    if (a->is_direct_deferred)
        until_us = DI_MIN(until_us, a->direct_start_us);
    for (size_t i = 0; i < a->started_dial_count; i++) {
        fds[i] = dial_pollfd(&a->dials[i]);
        until_us = DI_MIN(until_us, a->dials[i].next_step_us);
    }
    const enum di_err err = race_step(&a->direct_race, until_us, fds, a->started_dial_count);
    for (size_t i = 0; i < a->started_dial_count; i++)
        dial_step(&a->dials[i], fds[i].revents != 0);
    return err == DI_TIMEOUT ? DI_OK : err;
}

/* Advances the race by one step: times out, polls the sockets, or dials the next server. */
static enum di_err advance_attempt(struct route_attempt *a, struct rtt *rtt, int64_t now_us)
{
    const int64_t turn_us = a->started_dial_count == 0 ? next_backoff_slot_us() : 0;
    const int64_t dial_us = DI_MAX(next_dial_us(a), turn_us);
    const int64_t until_us = attempt_deadline_us(a);

    if (now_us >= until_us)
        return net_tunnels_are_scarce() ? DI_NO_TUNNEL : DI_TIMEOUT;
    if (now_us < dial_us)
        return await_any_socket(a, DI_MIN(dial_us, until_us));
    if (claim_backoff_slot(turn_us, now_us))
        begin_dial(a, rtt, now_us);
    return DI_OK;
}

/*
 * Waits briefly for the peer's other addresses, after everything else has failed. An address in
 * another network often does not respond, and a timeout there must not hide that the peer has
 * exited.
 */
static enum di_err await_other_addresses(struct route_attempt *a, int64_t now_us)
{
    const int64_t until_us = DI_MIN(a->other_addrs_deadline_us, a->deadline_us);
    enum di_err err = DI_OK;

    while (err == DI_OK && !race_is_over(&a->direct_race) && now_us < until_us) {
        err = await_any_socket(a, until_us);
        now_us = clock_mono_us();
    }
    return err;
}

/*
 * Ends the attempt after a server has refused a tunnel because of its limit. If the direct
 * connection was postponed, it is still tried for a short time.
 */
static enum di_err handle_tunnel_limit(struct route_attempt *a, int64_t now_us)
{
    begin_tunnel_backoff(now_us);
    if (!a->is_direct_deferred)
        return DI_NO_TUNNEL;
    begin_direct(a, now_us);
    const enum di_err err = await_other_addresses(a, now_us);

    if (err == DI_OK && !is_connected(a))
        return DI_NO_TUNNEL;
    return err;
}

/*
 * Races the direct connection against the tunnels. DI_OK means that one of them has connected, or
 * that all have failed and a->direct_race holds the error.
 */
static enum di_err run_race(struct route_attempt *a, struct rtt *rtt)
{
    enum di_err err = DI_OK;

    if (!race_is_over(&a->direct_race))
        err = race_step(&a->direct_race, a->deadline_us, NULL, 0);
    while (err == DI_OK && !is_connected(a)) {
        const int64_t now_us = clock_mono_us();
        const bool all_tunnels_failed =
            a->started_dial_count == a->route_count && !has_pending_dial(a);

        if (all_tunnels_failed && has_dial_result(a, DI_NO_TUNNEL))
            return handle_tunnel_limit(a, now_us);
        if (a->is_direct_deferred && (all_tunnels_failed || now_us >= a->direct_start_us))
            begin_direct(a, now_us);
        if (all_tunnels_failed && race_lane_has_failed(&a->direct_race, 0))
            return await_other_addresses(a, now_us);
        err = advance_attempt(a, rtt, now_us);
    }
    return err;
}

static void list_addresses(const struct route_target *to, struct route_addresses *out)
{
    route_table_addresses(&to->addr, out);
    if (to->has_wrong_peer) {
        out->count--;
        out->addrs[0] = out->addrs[out->count];
    }
}

static void record_winner(const struct race *r, const struct addr *addr,
                          const struct route_addresses *all, struct route_conn *out)
{
    if (!race_is_won(r))
        return;
    out->remote = all->addrs[race_winning_lane(r)];
    out->peer_tag = all->peer_tag;
    out->needs_probe = !addr_equal(&out->remote, addr) || route_table_needs_probe(addr);
}

/*
 * Connects without a tunnel. With yield_to_tunnel, the attempt times out as soon as a server offers
 * a tunnel: the owner of an unreachable peer may enable tunnels while the attempt waits.
 */
static enum di_err connect_directly(const struct route_target *to, int64_t deadline_us,
                                    bool yield_to_tunnel, const struct net_waker *cancel,
                                    struct route_conn *out)
{
    struct route_addresses all;
    enum di_err err = DI_OK;
    struct race r;

    *out = (struct route_conn){.fd = -1};
    list_addresses(to, &all);
    race_begin(&r, all.addrs, all.count, cancel);
    while (err == DI_OK && !race_is_over(&r)) {
        const int64_t check_us = DI_MIN(deadline_us, clock_mono_us() + TIMEOUT_TWO_TRIES_US);

        err = race_step(&r, check_us, NULL, 0);
        if (err != DI_TIMEOUT || check_us == deadline_us)
            continue;
        if (!yield_to_tunnel || !net_route_has_tunnel(&to->addr))
            err = DI_OK;
    }
    err = race_end(&r, err, &out->fd, &out->connect_duration_us);
    record_winner(&r, &to->addr, &all, out);
    return err;
}

enum di_err route_connect_directly(const struct route_target *to, int64_t deadline_us,
                                   const struct net_waker *cancel, struct route_conn *out)
{
    const enum di_err err = connect_directly(to, deadline_us, false, cancel, out);

    if (err == DI_OK)
        route_table_record_direct_loss(&to->addr, 0);
    return err;
}

/*
 * Stores the connection that opened first in *out, and closes the other sockets. If a tunnel won,
 * an unfinished direct attempt continues in the background.
 */
static enum di_err finish_race(struct route_attempt *a, enum di_err err, struct route_conn *out)
{
    if (has_dial_result(a, DI_OK) && !race_is_over(&a->direct_race))
        route_pending_add(&a->routes[0].addr, &a->direct_race, &a->addresses);
    else
        err = race_end(&a->direct_race, err, &out->fd, &out->connect_duration_us);
    record_winner(&a->direct_race, &a->routes[0].addr, &a->addresses, out);
    for (size_t i = 0; i < a->started_dial_count; i++) {
        dial_cancel(&a->dials[i]);
        if (a->dials[i].err == DI_OK && out->fd < 0) {
            *out = (struct route_conn){.fd = a->dials[i].link.fd,
                                       .connect_duration_us = tunnel_rtt_us(a, i),
                                       .is_tunnel = true};
            end_tunnel_backoff();
            err = DI_OK;
        } else {
            net_link_release(&a->dials[i].link);
        }
    }
    return err;
}

static bool has_direct_lost_recently(const struct route *r, int64_t now_us)
{
    if (r->direct_failed_at_us == 0 || r->direct_opened_at_us > r->direct_failed_at_us)
        return false;
    return now_us < r->direct_failed_at_us + DIRECT_PAUSE_US;
}

/*
 * Copies the routes to a peer, and returns their number. First updates them if a direct attempt has
 * connected in the background.
 */
static size_t current_routes(const struct addr *addr, struct route out[ROUTE_SERVERS_MAX])
{
    if (!net_route_has_tunnel(addr))
        return 0;
    route_pending_poll(addr);
    return route_table_get_routes(addr, out);
}

bool net_route_is_tunnel(const struct addr *peer)
{
    struct route routes[ROUTE_SERVERS_MAX];

    return current_routes(peer, routes) > 0 && routes[0].is_tunnel;
}

bool route_is_direct_since(const struct addr *addr, int64_t since_us)
{
    struct route routes[ROUTE_SERVERS_MAX];

    return current_routes(addr, routes) > 0 && routes[0].direct_opened_at_us > since_us;
}

/*
 * Takes a direct connection to the peer that has opened in the background, if there is one. A new
 * direct attempt might again be slower than a tunnel.
 */
static bool take_pending_conn(const struct route *r, struct route_conn *out)
{
    struct route_addresses addresses;
    struct race race;
    struct net_link link = {.fd = -1};

    if (!route_pending_take(&r->addr, &race, &addresses))
        return false;
    if (race_end(&race, DI_OK, &link.fd, &(int64_t){0}) != DI_OK ||
        !net_link_is_idle_alive(&link)) {
        close_if_open(link.fd);
        return false;
    }
    /*
     * Report the route's round-trip time. The time that this slow connection took to open would
     * make the timeouts too long.
     */
    *out = (struct route_conn){.fd = link.fd, .connect_duration_us = r->rtt_us};
    record_winner(&race, &r->addr, &addresses, out);
    route_table_record_connect(&r->addr, false);
    return true;
}

enum di_err route_connect(const struct route_target *to, int64_t deadline_us,
                          const struct net_waker *cancel, struct rtt *rtt, struct route_conn *out)
{
    struct route_attempt a = {.cancel = cancel, .deadline_us = DI_MIN(deadline_us, INT64_MAX / 2)};

    *out = (struct route_conn){.fd = -1};
    a.route_count = current_routes(&to->addr, a.routes);
    if (a.route_count > 0 && !to->has_wrong_peer && take_pending_conn(a.routes, out))
        return DI_OK;
    if (a.route_count == 0) {
        const enum di_err direct_err = connect_directly(to, deadline_us, true, cancel, out);

        if (direct_err == DI_OK || direct_err == DI_CANCELLED)
            return direct_err;
        a.route_count = route_table_get_routes(&to->addr, a.routes);
        if (a.route_count == 0)
            return direct_err;
    }
    const int64_t now_us = clock_mono_us();
    a.next_dial_at_us = now_us + head_start_us(a.routes);
    a.has_short_deadline = deadline_us - now_us <= TIMEOUT_RETRY_US;
    if (!a.has_short_deadline)
        rtt_record(rtt, a.routes[0].rtt_us);
    list_addresses(to, &a.addresses);
    if (has_direct_lost_recently(a.routes, now_us) && next_backoff_slot_us() == 0)
        defer_direct(&a, now_us);
    else
        begin_direct(&a, now_us);

    const enum di_err err = finish_race(&a, run_race(&a, rtt), out);

    if (out->is_tunnel)
        out->direct_failed_at_us = a.is_direct_deferred ? a.routes[0].direct_failed_at_us : now_us;
    if (!a.is_direct_deferred)
        route_table_record_direct_loss(&to->addr, out->direct_failed_at_us);
    if (err == DI_OK && !out->needs_probe)
        route_table_record_connect(&to->addr, out->is_tunnel);
    return err;
}

bool route_check_probe(struct route_target *to, const struct route_conn *c, const uint64_t *tag)
{
    if (addr_equal(&c->remote, &to->addr)) {
        to->has_wrong_peer = tag == NULL || !route_table_confirm_peer(&to->addr, *tag);
        if (to->has_wrong_peer)
            return false;
    } else if (tag == NULL || *tag != c->peer_tag) {
        route_table_suspend_address(&c->remote, c->peer_tag);
        return false;
    }
    route_table_record_connect(&to->addr, false);
    return true;
}
