/*
 * Non-blocking state machine that opens one end of a tunnel. A dial connects to the registration
 * server, does the TLS handshake if there is a key, sends TUNNEL, and reads the response. One
 * thread at a time.
 */
#ifndef P2PDI_NET_TUNNEL_DIAL_H
#define P2PDI_NET_TUNNEL_DIAL_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/net/link.h"

#include <poll.h>

struct dial_request {
    struct addr server;
    int64_t rtt_us; /* the round-trip time to the server */
    /*
     * The id of the peer to reach. 0 if this peer is accepting a client's tunnel, in which case
     * `cookie` identifies it.
     */
    uint32_t peer_id;
    uint16_t port; /* the port that the server lists for the peer to reach */
    uint64_t cookie;
};

/*
 * One attempt to open a tunnel. A zeroed struct is in the state DIAL_OVER. In any other state, the
 * struct must not move in memory.
 */
struct dial {
    enum { DIAL_OVER, DIAL_CONNECTING, DIAL_HANDSHAKING, DIAL_READING } state;
    struct dial_request request;
    struct net_link link;
    short poll_events;
    size_t key_index; /* the index of the key in use, in the order of net_keys_to_try */
    int64_t started_at_us;
    int64_t next_step_us;        /* when to call dial_step even if the socket has no event */
    int64_t connect_duration_us; /* how long connecting to the server took; 0 until connected */
    char response[256];
    size_t response_len;

    /*
     * The result, in the state DIAL_OVER. With DI_OK, link.fd belongs to the caller. DI_NO_TUNNEL
     * means that the server has reached a limit.
     */
    enum di_err err;
    struct addr remote_addr; /* the address of the tunnel's other end, as the server sees it */
};

void dial_begin(struct dial *d, const struct dial_request *to);
/* Returns what to poll for before the next dial_step. Its fd is -1 if d has ended. */
struct pollfd dial_pollfd(const struct dial *d);
/* Advances the state machine. is_ready: the event from dial_pollfd has occurred. */
void dial_step(struct dial *d, bool is_ready);
/* Aborts the attempt with DI_CANCELLED. Does nothing if it has already ended. */
void dial_cancel(struct dial *d);

#endif
