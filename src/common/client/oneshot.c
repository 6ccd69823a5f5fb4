/* Sends single requests without a running peer. Runs on the calling threads. */
#include "p2pdi/common/client/oneshot.h"

#include "p2pdi/common/base/coding.h"
#include "p2pdi/common/base/sha256.h"
#include "p2pdi/common/client/client.h"
#include "p2pdi/common/client/conn_pool.h"
#include "p2pdi/common/client/doc_probe.h"
#include "p2pdi/common/client/holds_query.h"
#include "p2pdi/common/client/http_pages.h"
#include "p2pdi/common/client/index_race.h"
#include "p2pdi/common/client/originals.h"
#include "p2pdi/common/net/route.h"
#include "p2pdi/common/wire/line.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define METRICS_MAX ((size_t)256 << 10)
#define DECODERS 4 /* maximum number of decoded indexes in memory at once */

struct oneshot {
    struct client_env env;
    struct net_waker *waker;
    struct conn_pool *pool; /* may be NULL */
    bool is_classic;
    uint64_t peers_limit;
    struct index_race race;
    struct lock decoder_locks[DECODERS]; /* a thread holds one while it reads an index */
    _Atomic(unsigned) decode_count;      /* selects the decoder locks round-robin */
};

enum di_err oneshot_new(peer_trace_fn *trace, void *trace_arg, struct oneshot **out)
{
    struct oneshot *a = calloc(1, sizeof(*a));
    if (a == NULL)
        return DI_NOMEM;
    a->env.tracer.trace = trace;
    a->env.tracer.arg = trace_arg;
    lock_init(&a->env.tracer.lock);
    index_race_init(&a->race);
    for (size_t i = 0; i < DECODERS; i++)
        lock_init(&a->decoder_locks[i]);
    enum di_err err = net_waker_new(&a->waker);
    if (err == DI_OK)
        err = originals_new(false, &a->env.originals);
    if (err != DI_OK) {
        oneshot_free(a);
        return err;
    }
    *out = a;
    return DI_OK;
}

void oneshot_free(struct oneshot *a)
{
    if (a == NULL)
        return;
    for (size_t i = 0; i < DECODERS; i++)
        lock_fini(&a->decoder_locks[i]);
    index_race_fini(&a->race);
    lock_fini(&a->env.tracer.lock);
    originals_free(a->env.originals);
    net_waker_free(a->waker);
    free(a);
}

void oneshot_set_classic(struct oneshot *a, bool on)
{
    a->is_classic = on;
}

void oneshot_limit_peers(struct oneshot *a, uint64_t limit)
{
    a->peers_limit = limit;
}

void oneshot_record_peer(struct oneshot *a, const struct wire_peer_row *row)
{
    originals_record_protocol(a->env.originals, &row->addr,
                              strcmp(row->version, WIRE_LINE_VERSION) == 0);
}

void oneshot_set_known_peers(struct oneshot *a, const struct wire_peer_row *rows, size_t count)
{
    a->env.known_peers = rows;
    a->env.known_peer_count = count;
    for (size_t i = 0; i < count; i++)
        oneshot_record_peer(a, &rows[i]);
}

void oneshot_track_accepts(struct oneshot *a, _Atomic(bool) *accepted, size_t count)
{
    a->env.has_accepted = accepted;
    a->env.accepted_count = count;
}

static void close_idle_conns(void *pool)
{
    conn_pool_close_all(pool);
}

void oneshot_use_pool(struct oneshot *a, struct conn_pool *pool)
{
    a->pool = pool;
    a->env.close_idle_tunnels = close_idle_conns;
    a->env.tunnels_arg = pool;
}

const struct rtt *oneshot_rtt(const struct oneshot *a)
{
    return &a->env.rtt;
}

void oneshot_cancel(struct oneshot *a)
{
    net_waker_wake(a->waker);
}

/*
 * Sends a request. Every status is an error, except 200, 204, and 304 to a request with Since.
 * `kept` is as for client_call.
 */
