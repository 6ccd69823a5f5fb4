/* The limit on how many peers a command or a peer considers. */
#ifndef P2PDI_CLIENT_PEER_LIMITS_H
#define P2PDI_CLIENT_PEER_LIMITS_H

#include <stddef.h> /* C forbids a file without a declaration, and each header is compiled alone */

/*
 * A command queries all peers if there are at most this many. Otherwise it uses a random sample of
 * this size, and prints a warning. A server never sends a larger sample (docs/PROTOCOL.md, "Peer
 * rows").
 */
#define PEER_SAMPLE_MAX 1024

#endif
