/*
 * Lets a thread poll a waker, through which other threads cancel its waits. See stream.h to create
 * one.
 */
#ifndef P2PDI_NET_WAKER_H
#define P2PDI_NET_WAKER_H

#include "p2pdi/common/net/stream.h"

/* Returns a descriptor for poll(), which becomes readable when w is woken. */
int net_waker_fd(const struct net_waker *w);
bool net_waker_is_awake(const struct net_waker *w);

#endif