static enum di_err send_request(struct oneshot *a, const struct addr *to,
                                struct wire_request *request, int64_t deadline_us,
                                struct client **kept, struct reply *reply)
{
    char host[ADDR_HOST_SIZE];
    addr_format_host(to, host);
    request->host = slice_of(host);
    request->should_close = !request->keep_alive;
    struct call_limits limits = {.deadline_us = deadline_us, .waker = a->waker};
    enum di_err err = client_call(&a->env, to, request, &limits, kept, reply);
    if (err != DI_OK)
        return err;
    int status = reply->head.status;
    if (status == 200 || status == 204 || (status == 304 && request->since_version.p != NULL))
        return DI_OK;
    if (status == 302)
        err = DI_BUSY;
    else if (status == 404 && request->method == WIRE_GET_RFC)
        err = DI_NOT_FOUND;
    else
        err = reply_status_error(reply);
    /* Do not warn about a 405 to PQUERY: callers use it to distinguish a peer from a server. */
    if (err == DI_PROTOCOL && (status != 405 || request->method != WIRE_PQUERY))
        err = reply_warn_unexpected(reply, to, request->method == WIRE_PQUERY ? "PQUERY" : "GET");
    reply_fini(reply);
    return err;
}

/*
 * Fetches a full list, unless its version still equals seen->version. If `seen` is NULL, always
 * fetches it.
 */
static enum di_err request_list(struct oneshot *a, const struct addr *to,
                                struct wire_request *request, struct oneshot_poll_state *seen,
                                int64_t deadline_us, struct reply *reply)
{
    if (seen != NULL && seen->version[0] != '\0') {
        request->since_version = slice_of(seen->version);
        request->wait_s = seen->long_poll_s;
    }
    request->keep_alive = seen != NULL && seen->idle_conn != NULL;
    enum di_err err = send_request(a, to, request, deadline_us, NULL, reply);
    if (err == DI_OK && reply->head.is_delta) { /* got a delta, so request the full list */
        reply_fini(reply);
        request->since_version = (struct slice){0};
        request->wait_s = 0;
        err = send_request(a, to, request, deadline_us, NULL, reply);
    }
    if (err != DI_OK || seen == NULL)
        return err;
    if (seen->idle_conn != NULL)
        *seen->idle_conn = reply_detach(reply);
    struct slice version = reply->head.index_version;
    seen->has_changed = reply->head.status != 304;
    snprintf(seen->version, sizeof(seen->version), "%.*s",
             version.n < sizeof(seen->version) ? (int)version.n : 0, version.p);
    return DI_OK;
}

enum di_err oneshot_poll_peers(struct oneshot *a, const struct addr *rs,
                               struct oneshot_poll_state *seen, int64_t deadline_us,
                               bool (*visit)(void *arg, const struct wire_peer_row *row), void *arg)
{
    struct wire_request request = {.method = WIRE_PQUERY, .limit = a->peers_limit};
    struct wire_peer_row row;
    struct wire_rows_cursor cursor = {0};
    struct reply reply;

    originals_record_protocol(a->env.originals, rs, a->is_classic);
    enum di_err err = request_list(a, rs, &request, seen, deadline_us, &reply);
    if (err != DI_OK)
        return err;
    struct slice body = {buf_bytes(&reply.body), reply.body.len};
    while (reply.head.status == 200 && wire_peer_rows_next(&cursor, body, &row)) {
        if (row.is_dead)
            continue;
        net_route_locate_peer(&row, rs);
        net_route_record(&row, rs, reply.rtt_us);
        oneshot_record_peer(a, &row);
        if (!visit(arg, &row))
            break;
    }
    reply_fini(&reply);
    return cursor.error_text[0] != '\0'
               ? warn_bad_response(rs, "invalid table: %s", cursor.error_text)
               : DI_OK;
}

enum di_err oneshot_get_peers(struct oneshot *a, const struct addr *rs, int64_t deadline_us,
                              bool (*visit)(void *arg, const struct wire_peer_row *row), void *arg)
{
    return oneshot_poll_peers(a, rs, NULL, deadline_us, visit, arg);
}

enum di_err oneshot_get_holds(struct oneshot *a, const struct addr *rs, int64_t deadline_us,
                              void (*visit)(void *arg, const struct wire_peer_row *row,
                                            struct slice holds),
                              void *arg)
{
    struct wire_request request = holds_query_request();
    struct reply reply;

    enum di_err err = send_request(a, rs, &request, deadline_us, NULL, &reply);
    if (err != DI_OK)
        return err;
    err = holds_query_read(&reply, rs, visit, arg);
    reply_fini(&reply);
    return err;
}

