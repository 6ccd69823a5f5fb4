/* Asks this machine's networks for registration servers (PROTOCOL.md "Finding a server"). */
#ifndef P2PDI_CLIENT_FIND_H
#define P2PDI_CLIENT_FIND_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"

#include <stddef.h>

struct net_waker;

/* A host name that means any server that answers by multicast. No real host has it (RFC 9476). */
#define FIND_ANY "nearby.alt"

/*
 * Lists at most max servers in the order of their answers, and returns their number. Waits up to a
 * second for the first server, and a moment for others. `cancel` ends the wait; it may be NULL. If
 * this program uses keys, only servers with one of these keys count.
 */
size_t find_servers(struct net_waker *cancel, struct addr *out, size_t max);
/* Like net_resolve, but knows FIND_ANY, too. */
enum di_err find_by_name(const char *host, uint16_t port, struct addr *out, size_t max,
                         size_t *count) DI_MUST_CHECK;

#endif
