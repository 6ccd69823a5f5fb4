/*
 * GET RFC and its HTTP forms: conditions and ranges; the bytes come from memory, from the file, or
 * compressed. Worker threads.
 */
#include "internal.h"

#include "p2pdi/common/base/bg_task.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/text.h"

#include <stdio.h>
#include <string.h>

#define HEAD_MAX ((size_t)2048)
/* So long after its download a document counts as one that a swarm is passing on. */
#define PASSED_ON_US (60 * CLOCK_US_PER_S)

/*
 * Last-Modified. A file may come with a time in the future, but no answer may name one (RFC 9110,
 * 8.8.2.1).
 */
static int64_t modified_s(const struct library_doc *doc)
{
    const int64_t now_s = clock_wall_s();
    return doc->mtime_s < now_s ? doc->mtime_s : now_s;
}

/* Begins a 200, 206 or 304. is_coded: the client gets other bytes than the document's. */
static void head_begin(struct buf *head, struct service_request *q, int status,
                       const struct library_doc *doc, bool is_coded)
{
    char hex[SHA256_HEX_SIZE];
    char date[TEXT_HTTP_DATE_SIZE];
    sha256_format(&doc->sha256, hex);
    text_format_http_date(modified_s(doc), date);
    buf_init(head, HEAD_MAX);
    q->status = status;
    service_head_begin(head, q->wire, status);
    if (q->wire->form == WIRE_HTTP) {
        buf_append_str(head, is_coded ? "ETag: W/\"" : "ETag: \"");
        buf_append_str(head, hex);
        buf_append_str(head, is_coded ? "\"\r\n" : "\"\r\nAccept-Ranges: bytes\r\n");
    } else {
        wire_head_field(head, "SHA-256", hex);
    }
    wire_head_field(head, "Last-Modified", date);
    if (q->wire->form == WIRE_HTTP) /* else a browser keeps an old file for months, unasked */
        wire_head_field(head, "Cache-Control", "no-cache");
}

static void send_not_modified(struct service_request *q, const struct library_doc *doc)
{
    struct buf head;
    head_begin(&head, q, 304, doc, coded_may_be(q, doc->format));
    if (coded_may_vary(doc->format))
        service_coding_fields(&head, q->wire->form, CODING_IDENTITY);
    wire_head_end(&head);
    service_send(q, &head, NULL);
}

/* Answers with one field and a line of text. */
static void send_line(struct service_request *q, int status, const char *field, const char *value,
                      const char *line)
{
    struct wire_fault fault;
    struct buf head;
    buf_init(&head, HEAD_MAX);
    q->status = status;
    service_head_begin(&head, q->wire, status);
    wire_head_field(&head, field, value);
    wire_fault_set(&fault, status, "%s", line);
    wire_error_end(&head, q->wire->form, &fault, q->wire->method != WIRE_HTTP_HEAD);
    service_send(q, &head, NULL);
}

static void send_bad_range(struct service_request *q, const struct library_doc *doc)
{
    char range[40];
    snprintf(range, sizeof(range), "bytes */%ju", (uintmax_t)doc->size_bytes);
    STATS_ADD(q->service->stats, request_errors_total, 1);
    send_line(q, 416, "Content-Range", range, "the range lies beyond the document's end");
}

static void send_elsewhere(struct service_request *q, const struct addr *other)
{
    char where[ADDR_TEXT_SIZE];
    addr_format(other, where);
    send_line(q, 302, "Location", where, "others are being served: this peer has got it");
}

/* ---- the document's bytes -------------------------------------------------------------------- */

