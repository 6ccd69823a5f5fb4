/*
 * Translates between callers, who know the framed form, and a server that speaks only the one-line
 * form (docs/ORIGINAL.md). The calling thread waits. Each request has connections of its own.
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
#define PICKLE_READ_MAX (16 * PICKLE_MAX) /* bytes parsed in all tries to find a pickle's end */
/* A document is kept in memory; the original has RFCs only as text. */
#define DOCUMENT_MAX ((size_t)16 << 20)
#define ANSWER_MAX (DOCUMENT_MAX + WIRE_HEAD_MAX)
#define RECV_BYTES ((size_t)64 << 10)
#define UNSENT UINT64_MAX /* a size_bytes that marks a document which its peer does not send */
/* A size_bytes that marks a document over DOCUMENT_MAX; no peer requests one so large. */
#define TOO_LARGE UINT32_MAX
#define SELF 1 /* the id that this peer gets at the original's RS, which has no peer ids */
#define READING_US (60 * CLOCK_US_PER_S) /* time for downloading an index's new documents */
/* The pause before a request is repeated, so that the RS reads two messages, not one. */
#define REPEAT_US (100 * CLOCK_US_PER_MS)
#define RECORD_BYTES 128 /* the most that one more peer adds to the RS's pickle */

/* ---- one-line messages ----------------------------------------------------------------------- */

/* Returns the deadline for the next bytes. */
static int64_t next_deadline_us(const struct original_link *l)
{
    return DI_MIN(clock_mono_us() + timeout_scaled(WAIT_CALL), l->pace.deadline_us);
}

/*
 * Must this request be sent twice? The original's RS drops the first message of a connection unless
 * it is REGISTER. Sending a REGISTER first would leave a record that the RS never removes.
 */
static bool is_repeated(enum wire_method m)
{
    return m == WIRE_PQUERY || m == WIRE_LEAVE;
}

static enum di_err say(const struct original_link *l, struct net_stream *s, struct wire_request q)
{
    char host[ADDR_HOST_SIZE];
    struct buf out;
    addr_format_host(&l->to, host);
    q.host = slice_of(host);
    buf_init(&out, WIRE_HEAD_MAX);
    wire_line_format(&out, &q);
    if (is_repeated(q.method))
        buf_append_char(&out, '\n'); /* p2pdi's RS needs it to separate the repeated requests */
    enum di_err err = buf_status(&out);
    if (err == DI_OK) {
        client_env_trace(l->sink, false, &l->to, buf_bytes(&out), out.len, NULL, 0);
        err = net_stream_send(s, buf_bytes(&out), out.len, next_deadline_us(l));
    }
    buf_fini(&out);
    return err;
}

/* Receives the next bytes, and appends them to `in`. */
static enum di_err hear(struct original_link *l, struct net_stream *s, struct buf *in,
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
    sliding_deadline_on_bytes(&l->pace, got);
    return err;
}

/*
 * Receives a whole pickle. `in` may hold its beginning already. Discards what follows it: a server
 * answers twice if the request was repeated.
 */
static enum di_err hear_pickle(struct original_link *l, struct net_stream *s, struct buf *in)
{
    enum wire_verdict verdict = WIRE_MORE;
    enum di_err err = DI_OK;
    size_t read = 0, len = 0;
    while (err == DI_OK && verdict == WIRE_MORE && read <= PICKLE_READ_MAX) {
        /* A pickle ends with a dot. So does a second answer to a repeated request. */
        if (in->len > 0 && buf_bytes(in)[in->len - 1] == '.') {
            read += in->len;
            verdict = wire_pickle_check(buf_slice(in), &len);
        }
        if (verdict == WIRE_MORE)
            err = hear(l, s, in, timeout_scaled(WAIT_CALL));
    }
    if (verdict == WIRE_WHOLE)
        in->len = len;
    return err == DI_OK && verdict != WIRE_WHOLE ? DI_PROTOCOL : err;
}

/* ---- framed answers -------------------------------------------------------------------------- */

static void begin(struct original_link *l, int status)
{
    wire_head_begin(&l->given, WIRE_FRAMED, status);
}

/*
 * Ends the framed answer, and traces it. The pickle is not traced: it is hard to read, and contains
 * cookies.
 */
