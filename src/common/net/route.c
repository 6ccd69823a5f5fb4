/*
 * Connects to a peer by racing connections, as in Happy Eyeballs (RFC 8305). The direct way gets a
 * head start, and its attempts stay open while the peer's servers are asked for a tunnel, one after
 * the other. The direct way leads to the address that the caller names, and to each further address
 * at which a server has reached the peer. If a tunnel wins, the direct attempt goes on. Tunnels then get
 * the head start for a while, unless that attempt connects. Any thread.
 */
#include "route_impl.h"
#include "route_pending.h"
#include "route_table.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"

#include <stdatomic.h>

/* Round trips that opening a tunnel may take: three with a key, and two more if the peer is just
 * renewing its registration. */
#define OPEN_TRIPS 5
/* How long tunnels count as scarce after a server has refused one with 503. */
#define SCARCE_US (30 * CLOCK_US_PER_S)
/*
 * For this long after a tunnel has opened first, new connections try tunnels before the direct way.
 * The NAT of a virtual machine keeps a socket for each unanswered attempt. This time must be below
 * TUNNEL_LIFE_US in stream.c.
 */
#define DIRECT_PAUSE_US (40 * CLOCK_US_PER_S)

_Static_assert(ROUTE_SERVERS_MAX <= RACE_BESIDE_MAX,
               "a connection race must be able to poll every server");

/* ---- the pause after a server had no tunnel left --------------------------------------------- */

/*
 * After a 503 no thread asks for a tunnel until this time. Then one thread at a time asks, until one
 * of them gets a tunnel. 0: there is no pause.
 */
static _Atomic(int64_t) paused_until_us;
static _Atomic(int64_t) scarce_until_us;

bool net_tunnels_are_scarce(void)
{
    return clock_mono_us() < scarce_until_us;
}

static void pause_begin(int64_t now_us)
{
    paused_until_us = now_us + TIMEOUT_RETRY_US;
    scarce_until_us = now_us + SCARCE_US;
}

static void pause_end(void)
{
    paused_until_us = 0;
}

/* Returns the time at which the next thread may ask for a tunnel after a 503; 0: at once. */
static int64_t pause_turn_us(void)
{
    return net_tunnels_are_scarce() ? paused_until_us : 0;
}

/* May this thread ask for a tunnel? Of all threads that have waited for turn_us, only one may. */
static bool pause_take_turn(int64_t turn_us, int64_t now_us)
{
    if (turn_us == 0)
        return true;
    return atomic_compare_exchange_strong(&paused_until_us, &turn_us, now_us + TIMEOUT_RETRY_US);
}

/* ---- one connection -------------------------------------------------------------------------- */

/* The race between the direct way to one peer and the tunnels through its servers. */
struct attempt {
    struct route_addresses addresses;
    const struct net_waker *cancel;
    struct race direct; /* the direct connection attempts; empty while they are postponed */
    /* No direct connection is being tried yet, because a tunnel has lately opened first. */
    bool puts_off_direct;
    /* With puts_off_direct: when to try a direct connection, even if a tunnel may still open. */
    int64_t direct_us;
    struct route routes[ROUTE_SERVERS_MAX];
    struct dial dials[ROUTE_SERVERS_MAX]; /* dials[i] opens the tunnel of routes[i] */
    size_t count;                         /* number of routes */
    size_t begun;                         /* number of servers that have been asked for a tunnel */
    /* When to ask the next server for a tunnel, even if earlier attempts are still running. */
    int64_t next_us;
    int64_t deadline_us; /* when the direct connection attempts time out */
    /*
     * Once the peer's main address and all tunnels have failed, the attempts to its other addresses
     * may go on until this time.
     */
    int64_t further_us;
    bool is_hurried; /* the caller's deadline is short, and is not extended for a tunnel */
};

/*
 * Returns how long a direct connection is tried before a tunnel is requested, too. If the server
 * could connect to the peer, that time allows for one lost packet.
 */
static int64_t head_start_us(const struct route *r)
{
    if (r->is_tunnel)
        return 0; /* a tunnel takes two round trips, so a direct connection can still win */
    return r->rtt_us + (r->is_reached ? TIMEOUT_TWO_TRIES_US : TIMEOUT_POLL_US);
}

/*
 * Returns the round-trip time through tunnel i: the routing table's value, plus any extra delay
 * that was seen while connecting to the server.
 */
static int64_t rtt_of(const struct attempt *a, size_t i)
{
    const int64_t more_us = a->dials[i].connect_us - a->routes[i].request.rtt_us;

    return a->routes[i].rtt_us + DI_MAX(more_us, 0);
}

