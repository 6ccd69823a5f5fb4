/* Discovers registration servers on the local networks (PROTOCOL.md "Finding a server"). */
#ifndef P2PDI_CLIENT_FIND_SERVERS_H
#define P2PDI_CLIENT_FIND_SERVERS_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"

#include <stddef.h>

struct net_waker;

/* Host name for "any server found by multicast". Reserved, so no real host has it (RFC 9476). */
#define FIND_ANY "nearby.alt"

/*
 * Lists up to max servers in the order in which they respond, and returns the count. Waits up to a
 * second for the first server, then briefly for others. `cancel` ends the wait; it may be NULL. If
 * this program uses keys, only servers with one of these keys are listed.
 */
size_t find_servers(struct net_waker *cancel, struct addr *out, size_t max);
/* Like net_resolve, but also accepts FIND_ANY. */
enum di_err find_server_addresses(const char *host, uint16_t port, struct addr *out, size_t max,
                                  size_t *count);

#endif