static void end(struct original_link *l, struct slice body, bool is_shown)
{
    wire_head_field_u64(&l->given, "Content-Length", body.n);
    wire_head_end(&l->given);
    client_env_trace(l->sink, true, &l->to, buf_bytes(&l->given), l->given.len, body.p,
                     is_shown ? body.n : 0);
    buf_append(&l->given, body.p, body.n);
}

/* ---- the registration server ----------------------------------------------------------------- */

struct peer_rows {
    const struct wire_request *request;
    struct buf text;
    size_t count;
    uint64_t key; /* the key of `peer` in the pickled list, which is its cookie */
    struct wire_peer_row peer;
    struct wire_peer_row own; /* the record with the request's cookie; port 0: there is none */
};

/*
 * Writes the row of the peer that was just read, unless it is the asking peer or cannot be
 * contacted.
 */
static void end_peer(struct peer_rows *rows)
{
    const struct wire_request *q = rows->request;
    const struct wire_peer_row *p = &rows->peer;
    const bool is_own = q->has_cookie && q->cookie == rows->key;
    if (is_own)
        rows->own = *p;
    if (is_own || !p->active || p->addr.port == 0 || addr_is_any(&p->addr))
        return;
    wire_peer_row_format(&rows->text, p);
    rows->count++;
}

