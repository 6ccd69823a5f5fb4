/*
 * Resolves a registration server's name again, in the background. The server's address may have
 * changed, or the name may not have resolved when the program started. Any thread.
 */
#ifndef P2PDI_JOIN_RESOLVER_H
#define P2PDI_JOIN_RESOLVER_H

#include "p2pdi/peer/env/env.h"

struct resolver;
struct rs_endpoint;

/*
 * Creates a resolver with a copy of the server's name. If the server has no name, *out is NULL,
 * which the other functions accept.
 */
enum di_err resolver_new(const struct rs_endpoint *server, struct resolver **out);
void resolver_free(struct resolver *l);
/* Starts resolving the name, unless that is already in progress. Does not wait. */
void resolver_begin(struct resolver *l);
/* Moves the addresses that were found since the last call to `out`, and returns their count. */
size_t resolver_take_results(struct resolver *l, struct addr out[PEER_RS_MAX]);

#endif