/* range: Content-Range of a 206; NULL: 200. */
static void send_document_head(struct service_request *q, const struct library_doc *doc,
                               enum coding c, uint64_t len, const char *range)
{
    struct buf head;
    STATS_ADD(q->service->stats, getrfc_total, 1);
    bg_task_on_serving();
    if (q->wire->form == WIRE_LINE) {
        clients_on_document(q, doc->rfc, len);
        return; /* the answer is the document alone, and ends with the connection */
    }
    head_begin(&head, q, range != NULL ? 206 : 200, doc, c != CODING_IDENTITY);
    wire_head_field(&head, "Content-Type",
                    q->wire->form == WIRE_HTTP ? library_doc_mime(serve_of(q)->env->library, doc)
                                               : library_format_mime(doc->format));
    wire_head_field_u64(&head, "Content-Length", len);
    if (coded_may_vary(doc->format))
        service_coding_fields(&head, q->wire->form, c);
    if (range != NULL)
        wire_head_field(&head, "Content-Range", range);
    coded_offer_dictionary(q, doc, c, &head);
    wire_head_end(&head);
    if (q->wire->method != WIRE_HTTP_HEAD)
        clients_on_document(q, doc->rfc, head.len + len);
    service_trace(q->service->tracer, false, net_conn_remote(q->conn), buf_bytes(&head), head.len,
                  NULL, 0);
    net_conn_send_buf(q->conn, &head);
}

/* Takes coded. */
static void send_coded(struct service_request *q, const struct library_doc *doc, enum coding c,
                       struct compressed *coded)
{
    const struct slice body = compressed_bytes(coded);
    send_document_head(q, doc, c, body.n, NULL);
    if (q->wire->method == WIRE_HTTP_HEAD)
        compressed_unref(coded);
    else
        net_conn_send_shared(q->conn, body.p, body.n, compressed_unref, coded);
    service_close_if_asked(q->conn, q->wire);
    STATS_ADD(q->service->stats, encoded_total, 1);
}

/* Takes the file. */
static void send_plain(struct service_request *q, const struct library_doc *doc,
                       struct library_file *file, int status, uint64_t first, uint64_t len)
{
    char range[80];
    if (status == 206)
        snprintf(range, sizeof(range), "bytes %ju-%ju/%ju", (uintmax_t)first,
                 (uintmax_t)(first + len - 1), (uintmax_t)doc->size_bytes);
    send_document_head(q, doc, CODING_IDENTITY, len, status == 206 ? range : NULL);
    const char *bytes = library_file_bytes(file);
    if (q->wire->method == WIRE_HTTP_HEAD || len == 0)
        library_file_release(file);
    else if (bytes != NULL)
        net_conn_send_shared(q->conn, bytes + first, (size_t)len, library_file_release, file);
    else
        net_conn_send_read(q->conn, library_file_read, first, len, library_file_release, file);
    service_close_if_asked(q->conn, q->wire);
}

/* ---- which answer ---------------------------------------------------------------------------- */

/* Is it another peer's turn, and does one have the document already? Then *other is its address. */
static bool is_sent_elsewhere(struct service_request *q, const struct library_doc *doc,
                              uint64_t len, struct addr *other)
{
    struct serve *s = serve_of(q);
    /* Only peers say where they serve, and know what to do with the answer. */
    if (q->wire->form != WIRE_FRAMED || !q->wire->has_port)
        return false;
    struct slots_client client = {.addr = *net_conn_remote(q->conn),
                                  .allows_redirect = q->wire->allows_redirect,
                                  .forbids_redirect = q->wire->forbids_redirect,
                                  .rtt_us = net_conn_rtt_us(q->conn)};
    client.addr.port = q->wire->port;
    enum slots_ask what = SLOTS_OWN;
    if (doc->downloaded_us != 0 && q->now_us - doc->downloaded_us < PASSED_ON_US)
        what = SLOTS_PASSED_ON;
    if (len != doc->size_bytes)
        what = SLOTS_RANGE;
    lock_acquire(&s->slots_lock);
    bool is_served = slots_take(s->slots, &client, doc->rfc, what, clock_mono_us(), other);
    lock_release(&s->slots_lock);
    return !is_served;
}

/*
 * Is a compressed answer possible, and is one kept? Ranges count bytes of the document, so they are
 * sent as they are. So is a whole document over HTTP if the client names its strong ETag.
 */
static enum coding find_coding(const struct service_request *q, const struct library_doc *doc,
                               const struct wire_range *range, struct compressed **coded)
{
    *coded = NULL;
    if (range->kind != WIRE_RANGE_NONE || (q->wire->form == WIRE_HTTP && q->wire->has_if_match))
        return CODING_IDENTITY;
    return coded_kept(q, doc, coded);
}

