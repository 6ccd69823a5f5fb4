/* Gives the code that connects to peers access to the routing table. Any thread. */
#ifndef P2PDI_NET_ROUTE_TABLE_H
#define P2PDI_NET_ROUTE_TABLE_H

#include "p2pdi/common/net/connect.h"
#include "p2pdi/common/net/route.h"
#include "p2pdi/common/net/tunnel_dial.h"

#define ROUTE_SERVERS_MAX 4 /* one connection asks at most this many servers for a tunnel */

/* What one server has listed about one peer that allows tunnels. */
struct route {
    struct addr name;            /* the address by which callers name the peer */
    uint64_t tag;                /* identifies the peer's process at all of its servers */
    struct dial_request request; /* asks the server for a tunnel to the peer */
    int64_t rtt_us;    /* round trip through the tunnel; the direct way is hardly longer */
    int64_t margin_us; /* timeouts add this margin to the round trip */
    uint64_t noted;    /* sequence number of the route's last update */
    int64_t ends_us;   /* when the route expires; INT64_MAX while the server lists the tag */
    /* After a failed PROBE, the name is not tried as a further address of the peer until this time. */
    int64_t rests_until_us;
    /* When the direct way last lost against a tunnel. 0: the next connection tries the direct way. */
    int64_t direct_lost_us;
    bool is_reached; /* the server could connect to the peer at this name */
    bool is_proven;  /* PROBE has shown that the peer itself answers at this loopback name */
    bool is_chosen;  /* among several peers with this name, net_route_choose has picked this peer */
    bool is_tunnel;  /* the last connection to this name went through a tunnel */
};

/* The addresses at which a peer may accept a direct connection. */
struct route_addresses {
    struct addr at[RACE_LANES_MAX]; /* the caller's name for the peer comes first */
    size_t count;
    uint64_t tag; /* the peer's tag, if there are further addresses */
};

/* Copies the routes to a peer, also those that have another name for the peer. Returns their number. */
size_t route_table_copy(const struct addr *name, struct route out[ROUTE_SERVERS_MAX]);
/* Lists the name, and each further address at which a server has reached the same peer. */
void route_table_addresses(const struct addr *name, struct route_addresses *out);
/* Notes whether a new connection to the peer is a tunnel or direct. */
void route_table_note_way(const struct addr *name, bool is_tunnel);
/* Notes when the direct way to the peer lost against a tunnel. 0 lets the next connection try it. */
void route_table_note_loss(const struct addr *name, int64_t direct_lost_us);
/* Leaves a further address of the peer with this tag out for a minute. */
void route_table_rest(const struct addr *at, uint64_t tag);
/* May a peer of this machine answer at this loopback name, in place of the listed peer? */
bool route_table_doubts(const struct addr *name);
/* Is the peer that has answered PROBE with this tag the one that servers list at this name? */
bool route_table_confirm(const struct addr *name, uint64_t tag);

#endif
