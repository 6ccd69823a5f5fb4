/* The routing table's interface to the code that connects to peers. Any thread. */
#ifndef P2PDI_NET_ROUTE_TABLE_H
#define P2PDI_NET_ROUTE_TABLE_H

#include "p2pdi/common/net/connect.h"
#include "p2pdi/common/net/route.h"
#include "p2pdi/common/net/tunnel_dial.h"

#define ROUTE_SERVERS_MAX 4 /* one connection asks at most this many servers for a tunnel */

/* A tunnel route to one peer through one server, built from that server's peer list. */
struct route {
    struct addr addr;                 /* the address that callers use for the peer */
    uint64_t peer_tag;                /* identifies the peer's process at all of its servers */
    struct dial_request dial_request; /* asks the server for a tunnel to the peer */
    int64_t rtt_us;                   /* RTT via the tunnel; the direct RTT is not much longer */
    int64_t margin_us;                /* added to rtt_us when computing timeouts */
    uint64_t update_seq;              /* sequence number of the route's last update */
    int64_t expires_us; /* when the route expires; INT64_MAX while the server offers the tunnel */
    /*
     * After PROBE has failed at `addr`, connections to the peer's other addresses skip `addr` until
     * this time.
     */
    int64_t suspended_until_us;
    /*
     * When a tunnel last opened before a direct connection did. 0: the next attempt tries a direct
     * connection at once.
     */
    int64_t direct_failed_at_us;
    int64_t direct_opened_at_us; /* when a direct connection last opened; 0: never */
    bool is_reached_by_server;   /* the server could connect to the peer at `addr` */
    bool is_verified;            /* PROBE has confirmed this peer at the loopback address `addr` */
    bool is_chosen;              /* net_route_choose_peer picked this peer among those at `addr` */
    bool is_tunnel;              /* the last connection to the peer went through a tunnel */
};

/* The addresses at which a peer may accept a direct connection. */
struct route_addresses {
    /*
     * addrs[0] is the address that the caller asked for. The rest are other addresses at which
     * servers have reached the same peer.
     */
    struct addr addrs[RACE_LANES_MAX];
    size_t count;
    uint64_t peer_tag; /* identifies the peer's process; set if there are several addresses */
};

/*
 * Copies the routes to a peer, including those that list it under another address. Returns the
 * count.
 */
size_t route_table_get_routes(const struct addr *addr, struct route out[ROUTE_SERVERS_MAX]);
/* Lists `addr`, and every other address at which a server has reached the same peer. */
void route_table_addresses(const struct addr *addr, struct route_addresses *out);
/* Records whether a new connection to the peer is a tunnel or direct. */
void route_table_record_connect(const struct addr *addr, bool is_tunnel);
/*
 * Records when a tunnel to the peer beat a direct connection. With 0, the next attempt tries a
 * direct connection immediately.
 */
void route_table_record_direct_loss(const struct addr *addr, int64_t direct_lost_us);
/* For a minute, stops trying `at` as an alternative address of the peer with this tag. */
void route_table_suspend_address(const struct addr *at, uint64_t tag);
/*
 * Could another local peer be listening at this loopback address, instead of the one that a server
 * lists there?
 */
bool route_table_needs_probe(const struct addr *addr);
/* Is the peer that responded to PROBE with this tag the one that servers list at `addr`? */
bool route_table_confirm_peer(const struct addr *addr, uint64_t tag);

#endif