static bool has_pending_dial(const struct attempt *a)
{
    for (size_t i = 0; i < a->begun; i++)
        if (a->dials[i].state != DIAL_OVER)
            return true;
    return false;
}

/* Has some request for a tunnel ended with this result? */
static bool has_dial_result(const struct attempt *a, enum di_err result)
{
    for (size_t i = 0; i < a->begun; i++)
        if (a->dials[i].state == DIAL_OVER && a->dials[i].err == result)
            return true;
    return false;
}

static bool is_connected(const struct attempt *a)
{
    return race_is_won(&a->direct) || has_dial_result(a, DI_OK);
}

/* Returns when the attempt times out. A tunnel gets extra time for its later start and longer way. */
static int64_t times_out_us(const struct attempt *a)
{
    int64_t open_us = 0;

    if (a->is_hurried || (a->begun > 0 && !has_pending_dial(a)))
        return a->deadline_us;
    for (size_t i = 0; i < a->begun; i++)
        if (a->dials[i].state != DIAL_OVER)
            open_us = DI_MAX(open_us, OPEN_TRIPS * (rtt_of(a, i) + a->routes[i].margin_us));
    return a->deadline_us + head_start_us(a->routes) + open_us;
}

/* Returns when to ask the next server for a tunnel: at once if the previous attempt has failed. */
static int64_t next_dial_us(const struct attempt *a)
{
    if (a->begun == a->count)
        return INT64_MAX;
    if (a->begun == 0)
        return race_is_over(&a->direct) ? 0 : a->next_us;
    return has_pending_dial(a) ? a->next_us : 0;
}

static void begin_direct(struct attempt *a, int64_t now_us)
{
    a->puts_off_direct = false;
    a->further_us = now_us + a->routes[0].rtt_us + TIMEOUT_TWO_TRIES_US;
    race_begin(&a->direct, a->addresses.at, a->addresses.count, a->cancel);
}

/*
 * Postpones the direct connection, so that tunnels are tried first. At least half of the time
 * remains for the direct connection, in case the server hangs.
 */
static void put_off_direct(struct attempt *a, int64_t now_us)
{
    const int64_t late_us = timeout_scaled(WAIT_PROMPT) + OPEN_TRIPS * a->routes[0].rtt_us;

    a->puts_off_direct = true;
    a->direct_us = now_us + DI_MIN(late_us, (a->deadline_us - now_us) / 2);
    race_begin(&a->direct, NULL, 0, a->cancel);
}

static void begin_dial(struct attempt *a, struct rtt *d, int64_t now_us)
{
    const struct route *r = &a->routes[a->begun];

    dial_begin(&a->dials[a->begun++], &r->request);
    rtt_record(d, a->is_hurried ? d->rtt_us : r->rtt_us + r->margin_us);
    a->next_us = now_us + TIMEOUT_RETRY_US + 3 * r->rtt_us;
}

/* Waits for any socket of the attempt, and takes that socket's next step. A timeout is no error. */
static enum di_err await_any(struct attempt *a, int64_t until_us)
{
    struct pollfd fds[ROUTE_SERVERS_MAX];

    if (a->puts_off_direct)
        until_us = DI_MIN(until_us, a->direct_us);
    for (size_t i = 0; i < a->begun; i++) {
        fds[i] = dial_pollfd(&a->dials[i]);
        until_us = DI_MIN(until_us, a->dials[i].again_us);
    }
    const enum di_err err = race_step(&a->direct, until_us, fds, a->begun);
    for (size_t i = 0; i < a->begun; i++)
        dial_step(&a->dials[i], fds[i].revents != 0);
    return err == DI_TIMEOUT ? DI_OK : err;
}

/* Takes one step of the race: times out, waits for the sockets, or asks the next server. */
static enum di_err advance(struct attempt *a, struct rtt *d, int64_t now_us)
{
    const int64_t turn_us = a->begun == 0 ? pause_turn_us() : 0;
    const int64_t dial_us = DI_MAX(next_dial_us(a), turn_us);
    const int64_t until_us = times_out_us(a);

    if (now_us >= until_us)
        return net_tunnels_are_scarce() ? DI_NO_TUNNEL : DI_TIMEOUT;
    if (now_us < dial_us)
        return await_any(a, DI_MIN(dial_us, until_us));
    if (pause_take_turn(turn_us, now_us))
        begin_dial(a, d, now_us);
    return DI_OK;
}

/*
 * Waits a short time for the peer's further addresses, after all other ways have failed. An address
 * in another network is often silent, and a timeout there must not hide that the peer has ended.
 */
