/*
 * Translates between callers, which use the framed form, and a server that speaks only the one-line
 * form (docs/ORIGINAL.md). Blocks the calling thread. Each request uses its own connections.
 */
#include "p2pdi/common/base/log.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/client/client.h"
#include "p2pdi/common/client/client_env.h"
#include "p2pdi/common/client/originals.h"
#include "p2pdi/common/wire/line.h"

#include <string.h>
#include <time.h>

#define PICKLE_MAX ((size_t)4 << 20)
#define PICKLE_READ_MAX (16 * PICKLE_MAX) /* limit on the bytes parsed to find a pickle's end */
/* Documents are buffered in memory; the original program serves RFCs only as text. */
#define DOCUMENT_MAX ((size_t)16 << 20)
#define RESPONSE_MAX (DOCUMENT_MAX + WIRE_HEAD_MAX)
#define RECV_BYTES ((size_t)64 << 10)
#define UNSENT UINT64_MAX /* size_bytes of a document that the peer failed to send */
/* size_bytes of a document larger than DOCUMENT_MAX. No peer requests a file of this size. */
#define TOO_LARGE UINT32_MAX
#define SELF_PEER_ID 1 /* this peer's synthetic id; the original RS assigns none */
#define DOWNLOAD_BUDGET_US (60 * CLOCK_US_PER_S) /* time for downloading an index's new documents */
/* The delay before a request is repeated, so that the RS reads two messages, not one. */
#define REPEAT_US (100 * CLOCK_US_PER_MS)
#define RECORD_BYTES 128 /* maximum size of one peer's record in the RS's pickle */

/* ---- one-line messages ----------------------------------------------------------------------- */

/* Returns the deadline for the next bytes. */
static int64_t next_deadline_us(const struct original_link *l)
{
    return DI_MIN(clock_mono_us() + timeout_scaled(WAIT_CALL), l->sliding_deadline.deadline_us);
}

/*
 * Must this request be sent twice? The original RS drops the first message of a connection unless
 * it is REGISTER. Sending a REGISTER first would leave a record that the RS never removes.
 */
static bool must_send_twice(enum wire_method m)
{
    return m == WIRE_PQUERY || m == WIRE_LEAVE;
}

static enum di_err send_line(const struct original_link *l, struct net_stream *s,
                             struct wire_request q)
{
    char host[ADDR_HOST_SIZE];
    struct buf out;
    addr_format_host(&l->to, host);
    q.host = slice_of(host);
    buf_init(&out, WIRE_HEAD_MAX);
    wire_line_format(&out, &q);
    if (must_send_twice(q.method))
        buf_append_char(&out, '\n'); /* p2pdi's RS needs it to separate the repeated requests */
    enum di_err err = buf_status(&out);
    if (err == DI_OK) {
        client_env_trace(l->env, false, &l->to, buf_bytes(&out), out.len, NULL, 0);
        err = net_stream_send(s, buf_bytes(&out), out.len, next_deadline_us(l));
    }
    buf_fini(&out);
    return err;
}

/* Receives the next bytes, and appends them to `in`. */
static enum di_err receive_more(struct original_link *l, struct net_stream *s, struct buf *in,
                                int64_t wait_us)
{
    const int64_t until_us = clock_mono_us() + wait_us;
    size_t got = 0;
    char *room = buf_reserve(in, RECV_BYTES);
    if (room == NULL)
        return buf_status(in) == DI_NOMEM ? DI_NOMEM : DI_PROTOCOL;
    enum di_err err =
        net_stream_recv(s, room, RECV_BYTES, &got, DI_MIN(until_us, next_deadline_us(l)));
    buf_commit(in, got);
    sliding_deadline_on_bytes(&l->sliding_deadline, got);
    return err;
}

/*
 * Receives a complete pickle, whose beginning may already be in `in`. Discards anything after it,
 * since a server responds twice to a repeated request.
 */
