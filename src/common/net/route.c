/*
 * Chooses between the direct way to a peer and a tunnel. Each connection tries the direct way first,
 * and that attempt stays open while a tunnel is being made. The direct way leads to the address that the
 * caller names, and to each further address at which a server has reached that peer. Any thread.
 */
#include "route_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/net/connect.h"
#include "p2pdi/common/net/monitor.h"
#include "p2pdi/common/net/tunnel_dial.h"
#include "p2pdi/common/wire/rows.h"

#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

#define ROUTES_MAX 1024 /* then the one goes that was noted longest ago */
#define SERVERS_MAX 4   /* that are tried for one connection */
#define OPEN_TRIPS 5    /* of the whole tunnel: three with a key, and two if the peer is renewing */
#define ALIAS_MIN 61000 /* above the ports that Linux gives to a peer */
#define MARGIN_US (30 * CLOCK_US_PER_MS) /* a packet may be lost on any of three connections */
#define UNKNOWN_RTT_US (300 * CLOCK_US_PER_MS) /* only a server on Linux measures it */
#define SCARCE_US (30 * CLOCK_US_PER_S)
#define REST_US (60 * CLOCK_US_PER_S)  /* for a further address at which PROBE has failed */
#define GRACE_US (30 * CLOCK_US_PER_S) /* a server that has restarted learns only later who gives */

/* One peer at one server. */
struct route {
    struct addr name;
    uint64_t tag; /* the same at all of its servers */
    struct dial_request request;
    int64_t rtt_us;    /* through the tunnel; the direct way is hardly longer */
    int64_t margin_us; /* timeouts add this to the round trip */
    uint64_t noted;
    int64_t ends_us;        /* INT64_MAX while the server lists the tag */
    int64_t rests_until_us; /* it is no further address until then, since PROBE has failed there */
    bool is_reached;        /* by the server */
    bool is_chosen;         /* by net_route_choose */
    bool is_tunnel;         /* the last connection to this name was one */
};

static struct {
    pthread_mutex_t lock; /* nothing else is locked under it */
    struct route at[ROUTES_MAX];
    size_t count;
    uint64_t notes;
} routes = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* After a 503 all threads pause. Then one at a time asks, until one of them gets a tunnel. */
static _Atomic(int64_t) paused_until_us; /* 0: there is no pause */
static _Atomic(int64_t) scarce_until_us;

/* ---- the table ------------------------------------------------------------------------------- */

static struct route *place_locked(const struct addr *name, const struct addr *server)
{
    struct route *oldest = routes.at;

    for (struct route *r = routes.at; r < routes.at + routes.count; r++) {
        if (addr_equal(&r->name, name) && addr_equal(&r->request.server, server))
            return r;
        oldest = r->noted < oldest->noted ? r : oldest;
    }
    struct route *r = routes.count < ROUTES_MAX ? &routes.at[routes.count++] : oldest;
    *r = (struct route){.name = *name};
    return r;
}

/* A server that has lost its records gives the old ids to other peers. */
static void end_outdated_locked(const struct wire_peer_row *row, const struct addr *server,
                                int64_t now_us)
{
    for (struct route *r = routes.at; r < routes.at + routes.count; r++) {
        const bool has_id = r->request.peer == row->peer;
        const bool has_name = addr_equal(&r->name, &row->addr);
        const int64_t ends_us = has_id && has_name ? now_us + GRACE_US : 0;

        if ((has_id || has_name) && r->tag != row->tunnel.tag &&
            addr_equal(&r->request.server, server) && ends_us < r->ends_us)
            r->ends_us = ends_us;
        if (!has_name && r->tag == row->tunnel.tag && addr_equal(&r->request.server, server))
            r->is_reached = false; /* the peer has moved */
    }
}

static void note_locked(const struct wire_peer_row *row, const struct addr *server, int64_t rtt_us)
{
    struct route *r = place_locked(&row->addr, server);
    r->tag = row->tunnel.tag;
    r->request = (struct dial_request){
        .server = *server, .rtt_us = rtt_us, .peer = row->peer, .port = row->addr.port};
    r->rtt_us = rtt_us + (row->tunnel.rtt_us != 0 ? row->tunnel.rtt_us : rtt_us);
    r->margin_us = row->tunnel.rtt_us != 0 ? MARGIN_US : UNKNOWN_RTT_US;
    r->is_reached = row->reachable == WIRE_REACHABLE_YES;
    r->noted = ++routes.notes;
    r->ends_us = INT64_MAX;
}

void net_route_place(struct wire_peer_row *row, const struct addr *server)
{
    if (addr_is_loopback(&row->addr) && !net_is_here(server))
        memcpy(row->addr.ip, server->ip, sizeof(server->ip));
}

