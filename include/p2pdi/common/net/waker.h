/* How a thread waits for its waker. */
#ifndef P2PDI_NET_WAKER_H
#define P2PDI_NET_WAKER_H

#include "p2pdi/common/net/stream.h"

/* To be polled: readable once woken. */
int net_waker_fd(const struct net_waker *w);
bool net_waker_is_awake(const struct net_waker *w);

#endif
