/*
 * Sends single requests without a running peer, for commands that only read. The calling thread
 * waits for the answer, at most until the deadline.
 */
#ifndef P2PDI_CLIENT_ONESHOT_H
#define P2PDI_CLIENT_ONESHOT_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/client/client_env.h"
#include "p2pdi/common/net/stream.h"
#include "p2pdi/common/wire/rows.h"

#include <stdbool.h>
#include <stdint.h>

struct oneshot;
struct client;
struct doc_probe;

#define ONESHOT_VERSION_SIZE 40

/* trace: as in struct peer_config; may be NULL. Several threads may use one asker. */
enum di_err oneshot_new(peer_trace_fn *trace, void *trace_arg, struct oneshot **out) DI_MUST_CHECK;
void oneshot_free(struct oneshot *a);
/*
 * Tells the asker that its registration servers are the original's, which speak only the one-line
 * form.
 */
void oneshot_set_classic(struct oneshot *a, bool on);
/* Limits PQUERY: a server with more peers sends a sample of `limit` of them. 0: no limit. */
void oneshot_limit_peers(struct oneshot *a, uint64_t limit);
/* Notes whether the peer speaks the framed or the one-line form. oneshot_peers does that by itself. */
void oneshot_note_peer(struct oneshot *a, const struct wire_peer_row *row);
/*
 * Calls oneshot_note_peer for each row, and keeps the pointer. A peer that its registration server
 * has not reached gets a short timeout for connecting. Call this before the first request.
 */
void oneshot_know_peers(struct oneshot *a, const struct wire_peer_row *rows, size_t count);
/*
 * Makes the asker set accepted[i] when peer i of oneshot_know_peers accepts a connection, for i <
 * count.
 */
void oneshot_note_accepts(struct oneshot *a, _Atomic(bool) *accepted, size_t count);
/* Returns the round-trip time that the asker has measured while connecting. */
const struct rtt *oneshot_rtt(const struct oneshot *a);
/* Makes all calls return DI_CANCELLED, also later ones. Any thread. */
void oneshot_cancel(struct oneshot *a);

/* PQUERY: calls visit for each active peer until it returns false. */
enum di_err oneshot_peers(struct oneshot *a, const struct addr *rs, int64_t deadline_us,
                          bool (*visit)(void *arg, const struct wire_peer_row *row), void *arg)
    DI_MUST_CHECK;
/* GET RFC-Index: calls visit for each document that the peer itself holds. row->holder is the peer's address. */
enum di_err oneshot_index(struct oneshot *a, const struct addr *peer, int64_t deadline_us,
                          bool (*visit)(void *arg, const struct wire_index_row *row), void *arg)
    DI_MUST_CHECK;

/* Takes the index of one of many peers. */
struct index_reader {
    /* Has `end` got this digest before, for any peer? */
    bool (*has)(void *arg, const struct sha256 *digest);
    /* As for oneshot_index. It is not called if the peer has only named a known index. */
    bool (*visit)(void *arg, const struct wire_index_row *row);
    /*
     * Is called unless a row was wrong, or visit has returned false. The digest was computed from
     * rows that this or another reader has visited. companions: the field Companions, if any.
     */
    void (*end)(void *arg, const struct sha256 *digest, struct slice companions);
    void (*write_base)(void *arg, struct buf *table); /* as in struct index_call; may be NULL */
    void *arg;
};
/* Like oneshot_index, but compressed. The asker's threads receive equal indexes about once. */
enum di_err oneshot_index_once(struct oneshot *a, const struct addr *peer, int64_t deadline_us,
                               const struct index_reader *reader) DI_MUST_CHECK;
/* PQUERY with "Holds: all": calls visit for each peer, dead or not, with its column Holds. */
enum di_err oneshot_holds(struct oneshot *a, const struct addr *rs, int64_t deadline_us,
                          void (*visit)(void *arg, const struct wire_peer_row *row,
                                        struct slice holds),
                          void *arg) DI_MUST_CHECK;

/* The state of a caller that polls a list of peers or an index. Begin with an empty version. */
struct oneshot_seen {
    char version[ONESHOT_VERSION_SIZE];
    unsigned wait_s;      /* long poll: how long the server may wait for the list to change */
    bool changed;         /* the list differs from the one before, and was visited */
    struct client **kept; /* if not NULL, gets the open connection for reuse (reply_detach) */
};
/* Like oneshot_peers, but visits the list only if it differs from seen->version. */
enum di_err oneshot_peers_again(struct oneshot *a, const struct addr *rs, struct oneshot_seen *seen,
                                int64_t deadline_us,
                                bool (*visit)(void *arg, const struct wire_peer_row *row),
                                void *arg) DI_MUST_CHECK;
/*
 * Like oneshot_index, but visits the index only if it differs from seen->version. The rows include
 * the documents of other holders that the peer knows of.
 */
enum di_err oneshot_index_again(struct oneshot *a, const struct addr *peer,
                                struct oneshot_seen *seen, int64_t deadline_us,
                                bool (*visit)(void *arg, const struct wire_index_row *row),
                                void *arg) DI_MUST_CHECK;
/*
 * Asks the peer whether it holds single documents (doc_probe.h). DI_PROTOCOL: the peer cannot answer
 * such requests, so the caller needs its index.
 */
enum di_err oneshot_look_up(struct oneshot *a, const struct addr *peer, const struct doc_probe *l,
                            int64_t deadline_us) DI_MUST_CHECK;
/*
 * GET RFC: downloads a document; the caller frees *bytes. DI_NOT_FOUND: the peer does not hold it.
 * DI_BUSY: the peer is busy. DI_MISMATCH: the bytes do not have the announced SHA-256.
 */
enum di_err oneshot_document(struct oneshot *a, const struct addr *peer, uint32_t rfc,
                             int64_t deadline_us, char **bytes, size_t *len) DI_MUST_CHECK;
/* Gets the value of the peer's header field Companions, if it sends one, into the empty buffer out. */
enum di_err oneshot_companions_field(struct oneshot *a, const struct addr *peer,
                                     int64_t deadline_us, struct buf *out) DI_MUST_CHECK;
/*
 * GET Companion: downloads the file into the empty buffer out, whose maximum limits the size.
 * Errors as for client_companion.
 */
enum di_err oneshot_companion(struct oneshot *a, const struct addr *peer, const char *name,
                              int64_t deadline_us, struct buf *out) DI_MUST_CHECK;
/*
 * Gets a path by HTTP, and writes the body into the empty buffer out. DI_NOT_FOUND: 404. DI_ACCESS:
 * 401 or 403. DI_BUSY: 429 or 503. DI_LIMIT: the answer exceeds the maximum of out.
 */
enum di_err oneshot_page(struct oneshot *a, const struct addr *peer, struct slice path,
                         int64_t deadline_us, struct buf *out) DI_MUST_CHECK;

struct oneshot_metric {
    const char *name; /* the metric's name, including its labels */
    bool is_present;
    uint32_t value; /* stays as it is unless is_present */
};
/* Reads these numbers from the /metrics of a peer or server. Errors as for oneshot_page. */
enum di_err oneshot_metrics(struct oneshot *a, const struct addr *to, int64_t deadline_us,
                            struct oneshot_metric *metrics, size_t count) DI_MUST_CHECK;

#endif