void net_route_note(const struct wire_peer_row *row, const struct addr *server, int64_t rtt_us)
{
    if (!row->active)
        return;
    (void)pthread_mutex_lock(&routes.lock);
    if (routes.count > 0)
        end_outdated_locked(row, server, clock_mono_us());
    if (row->tunnel.tag != 0)
        note_locked(row, server, rtt_us);
    (void)pthread_mutex_unlock(&routes.lock);
}

bool net_route_alias(struct wire_peer_row *row)
{
    struct route copy = {0};

    (void)pthread_mutex_lock(&routes.lock);
    for (const struct route *r = routes.at; r < routes.at + routes.count; r++)
        if (r->tag == row->tunnel.tag && addr_equal(&r->name, &row->addr))
            copy = *r;
    if (copy.tag != 0) {
        copy.name.port = row->addr.port = net_route_alias_port(copy.tag);
        copy.is_tunnel = true;
        copy.is_reached = false; /* nobody listens on that port */
        copy.noted = ++routes.notes;
        *place_locked(&copy.name, &copy.request.server) = copy;
    }
    (void)pthread_mutex_unlock(&routes.lock);
    return copy.tag != 0;
}

uint16_t net_route_alias_port(uint64_t random)
{
    return (uint16_t)(ALIAS_MIN + random % (UINT16_MAX - ALIAS_MIN));
}

void net_route_choose(const struct wire_peer_row *row)
{
    (void)pthread_mutex_lock(&routes.lock);
    for (struct route *r = routes.at; r < routes.at + routes.count; r++)
        if (addr_equal(&r->name, &row->addr))
            r->is_chosen = r->tag == row->tunnel.tag;
        else if (r->tag == row->tunnel.tag)
            r->is_chosen = false;
    (void)pthread_mutex_unlock(&routes.lock);
}

static bool is_preferred(const struct route *r, const struct route *other)
{
    return r->is_chosen != other->is_chosen ? r->is_chosen : r->noted > other->noted;
}

static struct route *find_locked(const struct addr *name)
{
    struct route *best = NULL;

    for (struct route *r = routes.at; r < routes.at + routes.count; r++)
        if (addr_equal(&r->name, name) && clock_mono_us() < r->ends_us &&
            (best == NULL || is_preferred(r, best)))
            best = r;
    return best;
}

bool net_route_is_chosen(const struct wire_peer_row *row)
{
    (void)pthread_mutex_lock(&routes.lock);
    const struct route *r = find_locked(&row->addr);
    const bool is_chosen = r != NULL && r->is_chosen && r->tag == row->tunnel.tag;
    (void)pthread_mutex_unlock(&routes.lock);
    return is_chosen;
}

struct addr net_route_chosen_name(const struct addr *at)
{
    struct addr name = *at;

    (void)pthread_mutex_lock(&routes.lock);
    const struct route *there = find_locked(at);
    for (const struct route *r = routes.at; there != NULL && r < routes.at + routes.count; r++)
        if (there->is_reached && r->tag == there->tag && r->is_chosen)
            name = r->name;
    (void)pthread_mutex_unlock(&routes.lock);
    return name;
}

/* Copies the routes to that peer, also those that have another name for it. */
static size_t copy_routes(const struct addr *name, struct route out[SERVERS_MAX])
{
    size_t count = 0;

    (void)pthread_mutex_lock(&routes.lock);
    const struct route *first = find_locked(name);
    if (first != NULL)
        out[count++] = *first;
    for (const struct route *r = routes.at; first != NULL && r < routes.at + routes.count; r++)
        if (r != first && r->tag == first->tag && clock_mono_us() < r->ends_us &&
            count < SERVERS_MAX)
            out[count++] = *r;
    (void)pthread_mutex_unlock(&routes.lock);
    return count;
}

/* The addresses to which the direct way leads. The caller's name for the peer is the first. */
struct addresses {
    struct addr at[RACE_LANES_MAX];
    size_t count;
    uint64_t tag;
};

static void list_addresses(const struct addr *name, struct addresses *out)
{
    *out = (struct addresses){.at = {*name}, .count = 1};
    (void)pthread_mutex_lock(&routes.lock);
    const struct route *first = find_locked(name);
    for (const struct route *r = routes.at; first != NULL && r < routes.at + routes.count; r++) {
        if (r->tag != first->tag || !r->is_reached || addr_is_among(out->at, out->count, &r->name))
            continue;
        const int64_t now_us = clock_mono_us();
        if (now_us >= r->rests_until_us && now_us < r->ends_us && out->count < RACE_LANES_MAX)
            out->at[out->count++] = r->name;
        out->tag = r->tag;
    }
    (void)pthread_mutex_unlock(&routes.lock);
}

