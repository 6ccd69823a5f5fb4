/* Connects sockets, and waits for them. Any thread. */
#ifndef P2PDI_NET_CONNECT_H
#define P2PDI_NET_CONNECT_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/net/stream.h"
#include "p2pdi/common/system/sockets.h"

#include <poll.h>

#define CONNECT_MAX 32 /* addresses at once */

/*
 * Connects, with a second attempt if the first is silent. An address that is link-local and has no zone
 * is tried on every link. *took_us: how long the attempt took that ended last. cancel may be NULL.
 */
enum di_err connect_one(const struct addr *to, int64_t deadline_us, const struct net_waker *cancel,
                        int *fd, int64_t *took_us) DI_MUST_CHECK;

/*
 * Lists a link-local address without a zone with the zone of each link, the likeliest first; any
 * other address alone. Returns how many there are.
 */
size_t on_each_link(const struct addr *a, struct addr out[CONNECT_MAX]);

/* Waits until one of them is ready. DI_TIMEOUT. */
enum di_err poll_until(struct pollfd *fds, size_t count, int64_t deadline_us) DI_MUST_CHECK;
/* What the errno of a call on a connection means; never DI_OK. */
enum di_err socket_error(int errnum);

#endif
