/* Discovers a registration server on the local network if the user specified none. Main thread. */
#ifndef P2PDI_SETUP_NEARBY_SERVER_H
#define P2PDI_SETUP_NEARBY_SERVER_H

#include "p2pdi/front/console/events.h"
#include "p2pdi/front/setup/cmd_context.h"

/*
 * Searches the local network for a server, at most once, if w allows it and no server runs on this
 * machine. Asks the user whether that server and its peers may be used, unless already approved.
 * Then updates w.
 */
void nearby_server_discover(struct cmd_context *w, struct events *e);
/* Is there no server at all: none configured, none discovered, and none running on this machine? */
bool nearby_is_standalone(const struct cmd_context *w);

#endif
