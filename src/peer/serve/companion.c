/*
 * Serves the "companions", the files beside the RFCs such as rfc-index.txt and the errata, to peers
 * and over HTTP. GET Companion also serves the signed list and compression dictionaries. Worker
 * threads and the listener.
 */
#include "internal.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/server/tunnel.h"
#include "p2pdi/library/companion/trust.h"

#include <stdlib.h>
#include <unistd.h>

#define HEAD_MAX ((size_t)2048)

/* A file that is being sent. */
struct outgoing_file {
    int fd;
    struct file_id id; /* the file's size and times when its content was checked */
};

/*
 * Reads part of the file, and fails if the file has changed since its content was verified. The
 * timestamps are compared after the read, because a write updates them before the data.
 */
static bool read_file(void *arg, uint64_t offset, void *out, size_t len)
{
    const struct outgoing_file *s = arg;
    struct stat st;
    struct file_id now;
    size_t got = 0;
    if (file_read(s->fd, offset, out, len, &got) != DI_OK || got != len || fstat(s->fd, &st) != 0)
        return false;
    file_id_from_stat(&st, &now);
    return file_id_equal(&now, &s->id);
}

static void close_file(void *arg)
{
    struct outgoing_file *s = arg;
    (void)close(s->fd);
    free(s);
}

/* Opens the file f for sending. On failure, responds with 503 and returns NULL. */
static struct outgoing_file *open_file(struct service_request *q, const struct companion_file *f)
{
    struct library *lib = serve_from_request(q)->env->library;
    struct outgoing_file *s = calloc(1, sizeof *s);
    if (s != NULL && companions_open(library_companions(lib), f, &s->fd) == DI_OK) {
        s->id = f->id;
        return s;
    }
    free(s);
    library_check_companions(lib);
    service_send_error(q, 503, "the file is temporarily unreadable; try again in a second");
    return NULL;
}

/* Compresses the whole file. This is rare, so the result is not cached. */
static bool compress_file(struct outgoing_file *s, enum coding c, struct buf *out)
{
    const size_t len = (size_t)s->id.size_bytes;
    char *bytes = malloc(len);
    const bool is_done = bytes != NULL && read_file(s, 0, bytes, len) &&
                         coding_encode(c, CODING_LEVEL_FAST, bytes, len, out) == DI_OK;
    free(bytes);
    return is_done;
}

/*
 * Sends the head of a 200 response. Returns whether the caller must send the body; if not, the
 * client fetches the body from a chain of peers. body.p is NULL for a body that must not be
 * relayed.
 */
static bool send_head(struct service_request *q, const struct sha256 *sha256, struct slice body,
                      enum coding coding)
{
    const struct addr peer = relay_client_addr(q);
    char hex[SHA256_HEX_SIZE];
    struct buf head;
    sha256_format(sha256, hex);
    buf_init(&head, HEAD_MAX);
    service_head_begin(&head, q->parsed, 200);
    wire_head_field(&head, "SHA-256", hex);
    const bool follows = body.p == NULL || !relay_announce(serve_from_request(q), &peer, body,
                                                           WIRE_RELAYED_MAX, &head);
    if (follows)
        wire_head_field_u64(&head, "Content-Length", body.n);
    service_append_coding_fields(&head, WIRE_FRAMED, coding);
    wire_head_end(&head);
    service_send_head(q, &head);
    return follows;
}

static void send_compressed(struct service_request *q, const struct sha256 *sha256,
                            struct buf *coded, enum coding coding)
{
    if (send_head(q, sha256, buf_slice(coded), coding))
        server_conn_send_buf(q->conn, coded);
}

/* Responds with the signed list of checksums. Takes the caller's reference to list. */
static void send_signed_list(struct service_request *q, struct sums *list)
{
    if (send_head(q, &list->sha256, list->body, CODING_IDENTITY))
        server_conn_send_shared(q->conn, list->body.p, list->body.n, sums_unref, list);
    else
        sums_unref(list);
    service_close_if_requested(q->conn, q->parsed);
}

