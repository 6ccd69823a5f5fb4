/*
 * All TCP I/O in the program goes through this module. A net_link is a socket together with its TLS
 * session, if there is a key. No call blocks. Use a link from one thread at a time.
 */
#ifndef P2PDI_NET_LINK_H
#define P2PDI_NET_LINK_H

#include "p2pdi/common/base/key.h"

#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

/*
 * Without keys a link is always PLAIN. With keys:
 *
 *      server    UNKNOWN --first byte--> HANDSHAKE --> SECURE
 *                                   \--> PLAIN: an outsider
 *      client    HANDSHAKE --> SECURE
 *
 * Only a PLAIN or SECURE link can receive and send.
 */
enum net_link_state { LINK_PLAIN, LINK_UNKNOWN, LINK_HANDSHAKE, LINK_SECURE };

/*
 * A non-blocking socket with optional TLS. Initialise it as {.fd = fd}. The TLS session points back
 * to this struct, so the struct must not move once tls is set.
 */
struct net_link {
    int fd;
    enum net_link_state state;
    struct tls *tls;     /* NULL unless the state is LINK_HANDSHAKE or LINK_SECURE */
    uint64_t sent_bytes; /* bytes accepted by the kernel for sending */
    bool is_drained;     /* the last net_link_receive read all input, so wait for the poller */
};

enum net_io {
    NET_IO_DONE,
    NET_IO_WANTS_READ,  /* call again when the socket is readable */
    NET_IO_WANTS_WRITE, /* call again when the socket is writable */
    NET_IO_ENDED,       /* end of stream */
    NET_IO_BROKEN       /* the connection has failed; see errno */
};

/*
 * Peeks at a client's first byte to see whether it begins a TLS handshake. With NET_IO_DONE, the
 * state has changed from LINK_UNKNOWN to LINK_HANDSHAKE or LINK_PLAIN.
 */
enum net_io net_link_detect_tls(struct net_link *l);
/*
 * Prepares a client's TLS handshake with key, for net_link_handshake. Returns false if out of
 * memory.
 */
[[nodiscard]] bool net_link_start_tls(struct net_link *l, const struct key *key);
/* Continues the TLS handshake, which is CPU-intensive. NET_IO_DONE: the link is secure. */
enum net_io net_link_handshake(struct net_link *l);

/* Receives at most cap bytes; at least one if the result is NET_IO_DONE, else none. */
enum net_io net_link_receive(struct net_link *l, void *bytes, size_t cap, size_t *got);

/* Works like net_link_receive, but leaves the bytes in the socket. The link must not use TLS. */
enum net_io net_link_peek(const struct net_link *l, void *bytes, size_t cap, size_t *got);

/* Makes an iovec of const bytes, for sending. iov_base is not const, but sending only reads it. */
struct iovec net_link_iovec(const void *bytes, size_t len);
/*
 * Sends the vectors. Sets *taken to the number of bytes consumed, whatever the result; with
 * NET_IO_DONE that is all of them. has_more means that more bytes follow immediately, so the kernel
 * may delay a small packet. After NET_IO_WANTS_WRITE the link may still hold encrypted bytes, which
 * the next send or flush writes first.
 */
enum net_io net_link_send(struct net_link *l, struct iovec *v, size_t count, bool has_more,
                          size_t *taken);
enum net_io net_link_flush(struct net_link *l);
/* Has all encrypted output been written to the socket? Always true without TLS. */
bool net_link_is_flushed(const struct net_link *l);

/* Is the connection still open, with no input waiting? */
bool net_link_is_idle_alive(const struct net_link *l);
/* Returns how many sent bytes the other side's TCP has acknowledged, TLS overhead included. */
uint64_t net_link_acked_bytes(const struct net_link *l);

/* Shuts down the sending side. The link can still receive. */
void net_link_shutdown(struct net_link *l);
/* Ends the TLS session, if any, and closes the socket. The fd may be -1. */
void net_link_close(struct net_link *l);
/*
 * Returns a duplicate of the link's socket, or -1. The duplicate has no TLS session. It keeps the
 * connection open after net_link_release.
 */
int net_link_duplicate(const struct net_link *l);
/*
 * Frees the link's TLS session without notifying the other side. The socket stays open, but is
 * still shut down if its key is removed from the key file.
 */
void net_link_drop_tls(struct net_link *l);
/* Closes the link's descriptor without ending TLS, so that a duplicate can keep the connection. */
void net_link_release(struct net_link *l);

#endif
