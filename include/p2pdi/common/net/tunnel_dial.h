/*
 * Opens one end of a tunnel step by step, without waiting: connects to the server, shows the key, sends
 * TUNNEL, and reads the answer. One thread at a time.
 */
#ifndef P2PDI_NET_TUNNEL_DIAL_H
#define P2PDI_NET_TUNNEL_DIAL_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/net/link.h"

#include <poll.h>

struct dial_request {
    struct addr server;
    int64_t rtt_us; /* to the server */
    uint32_t peer;  /* with its listed port; 0: the cookie picks a tunnel up */
    uint16_t port;
    uint64_t cookie;
};

/* All zero is fine. It must not move until it is over. */
struct dial {
    enum { DIAL_OVER, DIAL_CONNECTS, DIAL_SHAKES, DIAL_READS } state;
    struct dial_request to;
    struct net_link link;
    short events;
    size_t key; /* of net_keys_to_try */
    int64_t began_us;
    int64_t again_us;   /* call dial_step then, even without an event */
    int64_t connect_us; /* how long the server took to accept; 0: it has not */
    char answer[256];
    size_t len;

    /* Once it is over. With DI_OK, link.fd belongs to the caller. DI_NO_TUNNEL: a limit is reached. */
    enum di_err err;
    struct addr other; /* the other end, as the server sees it */
};

void dial_begin(struct dial *d, const struct dial_request *to);
/* Says what to wait for; fd is -1 if it is over. */
struct pollfd dial_pollfd(const struct dial *d);
/* is_ready: that has happened. */
void dial_step(struct dial *d, bool is_ready);
/* Does nothing if it is over. */
void dial_cancel(struct dial *d);

#endif
