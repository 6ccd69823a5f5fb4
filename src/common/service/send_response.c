/* Sends responses. Worker threads; any thread may respond on a parked connection. */
#include "p2pdi/common/service/service.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/html/site.h"
#include "p2pdi/common/net/keys.h"
#include "p2pdi/common/service/gate.h"

#include <stdlib.h>
#include <string.h>

#define HEAD_MAX ((size_t)4096)
#define PAGE_MAX ((size_t)1 << 20)

/* ---- responses ------------------------------------------------------------------------------- */

/* Appends the Date field. Each thread formats the date only once a second. */
static void append_date(struct buf *head)
{
    static thread_local char date[TEXT_HTTP_DATE_SIZE];
    static thread_local int64_t date_s;
    const int64_t now_s = clock_wall_s();
    if (now_s != date_s || date[0] == '\0') {
        text_format_http_date(now_s, date);
        date_s = now_s;
    }
    wire_head_field(head, "Date", date);
}

void service_head_begin(struct buf *head, const struct wire_request *r, int status)
{
    wire_head_begin(head, r->form, status);
    if (r->form == WIRE_HTTP)
        append_date(head);
    if (r->should_close || wire_status_closes_connection(status))
        wire_head_field(head, "Connection", "close");
    else if (r->form == WIRE_HTTP && r->http_minor == 0)
        wire_head_field(head, "Connection", "keep-alive");
    if (r->varies_by_accept) /* use one Vary field: some clients ignore a second */
        wire_head_field(head, "Vary", "Accept, Accept-Encoding");
}

bool service_client_is_browser(struct service_request *q)
{
    q->parsed->varies_by_accept = true;
    return q->parsed->accepts_html;
}

void service_head_end(struct buf *head, bool close)
{
    if (close)
        wire_head_field(head, "Connection", "close");
    wire_head_end(head);
}

void service_close_if_requested(struct server_conn *c, const struct wire_request *r)
{
    if (r->should_close)
        server_conn_close_after_send(c);
}

enum coding service_choose_coding(const struct wire_request *r)
{
    if (r->accepted_encodings & WIRE_ZSTD)
        return CODING_ZSTD;
    return r->form == WIRE_HTTP && r->accepted_encodings & WIRE_GZIP ? CODING_GZIP
                                                                     : CODING_IDENTITY;
}

void service_append_coding_fields(struct buf *head, enum wire_form form, enum coding c)
{
    if (c != CODING_IDENTITY)
        wire_head_field(head, "Content-Encoding", coding_name(c));
    if (form == WIRE_HTTP && memmem(buf_bytes(head), head->len, "\nVary:", 6) == NULL)
        wire_head_field(head, "Vary", "Accept-Encoding");
}

/* Deltas are numerous and small, and most have few readers, so they use the fastest level. */
struct service_body service_encode_page(const struct service *s, struct shared_body *page,
                                        enum coding *c)
{
    bool is_long_lived = *c == CODING_ZSTD && !shared_body_get_meta(page)->is_delta;
    const struct buf *b =
        shared_body_encoded(page, c, is_long_lived ? s->role->list_zstd_level : CODING_LEVEL_FAST);
    return (struct service_body){
        .page = page, .parts = {{buf_bytes(b), b->len}}, .is_compressed = *c != CODING_IDENTITY};
}

/*
 * Traces the response, and splits its body into pieces that each reference the page. Returns the
 * number of pieces.
 */
static size_t trace_and_split_body(struct service *s, const struct addr *remote,
                                   const struct buf *head, const struct service_body *body,
                                   struct server_shared_bytes pieces[SERVER_SHARED_MAX])
{
    static const struct service_body nothing;
    size_t count = 0;
    if (body == NULL)
        body = &nothing;
    struct slice shown = body->parts[0];
    if (body->is_compressed) {
        const struct buf *text = shared_body_text(body->page);
        shown = buf_slice(text);
        STATS_ADD(s->stats, encoded_total, 1);
    }
    service_trace(s->tracer, false, remote, buf_bytes(head), head->len, shown.p, shown.n);
    for (size_t i = 0; i < SERVER_SHARED_MAX; i++) {
        struct slice part = body->parts[i];
        if (part.n == 0)
            continue;
        if (i > 0)
            service_trace(s->tracer, false, remote, "", 0, part.p, part.n);
        pieces[count++] = (struct server_shared_bytes){part.p, part.n, shared_body_unref,
                                                       shared_body_ref(body->page)};
    }
    return count;
}

