/*
 * Sends and receives the bytes of a TCP connection; nothing else in the program does. A "link" is a
 * socket together with its TLS session, if there is a key. No call waits. One thread at a time uses
 * a link.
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
enum net_link_state { LINK_PLAIN, LINK_UNKNOWN, LINK_HANDSHAKE, LINK_SECURE };

/*
 * A non-blocking socket with optional TLS. Initialize it as {.fd = fd}. The TLS session points back
 * to this struct, so the struct must not move once tls is set.
 */
struct net_link {
    int fd;
    enum net_link_state state;
    struct tls *tls; /* NULL unless the state is LINK_HANDSHAKE or LINK_SECURE */
    uint64_t sent;   /* how many bytes the kernel has taken for sending */
    bool is_drained; /* the last net_link_receive read all input, so wait for the poller */
};

enum net_io {
    NET_IO_DONE,
    NET_IO_WANTS_READ,  /* call again when the socket is readable */
    NET_IO_WANTS_WRITE, /* call again when the socket is writable */
    NET_IO_ENDED,       /* the other side sends no more */
    NET_IO_BROKEN       /* the connection has failed; errno says why */
};

/*
 * Peeks at a client's first byte to see whether it begins a TLS handshake. With NET_IO_DONE, the
 * state has changed from LINK_UNKNOWN to LINK_HANDSHAKE or LINK_PLAIN.
 */
enum net_io net_link_look(struct net_link *l);
/* Prepares a client's TLS handshake with key, for net_link_shake. Returns false without memory. */
bool net_link_offer(struct net_link *l, const struct key *key) DI_MUST_CHECK;
/* Continues the TLS handshake, which takes processor time. NET_IO_DONE: the link is secure. */
enum net_io net_link_shake(struct net_link *l);

/* Receives at most cap bytes; at least one if the result is NET_IO_DONE, else none. */
enum net_io net_link_receive(struct net_link *l, void *bytes, size_t cap, size_t *got);

/* Works like net_link_receive, but leaves the bytes in the socket. The link must not use TLS. */
enum net_io net_link_peek(const struct net_link *l, void *bytes, size_t cap, size_t *got);

/* Makes an iovec of const bytes, for sending. iov_base is not const, but sending only reads it. */
struct iovec net_link_vector(const void *bytes, size_t len);
/*
 * Sends the vectors. Sets *taken to the number of bytes that the link took, whatever the result;
 * with NET_IO_DONE it took all. is_more says that more bytes follow at once, so the kernel may
 * delay a small packet. After NET_IO_WANTS_WRITE the link may still hold encrypted bytes, and the
 * next send or flush begins with those.
 */
enum net_io net_link_send(struct net_link *l, struct iovec *v, size_t count, bool is_more,
                          size_t *taken);
enum net_io net_link_flush(struct net_link *l);
/* Has the link passed all its encrypted output on to the socket? Always true without TLS. */
bool net_link_is_flushed(const struct net_link *l);

/* Is the connection still open, with no input waiting? */
bool net_link_is_quiet(const struct net_link *l);
/* Returns how many sent bytes the other side's TCP has acknowledged, TLS overhead included. */
uint64_t net_link_taken(const struct net_link *l);

/* Tells the other side that nothing more comes. The link still receives. */
void net_link_end(struct net_link *l);
/* Ends the TLS session, if any, and closes the socket. A link whose fd is -1 is fine. */
void net_link_close(struct net_link *l);
/*
 * Returns a duplicate of the link's socket, or -1. The duplicate has no TLS session. It keeps the
 * connection open after net_link_let_go.
 */
int net_link_duplicate(const struct net_link *l);
/*
 * Frees the link's TLS session without telling the other side. The socket stays open, but is still
 * shut down when its key leaves the key file.
 */
void net_link_drop_tls(struct net_link *l);
/* Closes the link's descriptor without ending TLS, so that a duplicate can keep the connection. */
void net_link_let_go(struct net_link *l);

#endif
