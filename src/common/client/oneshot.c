/* Sends single requests without a running peer. Runs on the calling threads. */
#include "p2pdi/common/client/oneshot.h"

#include "p2pdi/common/base/sha256.h"
#include "p2pdi/common/client/client.h"
#include "p2pdi/common/client/doc_probe.h"
#include "p2pdi/common/client/holds_query.h"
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

const struct rtt *oneshot_rtt(const struct oneshot *a)
{
    return &a->env.rtt;
}

void oneshot_cancel(struct oneshot *a)
{
    net_waker_wake(a->waker);
}

/* Sends a request. Every status is an error, except 200, 204, and 304 to a request with Since. */
static enum di_err send_request(struct oneshot *a, const struct addr *to,
                                struct wire_request *request, int64_t deadline_us,
                                struct reply *reply)
{
    char host[ADDR_HOST_SIZE];
    addr_format_host(to, host);
    request->host = slice_of(host);
    request->should_close = !request->keep_alive;
    struct call_limits limits = {.deadline_us = deadline_us, .waker = a->waker};
    enum di_err err = client_call(&a->env, to, request, &limits, NULL, reply);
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
    enum di_err err = send_request(a, to, request, deadline_us, reply);
    if (err == DI_OK && reply->head.is_delta) { /* got a delta, so request the full list */
        reply_fini(reply);
        request->since_version = (struct slice){0};
        request->wait_s = 0;
        err = send_request(a, to, request, deadline_us, reply);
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

    enum di_err err = send_request(a, rs, &request, deadline_us, &reply);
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

enum di_err oneshot_probe(struct oneshot *a, const struct addr *peer, const struct doc_probe *probe,
                          int64_t deadline_us)
{
    struct client *c = NULL;
    size_t responses = 0;
    if (originals_uses_line_form(a->env.originals, peer))
        return DI_PROTOCOL;
    enum di_err err = client_open(&a->env, peer, CALL_BUFFER, a->waker, deadline_us, &c);
    if (err == DI_OK)
        err = client_probe_documents(c, probe, deadline_us, &responses);
    client_close(c);
    return err;
}

enum di_err oneshot_get_document(struct oneshot *a, const struct addr *peer, uint32_t rfc,
                                 int64_t deadline_us, char **bytes, size_t *len)
{
    struct wire_request request = {.method = WIRE_GET_RFC, .rfc = rfc};
    struct sha256 sha256;
    struct reply reply;

    enum di_err err = send_request(a, peer, &request, deadline_us, &reply);
    if (err != DI_OK)
        return err;
    *len = reply.body.len;
    *bytes = malloc(*len + 1);
    err = *bytes == NULL ? DI_NOMEM : DI_OK;
    sha256_of(buf_bytes(&reply.body), *len, &sha256);
    if (err == DI_OK && (!reply.head.has_sha256 || !sha256_equal(&sha256, &reply.head.sha256)))
        err = DI_MISMATCH;
    if (err == DI_MISMATCH)
        warn_bad_sha256(peer, rfc, reply.head.has_sha256);
    if (err == DI_OK)
        memcpy(*bytes, buf_bytes(&reply.body), *len);
    else
        free(*bytes);
    reply_fini(&reply);
    return err;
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

/*
 * Strips the head from the complete HTTP response in b. Returns the status, or 0 if b is not HTTP.
 */
static uint32_t strip_http_head(struct buf *b)
{
    static const struct slice version = {"HTTP/1.1 ", 9};
    const char *response = buf_bytes(b), *end = memmem(response, b->len, "\r\n\r\n", 4);
    uint32_t status = 0;
    if (end == NULL || (size_t)(end - response) < version.n + 3 ||
        memcmp(response, version.p, version.n - 2) != 0 ||
        !text_parse_u32((struct slice){response + version.n, 3}, 999, &status))
        return 0;
    buf_consume(b, (size_t)(end - response) + 4);
    return status;
}

enum di_err oneshot_page(struct oneshot *a, const struct addr *peer, struct slice path,
                         int64_t deadline_us, struct buf *out)
{
    char host[ADDR_TEXT_SIZE];
    struct client *c = NULL;
    struct buf request;
    addr_format(peer, host);
    buf_init(&request, WIRE_HEAD_MAX);
    /* With HTTP/1.0 the response is not chunked, and ends when the connection closes. */
    buf_printf(&request, "GET %.*s HTTP/1.0\r\nHost: %s\r\n\r\n", (int)path.n, path.p, host);
    enum di_err err = client_open(&a->env, peer, CALL_BUFFER, a->waker, deadline_us, &c);
    if (err == DI_OK)
        err = client_send(c, &request, client_extend_deadline(c, deadline_us));
    while (err == DI_OK && (err = buf_status(out)) == DI_OK) {
        const char *bytes = NULL;
        size_t len = 0;
        err =
            client_read_some(c, CALL_BUFFER, &bytes, &len, client_extend_deadline(c, deadline_us));
        if (err == DI_OK)
            buf_append(out, bytes, len);
    }
    client_close(c);
    buf_fini(&request);
    if (err != DI_CLOSED)
        return err;
    client_env_trace(&a->env, true, peer, buf_bytes(out), out->len, NULL, 0);
    if (slice_starts_with(buf_slice(out), SLICE("P2P-DI/1.0 40")))
        return DI_NOT_FOUND; /* a peer without HTTP support rejected the request */
    uint32_t status = strip_http_head(out);
    if (status == 200)
        return DI_OK;
    if (status == 404)
        return DI_NOT_FOUND;
    if (status == 401 || status == 403)
        return DI_ACCESS;
    return reply_status_error(&(struct reply){.head.status = (int)status});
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
