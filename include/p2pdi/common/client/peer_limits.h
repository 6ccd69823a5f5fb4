/* States how many peers a command or a peer takes into account. */
#ifndef P2PDI_CLIENT_PEER_LIMITS_H
#define P2PDI_CLIENT_PEER_LIMITS_H

#include <stddef.h> /* C forbids a file without a declaration, and each header is compiled alone */

/*
 * Among up to this many peers, a command asks all. With more, it works with a random sample of this
 * size, and warns of that. A server writes no larger sample (docs/PROTOCOL.md, "Peer rows").
 */
#define CROWD_PEERS_MAX 1024

#endif
