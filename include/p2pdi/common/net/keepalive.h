/* Uses a TCP keep-alive probe to check whether the other end of a connection is still alive. */
#ifndef P2PDI_NET_KEEPALIVE_H
#define P2PDI_NET_KEEPALIVE_H

#include <stdint.h>

/*
 * Does the other machine acknowledge a keep-alive probe on fd within wait_us? That takes a round
 * trip, and sends no data. fd must have SO_KEEPALIVE. On systems that do not report the
 * acknowledgement, every open connection counts as alive.
 */
bool net_is_alive(int fd, int64_t wait_us);

#endif
