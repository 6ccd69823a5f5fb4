/* Asks the system whether the other end of a TCP connection is still there, without sending it a byte. */
#ifndef P2PDI_NET_ALIVE_H
#define P2PDI_NET_ALIVE_H

#include <stdbool.h>
#include <stdint.h>

/*
 * The connection must have SO_KEEPALIVE. Waits until the other machine has acknowledged a probe, which
 * takes a round trip, or for wait_us. Where the system does not tell of that, an open connection counts.
 */
bool net_is_alive(int fd, int64_t wait_us);

#endif
