/*
 * The socket calls that differ between systems, for the modules net and server. linux_sockets.c and
 * posix_sockets.c implement them, by the conventions of system.h.
 */
#ifndef P2PDI_SYSTEM_SOCKETS_H
#define P2PDI_SYSTEM_SOCKETS_H

#include "p2pdi/common/system/system.h"

#include <sys/socket.h>

/* As socket and accept. The new socket does not block. */
int system_socket(int family, int type);
int system_accept(int fd, struct sockaddr *from, socklen_t *len);

/* Hints, which a system may ignore. */
enum socket_hint {
    SOCKET_ENDS_SOON, /* the last packet may wait for the close */
    SOCKET_CONNECTS   /* bind may leave the choice of the port to connect */
};
void system_socket_hint(int fd, enum socket_hint hint);
extern const int system_send_more; /* a flag of sendmsg: more bytes follow at once */

/* Does a socket get the messages of the multicast groups that other sockets have joined? */
extern const bool system_shares_groups;

/* What the system knows of a TCP connection. 0: unknown. */
struct tcp_status {
    bool is_open;
    uint32_t silent_ms; /* since the last packet of the other machine */
    uint32_t rtt_us;
};
struct tcp_status system_tcp_facts(int fd);

/* ---- many sockets: one thread waits, any other says for what --------------------------------- */

enum {
    POLLER_INPUT = 1U << 0, /* something can be read */
    POLLER_ROOM = 1U << 1,  /* something can be sent */
    POLLER_END = 1U << 2,   /* the other side sends no more; unread input may hide this */
    POLLER_GONE = 1U << 3,  /* the connection is broken */
    /* For a descriptor that is no connection: report input level-triggered. */
    POLLER_STEADY = 1U << 4
};
#define POLLER_EVENTS 256

struct poller;
struct poller_event {
    uint64_t id;
    unsigned news;
};

/* Makes a poller. Returns NULL with errno on failure. */
struct poller *poller_new(void);
void poller_free(struct poller *p);
/*
 * Says what the caller waits for. Call it again after each event of a connection; more may be
 * reported than it wants. *memo belongs to the poller, and is 0 at first.
 */
int poller_watch(struct poller *p, int fd, uint64_t id, unsigned wants, uint32_t *memo);
/* Stops watching a descriptor that the caller closes next. */
void poller_forget(struct poller *p, int fd);
/* Stops watching a descriptor that stays open. */
void poller_remove(struct poller *p, int fd);
/* Returns the number of events, which may be 0 before the time is over. */
int poller_wait(struct poller *p, struct poller_event out[POLLER_EVENTS], int timeout_ms);

/* ---- the machine's addresses and its sleep: one thread at a time ----------------------------- */

struct machine_watch {
    int routes_fd, clock_fd; /* -1: none. The caller closes them. */
    uint64_t addresses;      /* POSIX back end: a hash of the machine's addresses */
    int64_t ahead_us; /* POSIX back end: how far the wall clock is ahead of HOST_CLOCK_AWAKE */
};

int machine_watch_start(struct machine_watch *w);
/*
 * Waits for a change of the machine's addresses or clock. *woke: the machine has woken from sleep,
 * or its clock was set. false: end_fd is readable.
 */
bool machine_watch_wait(struct machine_watch *w, int end_fd, bool *woke);

#endif