static struct compressed *find_dictionary(const struct service_request *q,
                                          const struct sha256 *name)
{
    for (enum dictionary_source from = 0; from < DICTIONARY_SOURCES; from++) {
        struct compressed *d = compressed_dictionary(serve_from_request(q)->compressed_cache, from);
        if (d != NULL && sha256_equal(compressed_digest(d), name))
            return d;
        compressed_unref(d);
    }
    return NULL;
}

/*
 * Sends the compression dictionary whose SHA-256 is q's target. Returns false, and sends nothing,
 * if there is no such dictionary.
 */
static bool send_dictionary(struct service_request *q)
{
    struct sha256 name;
    struct buf coded;
    if (!sha256_parse(q->parsed->target, &name))
        return false;
    struct compressed *d = find_dictionary(q, &name);
    if (d == NULL)
        return false;
    const struct slice bytes = compressed_bytes(d);
    buf_init(&coded, bytes.n);
    if (content_coding_for_list(q) == CODING_ZSTD &&
        coding_encode(CODING_ZSTD, COMPRESSED_LEVEL, bytes.p, bytes.n, &coded) == DI_OK) {
        send_compressed(q, &name, &coded, CODING_ZSTD);
        compressed_unref(d);
    } else {
        (void)send_head(q, &name, (struct slice){NULL, bytes.n}, CODING_IDENTITY);
        server_conn_send_shared(q->conn, bytes.p, bytes.n, compressed_unref, d);
    }
    buf_fini(&coded);
    service_close_if_requested(q->conn, q->parsed);
    return true;
}

static void send_companion_file(struct service_request *q)
{
    struct library *lib = serve_from_request(q)->env->library;
    enum companion c = COMPANION_INDEX;
    struct companion_file f;
    struct buf coded;
    if (lib == NULL || !companion_find(q->parsed->target, &c) ||
        !companions_newest(library_companions(lib), c, &f)) {
        service_send_error(q, 404, "this peer does not have that companion file");
        return;
    }
    struct outgoing_file *s = open_file(q, &f);
    if (s == NULL)
        return;
    buf_init(&coded, (size_t)f.id.size_bytes);
    enum coding coding = content_coding_for_list(q);
    if (coding != CODING_IDENTITY && !compress_file(s, coding, &coded))
        coding = CODING_IDENTITY;
    if (coding == CODING_IDENTITY) {
        (void)send_head(q, &f.sha256, (struct slice){NULL, (size_t)f.id.size_bytes}, coding);
        server_conn_send_from_reader(q->conn, read_file, 0, f.id.size_bytes, close_file, s);
    } else {
        send_compressed(q, &f.sha256, &coded, coding);
        close_file(s);
    }
    buf_fini(&coded);
    service_close_if_requested(q->conn, q->parsed);
}

void serve_companion(struct service_request *q)
{
    struct sha256 name;
    const bool has_range = q->parsed->range.kind != WIRE_RANGE_NONE;
    enum companion c = COMPANION_INDEX;
    clients_on_companion(q, companion_find(q->parsed->target, &c) ? companion_name(c) : "metadata");
    if (has_range && !server_conn_is_tunnel(q->conn) && sha256_parse(q->parsed->target, &name)) {
        serve_relayed_range(q, &name);
        return;
    }
    if (slice_equal(q->parsed->target, SLICE(SUMS_FILE))) {
        struct sums *list = trust_current_list();
        if (list != NULL) {
            send_signed_list(q, list);
            return;
        }
    }
    if (!send_dictionary(q))
        send_companion_file(q);
}

static bool is_signed_companion(enum companion c, const struct companion_file *f)
{
    return trust_is_on() && trust_check(SUMS_COMPANION(c), &f->sha256) == TRUST_OK;
}

/*
 * HTTP clients get a file that came from another peer only if it is signed. Someone may copy /rfc/
 * into a library, where a forged file would count as the user's own, and could not be removed by
 * deleting it from the hidden directory.
 */
