/* Lets a thread watch a waker, by which other threads end its waits. stream.h creates wakers. */
#ifndef P2PDI_NET_WAKER_H
#define P2PDI_NET_WAKER_H

#include "p2pdi/common/net/stream.h"

/* Returns a descriptor for poll(), which becomes readable when w is woken. */
int net_waker_fd(const struct net_waker *w);
bool net_waker_is_awake(const struct net_waker *w);

#endif
