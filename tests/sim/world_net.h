/* What the network (world_net.c) and the calls on its sockets (world_sock.c) share. */
#ifndef P2PDI_TESTS_SIM_WORLD_NET_H
#define P2PDI_TESTS_SIM_WORLD_NET_H

#include "world_impl.h"

#define SEND_BUFFER ((size_t)96 << 10)
#define BACKLOG 256
#define SLOW_SEGMENT 1400 /* the most bytes in a segment on a slow line */

enum segment_kind { SEG_DATA, SEG_FIN, SEG_RESET, SEG_SYN, SEG_ACCEPTED, SEG_REFUSED };

struct segment {
    enum segment_kind kind;
    int64_t due_us, since_us;
    bool has_crossed; /* it has had its turn on the slow lines */
    size_t len;
    struct segment *next;
    char bytes[];
};

struct sock {
    struct proc *proc; /* the owner; NULL: the world itself */
    struct host *host;
    struct addr local, remote;
    struct sock *other; /* NULL: not yet, or nobody */
    bool is_listening, is_connected;
    bool is_closed; /* by its owner, or its owner is gone */
    bool is_silent; /* no byte gets in or out, and neither side is told */
    bool sent_fin, got_fin, got_reset;
    bool wants_room;
    bool is_running;     /* the event for the head of the queue is due */
    unsigned unanswered; /* keep-alive probes */
    int error;
    char *in; /* what arrived and was not read */
    size_t in_at, in_len, in_room;
    struct segment *first, **end; /* on their way from here */
    size_t under_way;
    uint64_t rate; /* bytes/s */
    struct sock *backlog[BACKLOG];
    size_t backlog_count;
    void *watch;
    struct sock *next;          /* in w.socks */
    struct sock *next_listener; /* in listeners */
};

/* Has its owner been killed? */
bool sock_is_ghost(const struct sock *s);
/* Does the connection cross a line with a limited rate? */
bool sock_is_slow(const struct sock *s);
/* Wakes the tasks that wait for s, and tells epoll. */
void sock_wake(struct sock *s);
/* Sends a segment to the other side. Copies the bytes. */
void sock_post(struct sock *s, enum segment_kind kind, const void *bytes, size_t len);

#endif
