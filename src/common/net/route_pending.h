/* Keeps direct connection attempts running after a tunnel has opened first. Any thread. */
#ifndef P2PDI_NET_ROUTE_PENDING_H
#define P2PDI_NET_ROUTE_PENDING_H

#include "route_table.h"

/*
 * Takes ownership of `race`, the unfinished direct attempts to the peer at `addr`, and keeps it
 * running. Closes the race instead if that peer already has one, or if the table is full.
 */
void route_pending_add(const struct addr *addr, struct race *race,
                       const struct route_addresses *addresses);
/* Updates the routing table if a background attempt has connected to the peer. Does not wait. */
void route_pending_poll(const struct addr *addr);
/*
 * Works like route_pending_poll. If the attempt has connected, also moves it to *race and
 * *addresses, and returns true.
 */
bool route_pending_take(const struct addr *addr, struct race *race,
                        struct route_addresses *addresses);

#endif
