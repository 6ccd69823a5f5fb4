/*
 * Small messages to a multicast group that no router forwards, IPv4 and IPv6 (PROTOCOL.md "Finding a
 * server"). One thread at a time, except where it says otherwise.
 */
#ifndef P2PDI_NET_MULTICAST_H
#define P2PDI_NET_MULTICAST_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct net_multicast;
struct net_waker;

/*
 * own: the address of this machine to use; "any" uses all of them. port: what comes to the group at
 * that port is received, after net_multicast_join. 0: only answers to own messages are.
 */
enum di_err net_multicast_open(const struct addr *own, uint16_t port, struct net_multicast **out)
    DI_MUST_CHECK;
/* NULL is fine. */
void net_multicast_close(struct net_multicast *g);
/* Joins the group on every link, and again on those that have come since. Any thread. */
void net_multicast_join(struct net_multicast *g);
/* Sends a message to that port of the group on every link. false: there is none. */
bool net_multicast_send(struct net_multicast *g, uint16_t port, const void *bytes, size_t len);
/* Sends a message to the sender of another one. */
bool net_multicast_reply(struct net_multicast *g, const struct addr *to, const void *bytes,
                         size_t len);
/*
 * Waits for the next message from a link of this machine, and cuts what is longer than cap. from has
 * a zone if it is link-local. DI_TIMEOUT, DI_CANCELLED (by the waker, which may be NULL) and others.
 */
enum di_err net_multicast_receive(struct net_multicast *g, struct net_waker *cancel,
                                  int64_t deadline_us, void *bytes, size_t cap, size_t *got,
                                  struct addr *from) DI_MUST_CHECK;

/*
 * The address by which others in the network probably reach this machine, with port 0: that of the
 * default route unless it leads into a tunnel, else the first one. false: there is only loopback.
 */
bool net_own_address(struct addr *out);

#endif
