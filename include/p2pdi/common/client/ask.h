/*
 * Single requests without a running peer: for commands that only look. The calling thread waits, until the deadline
 * at most.
 */
#ifndef P2PDI_CLIENT_ASK_H
#define P2PDI_CLIENT_ASK_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/client/sink.h"
#include "p2pdi/common/net/stream.h"
#include "p2pdi/common/wire/rows.h"

#include <stdbool.h>
#include <stdint.h>

struct asker;
struct client;
struct lookup;

#define ASKER_VERSION_SIZE 40

/* trace: as in struct peer_config; may be NULL. Several threads may use one asker. */
enum di_err asker_new(peer_trace_fn *trace, void *trace_arg, struct asker **out) DI_MUST_CHECK;
void asker_free(struct asker *a);
/* The registration servers that it will ask are the original's, and speak only its one-line form. */
void asker_set_classic(struct asker *a, bool on);
/* A server with more peers is asked only for a sample of so many. 0: for all. */
void asker_limit_peers(struct asker *a, uint64_t limit);
/* Notes which form that peer speaks. asker_peers does so for the rows that it receives itself. */
void asker_note_peer(struct asker *a, const struct wire_peer_row *row);
/*
 * Notes all these peers, and keeps the pointer. One that its server has not reached gets little time
 * to accept a connection. Call it before the first request.
 */
void asker_know_peers(struct asker *a, const struct wire_peer_row *rows, size_t count);
/* Sets accepted[i] when the known peer i accepts a connection, for the first `count` peers. */
void asker_note_accepts(struct asker *a, _Atomic(bool) *accepted, size_t count);
/* Returns how far the machines are that it has connected to. */
const struct rtt *asker_rtt(const struct asker *a);
/* Makes all calls return DI_CANCELLED, also later ones. Any thread. */
void asker_cancel(struct asker *a);

/* PQUERY: calls visit for each active peer until it returns false. */
enum di_err asker_peers(struct asker *a, const struct addr *rs, int64_t deadline_us,
                        bool (*visit)(void *arg, const struct wire_peer_row *row), void *arg)
    DI_MUST_CHECK;
/* GET RFC-Index: calls visit for each document that the peer itself holds. row->holder is the peer's address. */
enum di_err asker_index(struct asker *a, const struct addr *peer, int64_t deadline_us,
                        bool (*visit)(void *arg, const struct wire_index_row *row), void *arg)
    DI_MUST_CHECK;

/* What a caller that looks at a list again and again has seen. Begin with version empty. */
struct asker_seen {
    char version[ASKER_VERSION_SIZE];
    unsigned wait_s;      /* how long the server may wait for news, if there are none */
    bool changed;         /* the list differs from the one before, and was visited */
    struct client **kept; /* if set, gets the connection of a first request (reply_detach) */
};
/* The same as asker_peers. */
enum di_err asker_peers_again(struct asker *a, const struct addr *rs, struct asker_seen *seen,
                              int64_t deadline_us,
                              bool (*visit)(void *arg, const struct wire_peer_row *row), void *arg)
    DI_MUST_CHECK;
/* Also visits documents that others hold, as far as the peer knows. */
enum di_err asker_index_again(struct asker *a, const struct addr *peer, struct asker_seen *seen,
                              int64_t deadline_us,
                              bool (*visit)(void *arg, const struct wire_index_row *row), void *arg)
    DI_MUST_CHECK;
/* Asks for single documents (lookup.h). DI_PROTOCOL: only its index tells what the peer holds. */
enum di_err asker_look_up(struct asker *a, const struct addr *peer, const struct lookup *l,
                          int64_t deadline_us) DI_MUST_CHECK;
/*
 * GET RFC: *bytes is for free(). DI_NOT_FOUND: the peer does not hold it. DI_BUSY: it has no time
 * now. DI_MISMATCH: the bytes are not those that it announced.
 */
enum di_err asker_document(struct asker *a, const struct addr *peer, uint32_t rfc,
                           int64_t deadline_us, char **bytes, size_t *len) DI_MUST_CHECK;
/* Asks a peer only for its field Companions. The empty out gets the value, if there is one. */
enum di_err asker_companions_field(struct asker *a, const struct addr *peer, int64_t deadline_us,
                                   struct buf *out) DI_MUST_CHECK;
/* GET Companion: the empty out gets its bytes, and has the limit for them. Errors as in client.h. */
enum di_err asker_companion(struct asker *a, const struct addr *peer, const char *name,
                            int64_t deadline_us, struct buf *out) DI_MUST_CHECK;
/*
 * HTTP's GET of a path: the empty out gets the body. DI_NOT_FOUND: 404. DI_ACCESS: 401 or 403. DI_BUSY: 429 or 503. DI_LIMIT: out
 * may not hold it.
 */
enum di_err asker_page(struct asker *a, const struct addr *peer, struct slice path,
                       int64_t deadline_us, struct buf *out) DI_MUST_CHECK;

struct asker_metric {
    const char *name; /* with its labels */
    bool is_told;
    uint32_t value; /* stays as it is unless is_told */
};
/* Reads these numbers from the /metrics of a peer or server. Errors as for asker_page. */
enum di_err asker_metrics(struct asker *a, const struct addr *to, int64_t deadline_us,
                          struct asker_metric *metrics, size_t count) DI_MUST_CHECK;

#endif
