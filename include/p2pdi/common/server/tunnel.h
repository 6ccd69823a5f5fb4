/*
 * A tunnel is a connection to a peer that passes through its registration server (PROTOCOL.md,
 * "Tunnels"). These calls are for that peer and that server; route.h has the side that asks.
 */
#ifndef P2PDI_SERVER_TUNNEL_H
#define P2PDI_SERVER_TUNNEL_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/net/stream.h"

#define NET_PICK_UP_US INT64_C(5000000) /* an asker waits so long at the server */

struct net_conn;
struct net_server;

/* ---- the peer -------------------------------------------------------------------------------- */

/* Any thread. At first tunnels are forbidden. Forbidding closes those that are open. */
void net_server_allow_tunnels(struct net_server *s, bool allows);
/* Any thread, until the server stops. Has another thread pick up one tunnel, which s then serves. */
void net_server_pick_up(struct net_server *s, const struct addr *rs, int64_t rtt_us,
                        uint64_t cookie);
bool net_conn_is_tunnel(const struct net_conn *c);

/* ---- the registration server ----------------------------------------------------------------- */

/* How many tunnels it can have, by its limit of descriptors. */
size_t net_tunnels_max(void);
/* Called by serve(), in place of an answer. Returns the socket, without TLS and with small buffers. */
int net_tunnel_take(struct net_conn *c, bool is_asker);
/* Called by serve(). This connection does not count in the limit for its address. */
void net_conn_exempt(struct net_conn *c);
/* Takes the byte of net_stream_expect_rings from a tether, if it has come. */
bool net_tunnel_is_ready(int fd);
void net_tunnel_close(int fd);

enum net_copy { NET_COPY_MORE, NET_COPY_WANTS_INPUT, NET_COPY_WANTS_ROOM, NET_COPY_OVER };
/* Moves at most max bytes without waiting, and adds them to *moved. Passes the end of `from` on. */
enum net_copy net_tunnel_copy(int from, int to, size_t max, size_t *moved);

#endif