static void add_peer_value(void *arg, uint64_t key, struct slice name, struct slice value)
{
    struct peer_rows *rows = arg;
    struct wire_peer_row *p = &rows->peer;
    char text[32];
    struct tm tm = {0};
    uint64_t n = 0;
    if (p->peer == 0 || key != rows->key) {
        end_peer(rows);
        rows->key = key;
        /*
         * The original's RS has no peer ids. Its list keeps its order, so the position serves as
         * the id.
         */
        *p = (struct wire_peer_row){.peer = (p->peer != 0 ? p->peer : SELF) + 1,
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
        p->active = n != 0;
    } else if (slice_equal(name, SLICE("TTL"))) {
        p->ttl_s = n < WIRE_TTL_MAX_S ? (uint32_t)n : WIRE_TTL_MAX_S;
    } else if (slice_equal(name, SLICE("Connected_count"))) {
        p->registrations = (uint32_t)n;
    } else if (slice_equal(name, SLICE("Recently_active"))) {
        /* The format is that of ctime(), which names no time zone. */
        (void)text_clean(text, sizeof(text), value);
        if (strptime(text, "%a %b %d %H:%M:%S %Y", &tm) != NULL)
            p->last_registered_s = timegm(&tm);
    }
}

/* What the RS answers. */
struct rs_answer {
    uint64_t cookie;  /* from the answer to REGISTER */
    struct addr host; /* from the answer to PQUERY: this machine's address as the RS sees it */
    struct buf rest;  /* from the answer to PQUERY: the pickle */
};

/* Sends a request until its answer begins to arrive. Each try waits twice as long as the last. */
static enum di_err send_until_answered(struct original_link *l, struct net_stream *s,
                                       const struct wire_request *q, int64_t rtt_us, struct buf *in)
{
    int64_t wait_us = is_repeated(q->method) ? REPEAT_US + 2 * rtt_us : timeout_scaled(WAIT_CALL);
    for (;;) {
        enum di_err err = say(l, s, *q);
        if (err == DI_OK)
            err = hear(l, s, in, wait_us);
        if (err != DI_TIMEOUT)
            return err;
        wait_us *= 2;
        if (wait_us >= timeout_scaled(WAIT_CALL) || clock_mono_us() >= next_deadline_us(l))
            return DI_TIMEOUT;
    }
}

/* Sends one request, and reads its answer. DI_ACCESS: the RS refuses it. */
static enum di_err talk(struct original_link *l, struct net_stream *s, const struct wire_request *q,
                        int64_t rtt_us, struct rs_answer *a)
{
    const struct slice version = SLICE("P2P-DI/");
    const size_t host_at = wire_line_ok(q->method).n;
    enum wire_verdict verdict = WIRE_MORE;
    struct buf *in = &a->rest;
    size_t line_len = 0;
    buf_clear(in);
    enum di_err err = send_until_answered(l, s, q, rtt_us, in);
    while (err == DI_OK && verdict == WIRE_MORE) {
        verdict = wire_line_answer_parse(buf_slice(in), q->method, &a->cookie, &line_len);
        if (verdict == WIRE_MORE)
            err = hear(l, s, in, timeout_scaled(WAIT_CALL));
    }
    if (err == DI_OK && verdict == WIRE_BAD) {
        const bool is_refusal = in->len > version.n && slice_starts_with(buf_slice(in), version);
        return is_refusal ? DI_ACCESS : DI_PROTOCOL;
    }
    if (err != DI_OK || q->method != WIRE_PQUERY)
        return err;
    if (!addr_parse_host((struct slice){buf_bytes(in) + host_at, line_len - host_at}, &a->host))
        a->host = (struct addr){0};
    buf_consume(in, line_len);
    return hear_pickle(l, s, in);
}

/* Sends q as that method, on a connection of its own. */
static enum di_err call_rs(struct original_link *l, struct wire_request q, enum wire_method method,
                           struct rs_answer *a)
{
    struct net_stream *s = NULL;
    const int64_t begun_us = clock_mono_us();
    enum di_err err = net_stream_open(&l->to, next_deadline_us(l), l->waker, &s);
    const int64_t rtt_us = clock_mono_us() - begun_us;
    q.method = WIRE_REGISTER;
    /* KEEP-ALIVE renews the record of a REGISTER on the same connection. */
    if (err == DI_OK && method == WIRE_KEEP_ALIVE)
        err = talk(l, s, &q, rtt_us, a);
    q.method = method;
    if (err == DI_OK)
        err = talk(l, s, &q, rtt_us, a);
    net_stream_close(s);
    return err;
}

/*
 * Parses the list of peers, and checks that the request would not harm other peers' records.
 * DI_ACCESS: the cookie is not this peer's. The RS has only 101 cookies, gives them out again, and
 * never changes a record's address.
 */
static enum di_err check_by_list(struct peer_rows *rows, const struct rs_answer *a)
{
    const struct wire_request *q = rows->request;
    const size_t len = a->rest.len;
    wire_peer_header_format(&rows->text);
    (void)wire_pickle_read(buf_slice(&a->rest), add_peer_value, rows);
    end_peer(rows);
    /* p2pdi's RS lists no cookies, and checks them itself. */
    if (wire_pickle_is_ours(buf_slice(&a->rest)))
        return DI_OK;
    if (q->has_cookie) {
        const bool is_own_record =
            rows->own.addr.port == q->port && addr_same_host(&rows->own.addr, &a->host);
        return is_own_record ? DI_OK : DI_ACCESS;
    }
    bool would_overflow = len <= WIRE_LINE_PEERS_MAX && len + RECORD_BYTES > WIRE_LINE_PEERS_MAX;
    return q->method == WIRE_REGISTER && would_overflow ? DI_FULL_LIST : DI_OK;
}

static enum di_err ask_rs(struct original_link *l, const struct wire_request *q)
{
    struct peer_rows rows = {.request = q};
    struct rs_answer a = {0};
    buf_init(&a.rest, PICKLE_MAX);
    buf_init(&rows.text, PEER_BODY_MAX);
    enum di_err err = call_rs(l, *q, WIRE_PQUERY, &a);
    if (err == DI_OK)
        err = check_by_list(&rows, &a);
    if (err == DI_OK && q->method != WIRE_PQUERY)
        err = call_rs(l, *q, q->method, &a);
    if (err == DI_ACCESS) {
        begin(l, 401);
        end(l, SLICE("no record matches this peer's cookie, address and port"), true);
        err = DI_OK;
    } else if (err == DI_OK && q->method == WIRE_PQUERY) {
        begin(l, 200);
        wire_head_field_u64(&l->given, "Active-Peers", rows.count);
        wire_head_field(&l->given, "Index-Version", WIRE_LINE_VERSION);
        end(l, buf_slice(&rows.text), true);
        err = buf_status(&rows.text);
    } else if (err == DI_OK) {
        begin(l, 200);
        if (q->method == WIRE_REGISTER) {
            wire_head_field_u64(&l->given, "Cookie", a.cookie);
            wire_head_field_u64(&l->given, "Peer", SELF);
        }
        wire_head_field_u64(&l->given, "TTL", WIRE_TTL_MAX_S);
        end(l, SLICE(""), false);
    }
    buf_fini(&rows.text);
    buf_fini(&a.rest);
    return err;
}

/* ---- a peer ---------------------------------------------------------------------------------- */

/* Connects, and asks for the index. *s is to be closed in every case. */
static enum di_err ask_index(struct original_link *l, struct net_stream **s, struct buf *pickle)
{
    enum di_err err = net_stream_open(&l->to, next_deadline_us(l), l->waker, s);
    if (err != DI_OK)
        return err;
    net_stream_limit(*s, l->limit);
    err = say(l, *s, (struct wire_request){.method = WIRE_GET_INDEX});
    return err == DI_OK ? hear_pickle(l, *s, pickle) : err;
}

/*
 * Warns of a document that the peer does not send although it has sent its index, and marks it as
 * UNSENT.
 */
static enum di_err give_up(struct original_link *l, uint32_t rfc)
{
    char name[ADDR_TEXT_SIZE];
    addr_format(&l->to, name);
    log_write(LOG_WARN,
              "%s lists RFC %u but did not send it; legacy peers can only send UTF-8 files", name,
              rfc);
    originals_set_facts(l->all, &l->to, rfc, &(struct rfc_attrs){.size_bytes = UNSENT});
    return DI_NOT_FOUND;
}

/*
 * Downloads a document. The original's peer expects a request for its index first. DI_NOT_FOUND:
 * the peer lacks the document, or cannot send it. DI_LIMIT: the document is too large, and *facts
 * has TOO_LARGE.
 */
static enum di_err read_document(struct original_link *l, uint32_t rfc, struct buf *text,
                                 struct rfc_attrs *facts)
{
    struct net_stream *s = NULL;
    const int64_t begun_us = clock_mono_us();
    buf_init(text, DOCUMENT_MAX + RECV_BYTES);
    enum di_err err = ask_index(l, &s, text);
    buf_clear(text);
    if (err == DI_OK)
        err = say(l, s, (struct wire_request){.method = WIRE_GET_RFC, .rfc = rfc});
    if (err == DI_OK) {
        err =
            hear(l, s, text, timeout_scaled(WAIT_ORIGINAL_TEXT) + 4 * (clock_mono_us() - begun_us));
        if (err == DI_TIMEOUT && clock_mono_us() < l->pace.deadline_us)
            err = give_up(l, rfc);
    }
    while (err == DI_OK && text->len <= DOCUMENT_MAX)
        err = hear(l, s, text, timeout_scaled(WAIT_CALL));
    net_stream_close(s);
    if (err == DI_OK) {
        *facts = (struct rfc_attrs){.size_bytes = TOO_LARGE};
        originals_set_facts(l->all, &l->to, rfc, facts);
        return DI_LIMIT;
    }
    if (err != DI_CLOSED)
        return err;
    if (text->len == 0)
        return DI_NOT_FOUND;
    facts->size_bytes = text->len;
    sha256_of(buf_bytes(text), text->len, &facts->sha256);
    originals_set_facts(l->all, &l->to, rfc, facts);
    return DI_OK;
}

struct index_rows {
    struct original_link *link;
    uint32_t last; /* the last RFC number; further rows with that number name other holders */
    struct buf text;
    enum di_err err;
};

static void add_document(void *arg, uint64_t number, struct slice name, struct slice value)
{
    struct index_rows *rows = arg;
    struct original_link *l = rows->link;
    struct wire_index_row rfc = {.holder = l->to, .ttl_s = WIRE_TTL_MAX_S, .rfc = (uint32_t)number};
    if (rows->err != DI_OK || !slice_equal(name, SLICE("RFC Title")) || number == 0 ||
        number > WIRE_RFC_MAX || number == rows->last)
        return;
    rows->last = rfc.rfc;
    if (!originals_facts(l->all, &l->to, rfc.rfc, &rfc.attrs)) {
        struct buf text;
        /* The time for downloads is over. The remaining documents come with the next index. */
        if (clock_mono_us() >= l->until_us - READING_US)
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
    (void)text_clean(rfc.title, sizeof(rfc.title), value);
    wire_index_row_format(&rows->text, &rfc);
}

static enum di_err list_documents(struct original_link *l, const struct wire_request *q,
                                  struct slice pickle)
{
    struct index_rows rows = {.link = l};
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
    bool is_same = slice_equal(q->since, slice_of(version));
    begin(l, is_same ? 304 : 200);
    wire_head_field(&l->given, "Index-Version", version);
    if (is_same)
        wire_head_end(&l->given);
    else
        end(l, buf_slice(&rows.text), true);
    buf_fini(&rows.text);
    return rows.err;
}

/* Answers GET RFC-Index. If the peer turns out to be p2pdi, *ours gets the connection instead. */
static enum di_err get_index(struct original_link *l, const struct wire_request *q,
                             struct net_stream **ours)
{
    struct net_stream *s = NULL;
    struct buf pickle;
    buf_init(&pickle, PICKLE_MAX);
    enum di_err err = ask_index(l, &s, &pickle);
    if (buf_status(&pickle) == DI_LIMIT)
        err = DI_LONG_INDEX;
    if (err == DI_OK && wire_pickle_is_ours(buf_slice(&pickle))) {
        originals_clear(l->all, &l->to);
        *ours = s;
        s = NULL;
    } else if (err == DI_OK) {
        err = say(l, s, (struct wire_request){.method = WIRE_METHOD_COUNT}); /* CLOSE */
        net_stream_close(s);
        s = NULL;
        if (err == DI_OK)
            err = list_documents(l, q, buf_slice(&pickle));
    }
    buf_fini(&pickle);
    net_stream_close(s);
    return err;
}

/* An If-Match needs no check: the caller compares the SHA-256. */
static enum di_err get_document(struct original_link *l, const struct wire_request *q)
{
    struct buf text;
    struct rfc_attrs facts;
    char hex[SHA256_HEX_SIZE];
    uint64_t first = 0, len = 0;
    enum di_err err = read_document(l, q->rfc, &text, &facts);
    int status = wire_range_apply(&q->range, text.len, &first, &len);
    if (err == DI_NOT_FOUND || (err == DI_OK && status == 416)) {
        begin(l, err == DI_OK ? status : 404);
        end(l, SLICE(""), false);
        err = DI_OK;
    } else if (err == DI_OK) {
        begin(l, status);
        sha256_format(&facts.sha256, hex);
        wire_head_field(&l->given, "SHA-256", hex);
        if (status == 206)
            buf_printf(&l->given, "Content-Range: bytes %ju-%ju/%zu\r\n", (uintmax_t)first,
                       (uintmax_t)(first + len - 1), text.len);
        end(l, (struct slice){buf_bytes(&text) + first, (size_t)len}, false);
    }
    buf_fini(&text);
    return err;
}

/* ---- the caller ------------------------------------------------------------------------------ */

/* Answers the first request that has no answer. */
static enum di_err answer_next(struct original_link *l, int64_t deadline_us,
                               struct net_stream **stream)
{
    struct wire_frame frame = {0};
    struct wire_fault fault;
    struct wire_request q;
    enum di_err err = DI_PROTOCOL;
    const char *head = buf_bytes(&l->asked);
    if (l->asked.len == 0)
        return DI_CLOSED;
    if (wire_request_frame(&frame, head, l->asked.len) != WIRE_WHOLE ||
        wire_request_parse(head, frame.head_len, &q, &fault) != 0)
        return DI_PROTOCOL;
    buf_init(&l->given, ANSWER_MAX);
    l->until_us = deadline_us;
    if (q.method == WIRE_GET_INDEX || q.method == WIRE_GET_RFC)
        l->until_us = clock_mono_us() + 2 * READING_US;
    l->pace = (struct sliding_deadline){.deadline_us = l->until_us};
    if (q.method == WIRE_GET_INDEX)
        err = get_index(l, &q, stream);
    else if (q.method == WIRE_GET_RFC)
        err = get_document(l, &q);
    else if (q.method != WIRE_PROBE)
        err = ask_rs(l, &q);
    if (err == DI_OK && *stream != NULL) {
        /* The server has turned out to be p2pdi, so it gets the framed requests unchanged. */
        client_env_trace(l->sink, false, &l->to, head, l->asked.len, NULL, 0);
        return net_stream_send(*stream, head, l->asked.len, next_deadline_us(l));
    }
    buf_consume(&l->asked, frame.head_len);
    return err == DI_OK ? buf_status(&l->given) : err;
}

enum di_err original_recv(struct original_link *l, void *bytes, size_t cap, size_t *got,
                          int64_t deadline_us, struct net_stream **stream)
{
    *got = 0;
    if (l->given.len == 0) {
        buf_fini(&l->given);
        enum di_err err = answer_next(l, deadline_us, stream);
        if (err != DI_OK || *stream != NULL)
            return err;
    }
    *got = DI_MIN(l->given.len, cap);
    memcpy(bytes, buf_bytes(&l->given), *got);
    buf_consume(&l->given, *got);
    return DI_OK;
}