static void queue_head(struct service_request *q, struct buf *head)
{
    if (q->response_head != NULL && head->len > 0) {
        q->response_head_len = DI_MIN(head->len, (size_t)SERVICE_HEAD_CAP);
        memcpy(q->response_head, buf_bytes(head), q->response_head_len);
    }
    server_conn_send_buf(q->conn, head);
}

void service_send_head(struct service_request *q, struct buf *head)
{
    service_trace(q->service->tracer, false, server_conn_remote(q->conn), buf_bytes(head),
                  head->len, NULL, 0);
    queue_head(q, head);
}

void service_send(struct service_request *q, struct buf *head, const struct service_body *body)
{
    struct server_shared_bytes pieces[SERVER_SHARED_MAX];
    if (buf_status(head) != DI_OK) {
        buf_fini(head);
        service_send_error(q, 500, di_err_text(DI_NOMEM));
        return;
    }
    size_t count = trace_and_split_body(q->service, server_conn_remote(q->conn), head,
                                        q->parsed->method != WIRE_HTTP_HEAD ? body : NULL, pieces);
    queue_head(q, head);
    for (size_t i = 0; i < count; i++)
        server_conn_send_shared(q->conn, pieces[i].bytes, pieces[i].len, pieces[i].release,
                                pieces[i].arg);
    service_close_if_requested(q->conn, q->parsed);
}

void service_format_error(struct buf *out, const struct wire_request *r,
                          const struct wire_fault *fault)
{
    if (r->form != WIRE_LINE) {
        service_head_begin(out, r, fault->status);
        wire_error_end(out, r->form, fault, r->method != WIRE_HTTP_HEAD);
    } else if (r->method != WIRE_GET_RFC) { /* a one-line client would save the error as an RFC */
        wire_error_format(out, r->form, fault);
    }
}

void service_send_error(struct service_request *q, int status, const char *text)
{
    struct wire_fault fault;
    struct buf out;
    q->status = status;
    STATS_ADD(q->service->stats, request_errors_total, 1);
    wire_fault_set(&fault, status, "%s", text);
    buf_init(&out, HEAD_MAX);
    service_format_error(&out, q->parsed, &fault);
    service_send_head(q, &out);
    if (q->parsed->should_close || wire_status_closes_connection(status))
        server_conn_close_after_send(q->conn);
}

/*
 * Maps an error to a response: 503 if it is temporary, otherwise 500. The role may override this.
 */
static void error_to_fault(const struct service *s, enum di_err err, struct wire_fault *fault)
{
    if (err == DI_BUSY || err == DI_LIMIT)
        wire_fault_set(fault, 503, "the server is busy; try again in a second");
    else
        wire_fault_set(fault, 500, "%s", di_err_text(err));
    if (s->role->customise_fault != NULL)
        s->role->customise_fault(fault, err);
}

void service_send_failure(struct service_request *q, enum di_err err)
{
    struct wire_fault fault;
    error_to_fault(q->service, err, &fault);
    service_send_error(q, fault.status, fault.text);
}

/* ---- lists and metrics over HTTP ------------------------------------------------------------- */

static enum di_err write_metrics(const struct service *s, struct shared_body **out)
{
    struct buf text;
    buf_init(&text, PAGE_MAX);
    stats_format_prometheus(&text, s->stats, s->role->name);
    net_keys_format_prometheus(&text, s->role->name);
    gate_format_prometheus(&text, s->role->name, server_addr(s->server));
    *out = buf_status(&text) == DI_OK ? shared_body_new(&text, NULL) : NULL;
    buf_fini(&text);
    return *out != NULL ? DI_OK : DI_NOMEM;
}

