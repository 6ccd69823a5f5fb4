/*
 * Sends and receives small multicast messages on the local link, over IPv4 and IPv6 (PROTOCOL.md
 * "Finding a server"). One thread at a time, unless noted otherwise.
 */
#ifndef P2PDI_NET_MULTICAST_H
#define P2PDI_NET_MULTICAST_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"

#include <stddef.h>
#include <stdint.h>

struct net_multicast;
struct net_waker;

/*
 * Opens the multicast sockets on the local address `own`, or on all addresses if it is the
 * wildcard. After net_multicast_join, the sockets receive messages sent to the group at `port`.
 * With port 0, they receive only the replies to their own messages.
 */
enum di_err net_multicast_open(const struct addr *own, uint16_t port, struct net_multicast **out);
/* Closes the sockets and frees g, which may be NULL. */
void net_multicast_close(struct net_multicast *g);
/* Joins the group on every network interface. Call it again when interfaces change. Any thread. */
void net_multicast_join(struct net_multicast *g);
/* Sends a message to the group's port on every interface. Returns false if nothing was sent. */
bool net_multicast_send(struct net_multicast *g, uint16_t port, const void *bytes, size_t len);
/* Sends a unicast reply to `to`, the sender of a received message. */
bool net_multicast_reply(struct net_multicast *g, const struct addr *to, const void *bytes,
                         size_t len);
/*
 * Waits for the next message from a directly attached network, and truncates it to cap bytes. A
 * link-local *from includes its zone. Returns DI_TIMEOUT at the deadline, DI_CANCELLED if cancel is
 * woken, or another error. cancel may be NULL.
 */
enum di_err net_multicast_receive(struct net_multicast *g, struct net_waker *cancel,
                                  int64_t deadline_us, void *bytes, size_t cap, size_t *got,
                                  struct addr *from);

/*
 * Finds the address by which others in the network probably reach this machine, with port 0. It
 * prefers the address of the default route, unless that route leads into a VPN. Returns false if
 * the machine has only loopback and link-local addresses.
 */
bool net_own_address(struct addr *out);

#endif