static enum di_err receive_pickle(struct original_link *l, struct net_stream *s, struct buf *in)
{
    enum wire_parse_status verdict = WIRE_INCOMPLETE;
    enum di_err err = DI_OK;
    size_t read = 0, len = 0;
    while (err == DI_OK && verdict == WIRE_INCOMPLETE && read <= PICKLE_READ_MAX) {
        /*
         * Parse only if the input ends with a dot. Every pickle does, including a second response
         * to a request that was sent twice.
         */
        if (in->len > 0 && buf_bytes(in)[in->len - 1] == '.') {
            read += in->len;
            verdict = wire_pickle_check(buf_slice(in), &len);
        }
        if (verdict == WIRE_INCOMPLETE)
            err = receive_more(l, s, in, timeout_scaled(WAIT_CALL));
    }
    if (verdict == WIRE_COMPLETE)
        in->len = len;
    return err == DI_OK && verdict != WIRE_COMPLETE ? DI_PROTOCOL : err;
}

/* ---- framed responses ------------------------------------------------------------------------ */

static void begin_response(struct original_link *l, int status)
{
    wire_head_begin(&l->response, WIRE_FRAMED, status);
}

/*
 * Finishes the framed response, and traces it. The pickle is not traced: it is hard to read, and
 * contains cookies.
 */
static void end_response(struct original_link *l, struct slice body, bool trace_body)
{
    wire_head_field_u64(&l->response, "Content-Length", body.n);
    wire_head_end(&l->response);
    client_env_trace(l->env, true, &l->to, buf_bytes(&l->response), l->response.len, body.p,
                     trace_body ? body.n : 0);
    buf_append(&l->response, body.p, body.n);
}

/* ---- the registration server ----------------------------------------------------------------- */

struct peer_list_builder {
    const struct wire_request *request;
    struct buf text;
    size_t count;
    uint64_t current_key; /* current_peer's key in the pickled list, which is its cookie */
    struct wire_peer_row current_peer;
    struct wire_peer_row
        own_record; /* the record with the request's cookie; port 0: there is none */
};

/* Writes the row of the peer just parsed, unless it is the requester or cannot be contacted. */
static void finish_peer_row(struct peer_list_builder *rows)
{
    const struct wire_request *q = rows->request;
    const struct wire_peer_row *p = &rows->current_peer;
    const bool is_own = q->has_cookie && q->cookie == rows->current_key;
    if (is_own)
        rows->own_record = *p;
    if (is_own || !p->is_active || p->addr.port == 0 || addr_is_any(&p->addr))
        return;
    wire_peer_row_format(&rows->text, p);
    rows->count++;
}

static void add_peer_value(void *arg, uint64_t key, struct slice name, struct slice value)
{
    struct peer_list_builder *rows = arg;
    struct wire_peer_row *p = &rows->current_peer;
    char text[32];
    struct tm tm = {0};
    uint64_t n = 0;
    if (p->peer_id == 0 || key != rows->current_key) {
        finish_peer_row(rows);
        rows->current_key = key;
        /*
         * The original RS has no peer ids. The order of its list is stable, so use the position as
         * the id.
         */
        *p = (struct wire_peer_row){.peer_id = (p->peer_id != 0 ? p->peer_id : SELF_PEER_ID) + 1,
                                    .version = WIRE_LINE_VERSION};
    }
    (void)text_parse_u64(value, UINT32_MAX, &n);
    if (slice_equal(name, SLICE("hostname"))) {
        uint16_t port = p->addr.port;
        if (!addr_parse_host(value, &p->addr))
            p->addr = (struct addr){0};
        p->addr.port = port;
    } else if (slice_equal(name, SLICE("port"))) {
        p->addr.port = n <= UINT16_MAX ? (uint16_t)n : 0;
    } else if (slice_equal(name, SLICE("Active_flag"))) {
        p->is_active = n != 0;
    } else if (slice_equal(name, SLICE("TTL"))) {
        p->ttl_s = n < WIRE_TTL_MAX_S ? (uint32_t)n : WIRE_TTL_MAX_S;
    } else if (slice_equal(name, SLICE("Connected_count"))) {
        p->registration_count = (uint32_t)n;
    } else if (slice_equal(name, SLICE("Recently_active"))) {
        /* The time is in ctime() format, which has no time zone. */
        (void)text_sanitise(text, sizeof(text), value);
        if (strptime(text, "%a %b %d %H:%M:%S %Y", &tm) != NULL)
            p->last_registered_s = timegm(&tm);
    }
}

