/*
 * Resolves a registration server's name again, in the background. The server's address may have
 * changed, or the name may not have resolved when the program started. Any thread.
 */
#ifndef P2PDI_JOIN_RESOLVER_H
#define P2PDI_JOIN_RESOLVER_H

#include "p2pdi/peer/env/env.h"

struct lookup;
struct server;

/*
 * Creates a resolver with a copy of the server's name. If the server has no name, *out is NULL,
 * which the other functions accept.
 */
enum di_err lookup_new(const struct server *server, struct lookup **out) DI_MUST_CHECK;
void lookup_free(struct lookup *l);
/* Starts resolving the name, unless that is under way. Does not wait. */
void lookup_begin(struct lookup *l);
/* Moves the addresses that were found since the last call to `out`, and returns their count. */
size_t lookup_take(struct lookup *l, struct addr out[PEER_RS_MAX]);

#endif
