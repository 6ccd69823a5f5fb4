/* Responds to multicast queries for server discovery (PROTOCOL.md "Finding a server"). */
#ifndef P2PDI_RS_DISCOVERY_H
#define P2PDI_RS_DISCOVERY_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"

struct discovery;

/*
 * Starts the responder thread. `listen` is the server's address; queries are received over the IP
 * versions that it covers.
 */
enum di_err discovery_start(const struct addr *listen, struct discovery **out);
/* Stops the responder and frees `f`, which may be NULL. */
void discovery_stop(struct discovery *f);

#endif