static void note_way(const struct addr *name, bool is_tunnel)
{
    (void)pthread_mutex_lock(&routes.lock);
    for (struct route *r = routes.at; r < routes.at + routes.count; r++) {
        if (!addr_equal(&r->name, name))
            continue;
        r->is_tunnel = is_tunnel;
        if (is_tunnel && clock_mono_us() < r->ends_us)
            r->ends_us = INT64_MAX;
    }
    (void)pthread_mutex_unlock(&routes.lock);
}

void route_note_probe(const struct addr *to, const struct connected *c, bool has_answered)
{
    if (has_answered) {
        note_way(to, false);
        return;
    }
    (void)pthread_mutex_lock(&routes.lock);
    for (struct route *r = routes.at; r < routes.at + routes.count; r++)
        if (r->tag == c->tag && addr_equal(&r->name, &c->at))
            r->rests_until_us = clock_mono_us() + REST_US;
    (void)pthread_mutex_unlock(&routes.lock);
}

bool net_route_lacks_tunnel(const struct addr *peer)
{
    (void)pthread_mutex_lock(&routes.lock);
    const bool has_route = find_locked(peer) != NULL;
    (void)pthread_mutex_unlock(&routes.lock);
    return !has_route && !addr_is_loopback(peer);
}

bool net_route_is_tunnel(const struct addr *peer)
{
    (void)pthread_mutex_lock(&routes.lock);
    const struct route *r = find_locked(peer);
    const bool is_tunnel = r != NULL && r->is_tunnel;
    (void)pthread_mutex_unlock(&routes.lock);
    return is_tunnel;
}

bool net_route_is_at_server(const struct addr *peer)
{
    bool is_there = false;

    (void)pthread_mutex_lock(&routes.lock);
    for (size_t i = 0; i < routes.count && !is_there; i++)
        is_there = addr_same_host(&routes.at[i].request.server, peer);
    (void)pthread_mutex_unlock(&routes.lock);
    return is_there;
}

bool net_tunnels_are_scarce(void)
{
    return clock_mono_us() < scarce_until_us;
}

/* ---- one connection -------------------------------------------------------------------------- */

_Static_assert(SERVERS_MAX <= RACE_BESIDE_MAX, "a race waits for all servers");

struct attempt {
    struct race direct;
    struct route routes[SERVERS_MAX];
    struct dial dials[SERVERS_MAX];
    size_t count, begun;
    int64_t next_us;     /* when the next server is asked, though earlier ways may still work */
    int64_t deadline_us; /* of the direct way */
    int64_t further_us;  /* until then further addresses are awaited, though all else has failed */
    int64_t extra_us;    /* that a tunnel gets for its later start; -1: the caller is in a hurry */
};

/* A peer that the server has reached gets time for a lost packet. */
static int64_t head_start_us(const struct route *r)
{
    if (r->is_tunnel)
        return 0; /* a tunnel takes two round trips, so the direct way still wins if it works */
    return r->rtt_us + (r->is_reached ? TIMEOUT_TWO_TRIES_US : TIMEOUT_LOOK_US);
}

/* Full queues may have made the way longer than it was. */
static int64_t rtt_of(const struct attempt *a, size_t i)
{
    const int64_t more_us = a->dials[i].connect_us - a->routes[i].request.rtt_us;

    return a->routes[i].rtt_us + (more_us > 0 ? more_us : 0);
}

/* Returns until when some tunnel that is being made may take; 0: there is none. */
static int64_t dials_until_us(const struct attempt *a)
{
    int64_t until_us = 0;

    for (size_t i = 0; i < a->begun; i++) {
        const int64_t open_us = OPEN_TRIPS * (rtt_of(a, i) + a->routes[i].margin_us);
        const int64_t own_us = a->deadline_us + (a->extra_us >= 0 ? a->extra_us + open_us : 0);
        if (a->dials[i].state != DIAL_OVER && own_us > until_us)
            until_us = own_us;
    }
    return until_us;
}

/* Returns the first server that has answered so, or a->begun. */
static size_t find_dial(const struct attempt *a, enum di_err err)
{
    size_t i = 0;

    while (i < a->begun && (a->dials[i].state != DIAL_OVER || a->dials[i].err != err))
        i++;
    return i;
}

/* Returns when to ask the next server. */
static int64_t next_dial_us(const struct attempt *a, int64_t pause_us)
{
    if (a->begun == a->count)
        return INT64_MAX;
    const bool is_hopeful = a->begun == 0 ? !race_is_over(&a->direct) : dials_until_us(a) != 0;
    return is_hopeful && a->next_us > pause_us ? a->next_us : pause_us;
}

static enum di_err await_any(struct attempt *a, int64_t until_us)
{
    struct pollfd fds[SERVERS_MAX];

    for (size_t i = 0; i < a->begun; i++) {
        fds[i] = dial_pollfd(&a->dials[i]);
        until_us = a->dials[i].again_us < until_us ? a->dials[i].again_us : until_us;
    }
    const enum di_err err = race_step(&a->direct, until_us, fds, a->begun);
    for (size_t i = 0; i < a->begun; i++)
        dial_step(&a->dials[i], fds[i].revents != 0);
    return err == DI_TIMEOUT ? DI_OK : err;
}