/*
 * Calls visit for each row of the decoded index in a reply. A non-NULL `holder` overrides each
 * row's holder. DI_CANCELLED: visit returned false.
 */
static enum di_err visit_rows(const struct reply *reply, const struct addr *from,
                              const struct addr *holder,
                              bool (*visit)(void *arg, const struct wire_index_row *row), void *arg)
{
    const struct slice table = buf_slice(&reply->body);
    struct wire_index_row row;
    struct wire_rows_cursor cursor = {0};

    while (reply->head.status == 200 && wire_index_rows_next(&cursor, table, &row)) {
        if (holder != NULL)
            row.holder = *holder;
        if (!visit(arg, &row))
            return DI_CANCELLED;
    }
    return cursor.error_text[0] != '\0'
               ? warn_bad_response(from, "invalid table: %s", cursor.error_text)
               : DI_OK;
}

enum di_err oneshot_poll_index(struct oneshot *a, const struct addr *peer,
                               struct oneshot_poll_state *seen, int64_t deadline_us,
                               bool (*visit)(void *arg, const struct wire_index_row *row),
                               void *arg)
{
    struct wire_request request = {.method = WIRE_GET_INDEX, .is_scope_own = seen == NULL};
    struct reply reply;

    enum di_err err = request_list(a, peer, &request, seen, deadline_us, &reply);
    if (err != DI_OK)
        return err;
    err = visit_rows(&reply, peer, request.is_scope_own ? peer : NULL, visit, arg);
    reply_fini(&reply);
    return err == DI_CANCELLED ? DI_OK : err;
}

enum di_err oneshot_get_index(struct oneshot *a, const struct addr *peer, int64_t deadline_us,
                              bool (*visit)(void *arg, const struct wire_index_row *row), void *arg)
{
    return oneshot_poll_index(a, peer, NULL, deadline_us, visit, arg);
}

struct index_query {
    struct oneshot *client;
    const struct addr *peer;
    const struct index_reader *reader;
};

static bool reader_has_digest(void *arg, const struct sha256 *digest)
{
    const struct index_reader *r = ((const struct index_query *)arg)->reader;
    return r->has_digest(r->arg, digest);
}

static void write_base(void *arg, struct buf *table)
{
    const struct index_reader *r = ((const struct index_query *)arg)->reader;
    r->write_base(r->arg, table);
}

static enum di_err read_index(const struct index_query *q, struct reply *reply)
{
    const struct index_reader *r = q->reader;
    struct sha256 digest;

    enum di_err err = reply_decode(reply, PEER_BODY_MAX);
    if (err == DI_OK)
        err = visit_rows(reply, q->peer, q->peer, r->on_row, r->arg);
    if (err != DI_OK)
        return err == DI_CANCELLED ? DI_OK : err;
    wire_index_digest(reply->head.status == 200 ? buf_slice(&reply->body) : SLICE(""), &digest);
    r->on_end(r->arg, &digest, reply->head.companions);
    return DI_OK;
}

static enum di_err on_index_reply(void *arg, struct reply *reply)
{
    const struct index_query *q = arg;
    const struct wire_response *head = &reply->head;

    if (head->status == 304 && head->has_index_digest &&
        reader_has_digest(arg, &head->index_digest)) {
        q->reader->on_end(q->reader->arg, &head->index_digest, head->companions);
        return DI_OK;
    }
    if (head->status != 200 && head->status != 204)
        return head->status == 302 ? DI_BUSY : reply_warn_unexpected(reply, q->peer, "GET");
    struct lock *decoder = &q->client->decoder_locks[q->client->decode_count++ % DECODERS];
    lock_acquire(decoder);
    const enum di_err err = read_index(q, reply);
    buf_fini(&reply->body);
    lock_release(decoder);
    return err;
}

