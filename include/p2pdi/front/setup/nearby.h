/* Finds a registration server in this network if the user named none. Main thread. */
#ifndef P2PDI_SETUP_NEARBY_H
#define P2PDI_SETUP_NEARBY_H

#include "p2pdi/front/console/events.h"
#include "p2pdi/front/setup/cmd_context.h"

/*
 * Searches the local network for a server, once, if w allows it and none runs on this machine. Asks
 * whether documents or search words may go there, unless the user has agreed beforehand. Then
 * updates w.
 */
void nearby_server(struct cmd_context *w, struct events *e);
/* Is no server named or found, and does none run on this machine? */
bool nearby_is_alone(const struct cmd_context *w);

#endif
