/*
 * The client side: a TCP connection for a thread that may wait, until a deadline (clock_mono_us) or
 * until another thread wakes it.
 */
#ifndef P2PDI_NET_STREAM_H
#define P2PDI_NET_STREAM_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/timeout.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Ends waits early. Any thread and signal handlers may wake; it stays awake until reset. */
struct net_waker;
enum di_err net_waker_new(struct net_waker **out) DI_MUST_CHECK;
void net_waker_free(struct net_waker *w);
void net_waker_wake(struct net_waker *w);
void net_waker_reset(struct net_waker *w);

/*
 * Host (name or number) into at most max addresses with that port, in the order in which to try
 * them: IPv6 and IPv4 take turns. If there are more than max, one that accepts a connection comes
 * first. Blocks: only at the start.
 * DI_NOT_FOUND; DI_UNREACHABLE (no name server answers). "localhost" needs no resolver.
 */
enum di_err net_resolve(const char *host, uint16_t port, struct addr *out, size_t max,
                        size_t *count) DI_MUST_CHECK;

/*
 * Puts the address in front that accepts a connection first, where a name has several and some may
 * be dead (RFC 8305). false: none did by the deadline, and the order is as before.
 */
bool net_prefer(struct addr *list, size_t count, int64_t deadline_us);
/*
 * Each address is tried that long after the one before. RFC 8305 recommends 250 ms, and allows 100 ms
 * to 2 s.
 */
#define NET_STAGGER_US TIMEOUT_RETRY_US

/*
 * Makes the streams of this process come from that address where they can: servers list a peer at
 * the address that it comes from. "Any" and loopback change nothing. Only before streams are opened.
 */
void net_connect_from(const struct addr *own);

/*
 * How much may be received in a second, by all streams that share the limit. Any thread. Each
 * stream receives 10 ms worth of it at a time. The rest stays in the system's buffers, by which TCP
 * slows the senders down.
 */
struct net_limit;
/* Bytes a second; 0: no limit. */
enum di_err net_limit_new(uint64_t rate, struct net_limit **out) DI_MUST_CHECK;
void net_limit_set(struct net_limit *l, uint64_t rate);
/* After all streams that share it. NULL is fine. */
void net_limit_free(struct net_limit *l);
/*
 * Counts n bytes that were received without waiting (an answer that others wait for). The streams
 * wait for them instead, though at most five seconds. NULL is fine.
 */
void net_limit_spend(struct net_limit *l, uint64_t n);

struct net_stream;

/*
 * Connects. cancel may be NULL; it ends all waits of the stream, which then return DI_CANCELLED.
 * DI_REFUSED, DI_UNREACHABLE, DI_TIMEOUT, DI_CANCELLED, DI_LIMIT, DI_NOMEM. With keys (keys.h) the
 * handshake is part of it: also DI_KEY_NONE, DI_KEY_UNKNOWN, DI_BUSY, DI_CLOSED, DI_PROTOCOL.
 */
enum di_err net_stream_open(const struct addr *to, int64_t deadline_us, struct net_waker *cancel,
                            struct net_stream **out) DI_MUST_CHECK;
/* The same, and notes the round trip in d. The other machine must also accept by accept_by_us. */
enum di_err net_stream_open_measured(const struct addr *to, int64_t accept_by_us,
                                     int64_t deadline_us, struct net_waker *cancel, struct rtt *d,
                                     struct net_stream **out) DI_MUST_CHECK;
/* Returns the deadline, put off by the round trips of one request. The handshake gets that, too. */
int64_t net_stream_extend(const struct net_stream *s, int64_t deadline_us);
/* Finds out whether a connection is accepted there, and sends nothing. Errors as without keys. */
enum di_err net_probe_port(const struct addr *to, int64_t deadline_us, struct net_waker *cancel)
    DI_MUST_CHECK;
/*
 * Finds out whether a peer is reached without a tunnel. That is so if this address accepts a connection,
 * or if the peer answers at a further address (PROTOCOL.md, "Several addresses").
 */
enum di_err net_probe_peer(const struct addr *to, int64_t deadline_us, struct net_waker *cancel)
    DI_MUST_CHECK;
/* Asks by PROBE who is at the other end. DI_REFUSED: it has not that tag. It extends the deadline. */
enum di_err net_stream_check_tag(struct net_stream *s, uint64_t tag, int64_t deadline_us)
    DI_MUST_CHECK;
void net_stream_close(struct net_stream *s);
/*
 * What it receives counts in this limit alone. Time that it waits for the limit is added to its
 * deadline. NULL: no limit.
 */
void net_stream_limit(struct net_stream *s, struct net_limit *l);
/* Replaces its waker. NULL: its waits end at the deadline alone. */
void net_stream_cancel_by(struct net_stream *s, struct net_waker *cancel);
/* Returns the round trip of connecting; at least 1. */
int64_t net_stream_rtt_us(const struct net_stream *s);
/* Sends all of it. DI_CLOSED, DI_TIMEOUT, DI_CANCELLED, DI_IO. */
enum di_err net_stream_send(struct net_stream *s, const void *bytes, size_t len,
                            int64_t deadline_us) DI_MUST_CHECK;
/* Receives what is there, at least one byte. End of stream: DI_CLOSED. */
enum di_err net_stream_recv(struct net_stream *s, void *bytes, size_t cap, size_t *got,
                            int64_t deadline_us) DI_MUST_CHECK;
bool net_stream_is_tunnel(const struct net_stream *s);
/* Is it a tunnel that should get no more requests, so that the direct way is tried again? */
bool net_stream_is_stale(const struct net_stream *s);
/* For a tunnel that is in use. Once a minute it tries the direct way, which takes a moment. */
bool net_stream_finds_direct_way(struct net_stream *s, const struct addr *to);
/* Can a spare connection be used: is it open and not stale, with nothing to read? Does not wait. */
bool net_stream_is_idle_alive(struct net_stream *s);

/* Tells the server that it may ring on this tether. is_vital: there is no other way to this peer. */
void net_stream_expect_rings(struct net_stream *s, bool is_vital);
/* DI_OK: the server has rung once. Errors as of net_stream_recv. */
enum di_err net_stream_await_ring(struct net_stream *s, int64_t deadline_us) DI_MUST_CHECK;
/* Sends a few bytes beside TLS, on a tether or at the start of a tunnel. Does not wait. */
void net_tunnel_say(int fd, struct slice bytes);

#endif
