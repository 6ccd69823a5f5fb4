/* Connects to a peer directly or through a tunnel, whichever opens first. Any thread. */
#ifndef P2PDI_NET_ROUTE_IMPL_H
#define P2PDI_NET_ROUTE_IMPL_H

#include "p2pdi/common/net/route.h"
#include "p2pdi/common/net/stream.h"

/* The peer to connect to. */
struct route_target {
    struct addr name;
    /*
     * Another program has answered at the address `name`, so only the peer's other addresses and
     * tunnels are tried.
     */
    bool has_stranger;
};

struct connected {
    int fd;
    int64_t took_us; /* how long connecting took; for a tunnel, the tunnel's round trip */
    bool is_tunnel;
    /* For a tunnel: when a direct connection to the peer was last tried without success. */
    int64_t direct_lost_us;
    struct addr at; /* the address that has accepted a direct connection */
    /* Another program may have accepted. Send PROBE and call route_judge_probe before any use. */
    bool needs_probe;
    uint64_t tag; /* the peer's identifier, which PROBE must return at an alternative address */
};

/*
 * Connects like connect_one, but also tries the further addresses at which servers have reached the
 * peer. If the peer allows tunnels, and the direct way fails or is late, it asks the peer's servers for
 * a tunnel, and notes that round trip in d. DI_NO_TUNNEL: the servers have no tunnel left.
 */
enum di_err route_connect(const struct route_target *to, int64_t deadline_us,
                          const struct net_waker *cancel, struct rtt *d, struct connected *out)
    DI_MUST_CHECK;
/* Connects like route_connect, but never through a tunnel. */
enum di_err route_connect_directly(const struct route_target *to, int64_t deadline_us,
                                   const struct net_waker *cancel, struct connected *out)
    DI_MUST_CHECK;
/* Has a direct connection to the peer opened after that time? Does not wait. */
bool route_is_direct_since(const struct addr *name, int64_t since_us);
/*
 * Has the wanted peer answered PROBE on this connection? tag is NULL if no answer came. After false,
 * the next connection to the target leaves that address out.
 */
bool route_judge_probe(struct route_target *to, const struct connected *c, const uint64_t *tag);

#endif
