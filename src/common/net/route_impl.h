/* Connects to a peer by the best way. Any thread. */
#ifndef P2PDI_NET_ROUTE_IMPL_H
#define P2PDI_NET_ROUTE_IMPL_H

#include "p2pdi/common/net/route.h"
#include "p2pdi/common/net/stream.h"

struct connected {
    int fd;
    int64_t took_us; /* as of connect_one; of a tunnel its round trip */
    bool is_tunnel;
};

/*
 * As connect_one. If that peer gives through tunnels and the direct way fails or is late, it also asks
 * its servers for one, and notes their distance in d. Then DI_NO_TUNNEL is a further error.
 */
enum di_err route_connect(const struct addr *to, int64_t deadline_us,
                          const struct net_waker *cancel, struct rtt *d, struct connected *out)
    DI_MUST_CHECK;

#endif
