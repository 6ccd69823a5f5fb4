/*
 * Looks up the name of a registration server again, since it may lead elsewhere by now, or not have
 * resolved when the program started.
 */
#ifndef P2PDI_JOIN_RESOLVER_H
#define P2PDI_JOIN_RESOLVER_H

#include "p2pdi/peer/env/env.h"

struct lookup;
struct server;

/* Copies the name. *out is NULL, which finds nothing, if the server has none. */
enum di_err lookup_new(const struct server *server, struct lookup **out) DI_MUST_CHECK;
void lookup_free(struct lookup *l);
/* Begins to look, unless that is under way. Does not wait. */
void lookup_begin(struct lookup *l);
/* What was found since the last call, at most PEER_RS_MAX addresses. 0: nothing. */
size_t lookup_take(struct lookup *l, struct addr out[PEER_RS_MAX]);

#endif
