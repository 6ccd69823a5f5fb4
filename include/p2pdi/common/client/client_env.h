/* What the connections of one program share: where they report, and what they know of servers. */
#ifndef P2PDI_CLIENT_CLIENT_ENV_H
#define P2PDI_CLIENT_CLIENT_ENV_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/service/service.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct answer_watch;
struct net_limit;
struct net_waker;
struct originals;
struct stats_window;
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
    /* Waker, limit and watch belong to the connection to the holder; may be NULL. */
    struct net_waker *waker;
    struct net_limit *limit;
    const struct answer_watch *watch;
    int64_t end_us;
};

struct client_env {
    /*
     * Gets a relayed body into the empty buffer out. NULL: this program never asks for relayed
     * bodies.
     */
    enum di_err (*get_relayed)(void *relay, const struct relayed *body, struct buf *out);
    void *relay;
    /* Is called when a server has no tunnel left. May be NULL. */
    void (*close_idle_tunnels)(void *owner);
    void *owner;
    /* Is called every few seconds while a list arrives slowly. May be NULL. */
    void (*on_slow_list)(void *arg, const struct addr *from, uint64_t bytes, uint64_t here);
    void *arg;
    struct service_tracer tracer;
    struct rtt rtt;
    struct originals *originals;       /* servers that speak only the one-line form; may be NULL */
    const struct wire_peer_row *peers; /* see asker_know_peers */
    size_t peer_count;
    _Atomic(bool) *accepted; /* see asker_note_accepts */
    size_t accepted_count;
    /* The total size of the lists that are being received, and how many of these bytes have arrived. */
    _Atomic(uint64_t) list_bytes, list_here;
    struct stats_window *downloaded; /* sums up the bodies of files and indexes; may be NULL */
};

/* Any thread. Counts received bytes of a file or an index. */
void client_env_count(struct client_env *s, size_t bytes);

/* Any thread. Traces a message: its head, and its body (may be NULL). */
static inline void client_env_trace(struct client_env *s, bool received, const struct addr *remote,
                                    const char *head, size_t head_len, const char *body,
                                    size_t body_len)
{
    service_trace(&s->tracer, received, remote, head, head_len, body, body_len);
}

#define CLIENT_ENV_TELL_FIRST_US (2 * CLOCK_US_PER_S) /* a list that takes this long is slow */
/*
 * Calls on_slow_list if a list has been arriving for long and a report is due. *next_us is 0 for a
 * new list.
 */
void client_env_report_progress(struct client_env *s, const struct addr *from, uint64_t bytes,
                                uint64_t here, int64_t *next_us);

#endif
