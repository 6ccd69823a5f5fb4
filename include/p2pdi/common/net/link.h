/*
 * The one door for the bytes of a TCP connection: nothing else in the program sends or receives
 * them. With a key they pass through TLS here. No call waits. One thread at a time uses a link.
 */
#ifndef P2PDI_NET_LINK_H
#define P2PDI_NET_LINK_H

#include "p2pdi/common/base/key.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

/*
 * Without keys a link is always PLAIN. With keys:
 *
 *     a server's    UNKNOWN --first byte--> SHAKING --> SECURE
 *                                      \--> PLAIN: an outsider
 *     a client's    SHAKING --> SECURE
 *
 * Only a PLAIN or SECURE link receives and sends.
 */
enum net_link_state { LINK_PLAIN, LINK_UNKNOWN, LINK_SHAKING, LINK_SECURE };

/* Begins as {.fd = fd}, with a socket that does not block. It must not move once it has tls. */
struct net_link {
    int fd;
    enum net_link_state state;
    struct tls *tls; /* NULL unless it is SHAKING or SECURE */
    uint64_t sent;   /* bytes handed to the system */
    bool
        is_drained; /* the last net_link_receive left nothing behind: the poller tells of what comes */
};

enum net_io {
    NET_IO_DONE,
    NET_IO_WANTS_READ,  /* call again when the socket is readable */
    NET_IO_WANTS_WRITE, /* call again when it has room */
    NET_IO_ENDED,       /* the other side sends no more */
    NET_IO_BROKEN       /* errno says why */
};

/* Looks at the first byte of an UNKNOWN link. NET_IO_DONE: it is PLAIN or SHAKING. */
enum net_io net_link_look(struct net_link *l);
/* Makes a client's link SHAKING, with that key. false: memory is short. */
bool net_link_offer(struct net_link *l, const struct key *key) DI_MUST_CHECK;
/* Goes on with the handshake, which takes processor time. NET_IO_DONE: the link is SECURE. */
enum net_io net_link_shake(struct net_link *l);

/* Receives at most cap bytes; at least one if the result is NET_IO_DONE, else none. */
enum net_io net_link_receive(struct net_link *l, void *bytes, size_t cap, size_t *got);

/* The same on a PLAIN link, but the bytes stay in the socket. */
enum net_io net_link_peek(const struct net_link *l, void *bytes, size_t cap, size_t *got);

/* The system's vector has no const, though what it points at is only read. */
struct iovec net_link_vector(const void *bytes, size_t len);
/*
 * Sends the vectors. *taken is how many of their bytes the link took, whatever the result; all of them
 * if it is NET_IO_DONE. is_more: more follows at once, so a small packet may wait for it. After
 * NET_IO_WANTS_WRITE the link may hold bytes that it took: the next send or flush begins with them.
 */
enum net_io net_link_send(struct net_link *l, struct iovec *v, size_t count, bool is_more,
                          size_t *taken);
enum net_io net_link_flush(struct net_link *l);
/* Does it hold no bytes to send? */
bool net_link_is_flushed(const struct net_link *l);

/* Is it still open, with nothing to receive? */
bool net_link_is_quiet(const struct net_link *l);
/* Counts the bytes on the wire that the other side's system has acknowledged. */
uint64_t net_link_taken(const struct net_link *l);

/* Tells the other side that nothing more comes. The link still receives. */
void net_link_end(struct net_link *l);
/* Closes the socket, unless fd is -1. */
void net_link_close(struct net_link *l);
/*
 * Returns another descriptor of the socket, or -1. It keeps the connection open after net_link_let_go,
 * for a PLAIN link on which nothing is said.
 */
int net_link_duplicate(const struct net_link *l);
/* Makes it PLAIN, and tells the other side nothing. The socket still ends when its key is dropped. */
void net_link_drop_tls(struct net_link *l);
/* Closes this descriptor, and tells the other side nothing. */
void net_link_let_go(struct net_link *l);

#endif