bool serve_find_public_companion(struct library *lib, enum companion c, struct companion_file *out)
{
    if (companions_newest(library_companions(lib), c, out) && out->is_received &&
        !is_signed_companion(c, out))
        companions_user_file(library_companions(lib), c, out);
    return out->edition.entry_count > 0 &&
           trust_check(SUMS_COMPANION(c), &out->sha256) != TRUST_DIFFERS;
}

/* Sends the HTTP head of a 304, or of a 200 whose body has len bytes. */
static void send_public_head(struct service_request *q, int status, enum companion c,
                             const struct wire_validators *file, enum coding coding, uint64_t len)
{
    char hex[SHA256_HEX_SIZE], date[TEXT_HTTP_DATE_SIZE];
    struct buf head;
    sha256_format(file->sha256, hex);
    text_format_http_date(file->modified_s, date);
    buf_init(&head, HEAD_MAX);
    service_head_begin(&head, q->parsed, status);
    buf_printf(&head, "ETag: %s\"%s\"\r\nLast-Modified: %s\r\nCache-Control: no-cache\r\n",
               coding != CODING_IDENTITY ? "W/" : "", hex, date);
    if (status == 200)
        buf_printf(&head, "Content-Type: %s\r\nContent-Length: %ju\r\n",
                   c == COMPANION_ERRATA ? "application/json" : "text/plain; charset=utf-8",
                   (uintmax_t)len);
    service_append_coding_fields(&head, WIRE_HTTP, status == 200 ? coding : CODING_IDENTITY);
    wire_head_field(&head, "X-Content-Type-Options", "nosniff");
    wire_head_end(&head);
    service_send_head(q, &head);
}

void serve_public_companion(struct service_request *q, const char *name)
{
    struct library *lib = serve_from_request(q)->env->library;
    enum companion c = COMPANION_INDEX;
    struct companion_file f;
    struct buf coded;
    if (lib == NULL || !companion_find(slice_of(name), &c) ||
        !serve_find_public_companion(lib, c, &f)) {
        if (catalog_is_scanned(serve_from_request(q)->catalog))
            service_send_error(
                q, 404,
                "the requested file is not in this library, and no signed copy is available");
        else
            service_send_error(q, 503, "the library is still being scanned; try again in a second");
        return;
    }
    const int64_t now_s = clock_wall_s(), mtime_s = f.id.mtime_ns / 1000000000;
    const struct wire_validators now = {&f.sha256, DI_MIN(mtime_s, now_s), now_s};
    const int status = wire_check_conditions(q->parsed, &now);
    if (status == 412) {
        service_send_error(q, status,
                           "the file does not match the edition specified in the request");
        return;
    }
    struct outgoing_file *s = open_file(q, &f);
    if (s == NULL)
        return;
    /* If-Match needs the strong ETag, which identifies the uncompressed bytes. */
    enum coding coding = q->parsed->has_if_match ? CODING_IDENTITY : content_coding_for_list(q);
    buf_init(&coded, (size_t)f.id.size_bytes);
    if (status == 200 && coding != CODING_IDENTITY && !compress_file(s, coding, &coded))
        coding = CODING_IDENTITY;
    send_public_head(q, status, c, &now, coding,
                     coding != CODING_IDENTITY ? coded.len : f.id.size_bytes);
    const bool has_body = status == 200 && q->parsed->method == WIRE_HTTP_GET;
    if (has_body)
        clients_on_companion(q, companion_name(c));
    if (has_body && coding == CODING_IDENTITY)
        server_conn_send_from_reader(q->conn, read_file, 0, f.id.size_bytes, close_file, s);
    else
        close_file(s);
    if (has_body && coding != CODING_IDENTITY)
        server_conn_send_buf(q->conn, &coded);
    buf_fini(&coded);
    service_close_if_requested(q->conn, q->parsed);
}

void serve_append_companions_field(const struct serve *s, struct buf *head)
{
    struct library *lib = s->env->library;
    struct sums *list = trust_current_list();
    char value[SUMS_FIELD_SIZE] = "";
    if (lib != NULL)
        companions_format_field(library_companions(lib), value);
    if (list != NULL)
        sums_append_to_field(list, value);
    sums_unref(list);
    if (value[0] != '\0')
        wire_head_field(head, "Companions", value);
}