static enum di_err copy_static_file(struct slice bytes, struct shared_body **out)
{
    struct buf text;
    buf_init(&text, bytes.n);
    buf_append(&text, bytes.p, bytes.n);
    *out = buf_status(&text) == DI_OK ? shared_body_new(&text, NULL) : NULL;
    buf_fini(&text);
    if (*out == NULL)
        return DI_NOMEM;
    shared_body_set_headers(shared_body_get_meta(*out), shared_body_text(*out), NULL);
    return DI_OK;
}

/* Returns NULL if out of memory. */
static struct shared_body *new_error_page(const struct service_request *q, int status,
                                          const char *title, const char *message)
{
    const bool is_rs_page = strcmp(q->service->role->name, "rs") == 0;
    struct shared_body *body = NULL;
    struct buf root, text;
    buf_init(&root, PAGE_MAX);
    buf_init(&text, PAGE_MAX);
    site_write_root_path(&root, q->parsed->target);
    buf_append_char(&root, '\0');
    const struct site_page page = {.title = title,
                                   .root_path = buf_bytes(&root),
                                   .is_front_page = true,
                                   .is_rs_page = is_rs_page};
    if (buf_status(&root) == DI_OK)
        site_write_error(&text, &page, message);
    if (text.len > 0 && buf_status(&text) == DI_OK)
        body = shared_body_new(&text, NULL);
    buf_fini(&text);
    buf_fini(&root);
    if (body != NULL) {
        shared_body_get_meta(body)->security_policy = is_rs_page ? HTML_POLICY_FORMS : HTML_POLICY;
        shared_body_get_meta(body)->error_status = status;
    }
    return body;
}

/* Evaluates the request's preconditions. Pages have no modification date. */
static int page_http_status(struct wire_request r, const struct shared_body_meta *meta)
{
    const struct wire_validators now = {.sha256 = &meta->etag};
    if (meta->error_status != 0)
        return meta->error_status;
    r.if_modified_since = r.if_unmodified_since = (struct slice){0};
    return wire_check_conditions(&r, meta->has_etag ? &now : NULL);
}

/* Writes the response head for the page, and returns the body. */
static struct service_body build_page_response(const struct service *s,
                                               const struct wire_request *r, const char *type,
                                               struct shared_body *page, struct buf *head)
{
    const struct shared_body_meta *meta = shared_body_get_meta(page);
    const int status = page_http_status(*r, meta);
    enum coding c = service_choose_coding(r);
    struct service_body body = {0};
    buf_init(head, HEAD_MAX);
    if (status == 412) {
        struct wire_fault fault;
        wire_fault_set(&fault, status, "the page does not match the requested edition");
        service_format_error(head, r, &fault);
        return body;
    }
    service_head_begin(head, r, status);
    if (status == 503)
        wire_head_field_u64(head, "Retry-After", WIRE_RETRY_AFTER_S);
    if (meta->has_etag) {
        char hex[SHA256_HEX_SIZE];
        sha256_format(&meta->etag, hex);
        buf_printf(head, "ETag: %s\"%s\"\r\n", c != CODING_IDENTITY ? "W/" : "", hex);
    }
    if (status != 304) {
        body = service_encode_page(s, page, &c);
        wire_head_field(head, "Content-Type", type);
        wire_head_field_u64(head, "Content-Length", body.parts[0].n);
    }
    service_append_coding_fields(head, WIRE_HTTP, status != 304 ? c : CODING_IDENTITY);
    wire_head_field(head, "Cache-Control", "no-cache");
    wire_head_field(head, "X-Content-Type-Options", "nosniff");
    if (meta->security_policy != NULL)
        wire_head_field(head, "Content-Security-Policy", meta->security_policy);
    wire_head_end(head);
    return body;
}

void service_send_page(struct service_request *q, const char *type, struct shared_body *page)
{
    struct buf head;
    struct service_body body = build_page_response(q->service, q->parsed, type, page, &head);
    service_send(q, &head, &body);
}

void service_send_error_page(struct service_request *q, int status, const char *title,
                             const char *text)
{
    struct shared_body *page =
        service_client_is_browser(q) ? new_error_page(q, status, title, text) : NULL;
    if (page == NULL) {
        service_send_error(q, status, text);
        return;
    }
    q->status = status;
    service_send_page(q, SITE_CONTENT_TYPE, page);
    shared_body_unref(page);
}