struct rs_response {
    uint64_t cookie;      /* from the REGISTER response */
    struct addr own_addr; /* from PQUERY: this machine's address as the RS sees it */
    struct buf pickle;    /* from PQUERY: the peer list */
};

/* Resends a request until its response begins to arrive, doubling the timeout each time. */
static enum di_err send_with_retries(struct original_link *l, struct net_stream *s,
                                     const struct wire_request *q, int64_t rtt_us, struct buf *in)
{
    int64_t wait_us =
        must_send_twice(q->method) ? REPEAT_US + 2 * rtt_us : timeout_scaled(WAIT_CALL);
    for (;;) {
        enum di_err err = send_line(l, s, *q);
        if (err == DI_OK)
            err = receive_more(l, s, in, wait_us);
        if (err != DI_TIMEOUT)
            return err;
        wait_us *= 2;
        if (wait_us >= timeout_scaled(WAIT_CALL) || clock_mono_us() >= next_deadline_us(l))
            return DI_TIMEOUT;
    }
}

/* Sends one request, and reads its response. DI_ACCESS: the RS refused it. */
static enum di_err exchange_with_rs(struct original_link *l, struct net_stream *s,
                                    const struct wire_request *q, int64_t rtt_us,
                                    struct rs_response *a)
{
    const struct slice version = SLICE("P2P-DI/");
    const size_t host_at = wire_line_ok_prefix(q->method).n;
    enum wire_parse_status verdict = WIRE_INCOMPLETE;
    struct buf *in = &a->pickle;
    size_t line_len = 0;
    buf_clear(in);
    enum di_err err = send_with_retries(l, s, q, rtt_us, in);
    while (err == DI_OK && verdict == WIRE_INCOMPLETE) {
        verdict = wire_line_parse_response(buf_slice(in), q->method, &a->cookie, &line_len);
        if (verdict == WIRE_INCOMPLETE)
            err = receive_more(l, s, in, timeout_scaled(WAIT_CALL));
    }
    if (err == DI_OK && verdict == WIRE_MALFORMED) {
        const bool is_refusal = in->len > version.n && slice_starts_with(buf_slice(in), version);
        return is_refusal ? DI_ACCESS : DI_PROTOCOL;
    }
    if (err != DI_OK || q->method != WIRE_PQUERY)
        return err;
    if (!addr_parse_host((struct slice){buf_bytes(in) + host_at, line_len - host_at}, &a->own_addr))
        a->own_addr = (struct addr){0};
    buf_consume(in, line_len);
    return receive_pickle(l, s, in);
}

/* Sends q with the given method, on a new connection. */
static enum di_err call_rs(struct original_link *l, struct wire_request q, enum wire_method method,
                           struct rs_response *a)
{
    struct net_stream *s = NULL;
    const int64_t begun_us = clock_mono_us();
    enum di_err err = net_stream_open(&l->to, next_deadline_us(l), l->waker, &s);
    const int64_t rtt_us = clock_mono_us() - begun_us;
    q.method = WIRE_REGISTER;
    /* KEEP-ALIVE only renews the record registered on this connection, so REGISTER first. */
    if (err == DI_OK && method == WIRE_KEEP_ALIVE)
        err = exchange_with_rs(l, s, &q, rtt_us, a);
    q.method = method;
    if (err == DI_OK)
        err = exchange_with_rs(l, s, &q, rtt_us, a);
    net_stream_close(s);
    return err;
}

/*
 * Parses the peer list, and checks that the request would not harm other peers' records. DI_ACCESS:
 * the cookie is not this peer's. The RS has only 101 cookies, reuses them, and never changes a
 * record's address.
 */
