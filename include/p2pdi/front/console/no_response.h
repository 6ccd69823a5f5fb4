/* Reports servers and peers that did not respond, so a result may be incomplete. Any thread. */
#ifndef P2PDI_CONSOLE_NO_RESPONSE_H
#define P2PDI_CONSOLE_NO_RESPONSE_H

#include "p2pdi/front/console/events.h"

#define NO_RESPONSE_SERVER_HANGS "a registration server accepts connections but does not respond"

/*
 * With --json, prints the `unheard` event for a host that did not respond. `role` is "peer" or
 * "server".
 */
void no_response_print_event(struct events *e, const char *role, const char *name);
/* Warns that a server did not respond, even with -q. With --json, also prints the event. */
void no_response_warn_server(struct events *e, const char *name, enum di_err why);
/*
 * Warns about each server that has not sent a peer list. Returns true if any of them accepts
 * connections but does not respond.
 */
bool no_response_warn_servers(struct events *e, struct peer *peer);

#endif
