/* What the connections of one program share: where they report, and what they know of servers. */
#ifndef P2PDI_CLIENT_SINK_H
#define P2PDI_CLIENT_SINK_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/service/service.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct originals;

/*
 * Sees the messages on all connections of the peer: heads and lists, but not the bytes of documents. The values of
 * cookies are masked. Never called at the same time as the receiver of events.
 */
typedef void peer_trace_fn(void *arg, bool received, const struct addr *remote, const char *bytes,
                           size_t len);

struct sink {
    /* Is told every few seconds of a list that comes slowly. May be NULL. */
    void (*on_slow_list)(void *arg, const struct addr *from, uint64_t bytes, uint64_t here);
    void *arg;
    struct service_tracer tracer;
    struct originals *originals; /* servers that speak only the one-line form; may be NULL */
    /* Of the lists that are on their way: how long they are, and how much has come. */
    _Atomic(uint64_t) list_bytes, list_here;
};

/* Any thread. Traces a message: its head, and its body (may be NULL). */
static inline void sink_trace(struct sink *s, bool received, const struct addr *remote,
                              const char *head, size_t head_len, const char *body, size_t body_len)
{
    service_trace(&s->tracer, received, remote, head, head_len, body, body_len);
}

#endif