void service_format_redirect(struct buf *out, const struct wire_request *r, const char *location)
{
    service_head_begin(out, r, 302);
    wire_head_field(out, "Location", location);
    wire_head_field_u64(out, "Content-Length", 0);
    wire_head_end(out);
}

void service_send_redirect(struct service_request *q, const char *location)
{
    struct buf head;
    q->status = 302;
    buf_init(&head, HEAD_MAX);
    service_format_redirect(&head, q->parsed, location);
    service_send(q, &head, NULL);
}

void service_serve_http_path(struct service_request *q, const struct service_route *paths,
                             size_t count, const struct addr *local)
{
    const char *type = NULL;
    struct shared_body *page = NULL;
    struct slice file;
    enum di_err err = DI_OK;
    if (slice_equal(q->parsed->target, SLICE("/metrics"))) {
        type = "text/plain; version=0.0.4; charset=utf-8";
        err = write_metrics(q->service, &page);
    } else if (site_find_static_file(q->parsed->target, &file, &type)) {
        err = copy_static_file(file, &page);
    }
    for (size_t i = 0; i < count && type == NULL; i++) {
        if (!slice_equal(q->parsed->target, slice_of(paths[i].path)))
            continue;
        const char *refusal =
            paths[i].has_addresses ? gate_address_list_refusal_text(q->parsed) : NULL;
        if (refusal != NULL) {
            service_send_error(q, 403, refusal);
            return;
        }
        const struct list_key key = {.kind = paths[i].list_kind, .local_addr = *local};
        type = paths[i].content_type;
        err = list_cache_get(q->service->list_cache, &key, q->now_us, &page);
    }
    if (type == NULL && service_client_is_browser(q))
        service_send_error_page(q, 404, "Page not found",
                                "there is no page at this address. To find an RFC, search by "
                                "keyword or enter its number");
    else if (type == NULL)
        service_send_error(q, 404, "page not found; see / for the home page");
    else if (err != DI_OK)
        service_send_failure(q, err);
    else
        service_send_page(q, type, page);
    shared_body_unref(page);
}

/* ---- parked connections ---------------------------------------------------------------------- */

void service_respond_parked(struct service *s, struct server_token token, const struct addr *remote,
                            struct buf *head, const struct service_body *body)
{
    struct server_shared_bytes pieces[SERVER_SHARED_MAX];
    size_t count = trace_and_split_body(s, remote, head, body, pieces);
    server_respond(s->server, token, head, pieces, count);
}

void service_respond_page(struct service *s, struct server_token token, const struct addr *remote,
                          const struct wire_request *r, const char *type, struct shared_body *page)
{
    struct buf head;
    struct service_body body = build_page_response(s, r, type, page, &head);
    service_respond_parked(s, token, remote, &head, r->method == WIRE_HTTP_HEAD ? NULL : &body);
}

void service_respond_failure(struct service *s, struct server_token token,
                             const struct addr *remote, enum di_err err)
{
    struct wire_fault fault;
    struct buf response;
    error_to_fault(s, err, &fault);
    buf_init(&response, HEAD_MAX);
    wire_error_format(&response, WIRE_FRAMED, &fault);
    service_respond_parked(s, token, remote, &response, NULL);
}

bool service_park_request(struct service_request *q, int64_t wait_us, const void *request,
                          size_t size)
{
    void *copy = malloc(size);
    if (copy == NULL)
        return false;
    memcpy(copy, request, size);
    q->is_parked = true;
    service_close_if_requested(q->conn, q->parsed);
    struct server_token token = server_conn_park(q->conn);
    if (waiters_add(q->service->waiters, token, q->now_us + wait_us, copy) == DI_OK)
        return true;
    /* A parked connection accepts a response only through its token. */
    free(copy);
    server_conn_close_after_send(q->conn);
    service_respond_failure(q->service, token, server_conn_remote(q->conn), DI_BUSY);
    return true;
}
