/* Lets direct attempts go on that have lost the race against a tunnel. Any thread. */
#ifndef P2PDI_NET_ROUTE_PENDING_H
#define P2PDI_NET_ROUTE_PENDING_H

#include "route_table.h"

/*
 * Takes the race to these addresses of the peer `name`. Ends the race if that peer has a pending
 * attempt already, or if too many peers have one.
 */
void route_pending_keep(const struct addr *name, struct race *race,
                        const struct route_addresses *addresses);
/* Tells the routing table if the peer's pending attempt has connected. Does not wait. */
void route_pending_look(const struct addr *name);
/* Looks likewise. If the attempt has connected, returns true and gives its race to the caller. */
bool route_pending_take(const struct addr *name, struct race *race,
                        struct route_addresses *addresses);

#endif
