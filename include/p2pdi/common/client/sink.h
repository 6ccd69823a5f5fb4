/* What the connections of one program share: where they report, and what they know of servers. */
#ifndef P2PDI_CLIENT_SINK_H
#define P2PDI_CLIENT_SINK_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/service/service.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct net_limit;
struct net_waker;
struct originals;
struct wire_peer_row;

/*
 * Sees the messages on all connections of the peer: heads and lists, but not the bytes of documents. The values of
 * cookies are masked. Never called at the same time as the receiver of events.
 */
typedef void peer_trace_fn(void *arg, bool received, const struct addr *remote, const char *bytes,
                           size_t len);

/* A body that did not follow its head (PROTOCOL.md, "Relayed bodies"). */
struct relayed {
    struct sha256 name;
    size_t len;
    struct addr holder, previous; /* previous: the peer that asked before; port 0: none */
    struct net_waker *waker;      /* of the connection to the holder, as the limit; may be NULL */
    struct net_limit *limit;
    int64_t end_us;
};

struct sink {
    /* Appends such a body to the empty out. NULL: no request of this program asks for one. */
    enum di_err (*get_relayed)(void *relay, const struct relayed *body, struct buf *out);
    void *relay;
    /* Is called when a server has no tunnel left. May be NULL. */
    void (*close_idle_tunnels)(void *owner);
    void *owner;
    /* Is told every few seconds of a list that comes slowly. May be NULL. */
    void (*on_slow_list)(void *arg, const struct addr *from, uint64_t bytes, uint64_t here);
    void *arg;
    struct service_tracer tracer;
    struct rtt rtt;
    struct originals *originals;       /* servers that speak only the one-line form; may be NULL */
    const struct wire_peer_row *peers; /* see asker_know_peers */
    size_t peer_count;
    _Atomic(bool) *accepted; /* see asker_note_accepts */
    size_t accepted_count;
    /* Of the lists that are on their way: how long they are, and how much has come. */
    _Atomic(uint64_t) list_bytes, list_here;
};

/* Any thread. Traces a message: its head, and its body (may be NULL). */
static inline void sink_trace(struct sink *s, bool received, const struct addr *remote,
                              const char *head, size_t head_len, const char *body, size_t body_len)
{
    service_trace(&s->tracer, received, remote, head, head_len, body, body_len);
}

/* Reports a list that has been coming for long, now and then. *next_us is 0 for a new list. */
void sink_tell_progress(struct sink *s, const struct addr *from, uint64_t bytes, uint64_t here,
                        int64_t *next_us);

#endif