static enum di_err check_peer_list(struct peer_list_builder *rows, const struct rs_response *a)
{
    const struct wire_request *q = rows->request;
    const size_t len = a->pickle.len;
    wire_peer_header_format(&rows->text);
    (void)wire_pickle_read(buf_slice(&a->pickle), add_peer_value, rows);
    finish_peer_row(rows);
    /* p2pdi's RS does not list cookies, and validates them itself, so skip the checks. */
    if (wire_pickle_is_ours(buf_slice(&a->pickle)))
        return DI_OK;
    if (q->has_cookie) {
        const bool is_own_record = rows->own_record.addr.port == q->port &&
                                   addr_same_host(&rows->own_record.addr, &a->own_addr);
        return is_own_record ? DI_OK : DI_ACCESS;
    }
    bool would_overflow = len <= WIRE_LINE_PEERS_MAX && len + RECORD_BYTES > WIRE_LINE_PEERS_MAX;
    return q->method == WIRE_REGISTER && would_overflow ? DI_FULL_LIST : DI_OK;
}

static enum di_err handle_rs_request(struct original_link *l, const struct wire_request *q)
{
    struct peer_list_builder rows = {.request = q};
    struct rs_response a = {0};
    buf_init(&a.pickle, PICKLE_MAX);
    buf_init(&rows.text, PEER_BODY_MAX);
    enum di_err err = call_rs(l, *q, WIRE_PQUERY, &a);
    if (err == DI_OK)
        err = check_peer_list(&rows, &a);
    if (err == DI_OK && q->method != WIRE_PQUERY)
        err = call_rs(l, *q, q->method, &a);
    if (err == DI_ACCESS) {
        begin_response(l, 401);
        end_response(l, SLICE("no record matches this peer's cookie, address and port"), true);
        err = DI_OK;
    } else if (err == DI_OK && q->method == WIRE_PQUERY) {
        begin_response(l, 200);
        wire_head_field_u64(&l->response, "Active-Peers", rows.count);
        wire_head_field(&l->response, "Index-Version", WIRE_LINE_VERSION);
        end_response(l, buf_slice(&rows.text), true);
        err = buf_status(&rows.text);
    } else if (err == DI_OK) {
        begin_response(l, 200);
        if (q->method == WIRE_REGISTER) {
            wire_head_field_u64(&l->response, "Cookie", a.cookie);
            wire_head_field_u64(&l->response, "Peer", SELF_PEER_ID);
        }
        wire_head_field_u64(&l->response, "TTL", WIRE_TTL_MAX_S);
        end_response(l, SLICE(""), false);
    }
    buf_fini(&rows.text);
    buf_fini(&a.pickle);
    return err;
}

/* ---- a peer ---------------------------------------------------------------------------------- */

/* Connects, and requests the index. The caller must close *s, even after an error. */
static enum di_err request_index(struct original_link *l, struct net_stream **s, struct buf *pickle)
{
    enum di_err err = net_stream_open(&l->to, next_deadline_us(l), l->waker, s);
    if (err != DI_OK)
        return err;
    net_stream_set_rate_limit(*s, l->limit);
    err = send_line(l, *s, (struct wire_request){.method = WIRE_GET_INDEX});
    return err == DI_OK ? receive_pickle(l, *s, pickle) : err;
}

/* Warns that the peer listed a document but did not send it, and marks it as UNSENT. */
static enum di_err mark_unsent(struct original_link *l, uint32_t rfc)
{
    char name[ADDR_TEXT_SIZE];
    addr_format(&l->to, name);
    log_write(LOG_WARN,
              "%s lists RFC %u but did not send it; legacy peers can only send UTF-8 files", name,
              rfc);
    originals_cache_doc_attrs(l->originals, &l->to, rfc, &(struct rfc_attrs){.size_bytes = UNSENT});
    return DI_NOT_FOUND;
}

/*
 * Downloads a document. The original peer expects an index request first. DI_NOT_FOUND: the peer
 * does not have the document, or cannot send it. DI_LIMIT: the document is too large, and
 * attrs->size_bytes is TOO_LARGE.
 */