static enum di_err await_further_addresses(struct attempt *a, int64_t now_us)
{
    const int64_t until_us = DI_MIN(a->further_us, a->deadline_us);
    enum di_err err = DI_OK;

    while (err == DI_OK && !race_is_over(&a->direct) && now_us < until_us) {
        err = await_any(a, until_us);
        now_us = clock_mono_us();
    }
    return err;
}

/*
 * Ends the attempt after a server has refused a tunnel because of its limit. If the direct
 * connection was postponed, it is still tried for a short time.
 */
static enum di_err end_at_full_server(struct attempt *a, int64_t now_us)
{
    pause_begin(now_us);
    if (!a->puts_off_direct)
        return DI_NO_TUNNEL;
    begin_direct(a, now_us);
    const enum di_err err = await_further_addresses(a, now_us);

    if (err == DI_OK && !is_connected(a))
        return DI_NO_TUNNEL;
    return err;
}

/*
 * Races the direct connection against the tunnels. DI_OK means that one of them has connected, or
 * that all have failed and a->direct holds the error.
 */
static enum di_err run(struct attempt *a, struct rtt *d)
{
    enum di_err err = DI_OK;

    if (!race_is_over(&a->direct))
        err = race_step(&a->direct, a->deadline_us, NULL, 0);
    while (err == DI_OK && !is_connected(a)) {
        const int64_t now_us = clock_mono_us();
        const bool all_tunnels_failed = a->begun == a->count && !has_pending_dial(a);

        if (all_tunnels_failed && has_dial_result(a, DI_NO_TUNNEL))
            return end_at_full_server(a, now_us);
        if (a->puts_off_direct && (all_tunnels_failed || now_us >= a->direct_us))
            begin_direct(a, now_us);
        if (all_tunnels_failed && race_lane_has_failed(&a->direct, 0))
            return await_further_addresses(a, now_us);
        err = advance(a, d, now_us);
    }
    return err;
}

static void list_addresses(const struct route_target *to, struct route_addresses *out)
{
    route_table_addresses(&to->name, out);
    if (to->has_stranger) {
        out->count--;
        out->at[0] = out->at[out->count];
    }
}

static void note_winner(const struct race *r, const struct addr *name,
                        const struct route_addresses *all, struct connected *out)
{
    if (!race_is_won(r))
        return;
    out->at = all->at[race_winner(r)];
    out->tag = all->tag;
    out->needs_probe = !addr_equal(&out->at, name) || route_table_doubts(name);
}

/*
 * Connects without a tunnel. With yields, the attempt times out as soon as a server
 * offers a tunnel: the owner of a silent peer may allow tunnels while the attempt waits.
 */
static enum di_err connect_directly(const struct route_target *to, int64_t deadline_us, bool yields,
                                    const struct net_waker *cancel, struct connected *out)
{
    struct route_addresses all;
    enum di_err err = DI_OK;
    struct race r;

    *out = (struct connected){.fd = -1};
    list_addresses(to, &all);
    race_begin(&r, all.at, all.count, cancel);
    while (err == DI_OK && !race_is_over(&r)) {
        const int64_t look_us = DI_MIN(deadline_us, clock_mono_us() + TIMEOUT_TWO_TRIES_US);

        err = race_step(&r, look_us, NULL, 0);
        if (err != DI_TIMEOUT || look_us == deadline_us)
            continue;
        if (!yields || !net_route_has_tunnel(&to->name))
            err = DI_OK;
    }
    err = race_end(&r, err, &out->fd, &out->took_us);
    note_winner(&r, &to->name, &all, out);
    return err;
}

enum di_err route_connect_directly(const struct route_target *to, int64_t deadline_us,
                                   const struct net_waker *cancel, struct connected *out)
{
    const enum di_err err = connect_directly(to, deadline_us, false, cancel, out);

    if (err == DI_OK)
        route_table_note_loss(&to->name, 0);
    return err;
}

/*
 * Puts the connection that opened first into *out, and closes the other sockets. If a tunnel has
 * won, an unfinished direct attempt goes on in the background.
 */