/* Takes coded, and the file, which may be NULL if coded is not. */
static void answer(struct service_request *q, const struct library_doc *doc,
                   const struct wire_range *range, struct library_file *file, enum coding c,
                   struct compressed *coded)
{
    struct compressed *unused = coded;
    struct addr other;
    uint64_t first = 0;
    uint64_t len = doc->size_bytes;
    int status = wire_range_apply(range, doc->size_bytes, &first, &len);

    if (status != 416 && is_sent_elsewhere(q, doc, len, &other)) {
        send_elsewhere(q, &other);
    } else if (coded != NULL || (c = coded_make(q, doc, file, c, &coded)) != CODING_IDENTITY) {
        send_coded(q, doc, c, coded);
        unused = NULL;
    } else if (status == 416) {
        send_bad_range(q, doc);
    } else {
        send_plain(q, doc, file, status, first, len);
        file = NULL;
    }
    compressed_unref(unused);
    library_file_release(file);
}

/* Says in which other form the document is here, if any. */
static void send_missing(struct service_request *q, struct library *lib, uint32_t rfc)
{
    char text[80];
    const struct library_doc *other = NULL;
    for (enum library_format f = 0; f < LIBRARY_FORMATS && other == NULL; f++)
        other = library_get(lib, rfc, f);
    if (other != NULL)
        snprintf(text, sizeof(text), "RFC %u is here as /rfc/%u.%s", rfc, rfc,
                 library_format_suffix(other->format));
    else
        snprintf(text, sizeof(text), "RFC %u is not held here", rfc);
    library_doc_unref(other);
    service_send_error(q, 404, text);
}

/* ---- the handler ----------------------------------------------------------------------------- */

static bool is_found_or_missing(struct serve *s, const struct postponed *until)
{
    const bool is_scanned = catalog_is_scanned(s->catalog); /* before the look */
    const struct library_doc *doc = library_get(s->env->library, until->rfc, until->format);
    const bool is_found = doc != NULL;
    library_doc_unref(doc);
    return is_found || is_scanned;
}

void serve_document(struct service_request *q, uint32_t rfc, enum library_format format)
{
    struct library *lib = serve_of(q)->env->library;
    struct library_file *file = NULL;
    struct compressed *coded = NULL;
    if (lib == NULL) {
        service_send_error(q, 503, "starting: try again in a second");
        return;
    }
    bool is_scanned = catalog_is_scanned(serve_of(q)->catalog); /* before the look */
    const struct library_doc *doc = library_get(lib, rfc, format);
    if (doc == NULL) {
        if (is_scanned)
            send_missing(q, lib, rfc);
        else
            postpone(q,
                     &(struct postponed){.has_come = is_found_or_missing,
                                         .rfc = rfc,
                                         .format = format,
                                         .status = 503,
                                         .why = "the library is being read: try again in a second"},
                     SERVE_SCAN_US);
        return;
    }
    const struct wire_validators now = {&doc->sha256, modified_s(doc), clock_wall_s()};
    const struct wire_range range = wire_wanted_range(q->wire, &now);
    enum coding c = find_coding(q, doc, &range, &coded);
    /*
     * This checks that the file is as it was hashed, since all answers but errors name its SHA-256.
     * A compressed document that is kept has that text, whatever happens to the file.
     */
    enum di_err err = coded != NULL ? DI_OK : library_file_open(lib, doc, &file);
    const int status = wire_check_conditions(q->wire, &now);
    if (err == DI_IN_USE) {
        service_send_error(q, 503, "the document has just changed: try again in a second");
    } else if (err == DI_NOT_FOUND) {
        service_send_error(q, 404, "the document was here, but is gone");
    } else if (err != DI_OK) {
        service_send_failure(q, err);
    } else if (status == 304) {
        send_not_modified(q, doc);
    } else if (status != 200) {
        service_send_error(q, status, "the document is another edition than the request names");
    } else {
        answer(q, doc, &range, file, c, coded);
        file = NULL;
        coded = NULL;
    }
    compressed_unref(coded);
    library_file_release(file);
    library_doc_unref(doc);
}
