/* Names the machines whose answers are missing from a result. Any thread. */
#ifndef P2PDI_CONSOLE_UNHEARD_H
#define P2PDI_CONSOLE_UNHEARD_H

#include "p2pdi/front/console/events.h"

#define UNHEARD_SERVER_HANGS "a registration server accepts connections, but does not answer"

/* Prints nothing without --json. role: "peer" or "server". */
void unheard_print_event(struct events *e, const char *role, const char *name);
/* Warns, also with -q, and prints the event for --json. */
void unheard_tell_server(struct events *e, const char *name, enum di_err why);
/* Does that for each server whose list the peer lacks. Returns whether one of them hangs. */
bool unheard_tell_servers(struct events *e, struct peer *peer);

#endif
