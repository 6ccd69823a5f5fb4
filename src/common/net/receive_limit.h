/* Enforces a shared receive rate limit on a stream. Called on the stream's thread. */
#ifndef P2PDI_NET_RECEIVE_LIMIT_H
#define P2PDI_NET_RECEIVE_LIMIT_H

#include "p2pdi/common/net/stream.h"

/*
 * Charges the limit for n received bytes, and returns the time at which the stream may receive
 * again. *joined records whether the limit counts this stream as active; initialise it to false.
 */
int64_t net_limit_charge(struct net_limit *l, bool *joined, uint64_t n);
/* Marks the stream as idle, because it has nothing to receive, and clears *joined. */
void net_limit_mark_idle(struct net_limit *l, bool *joined);
/* Returns the maximum number of bytes that a stream may receive in one call. */
uint64_t net_limit_read_max(const struct net_limit *l);

#endif