static enum di_err finish(struct attempt *a, enum di_err err, struct connected *out)
{
    if (has_dial_result(a, DI_OK) && !race_is_over(&a->direct))
        route_pending_keep(&a->routes[0].name, &a->direct, &a->addresses);
    else
        err = race_end(&a->direct, err, &out->fd, &out->took_us);
    note_winner(&a->direct, &a->routes[0].name, &a->addresses, out);
    for (size_t i = 0; i < a->begun; i++) {
        dial_cancel(&a->dials[i]);
        if (a->dials[i].err == DI_OK && out->fd < 0) {
            *out = (struct connected){
                .fd = a->dials[i].link.fd, .took_us = rtt_of(a, i), .is_tunnel = true};
            pause_end();
            err = DI_OK;
        } else {
            net_link_let_go(&a->dials[i].link);
        }
    }
    return err;
}

static bool has_lately_lost(const struct route *r, int64_t now_us)
{
    if (r->direct_lost_us == 0 || r->direct_opened_us > r->direct_lost_us)
        return false;
    return now_us < r->direct_lost_us + DIRECT_PAUSE_US;
}

/*
 * Copies the routes to a peer, and returns their number. First updates them if a direct attempt has
 * connected in the background.
 */
static size_t current_routes(const struct addr *name, struct route out[ROUTE_SERVERS_MAX])
{
    if (!net_route_has_tunnel(name))
        return 0;
    route_pending_look(name);
    return route_table_copy(name, out);
}

bool net_route_is_tunnel(const struct addr *peer)
{
    struct route routes[ROUTE_SERVERS_MAX];

    return current_routes(peer, routes) > 0 && routes[0].is_tunnel;
}

bool route_is_direct_since(const struct addr *name, int64_t since_us)
{
    struct route routes[ROUTE_SERVERS_MAX];

    return current_routes(name, routes) > 0 && routes[0].direct_opened_us > since_us;
}

/*
 * Takes a direct connection to the peer that has opened in the background, if there is one. A new
 * direct attempt might again be slower than a tunnel.
 */
static bool take_pending(const struct route *r, struct connected *out)
{
    struct route_addresses addresses;
    struct race race;
    struct net_link link = {.fd = -1};

    if (!route_pending_take(&r->name, &race, &addresses))
        return false;
    if (race_end(&race, DI_OK, &link.fd, &(int64_t){0}) != DI_OK || !net_link_is_quiet(&link)) {
        close_if_open(link.fd);
        return false;
    }
    /*
     * Report the route's round-trip time. The time that this slow connection took to open would
     * make the timeouts too long.
     */
    *out = (struct connected){.fd = link.fd, .took_us = r->rtt_us};
    note_winner(&race, &r->name, &addresses, out);
    route_table_note_way(&r->name, false);
    return true;
}

enum di_err route_connect(const struct route_target *to, int64_t deadline_us,
                          const struct net_waker *cancel, struct rtt *d, struct connected *out)
{
    struct attempt a = {.cancel = cancel, .deadline_us = DI_MIN(deadline_us, INT64_MAX / 2)};

    *out = (struct connected){.fd = -1};
    a.count = current_routes(&to->name, a.routes);
    if (a.count > 0 && take_pending(a.routes, out))
        return DI_OK;
    if (a.count == 0) {
        const enum di_err direct_err = connect_directly(to, deadline_us, true, cancel, out);

        if (direct_err == DI_OK || direct_err == DI_CANCELLED)
            return direct_err;
        a.count = route_table_copy(&to->name, a.routes);
        if (a.count == 0)
            return direct_err;
    }
    const int64_t now_us = clock_mono_us();
    a.next_us = now_us + head_start_us(a.routes);
    a.is_hurried = deadline_us - now_us <= TIMEOUT_RETRY_US;
    if (!a.is_hurried)
        rtt_record(d, a.routes[0].rtt_us);
    list_addresses(to, &a.addresses);
    if (has_lately_lost(a.routes, now_us) && pause_turn_us() == 0)
        put_off_direct(&a, now_us);
    else
        begin_direct(&a, now_us);

    const enum di_err err = finish(&a, run(&a, d), out);

    if (out->is_tunnel)
        out->direct_lost_us = a.puts_off_direct ? a.routes[0].direct_lost_us : now_us;
    if (!a.puts_off_direct)
        route_table_note_loss(&to->name, out->direct_lost_us);
    if (err == DI_OK && !out->needs_probe)
        route_table_note_way(&to->name, out->is_tunnel);
    return err;
}

bool route_judge_probe(struct route_target *to, const struct connected *c, const uint64_t *tag)
{
    if (addr_equal(&c->at, &to->name)) {
        to->has_stranger = tag == NULL || !route_table_confirm(&to->name, *tag);
        if (to->has_stranger)
            return false;
    } else if (tag == NULL || *tag != c->tag) {
        route_table_rest(&c->at, c->tag);
        return false;
    }
    route_table_note_way(&to->name, false);
    return true;
}
