/*
 * The process-wide routing table: which servers offer a tunnel to which peer, and at which
 * addresses they have reached that peer. Any thread.
 */
#include "route_table.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/wire/rows.h"

#include <pthread.h>

#define ROUTES_MAX 1024      /* when full, evicts the least recently updated route */
#define ALIAS_PORT_MIN 61000 /* synthetic ports lie above Linux's ephemeral range */
/* Added to a tunnel's round trip, since a packet may be lost on any of three connections. */
#define MARGIN_US (30 * CLOCK_US_PER_MS)
/* Margin used if the server does not report its RTT to the peer; only Linux measures it. */
#define UNKNOWN_RTT_US (300 * CLOCK_US_PER_MS)
/* How long an alternative address of a peer is skipped after PROBE has failed there. */
#define SUSPEND_US (60 * CLOCK_US_PER_S)
/*
 * How long a route is kept after its server stops listing a tunnel to the peer. A restarted server
 * takes a while to relearn which peers allow tunnels.
 */
#define GRACE_US (30 * CLOCK_US_PER_S)

static struct {
    pthread_mutex_t lock; /* no other lock is taken while this one is held */
    struct route at[ROUTES_MAX];
    size_t count;
    uint64_t update_count;
    /* Bitmap of the loopback ports at which a server has reached a peer without a tag. */
    uint8_t untagged_ports[(UINT16_MAX + 1) / 8];
    /*
     * The tag that identifies this process, if a server lists another peer at this process's
     * loopback port; otherwise 0.
     */
    uint64_t displaced_tag;
} routes = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* Returns the route to `addr` through this server, adding an empty one if there is none. */
static struct route *find_or_add_locked(const struct addr *addr, const struct addr *server)
{
    struct route *oldest = routes.at;

    for (struct route *r = routes.at; r < routes.at + routes.count; r++) {
        if (addr_equal(&r->addr, addr) && addr_equal(&r->dial_request.server, server))
            return r;
        if (r->update_seq < oldest->update_seq)
            oldest = r;
    }
    struct route *r = oldest;
    if (routes.count < ROUTES_MAX)
        r = &routes.at[routes.count++];
    *r = (struct route){.addr = *addr};
    return r;
}

/*
 * Expires the server's routes that the row contradicts. A server that has lost its records
 * reassigns the old ids to other peers.
 */
static void expire_outdated_locked(const struct wire_peer_row *row, const struct addr *server,
                                   int64_t now_us)
{
    for (struct route *r = routes.at; r < routes.at + routes.count; r++) {
        const bool has_id = r->dial_request.peer_id == row->peer_id;
        const bool has_addr = addr_equal(&r->addr, &row->addr);

        if (!addr_equal(&r->dial_request.server, server))
            continue;
        if (r->peer_tag == row->tunnel.tag) {
            if (!has_addr)
                r->is_reached_by_server = false; /* the peer has moved to another address */
        } else if (has_id && has_addr) {
            r->expires_us = DI_MIN(r->expires_us, now_us + GRACE_US);
        } else if (has_id || has_addr) {
            r->expires_us = 0;
        }
    }
}

static void update_route_locked(const struct wire_peer_row *row, const struct addr *server,
                                int64_t rtt_us)
{
    struct route *r = find_or_add_locked(&row->addr, server);
    const bool is_reached = row->reachable == WIRE_REACHABLE_YES;

    if (r->peer_tag != row->tunnel.tag || r->is_reached_by_server != is_reached)
        r->direct_failed_at_us = 0;
    if (r->peer_tag != row->tunnel.tag)
        r->is_verified = false;
    r->peer_tag = row->tunnel.tag;
    r->dial_request = (struct dial_request){
        .server = *server, .rtt_us = rtt_us, .peer_id = row->peer_id, .port = row->addr.port};
    r->rtt_us = rtt_us + (row->tunnel.rtt_us != 0 ? row->tunnel.rtt_us : rtt_us);
    r->margin_us = row->tunnel.rtt_us != 0 ? MARGIN_US : UNKNOWN_RTT_US;
    r->is_reached_by_server = is_reached;
    r->update_seq = ++routes.update_count;
    r->expires_us = INT64_MAX;
}

static void record_loopback_port_locked(const struct wire_peer_row *row)
{
    uint8_t *byte = &routes.untagged_ports[row->addr.port / 8];
    const unsigned bit = 1U << row->addr.port % 8;

    if (row->reachable == WIRE_REACHABLE_YES && row->tunnel.tag == 0)
        *byte |= (uint8_t)bit;
    else
        *byte &= (uint8_t)~bit;
}

