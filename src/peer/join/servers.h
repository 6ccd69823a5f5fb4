/* Which registration servers the user named, and which addresses each of them has. */
#ifndef P2PDI_JOIN_SERVERS_H
#define P2PDI_JOIN_SERVERS_H

#include "p2pdi/peer/env/env.h"

#define SERVER_HOST_SIZE 256

struct server {
    char host[SERVER_HOST_SIZE]; /* its name, to be looked up again; empty: it has only a number */
    uint16_t port;
    unsigned place;                /* of its cookie (state/state.h) */
    struct addr addr[PEER_RS_MAX]; /* in the order in which to try them */
    size_t count;                  /* 0: its name has not resolved */
};

/*
 * Finds out which of cfg's addresses belong together, in the user's order. A server that he named
 * twice counts once. Returns how many there are, at least 1. May wait for name servers if there are
 * several names: only at the start.
 */
size_t servers_list(const struct peer_config *cfg, struct server out[PEER_RS_MAX]);

#endif
