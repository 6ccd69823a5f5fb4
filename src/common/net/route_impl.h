/* Connects to a peer directly or through a tunnel, whichever opens first. Any thread. */
#ifndef P2PDI_NET_ROUTE_IMPL_H
#define P2PDI_NET_ROUTE_IMPL_H

#include "p2pdi/common/net/route.h"
#include "p2pdi/common/net/stream.h"

/* The peer to connect to. */
struct route_target {
    struct addr addr;
    /*
     * Another program responded at `addr`, so only the peer's other addresses and tunnels are
     * tried.
     */
    bool has_wrong_peer;
};

struct route_conn {
    int fd;
    int64_t connect_duration_us; /* time taken to connect; for a tunnel, its round-trip time */
    bool is_tunnel;
    /* For a tunnel: when a direct connection to the peer was last tried without success. */
    int64_t direct_failed_at_us;
    struct addr remote; /* the address at which a direct connection succeeded */
    /* Another program may have accepted: send PROBE and call route_check_probe before use. */
    bool needs_probe;
    uint64_t
        peer_tag; /* the peer's identifier, which PROBE must return at an alternative address */
};

/*
 * Connects like connect_one, but also tries the other addresses at which servers have reached the
 * peer. If the peer allows tunnels, and the direct attempt fails or is slow, it asks the peer's
 * servers for a tunnel, and records that round-trip time in `rtt`. DI_NO_TUNNEL: the servers have
 * no free tunnel.
 */
enum di_err route_connect(const struct route_target *to, int64_t deadline_us,
                          const struct net_waker *cancel, struct rtt *rtt, struct route_conn *out);
/* Connects like route_connect, but never through a tunnel. */
enum di_err route_connect_directly(const struct route_target *to, int64_t deadline_us,
                                   const struct net_waker *cancel, struct route_conn *out);
/* Has a direct connection to the peer opened since since_us? Does not block. */
bool route_is_direct_since(const struct addr *addr, int64_t since_us);
/*
 * Did the intended peer respond to PROBE on this connection? tag is NULL if there was no response.
 * After a false result, the next connection to the target skips that address.
 */
bool route_check_probe(struct route_target *to, const struct route_conn *c, const uint64_t *tag);

#endif
