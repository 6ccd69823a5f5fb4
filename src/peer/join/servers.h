/* Lists the registration servers that the user has named, each with its addresses. */
#ifndef P2PDI_JOIN_SERVERS_H
#define P2PDI_JOIN_SERVERS_H

#include "p2pdi/peer/env/env.h"

#define SERVER_HOST_SIZE 256

struct rs_endpoint {
    char host[SERVER_HOST_SIZE]; /* host name to resolve; empty if the user gave an IP address */
    uint16_t port;
    /* The slot in which our cookie for this server is stored (state/state.h). */
    unsigned cookie_slot;
    struct addr addrs[PEER_RS_MAX]; /* in the order in which to try them */
    size_t addr_count;              /* number of addresses; 0 if the host name has not resolved */
};

/*
 * Groups the configured addresses by server, in the user's order. A server that is named twice
 * counts once. Returns the number of servers, which is at least 1. With several names this may
 * block on DNS, so call it only at startup.
 */
size_t servers_from_config(const struct peer_config *cfg, struct rs_endpoint out[PEER_RS_MAX]);

#endif