/* DI_OK: one way is open, or the error of the direct way counts. */
static enum di_err run(struct attempt *a, struct rtt *d)
{
    enum di_err err = race_step(&a->direct, a->deadline_us, NULL, 0);

    while (err == DI_OK && !race_is_won(&a->direct) && find_dial(a, DI_OK) == a->begun) {
        const int64_t now_us = clock_mono_us(), dials_us = dials_until_us(a);
        int64_t pause_us = a->begun == 0 && net_tunnels_are_scarce() ? paused_until_us : 0;
        const int64_t next_us = next_dial_us(a, pause_us);
        int64_t until_us = dials_us != 0 ? dials_us : a->deadline_us;

        if (a->begun == 0 && a->extra_us >= 0)
            until_us += a->extra_us;
        if (a->begun == a->count && dials_us == 0 && find_dial(a, DI_NO_TUNNEL) < a->begun) {
            paused_until_us = now_us + TIMEOUT_RETRY_US;
            scarce_until_us = now_us + SCARCE_US;
            return DI_NO_TUNNEL;
        }
        if (a->begun == a->count && dials_us == 0 && race_lane_has_failed(&a->direct, 0)) {
            /* Another network's address is often silent. It must not hide that the peer has ended. */
            if (a->further_us < until_us)
                until_us = a->further_us;
            if (race_is_over(&a->direct) || now_us >= until_us)
                break;
        }
        if (now_us >= until_us)
            return net_tunnels_are_scarce() ? DI_NO_TUNNEL : DI_TIMEOUT;
        if (now_us < next_us) {
            err = await_any(a, next_us < until_us ? next_us : until_us);
        } else if (pause_us == 0 || atomic_compare_exchange_strong(&paused_until_us, &pause_us,
                                                                   now_us + TIMEOUT_RETRY_US)) {
            const struct route *r = &a->routes[a->begun];
            dial_begin(&a->dials[a->begun++], &r->request);
            rtt_note(d, a->extra_us >= 0 ? r->rtt_us + r->margin_us : d->rtt_us);
            a->next_us = now_us + TIMEOUT_RETRY_US + 3 * r->rtt_us;
        }
    }
    return err;
}

static void note_winner(const struct race *r, const struct addresses *all, struct connected *out)
{
    if (!race_is_won(r))
        return;
    out->at = all->at[race_winner(r)];
    if (race_winner(r) > 0)
        out->tag = all->tag;
}

enum di_err route_connect_directly(const struct addr *to, int64_t deadline_us,
                                   const struct net_waker *cancel, struct connected *out)
{
    struct addresses all;
    struct race r;

    *out = (struct connected){.fd = -1};
    list_addresses(to, &all);
    race_begin(&r, all.at, all.count, cancel);
    const enum di_err err = race_run(&r, deadline_us, &out->fd, &out->took_us);
    note_winner(&r, &all, out);
    return err;
}

enum di_err route_connect(const struct addr *to, int64_t deadline_us,
                          const struct net_waker *cancel, struct rtt *d, struct connected *out)
{
    struct attempt a = {.deadline_us = deadline_us < INT64_MAX / 2 ? deadline_us : INT64_MAX / 2};
    struct addresses all;

    *out = (struct connected){.fd = -1};
    a.count = copy_routes(to, a.routes);
    if (a.count == 0)
        return route_connect_directly(to, deadline_us, cancel, out);
    a.next_us = clock_mono_us() + head_start_us(a.routes);
    a.further_us = clock_mono_us() + a.routes[0].rtt_us + TIMEOUT_TWO_TRIES_US;
    a.extra_us = deadline_us - clock_mono_us() > TIMEOUT_RETRY_US ? head_start_us(a.routes) : -1;
    if (a.extra_us >= 0)
        rtt_note(d, a.routes[0].rtt_us);
    list_addresses(to, &all);
    race_begin(&a.direct, all.at, all.count, cancel);
    enum di_err err = race_end(&a.direct, run(&a, d), &out->fd, &out->took_us);
    note_winner(&a.direct, &all, out);
    for (size_t i = 0; i < a.begun; i++) {
        dial_cancel(&a.dials[i]);
        if (a.dials[i].err == DI_OK && out->fd < 0) {
            *out = (struct connected){
                .fd = a.dials[i].link.fd, .took_us = rtt_of(&a, i), .is_tunnel = true};
            paused_until_us = 0;
            err = DI_OK;
        } else {
            net_link_let_go(&a.dials[i].link);
        }
    }
    if (err == DI_OK && out->tag == 0)
        note_way(to, out->is_tunnel);
    return err;
}
