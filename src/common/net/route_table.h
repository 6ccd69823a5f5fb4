/* Gives the code that connects to peers access to the routing table. Any thread. */
#ifndef P2PDI_NET_ROUTE_TABLE_H
#define P2PDI_NET_ROUTE_TABLE_H

#include "p2pdi/common/net/connect.h"
#include "p2pdi/common/net/route.h"
#include "p2pdi/common/net/tunnel_dial.h"

#define ROUTE_SERVERS_MAX 4 /* one connection asks at most this many servers for a tunnel */

/* What one server has listed about one peer that allows tunnels. */
struct route {
    struct addr name;            /* the address that callers use for the peer */
    uint64_t tag;                /* identifies the peer's process at all of its servers */
    struct dial_request request; /* asks the server for a tunnel to the peer */
    int64_t rtt_us;              /* round trip through the tunnel; a direct one is hardly longer */
    int64_t margin_us;           /* timeouts add this margin to the round trip */
    uint64_t noted;              /* sequence number of the route's last update */
    int64_t ends_us; /* when the route expires; INT64_MAX while the server offers the tunnel */
    /*
     * After PROBE has failed at the address `name`, connections to the peer's other addresses do
     * not also try `name` until this time.
     */
    int64_t rests_until_us;
    /*
     * When a tunnel last opened before a direct connection did. 0: the next attempt tries a direct
     * connection at once.
     */
    int64_t direct_lost_us;
    int64_t direct_opened_us; /* when a direct connection last opened; 0: never */
    bool is_reached;          /* the server could connect to the peer at the address `name` */
    bool is_proven; /* PROBE has shown that this peer answers at the loopback address `name` */
    bool is_chosen; /* among several peers at one address, net_route_choose has picked this peer */
    bool is_tunnel; /* the last connection to the peer went through a tunnel */
};

/* The addresses at which a peer may accept a direct connection. */
struct route_addresses {
    /*
     * at[0] is the address that the caller has asked to connect to. The rest are other addresses at
     * which servers have reached the same peer.
     */
    struct addr at[RACE_LANES_MAX];
    size_t count;
    uint64_t tag; /* identifies the peer's process; set if there are several addresses */
};

/*
 * Copies the routes to a peer, also those that have another address for the peer. Returns their
 * number.
 */
size_t route_table_copy(const struct addr *name, struct route out[ROUTE_SERVERS_MAX]);
/*
 * Lists the address `name`, and each further address at which a server has reached the same peer.
 */
void route_table_addresses(const struct addr *name, struct route_addresses *out);
/* Notes whether a new connection to the peer is a tunnel or direct. */
void route_table_note_way(const struct addr *name, bool is_tunnel);
/*
 * Notes when a tunnel to the peer opened before a direct connection did. With 0, the next attempt
 * tries a direct connection at once.
 */
void route_table_note_loss(const struct addr *name, int64_t direct_lost_us);
/* For a minute, stops trying `at` as an alternative address of the peer with this tag. */
void route_table_rest(const struct addr *at, uint64_t tag);
/*
 * Could another peer of this machine answer at this loopback address, in place of the peer that a
 * server lists there?
 */
bool route_table_doubts(const struct addr *name);
/*
 * Is the peer that has answered PROBE with this tag the one that servers list at the address
 * `name`?
 */
bool route_table_confirm(const struct addr *name, uint64_t tag);

#endif