static enum di_err read_document(struct original_link *l, uint32_t rfc, struct buf *text,
                                 struct rfc_attrs *attrs)
{
    struct net_stream *s = NULL;
    const int64_t begun_us = clock_mono_us();
    buf_init(text, DOCUMENT_MAX + RECV_BYTES);
    enum di_err err = request_index(l, &s, text);
    buf_clear(text);
    if (err == DI_OK)
        err = send_line(l, s, (struct wire_request){.method = WIRE_GET_RFC, .rfc = rfc});
    if (err == DI_OK) {
        err = receive_more(l, s, text,
                           timeout_scaled(WAIT_ORIGINAL_TEXT) + 4 * (clock_mono_us() - begun_us));
        if (err == DI_TIMEOUT && clock_mono_us() < l->sliding_deadline.deadline_us)
            err = mark_unsent(l, rfc);
    }
    while (err == DI_OK && text->len <= DOCUMENT_MAX)
        err = receive_more(l, s, text, timeout_scaled(WAIT_CALL));
    net_stream_close(s);
    if (err == DI_OK) {
        *attrs = (struct rfc_attrs){.size_bytes = TOO_LARGE};
        originals_cache_doc_attrs(l->originals, &l->to, rfc, attrs);
        return DI_LIMIT;
    }
    if (err != DI_CLOSED)
        return err;
    if (text->len == 0)
        return DI_NOT_FOUND;
    attrs->size_bytes = text->len;
    sha256_of(buf_bytes(text), text->len, &attrs->sha256);
    originals_cache_doc_attrs(l->originals, &l->to, rfc, attrs);
    return DI_OK;
}

struct index_builder {
    struct original_link *link;
    uint32_t last_rfc; /* the last RFC number; further rows with that number name other holders */
    struct buf text;
    enum di_err err;
};

static void add_document(void *arg, uint64_t number, struct slice name, struct slice value)
{
    struct index_builder *rows = arg;
    struct original_link *l = rows->link;
    struct wire_index_row rfc = {.holder = l->to, .ttl_s = WIRE_TTL_MAX_S, .rfc = (uint32_t)number};
    if (rows->err != DI_OK || !slice_equal(name, SLICE("RFC Title")) || number == 0 ||
        number > WIRE_RFC_MAX || number == rows->last_rfc)
        return;
    rows->last_rfc = rfc.rfc;
    if (!originals_lookup_doc_attrs(l->originals, &l->to, rfc.rfc, &rfc.attrs)) {
        struct buf text;
        /* Out of time for downloads. The remaining documents will be listed in the next index. */
        if (clock_mono_us() >= l->deadline_us - DOWNLOAD_BUDGET_US)
            return;
        enum di_err err = read_document(l, rfc.rfc, &text, &rfc.attrs);
        buf_fini(&text);
        if (err != DI_OK && err != DI_LIMIT) {
            rows->err = err == DI_PROTOCOL || err == DI_NOT_FOUND ? DI_OK : err;
            return;
        }
    }
    if (rfc.attrs.size_bytes == UNSENT)
        return;
    (void)text_sanitise(rfc.title, sizeof(rfc.title), value);
    wire_index_row_format(&rows->text, &rfc);
}

static enum di_err write_index_response(struct original_link *l, const struct wire_request *q,
                                        struct slice pickle)
{
    struct index_builder rows = {.link = l};
    struct sha256 digest = {0};
    char version[SHA256_HEX_SIZE];
    buf_init(&rows.text, PEER_BODY_MAX);
    wire_index_header_format(&rows.text);
    (void)wire_pickle_read(pickle, add_document, &rows);
    if (rows.err == DI_OK)
        rows.err = buf_status(&rows.text);
    if (rows.err == DI_OK)
        sha256_of(buf_bytes(&rows.text), rows.text.len, &digest);
    sha256_format(&digest, version);
    version[16] = '\0';
    bool is_same = slice_equal(q->since_version, slice_of(version));
    begin_response(l, is_same ? 304 : 200);
    wire_head_field(&l->response, "Index-Version", version);
    if (is_same)
        wire_head_end(&l->response);
    else
        end_response(l, buf_slice(&rows.text), true);
    buf_fini(&rows.text);
    return rows.err;
}

/*
 * Handles GET RFC-Index. If the peer turns out to be p2pdi, stores the connection in *ours instead.
 */
