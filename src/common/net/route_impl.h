/* Connects to a peer by the best way. Any thread. */
#ifndef P2PDI_NET_ROUTE_IMPL_H
#define P2PDI_NET_ROUTE_IMPL_H

#include "p2pdi/common/net/route.h"
#include "p2pdi/common/net/stream.h"

struct connected {
    int fd;
    int64_t took_us; /* as of connect_one; of a tunnel its round trip */
    bool is_tunnel;
    int64_t
        direct_lost_us; /* for a tunnel: when the direct way to the peer was last tried in vain */
    struct addr at;     /* where the direct way has led */
    uint64_t tag; /* not 0: at is a further address, which counts only if PROBE returns this */
};

/*
 * As connect_one. It also tries the peer's further addresses, at which other servers have reached it.
 * If that peer gives through tunnels and the direct way fails or is late, it also asks its servers for
 * one, and notes their distance in d. Then DI_NO_TUNNEL is a further error.
 */
enum di_err route_connect(const struct addr *to, int64_t deadline_us,
                          const struct net_waker *cancel, struct rtt *d, struct connected *out)
    DI_MUST_CHECK;
/* The same without tunnels. */
enum di_err route_connect_directly(const struct addr *to, int64_t deadline_us,
                                   const struct net_waker *cancel, struct connected *out)
    DI_MUST_CHECK;
/* Notes whether the peer has answered at a further address. If not, that address rests for a minute. */
void route_note_probe(const struct addr *to, const struct connected *c, bool has_answered);

#endif
