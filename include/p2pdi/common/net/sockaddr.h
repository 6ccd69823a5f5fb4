/* Converts between the system's socket addresses and struct addr. Pure. */
#ifndef P2PDI_NET_SOCKADDR_H
#define P2PDI_NET_SOCKADDR_H

#include "p2pdi/common/base/addr.h"

#include <sys/socket.h>

/* Converts a, and returns the length of *out. An IPv4-mapped address becomes AF_INET. */
socklen_t sockaddr_from_addr(const struct addr *a, struct sockaddr_storage *out);
/*
 * Converts sa. Returns false if its family is neither IPv4 nor IPv6. Leaves the IPv6 zone out,
 * because we pass the addresses of clients on to other machines.
 */
bool sockaddr_to_addr(const struct sockaddr_storage *sa, struct addr *out);
/* Returns the IPv6 zone (scope id) of sa, or 0 if sa has none. */
uint32_t sockaddr_zone(const struct sockaddr_storage *sa);

#endif