enum di_err oneshot_get_index_dedup(struct oneshot *a, const struct addr *peer, int64_t deadline_us,
                                    const struct index_reader *reader)
{
    char host[ADDR_HOST_SIZE];
    addr_format_host(peer, host);
    struct wire_request request = {
        .method = WIRE_GET_INDEX, .host = slice_of(host), .is_scope_own = true};
    if (a->env.tracer.trace == NULL) /* a trace can only show uncompressed rows */
        request.accepted_encodings = WIRE_ZSTD;
    const struct call_limits limits = {.deadline_us = deadline_us, .waker = a->waker};
    struct index_query q = {a, peer, reader};
    const struct index_call call = {.env = &a->env,
                                    .to = peer,
                                    .request = &request,
                                    .limits = &limits,
                                    .has_digest = reader_has_digest,
                                    .on_reply = on_index_reply,
                                    .write_base = reader->write_base != NULL ? write_base : NULL,
                                    .arg = &q};
    return index_race_fetch(&a->race, &call);
}

/*
 * Requests an index of at most one row. A peer with more documents responds with 416, but still
 * sends the Companions field.
 */
enum di_err oneshot_get_companions_field(struct oneshot *a, const struct addr *peer,
                                         int64_t deadline_us, struct buf *out)
{
    char host[ADDR_HOST_SIZE];
    struct reply reply;
    addr_format_host(peer, host);
    struct wire_request request = {.method = WIRE_GET_INDEX,
                                   .host = slice_of(host),
                                   .is_scope_own = true,
                                   .limit = 1,
                                   .should_close = true};
    struct call_limits limits = {.deadline_us = deadline_us, .waker = a->waker};
    if (originals_uses_line_form(a->env.originals, peer))
        return DI_OK;
    enum di_err err = client_call(&a->env, peer, &request, &limits, NULL, &reply);
    if (err != DI_OK)
        return err;
    if (reply.head.companions.p != NULL)
        buf_append(out, reply.head.companions.p, reply.head.companions.n);
    reply_fini(&reply);
    return buf_status(out);
}

enum di_err oneshot_get_companion(struct oneshot *a, const struct addr *peer, const char *name,
                                  int64_t deadline_us, struct buf *out)
{
    struct client *c = NULL;
    enum di_err err = client_open(&a->env, peer, CLIENT_BUFFER, a->waker, deadline_us, &c);
    if (err == DI_OK)
        err = client_get_companion(c, name, true, 0, deadline_us, deadline_us, out);
    client_close(c);
    return err;
}

/* ---- requests that can share a connection ---------------------------------------------------- */

struct exchange {
    struct oneshot *owner;
    const struct addr *peer;
    int64_t deadline_us;
    struct client *client; /* an exchange_fn sets this to NULL if it closes the connection */
    bool is_reusable;
};

/* Sends requests on x->client, and reads the responses. Must be safe to repeat. */
typedef enum di_err exchange_fn(struct exchange *x, void *arg);

static enum di_err run_on_connection(struct exchange *x, exchange_fn *run, void *arg)
{
    x->is_reusable = false;
    const enum di_err err = run(x, arg);
    if (x->is_reusable && x->owner->pool != NULL)
        conn_pool_put(x->owner->pool, x->client);
    else
        client_close(x->client);
    return err;
}

/* Uses a pooled connection. If there is none, or the peer has closed it, opens a new one. */
static enum di_err run_exchange(struct oneshot *a, const struct addr *peer, int64_t deadline_us,
                                exchange_fn *run, void *arg)
{
    struct exchange x = {.owner = a, .peer = peer, .deadline_us = deadline_us};
    enum di_err err = DI_CLOSED;
    if (a->pool != NULL)
        x.client = client_resume(conn_pool_take(a->pool, peer), &a->env, a->waker);
    if (x.client != NULL) {
        rtt_record(&a->env.rtt, client_rtt_us(x.client));
        err = run_on_connection(&x, run, arg);
    }
    if (err != DI_CLOSED)
        return err;
    err = client_open(&a->env, peer, CALL_BUFFER, a->waker, deadline_us, &x.client);
    return err == DI_OK ? run_on_connection(&x, run, arg) : err;
}

static enum di_err exchange_probes(struct exchange *x, void *probe)
{
    size_t responses = 0;
    const enum di_err err = client_probe_documents(x->client, probe, x->deadline_us, &responses);
    x->is_reusable = err == DI_OK;
    return err;
}

