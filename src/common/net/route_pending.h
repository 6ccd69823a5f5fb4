/* Keeps direct connection attempts running after a tunnel has opened first. Any thread. */
#ifndef P2PDI_NET_ROUTE_PENDING_H
#define P2PDI_NET_ROUTE_PENDING_H

#include "route_table.h"

/*
 * Takes over `race`, the unfinished direct connection attempts to the peer `name`, and keeps it
 * running. Closes the race instead if one is kept for that peer already, or if too many are kept.
 */
void route_pending_keep(const struct addr *name, struct race *race,
                        const struct route_addresses *addresses);
/* Updates the routing table if a background attempt has connected to the peer. Does not wait. */
void route_pending_look(const struct addr *name);
/*
 * Works like route_pending_look. If the attempt has connected, also moves it to *race and
 * *addresses, and returns true.
 */
bool route_pending_take(const struct addr *name, struct race *race,
                        struct route_addresses *addresses);

#endif
