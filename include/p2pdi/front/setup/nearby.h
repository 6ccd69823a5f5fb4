/* Finds a registration server in this network if the user named none. Main thread. */
#ifndef P2PDI_SETUP_NEARBY_H
#define P2PDI_SETUP_NEARBY_H

#include "p2pdi/front/console/events.h"
#include "p2pdi/front/setup/where.h"

/*
 * Looks for a server if w says so and none runs on this machine, once. Asks the user whether documents or
 * words may go there, unless that is wanted anyway. Then it decides anew.
 */
void nearby_server(struct where *w, struct events *e);
/* Is no server named or found, and does none run on this machine? */
bool nearby_is_alone(const struct where *w);

#endif