void net_route_record(const struct wire_peer_row *row, const struct addr *server, int64_t rtt_us)
{
    if (!row->is_active)
        return;
    (void)pthread_mutex_lock(&routes.lock);
    if (addr_is_loopback(&row->addr))
        record_loopback_port_locked(row);
    if (routes.count > 0)
        expire_outdated_locked(row, server, clock_mono_us());
    if (row->tunnel.tag != 0)
        update_route_locked(row, server, rtt_us);
    (void)pthread_mutex_unlock(&routes.lock);
}

bool net_route_assign_alias_port(struct wire_peer_row *row)
{
    struct route copy = {0};

    (void)pthread_mutex_lock(&routes.lock);
    for (const struct route *r = routes.at; r < routes.at + routes.count; r++)
        if (r->peer_tag == row->tunnel.tag && addr_equal(&r->addr, &row->addr))
            copy = *r;
    if (copy.peer_tag != 0) {
        copy.addr.port = row->addr.port = net_route_alias_port(copy.peer_tag);
        copy.is_tunnel = true;
        copy.is_reached_by_server =
            false; /* the port is only an alias, so no program listens on it */
        copy.update_seq = ++routes.update_count;
        *find_or_add_locked(&copy.addr, &copy.dial_request.server) = copy;
    }
    (void)pthread_mutex_unlock(&routes.lock);
    return copy.peer_tag != 0;
}

uint16_t net_route_alias_port(uint64_t random)
{
    return (uint16_t)(ALIAS_PORT_MIN + random % (UINT16_MAX - ALIAS_PORT_MIN));
}

void net_route_choose_peer(const struct wire_peer_row *row)
{
    (void)pthread_mutex_lock(&routes.lock);
    for (struct route *r = routes.at; r < routes.at + routes.count; r++)
        if (addr_equal(&r->addr, &row->addr))
            r->is_chosen = r->peer_tag == row->tunnel.tag;
        else if (r->peer_tag == row->tunnel.tag)
            r->is_chosen = false;
    (void)pthread_mutex_unlock(&routes.lock);
}

static bool is_preferred(const struct route *r, const struct route *other)
{
    if (r->is_chosen != other->is_chosen)
        return r->is_chosen;
    return r->update_seq > other->update_seq;
}

static struct route *find_locked(const struct addr *addr)
{
    struct route *best = NULL;

    for (struct route *r = routes.at; r < routes.at + routes.count; r++)
        if (addr_equal(&r->addr, addr) && clock_mono_us() < r->expires_us &&
            (best == NULL || is_preferred(r, best)))
            best = r;
    return best;
}

bool net_route_is_chosen(const struct wire_peer_row *row)
{
    (void)pthread_mutex_lock(&routes.lock);
    const struct route *r = find_locked(&row->addr);
    const bool is_chosen = r != NULL && r->is_chosen && r->peer_tag == row->tunnel.tag;
    (void)pthread_mutex_unlock(&routes.lock);
    return is_chosen;
}

struct addr net_route_chosen_addr(const struct addr *at)
{
    struct addr addr = *at;

    (void)pthread_mutex_lock(&routes.lock);
    const struct route *there = find_locked(at);
    for (const struct route *r = routes.at; there != NULL && r < routes.at + routes.count; r++)
        if (there->is_reached_by_server && r->peer_tag == there->peer_tag && r->is_chosen)
            addr = r->addr;
    (void)pthread_mutex_unlock(&routes.lock);
    return addr;
}

size_t route_table_get_routes(const struct addr *addr, struct route out[ROUTE_SERVERS_MAX])
{
    size_t count = 0;

    (void)pthread_mutex_lock(&routes.lock);
    const struct route *first = find_locked(addr);
    if (first != NULL)
        out[count++] = *first;
    for (const struct route *r = routes.at; first != NULL && r < routes.at + routes.count; r++)
        if (r != first && r->peer_tag == first->peer_tag && clock_mono_us() < r->expires_us &&
            count < ROUTE_SERVERS_MAX)
            out[count++] = *r;
    (void)pthread_mutex_unlock(&routes.lock);
    return count;
}

void route_table_addresses(const struct addr *addr, struct route_addresses *out)
{
    *out = (struct route_addresses){.addrs = {*addr}, .count = 1};
    (void)pthread_mutex_lock(&routes.lock);
    const struct route *first = find_locked(addr);
    for (const struct route *r = routes.at; first != NULL && r < routes.at + routes.count; r++) {
        if (r->peer_tag != first->peer_tag || !r->is_reached_by_server ||
            addr_is_among(out->addrs, out->count, &r->addr))
            continue;
        const int64_t now_us = clock_mono_us();
        if (now_us >= r->suspended_until_us && now_us < r->expires_us &&
            out->count < RACE_LANES_MAX)
            out->addrs[out->count++] = r->addr;
        out->peer_tag = r->peer_tag;
    }
    (void)pthread_mutex_unlock(&routes.lock);
}