static enum di_err handle_get_index(struct original_link *l, const struct wire_request *q,
                                    struct net_stream **ours)
{
    struct net_stream *s = NULL;
    struct buf pickle;
    buf_init(&pickle, PICKLE_MAX);
    enum di_err err = request_index(l, &s, &pickle);
    if (buf_status(&pickle) == DI_LIMIT)
        err = DI_LONG_INDEX;
    if (err == DI_OK && wire_pickle_is_ours(buf_slice(&pickle))) {
        originals_mark_framed(l->originals, &l->to);
        *ours = s;
        s = NULL;
    } else if (err == DI_OK) {
        err = send_line(l, s, (struct wire_request){.method = WIRE_METHOD_COUNT}); /* send CLOSE */
        net_stream_close(s);
        s = NULL;
        if (err == DI_OK)
            err = write_index_response(l, q, buf_slice(&pickle));
    }
    buf_fini(&pickle);
    net_stream_close(s);
    return err;
}

/* Handles GET RFC. Ignores If-Match, because the caller checks the SHA-256 itself. */
static enum di_err handle_get_rfc(struct original_link *l, const struct wire_request *q)
{
    struct buf text;
    struct rfc_attrs attrs;
    char hex[SHA256_HEX_SIZE];
    uint64_t first = 0, len = 0;
    enum di_err err = read_document(l, q->rfc, &text, &attrs);
    int status = wire_range_apply(&q->range, text.len, &first, &len);
    if (err == DI_NOT_FOUND || (err == DI_OK && status == 416)) {
        begin_response(l, err == DI_OK ? status : 404);
        end_response(l, SLICE(""), false);
        err = DI_OK;
    } else if (err == DI_OK) {
        begin_response(l, status);
        sha256_format(&attrs.sha256, hex);
        wire_head_field(&l->response, "SHA-256", hex);
        if (status == 206)
            buf_printf(&l->response, "Content-Range: bytes %ju-%ju/%zu\r\n", (uintmax_t)first,
                       (uintmax_t)(first + len - 1), text.len);
        end_response(l, (struct slice){buf_bytes(&text) + first, (size_t)len}, false);
    }
    buf_fini(&text);
    return err;
}

/* ---- entry point ----------------------------------------------------------------------------- */

/* Produces the response to the oldest pending request. */
static enum di_err handle_next_request(struct original_link *l, int64_t deadline_us,
                                       struct net_stream **stream)
{
    struct wire_frame frame = {0};
    struct wire_fault fault;
    struct wire_request q;
    enum di_err err = DI_PROTOCOL;
    const char *head = buf_bytes(&l->requests);
    if (l->requests.len == 0)
        return DI_CLOSED;
    if (wire_frame_request(&frame, head, l->requests.len) != WIRE_COMPLETE ||
        wire_request_parse(head, frame.head_len, &q, &fault) != 0)
        return DI_PROTOCOL;
    buf_init(&l->response, RESPONSE_MAX);
    l->deadline_us = deadline_us;
    if (q.method == WIRE_GET_INDEX || q.method == WIRE_GET_RFC)
        l->deadline_us = clock_mono_us() + 2 * DOWNLOAD_BUDGET_US;
    l->sliding_deadline = (struct sliding_deadline){.deadline_us = l->deadline_us};
    if (q.method == WIRE_GET_INDEX)
        err = handle_get_index(l, &q, stream);
    else if (q.method == WIRE_GET_RFC)
        err = handle_get_rfc(l, &q);
    else if (q.method != WIRE_PROBE)
        err = handle_rs_request(l, &q);
    if (err == DI_OK && *stream != NULL) {
        /* The server has turned out to be p2pdi, so it gets the framed requests unchanged. */
        client_env_trace(l->env, false, &l->to, head, l->requests.len, NULL, 0);
        return net_stream_send(*stream, head, l->requests.len, next_deadline_us(l));
    }
    buf_consume(&l->requests, frame.head_len);
    return err == DI_OK ? buf_status(&l->response) : err;
}

enum di_err original_link_recv(struct original_link *l, void *bytes, size_t cap, size_t *got,
                               int64_t deadline_us, struct net_stream **stream)
{
    *got = 0;
    if (l->response.len == 0) {
        buf_fini(&l->response);
        enum di_err err = handle_next_request(l, deadline_us, stream);
        if (err != DI_OK || *stream != NULL)
            return err;
    }
    *got = DI_MIN(l->response.len, cap);
    memcpy(bytes, buf_bytes(&l->response), *got);
    buf_consume(&l->response, *got);
    return DI_OK;
}