enum di_err oneshot_probe(struct oneshot *a, const struct addr *peer, const struct doc_probe *probe,
                          int64_t deadline_us)
{
    struct doc_probe copy = *probe;
    if (originals_uses_line_form(a->env.originals, peer))
        return DI_PROTOCOL;
    return run_exchange(a, peer, deadline_us, exchange_probes, &copy);
}

struct document_request {
    uint32_t rfc;
    struct buf *text;
};

static enum di_err verify_document(const struct addr *peer, uint32_t rfc, size_t size_max,
                                   struct reply *reply)
{
    struct sha256 sha256;
    if (reply->head.encoding != WIRE_IDENTITY) {
        const enum di_err err = coding_decode_in_place(&reply->body, size_max);
        if (err != DI_OK)
            return err == DI_NOMEM ? err : DI_MISMATCH;
    }
    sha256_of(buf_bytes(&reply->body), reply->body.len, &sha256);
    if (reply->head.has_sha256 && sha256_equal(&sha256, &reply->head.sha256))
        return reply->body.len <= size_max ? DI_OK : DI_MISMATCH;
    warn_bad_sha256(peer, rfc, reply->head.has_sha256);
    return DI_MISMATCH;
}

static enum di_err exchange_document(struct exchange *x, void *arg)
{
    const struct document_request *d = arg;
    struct wire_request request = {
        .method = WIRE_GET_RFC, .rfc = d->rfc, .keep_alive = x->owner->pool != NULL};
    struct reply reply;

    if (x->owner->env.tracer.trace == NULL) /* a trace can only show uncompressed bodies */
        request.accepted_encodings = WIRE_ZSTD;
    enum di_err err = send_request(x->owner, x->peer, &request, x->deadline_us, &x->client, &reply);
    if (err != DI_OK)
        return err;
    err = verify_document(x->peer, d->rfc, d->text->max, &reply);
    if (err == DI_OK) {
        buf_append(d->text, buf_bytes(&reply.body), reply.body.len);
        err = buf_status(d->text);
    }
    x->client = reply_take_client(&reply);
    x->is_reusable = true;
    reply_fini(&reply);
    return err;
}

enum di_err oneshot_get_document(struct oneshot *a, const struct addr *peer, uint32_t rfc,
                                 int64_t deadline_us, struct buf *out)
{
    return run_exchange(a, peer, deadline_us, exchange_document,
                        &(struct document_request){rfc, out});
}

struct pages_request {
    struct http_page *pages;
    size_t count;
};

static enum di_err exchange_pages(struct exchange *x, void *arg)
{
    const struct pages_request *r = arg;
    x->is_reusable =
        client_get_pages(x->client, &x->owner->env, r->pages, r->count, x->deadline_us);
    return r->pages[0].err;
}

enum di_err oneshot_pages(struct oneshot *a, const struct addr *peer, struct http_page *pages,
                          size_t count, int64_t deadline_us)
{
    for (size_t i = 0; i < count; i++)
        pages[i].err = DI_CLOSED;
    return run_exchange(a, peer, deadline_us, exchange_pages,
                        &(struct pages_request){pages, count});
}

enum di_err oneshot_page(struct oneshot *a, const struct addr *peer, struct slice path,
                         int64_t deadline_us, struct buf *out)
{
    return oneshot_pages(a, peer, &(struct http_page){.path = path, .body = out}, 1, deadline_us);
}

enum di_err oneshot_get_metrics(struct oneshot *a, const struct addr *to, int64_t deadline_us,
                                struct oneshot_metric *metrics, size_t count)
{
    struct buf text;
    buf_init(&text, METRICS_MAX);
    enum di_err err = oneshot_page(a, to, SLICE("/metrics"), deadline_us, &text);
    for (struct slice rest = {buf_bytes(&text), text.len}; err == DI_OK && rest.n > 0;) {
        struct slice value, name = slice_split(slice_split(rest, '\n', &rest), ' ', &value);
        for (struct oneshot_metric *m = metrics; m < metrics + count; m++)
            if (slice_equal(name, slice_of(m->name)))
                m->is_present = text_parse_u32(value, UINT32_MAX, &m->value);
    }
    buf_fini(&text);
    return err;
}
