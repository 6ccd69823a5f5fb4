/* Lets a stream keep to a shared limit on receiving. The stream's thread calls these functions. */
#ifndef P2PDI_NET_RATE_IN_H
#define P2PDI_NET_RATE_IN_H

#include "p2pdi/common/net/stream.h"

/*
 * Charges the limit for n received bytes. Returns when the stream may receive again. *joined
 * records whether the limit counts this stream as active; the stream starts it as false.
 */
int64_t net_limit_take(struct net_limit *l, bool *joined, uint64_t n);
/* Tells the limit that the stream has nothing to receive for now, and clears *joined. */
void net_limit_leave(struct net_limit *l, bool *joined);
/* Returns the most bytes that a stream may receive in one call. */
uint64_t net_limit_portion(const struct net_limit *l);

#endif
