/* State shared by a program's connections: callbacks, statistics and known servers. */
#ifndef P2PDI_CLIENT_CLIENT_ENV_H
#define P2PDI_CLIENT_CLIENT_ENV_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/service/service.h"

#include <stddef.h>
#include <stdint.h>

struct response_watch;
struct net_limit;
struct net_waker;
struct originals;
struct stats_window;
struct wire_peer_row;

/*
 * Receives the messages on all of the peer's connections: heads and lists, but not document
 * contents. Cookie values are masked. Never called concurrently with the event callback.
 */
typedef void peer_trace_fn(void *arg, bool received, const struct addr *remote, const char *bytes,
                           size_t len);

/* A body that peers relay, instead of it following the head (PROTOCOL.md, "Relayed bodies"). */
struct relayed_body {
    struct sha256 sha256;
    size_t len;
    struct addr holder, previous_requester; /* previous_requester: port 0 if there is none */
    /* Waker, limit and watch belong to the connection to the holder; may be NULL. */
    struct net_waker *waker;
    struct net_limit *limit;
    const struct response_watch *watch;
    int64_t deadline_us;
};

struct client_env {
    /*
     * Fetches a relayed body into the empty buffer out. NULL: this program never asks for relayed
     * bodies.
     */
    enum di_err (*get_relayed)(void *relay, const struct relayed_body *body, struct buf *out);
    void *relay_arg;
    /* Called when a server has no free tunnel. May be NULL. */
    void (*close_idle_tunnels)(void *owner);
    void *tunnels_arg;
    /* Called every few seconds while a list is arriving slowly. May be NULL. */
    void (*on_slow_list)(void *arg, const struct addr *from, uint64_t bytes, uint64_t received);
    void *slow_list_arg;
    struct service_tracer tracer;
    struct rtt rtt;
    struct originals *originals; /* servers that speak only the one-line form; may be NULL */
    const struct wire_peer_row *known_peers; /* see oneshot_set_known_peers */
    size_t known_peer_count;
    _Atomic(bool) *has_accepted; /* see oneshot_track_accepts */
    size_t accepted_count;
    /* Progress of all the lists that are currently being received. */
    _Atomic(uint64_t) list_total_bytes, list_received_bytes;
    struct stats_window *download_stats; /* counts file and index body bytes; may be NULL */
};

/* Adds received bytes of a file or an index to the download statistics. Any thread. */
void client_env_count_download(struct client_env *s, size_t bytes);

/* Traces a message's head and body. The body may be NULL. Any thread. */
static inline void client_env_trace(struct client_env *s, bool received, const struct addr *remote,
                                    const char *head, size_t head_len, const char *body,
                                    size_t body_len)
{
    service_trace(&s->tracer, received, remote, head, head_len, body, body_len);
}

#define CLIENT_ENV_FIRST_REPORT_US (2 * CLOCK_US_PER_S) /* a list that takes this long is slow */
/* Calls on_slow_list if the list is slow and a report is due. *next_us is 0 for a new list. */
void client_env_report_progress(struct client_env *s, const struct addr *from, uint64_t bytes,
                                uint64_t received, int64_t *next_us);

#endif
