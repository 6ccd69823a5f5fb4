/* Answers programs that look for a server in this network (PROTOCOL.md "Finding a server"). */
#ifndef P2PDI_RS_DISCOVERY_H
#define P2PDI_RS_DISCOVERY_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"

struct discovery;

/* listen: where the server listens. Others ask by IPv4, IPv6, or both, as it does. */
enum di_err discovery_start(const struct addr *listen, struct discovery **out) DI_MUST_CHECK;
/* NULL is fine. */
void discovery_stop(struct discovery *f);

#endif
