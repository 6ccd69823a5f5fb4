/* How a stream uses the limit that it shares. The thread that uses the stream calls these. */
#ifndef P2PDI_NET_RATE_IN_H
#define P2PDI_NET_RATE_IN_H

#include "p2pdi/common/net/stream.h"

/*
 * Counts n received bytes. Returns when the next may be received. *joined belongs to the stream;
 * false at first.
 */
int64_t net_limit_take(struct net_limit *l, bool *joined, uint64_t n);
/* The stream has nothing to receive now. */
void net_limit_leave(struct net_limit *l, bool *joined);
/* The most to receive at a time. */
uint64_t net_limit_portion(const struct net_limit *l);

#endif
