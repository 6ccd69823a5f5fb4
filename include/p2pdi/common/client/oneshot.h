/*
 * Sends single requests without a running peer, for read-only commands. Each call blocks until the
 * response arrives or the deadline passes.
 */
#ifndef P2PDI_CLIENT_ONESHOT_H
#define P2PDI_CLIENT_ONESHOT_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/client/client_env.h"
#include "p2pdi/common/net/stream.h"
#include "p2pdi/common/wire/rows.h"

#include <stdint.h>

struct oneshot;
struct client;
struct conn_pool;
struct doc_probe;
struct http_page;

#define ONESHOT_VERSION_SIZE 40

/* Creates a client, which threads may share. `trace` is as in struct peer_config; may be NULL. */
enum di_err oneshot_new(peer_trace_fn *trace, void *trace_arg, struct oneshot **out);
void oneshot_free(struct oneshot *a);
/*
 * Declares that the registration servers run the original program, which speaks only the one-line
 * form.
 */
void oneshot_set_classic(struct oneshot *a, bool on);
/* Limits PQUERY: a server with more peers sends a sample of `limit` of them. 0: no limit. */
void oneshot_limit_peers(struct oneshot *a, uint64_t limit);
/*
 * Records whether the peer speaks the framed or the one-line form. oneshot_get_peers calls this for
 * each peer.
 */
void oneshot_record_peer(struct oneshot *a, const struct wire_peer_row *row);
/*
 * Calls oneshot_record_peer for each row, and keeps the pointer. A peer that its registration server
 * has not reached gets a short timeout for connecting. Call this before the first request.
 */
void oneshot_set_known_peers(struct oneshot *a, const struct wire_peer_row *rows, size_t count);
/*
 * Makes the client set accepted[i] when peer i of oneshot_set_known_peers accepts a connection, for
 * i < count.
 */
void oneshot_track_accepts(struct oneshot *a, _Atomic(bool) *accepted, size_t count);
/*
 * Makes probes and requests for documents and pages share the pool's connections. A request is
 * repeated once on a new connection if the peer has closed the old one. The pool must outlive `a`.
 */
void oneshot_use_pool(struct oneshot *a, struct conn_pool *pool);
/* Returns the round-trip time measured while connecting. */
const struct rtt *oneshot_rtt(const struct oneshot *a);
/* Makes all current and future calls return DI_CANCELLED. Any thread. */
void oneshot_cancel(struct oneshot *a);

/* PQUERY: calls visit for each active peer until it returns false. */
enum di_err oneshot_get_peers(struct oneshot *a, const struct addr *rs, int64_t deadline_us,
                              bool (*visit)(void *arg, const struct wire_peer_row *row), void *arg);
/* GET RFC-Index: calls visit for each document that the peer itself holds. row->holder is the peer's address. */
enum di_err oneshot_get_index(struct oneshot *a, const struct addr *peer, int64_t deadline_us,
                              bool (*visit)(void *arg, const struct wire_index_row *row),
                              void *arg);

/* Callbacks that receive one peer's index, when many peers are queried. */
struct index_reader {
    /* Has on_end already been called with this digest, for any peer? */
    bool (*has_digest)(void *arg, const struct sha256 *digest);
    /* As for oneshot_get_index. Not called if the peer only sent the digest of a known index. */
    bool (*on_row)(void *arg, const struct wire_index_row *row);
    /*
     * Called unless a row was invalid or on_row returned false. The digest was computed from rows
     * that this or another reader has received. companions: the Companions field, if any.
     */
    void (*on_end)(void *arg, const struct sha256 *digest, struct slice companions);
    void (*write_base)(void *arg, struct buf *table); /* as in struct index_call; may be NULL */
    void *arg;
};
/* Like oneshot_get_index, but compressed. Identical indexes are usually downloaded only once. */
enum di_err oneshot_get_index_dedup(struct oneshot *a, const struct addr *peer, int64_t deadline_us,
                                    const struct index_reader *reader);
/* PQUERY with "Holds: all": calls visit for each peer, dead or not, with the RFCs it holds. */
enum di_err oneshot_get_holds(struct oneshot *a, const struct addr *rs, int64_t deadline_us,
                              void (*visit)(void *arg, const struct wire_peer_row *row,
                                            struct slice holds),
                              void *arg);

/* State for polling a peer list or an index. Start with an empty version. */
struct oneshot_poll_state {
    char version[ONESHOT_VERSION_SIZE];
    unsigned long_poll_s;      /* how long the server may wait for the list to change */
    bool has_changed;          /* the list has changed, so `visit` was called for its rows */
    struct client **idle_conn; /* if not NULL, gets the open connection for reuse (reply_detach) */
};
/* Like oneshot_get_peers, but visits the list only if it differs from seen->version. */
enum di_err oneshot_poll_peers(struct oneshot *a, const struct addr *rs,
                               struct oneshot_poll_state *seen, int64_t deadline_us,
                               bool (*visit)(void *arg, const struct wire_peer_row *row),
                               void *arg);
/*
 * Like oneshot_get_index, but visits the index only if it differs from seen->version. The rows include
 * the documents of other holders that the peer knows of.
 */
enum di_err oneshot_poll_index(struct oneshot *a, const struct addr *peer,
                               struct oneshot_poll_state *seen, int64_t deadline_us,
                               bool (*visit)(void *arg, const struct wire_index_row *row),
                               void *arg);
/*
 * Asks the peer whether it holds specific documents (doc_probe.h). DI_PROTOCOL: the peer does not
 * support such requests, so the caller needs its index.
 */
enum di_err oneshot_probe(struct oneshot *a, const struct addr *peer, const struct doc_probe *probe,
                          int64_t deadline_us);
/*
 * GET RFC: downloads a document into the empty buffer out. DI_NOT_FOUND: the peer does not hold it.
 * DI_BUSY: the peer is busy. DI_MISMATCH: the bytes do not have the announced SHA-256, or exceed
 * the maximum of out.
 */
enum di_err oneshot_get_document(struct oneshot *a, const struct addr *peer, uint32_t rfc,
                                 int64_t deadline_us, struct buf *out);
/* Reads the peer's Companions header field, if it sends one, into the empty buffer out. */
enum di_err oneshot_get_companions_field(struct oneshot *a, const struct addr *peer,
                                         int64_t deadline_us, struct buf *out);
/*
 * GET Companion: downloads the file into the empty buffer out, whose maximum limits the size.
 * Errors as for client_get_companion.
 */
enum di_err oneshot_get_companion(struct oneshot *a, const struct addr *peer, const char *name,
                                  int64_t deadline_us, struct buf *out);
/* Fetches a path over HTTP into the empty buffer out. Errors as for struct http_page. */
enum di_err oneshot_page(struct oneshot *a, const struct addr *peer, struct slice path,
                         int64_t deadline_us, struct buf *out);
/* Fetches several pages in one round trip (http_pages.h). Returns the result of the first. */
enum di_err oneshot_pages(struct oneshot *a, const struct addr *peer, struct http_page *pages,
                          size_t count, int64_t deadline_us);

struct oneshot_metric {
    const char *name; /* the metric's name, including its labels */
    bool is_present;
    uint32_t value; /* unchanged unless is_present */
};
/* Reads the named metrics from the /metrics of a peer or server. Errors as for oneshot_page. */
enum di_err oneshot_get_metrics(struct oneshot *a, const struct addr *to, int64_t deadline_us,
                                struct oneshot_metric *metrics, size_t count);

#endif
