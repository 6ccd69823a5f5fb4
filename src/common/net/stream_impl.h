/* The state of a stream, and its I/O without the check of the peer's identity. */
#ifndef P2PDI_NET_STREAM_IMPL_H
#define P2PDI_NET_STREAM_IMPL_H

#include "identity_check.h"

#include "p2pdi/common/net/link.h"
#include "p2pdi/common/net/stream.h"

struct net_stream {
    struct net_link link;
    struct net_waker *cancel;
    struct net_limit *limit;       /* limits the rate of receiving; NULL: no limit */
    bool has_limit_share;          /* the stream currently has a share of the rate limit */
    int64_t resume_at_us;          /* when the rate limit lets the stream receive again */
    int64_t deadline_extension_us; /* allows for round trips and connection setup */
    int64_t rtt_us;
    bool is_tunnel;
    struct addr remote;
    int64_t
        direct_failed_at_us; /* for a tunnel: when the preceding direct connection attempt began */
    int64_t next_probe_us;   /* for a tunnel: when to next probe for a direct connection */
    struct identity_check check;
};

/* Handles an incomplete I/O call: waits if it would block, and otherwise returns its error. */
enum di_err stream_wait_or_fail(const struct net_stream *s, enum net_io result,
                                int64_t deadline_us);
/* Sends all len bytes on the stream's current connection. */
enum di_err stream_transmit(struct net_stream *s, const void *bytes, size_t len,
                            int64_t deadline_us);
/* Receives 1 to cap bytes from the stream's current connection, within its rate limit. */
enum di_err stream_receive(struct net_stream *s, void *bytes, size_t cap, size_t *got,
                           int64_t deadline_us);

#endif
