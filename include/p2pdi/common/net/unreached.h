/* Diagnoses why a listed peer cannot be reached, for all commands and dashboards. Any thread. */
#ifndef P2PDI_NET_UNREACHED_H
#define P2PDI_NET_UNREACHED_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/common/wire/rows.h"

/* The likeliest reason why a peer cannot be reached. */
enum unreached_cause {
    UNREACHED_UNKNOWN,      /* no sign of a network fault or that the peer exited */
    UNREACHED_EXITED,       /* the peer has exited without sending LEAVE */
    UNREACHED_STRANGER,     /* another peer responds at its address */
    UNREACHED_TUNNEL_LIMIT, /* the server has reached its tunnel limit */
    UNREACHED_BEHIND_NAT,   /* NAT or a firewall blocks even the server's connections */
    UNREACHED_ISOLATED,     /* the server reaches the peer, but this machine does not */
    /* The peer is on the server's machine, where only the server's port is open. */
    UNREACHED_AT_SERVER,
    UNREACHED_CAUSES
};

struct unreached_diagnosis {
    enum unreached_cause cause;
    bool needs_tunnel; /* running the peer with --tunnel would help */
};

/*
 * Diagnoses why a request to this row's peer failed with err. DI_CANCELLED counts as a timeout. The
 * row must have been through net_route_locate_peer, unless no server currently lists the peer.
 */
struct unreached_diagnosis unreached_diagnose(const struct wire_peer_row *row, enum di_err err);

#endif