void route_table_record_connect(const struct addr *addr, bool is_tunnel)
{
    (void)pthread_mutex_lock(&routes.lock);
    for (struct route *r = routes.at; r < routes.at + routes.count; r++) {
        if (!addr_equal(&r->addr, addr))
            continue;
        r->is_tunnel = is_tunnel;
        if (!is_tunnel)
            r->direct_opened_at_us = clock_mono_us();
        else if (clock_mono_us() < r->expires_us)
            r->expires_us = INT64_MAX;
    }
    (void)pthread_mutex_unlock(&routes.lock);
}

void route_table_record_direct_loss(const struct addr *addr, int64_t direct_lost_us)
{
    (void)pthread_mutex_lock(&routes.lock);
    for (struct route *r = routes.at; r < routes.at + routes.count; r++)
        if (addr_equal(&r->addr, addr))
            r->direct_failed_at_us = direct_lost_us;
    (void)pthread_mutex_unlock(&routes.lock);
}

void route_table_suspend_address(const struct addr *at, uint64_t tag)
{
    (void)pthread_mutex_lock(&routes.lock);
    for (struct route *r = routes.at; r < routes.at + routes.count; r++)
        if (r->peer_tag == tag && addr_equal(&r->addr, at))
            r->suspended_until_us = clock_mono_us() + SUSPEND_US;
    (void)pthread_mutex_unlock(&routes.lock);
}

bool net_route_has_tunnel(const struct addr *peer)
{
    (void)pthread_mutex_lock(&routes.lock);
    const bool has_route = find_locked(peer) != NULL;
    (void)pthread_mutex_unlock(&routes.lock);
    return has_route;
}

bool net_route_is_at_server(const struct addr *peer)
{
    bool is_there = false;

    (void)pthread_mutex_lock(&routes.lock);
    for (size_t i = 0; i < routes.count && !is_there; i++)
        is_there = addr_same_host(&routes.at[i].dial_request.server, peer);
    (void)pthread_mutex_unlock(&routes.lock);
    return is_there;
}

/* ---- identifying the peer at a loopback address ---------------------------------------------- */

void net_route_record_port_clash(uint64_t own_tag)
{
    (void)pthread_mutex_lock(&routes.lock);
    routes.displaced_tag = own_tag;
    (void)pthread_mutex_unlock(&routes.lock);
}

/* Is the peer listed under a synthetic loopback port, because another peer has its real one? */
static bool is_displaced(const struct route *r)
{
    return addr_is_loopback(&r->addr) && r->addr.port >= ALIAS_PORT_MIN && !r->is_reached_by_server;
}

static bool needs_probe_locked(const struct addr *addr)
{
    const struct route *listed = find_locked(addr);

    if (listed != NULL && listed->expires_us == INT64_MAX)
        return !listed->is_verified;
    /*
     * The server lists no tag for the peer at this address, so PROBE can only detect a wrong peer
     * by a tag that is known to belong to another address.
     */
    if ((routes.untagged_ports[addr->port / 8] >> addr->port % 8 & 1) == 0)
        return false;
    for (size_t i = 0; i < routes.count; i++)
        if (is_displaced(&routes.at[i]))
            return true;
    return routes.displaced_tag != 0;
}

bool route_table_needs_probe(const struct addr *addr)
{
    if (!addr_is_loopback(addr))
        return false;
    (void)pthread_mutex_lock(&routes.lock);
    const bool needs_probe = needs_probe_locked(addr);
    (void)pthread_mutex_unlock(&routes.lock);
    return needs_probe;
}

static bool confirm_peer_locked(const struct addr *addr, uint64_t tag)
{
    struct route *listed = find_locked(addr);
    /*
     * Does any server list this tag at `addr`? One server is enough, since the others may still
     * list the tag that the peer had before a restart.
     */
    bool has_this_addr = false;

    if (tag != 0 && tag == routes.displaced_tag)
        return false;
    for (const struct route *r = routes.at; r < routes.at + routes.count; r++) {
        if (r->peer_tag != tag)
            continue;
        if (addr_equal(&r->addr, addr))
            has_this_addr = true;
        else if (is_displaced(r) && (listed == NULL || listed->peer_tag != tag))
            return false;
    }
    if (listed == NULL)
        return true;
    listed->is_verified = has_this_addr;
    return has_this_addr;
}

bool route_table_confirm_peer(const struct addr *addr, uint64_t tag)
{
    (void)pthread_mutex_lock(&routes.lock);
    const bool is_listed_peer = confirm_peer_locked(addr, tag);
    (void)pthread_mutex_unlock(&routes.lock);
    return is_listed_peer;
}
