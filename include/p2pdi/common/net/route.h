/*
 * Through which servers this process can reach peers (PROTOCOL.md, "Tunnels"). Whoever reads a list of
 * peers notes its rows here, and from then on net_stream_open also tries a tunnel. Any thread.
 */
#ifndef P2PDI_NET_ROUTE_H
#define P2PDI_NET_ROUTE_H

#include "p2pdi/common/base/addr.h"

struct wire_peer_row;

/*
 * Replaces a loopback address in the row if the server is on another machine. Such a peer runs beside
 * that server (PROTOCOL.md, "Older programs"). Call it before the row is noted.
 */
void net_route_place(struct wire_peer_row *row, const struct addr *server);
/* That server, which is so far away, has listed the row. */
void net_route_note(const struct wire_peer_row *row, const struct addr *server, int64_t rtt_us);
/* Notes that a server lists another peer at this process's loopback port, as behind `ssh -L`. */
void net_route_note_displaced(uint64_t own_tag);
/* If servers list different peers at the address of this row, that address means this one. */
void net_route_choose(const struct wire_peer_row *row);
/* Is this row's peer the one that was last chosen for its address? Noting a row does not change that. */
bool net_route_is_chosen(const struct wire_peer_row *row);
/* Returns the address that was chosen for the peer which a server has reached there; else that one. */
struct addr net_route_chosen_name(const struct addr *at);
/* Gives another peer there a port that only this process knows. false: no tunnel leads to it. */
bool net_route_alias(struct wire_peer_row *row);
/* Returns a port that only serves as a name. */
uint16_t net_route_alias_port(uint64_t random);

/* Is that peer on another machine, and not known to give through tunnels? */
bool net_route_lacks_tunnel(const struct addr *peer);
/* Does a server offer a tunnel to the peer? */
bool net_route_has_tunnel(const struct addr *peer);
/* Was the last connection to that peer a tunnel? */
bool net_route_is_tunnel(const struct addr *peer);
/* Does that peer run on the machine of a server that makes tunnels? */
bool net_route_is_at_server(const struct addr *peer);
/* Has a server lately had no tunnel left? Then none should stay open while it is idle. */
bool net_tunnels_are_scarce(void);

#endif
