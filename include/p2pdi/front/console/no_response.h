/* Names the machines whose answers are missing from a result. Any thread. */
#ifndef P2PDI_CONSOLE_NO_RESPONSE_H
#define P2PDI_CONSOLE_NO_RESPONSE_H

#include "p2pdi/front/console/events.h"

#define NO_RESPONSE_SERVER_HANGS "a registration server accepts connections but does not respond"

/*
 * Prints the JSON event `unheard` for a machine that did not answer, if --json is set. role is
 * "peer" or "server".
 */
void no_response_print_event(struct events *e, const char *role, const char *name);
/* Warns that a server did not answer, also with -q. With --json it prints the event, too. */
void no_response_warn_server(struct events *e, const char *name, enum di_err why);
/*
 * Warns of each server that has sent no list of peers. Returns whether one of them accepts
 * connections but does not answer.
 */
bool no_response_warn_servers(struct events *e, struct peer *peer);

#endif
