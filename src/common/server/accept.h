/* The listening socket: opening it, accepting from it, and pausing when descriptors run out. */
#ifndef P2PDI_SERVER_ACCEPT_H
#define P2PDI_SERVER_ACCEPT_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/system/sockets.h"

#include <stdbool.h>
#include <stdint.h>

#define NET_WHY_SIZE 160

/*
 * The poller's id for what is no connection. That of a connection is its slot, with its generation
 * above.
 */
#define EVENT_LISTEN UINT32_MAX
#define EVENT_WAKER (UINT32_MAX - 1)

struct net_acceptor {
    int fd;
    int spare_fd;     /* closed for a moment when there is no other for a client to be refused */
    uint32_t watched; /* see poller_watch */
    bool paused;
    int64_t resume_us;
    int64_t pause_us; /* length of the last pause; 0: none since accepting last succeeded */
};

enum net_accepted {
    ACCEPTED,
    ACCEPTED_NONE,
    ACCEPTED_SPARE, /* to be refused; then call net_acceptor_restore */
    ACCEPTED_FAILED /* no descriptor, no memory: pause */
};

/* Binds and listens; *bound is where. why as in net_server_start. */
enum di_err net_acceptor_open(struct net_acceptor *a, const struct addr *listen, struct addr *bound,
                              char why[NET_WHY_SIZE]) DI_MUST_CHECK;
void net_acceptor_close(struct net_acceptor *a);

/* Bounds what the system keeps for a slow reader, as on the sockets that are accepted. */
void net_limit_unsent(int fd);

enum net_accepted net_acceptor_take(struct net_acceptor *a, int *fd, struct addr *remote);
void net_acceptor_restore(struct net_acceptor *a);

/*
 * The listener is to resume at resume_us: after 10 ms, and twice as long each time, up to 100 ms.
 */
void net_acceptor_pause(struct net_acceptor *a, struct poller *p, int64_t now_us);
void net_acceptor_resume(struct net_acceptor *a, struct poller *p);

#endif
