/*
 * The server side of tunnels. A tunnel is a connection to a peer that its registration server
 * relays (PROTOCOL.md, "Tunnels"). These calls are for that peer and that server. See net/route.h
 * for the client that wants to reach the peer.
 */
#ifndef P2PDI_SERVER_TUNNEL_H
#define P2PDI_SERVER_TUNNEL_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/net/stream.h"

/* How long a client waits at the registration server for the peer to open its end of a tunnel. */
#define SERVER_PICK_UP_US INT64_C(5000000)

struct server_conn;
struct server;

/* ---- the peer -------------------------------------------------------------------------------- */

/*
 * Allows or forbids tunnels to s; a new server forbids them. Forbidding closes the open tunnels.
 * Any thread.
 */
void server_allow_tunnels(struct server *s, bool allows);
/*
 * Opens the peer's end of one tunnel: a background thread connects to the registration server rs,
 * and s then serves that connection. Any thread may call this until s stops.
 */
void server_connect_tunnel(struct server *s, const struct addr *rs, int64_t rtt_us,
                           uint64_t cookie);
bool server_conn_is_tunnel(const struct server_conn *c);

/* ---- the registration server ----------------------------------------------------------------- */

/* Returns how many tunnels the descriptor limit lets a registration server relay at a time. */
size_t server_tunnels_max(void);
/*
 * Detaches c's socket from the server to become one end of a tunnel. Returns the socket, without
 * TLS and with small buffers. is_client is true for the client's end, and false for the peer's.
 * serve() calls this instead of responding.
 */
int server_tunnel_detach(struct server_conn *c, bool is_client);
/* Exempts c from the limit on how often one address may connect. Only serve() may call this. */
void server_conn_exempt_from_quota(struct server_conn *c);
/*
 * Has the peer sent the LF that signals it is ready for tunnels (net_stream_expect_tunnel_signals)? Consumes
 * that byte from fd, the peer's tether.
 */
bool server_tunnel_consume_ready_signal(int fd);
void server_tunnel_close(int fd);

enum server_copy_status {
    SERVER_COPY_MORE,
    SERVER_COPY_WANTS_READ,
    SERVER_COPY_WANTS_WRITE,
    SERVER_COPY_DONE
};
/*
 * Copies at most max bytes between two sockets without blocking, and adds the count to *moved. At
 * EOF on `from`, shuts down the sending side of `to`.
 */
enum server_copy_status server_tunnel_copy(int from, int to, size_t max, size_t *moved);

#endif
