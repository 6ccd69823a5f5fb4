/* Opens the listening socket, accepts from it, and pauses when descriptors run out. */
#ifndef P2PDI_SERVER_ACCEPT_H
#define P2PDI_SERVER_ACCEPT_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/system/sockets.h"

#include <stdint.h>

#define SERVER_WHY_SIZE 160

/*
 * The poller's ids for the listening socket and for the waker. A connection's id has its slot in
 * the low 32 bits, and its generation in the high ones.
 */
#define EVENT_LISTEN UINT32_MAX
#define EVENT_WAKER (UINT32_MAX - 1)

struct server_acceptor {
    int fd;
    /*
     * A spare descriptor. When descriptors run out, closing it lets us accept and refuse a client.
     */
    int spare_fd;
    uint32_t watched_events; /* the events that poller_watch has registered */
    bool is_paused;
    int64_t resume_at_us;
    int64_t pause_duration_us; /* length of the last pause; reset to 0 by a successful accept */
};

enum server_accept_result {
    ACCEPTED,
    ACCEPTED_NONE,
    /* Accepted with the reserve descriptor: refuse the client, then call server_acceptor_restore_spare. */
    ACCEPTED_SPARE,
    ACCEPTED_FAILED /* descriptors or memory have run out: pause accepting */
};

/* Binds, listens, and stores the actual address in *bound. On failure, writes a message to why. */
enum di_err server_acceptor_open(struct server_acceptor *a, const struct addr *listen,
                                 struct addr *bound, char why[SERVER_WHY_SIZE]);
void server_acceptor_close(struct server_acceptor *a);

/* Limits the unsent bytes that the kernel keeps for fd. Accepted sockets inherit that limit. */
void server_limit_unsent(int fd);

enum server_accept_result server_acceptor_accept(struct server_acceptor *a, int *fd,
                                                 struct addr *remote);
/* Reopens the spare descriptor if server_acceptor_accept has closed it. */
void server_acceptor_restore_spare(struct server_acceptor *a);

/*
 * Stops watching the listening socket, and sets resume_at_us. The first pause lasts 10 ms, and each
 * further one twice as long, up to 100 ms.
 */
void server_acceptor_pause(struct server_acceptor *a, struct poller *p, int64_t now_us);
void server_acceptor_resume(struct server_acceptor *a, struct poller *p);

#endif
