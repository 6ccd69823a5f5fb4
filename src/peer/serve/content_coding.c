/*
 * Negotiates the content coding, which decides whether a response is compressed. Worker threads.
 *
 * An HTTP client gets the coding that it asks for. For another peer, only transfer time matters. A
 * cached compressed copy is sent as is. Without one, the document is compressed first, unless that
 * slows the transfer (compress_choice.h). A peer on this machine gets plain bytes, because sending
 * them costs less than decoding.
 */
#include "internal.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/coding.h"
#include "p2pdi/common/server/tunnel.h"
#include "p2pdi/library/compressed/precompress.h"

#define LEVEL_GZIP 6 /* on zlib's scale from 1 to 9 */

static_assert((int)CODING_ZSTD == (int)WIRE_ZSTD && (int)CODING_GZIP == (int)WIRE_GZIP,
              "one is cast to the other");

/*
 * Must the response be compressed regardless of network speed, if the client accepts compression?
 */
static bool always_compresses(const struct service_request *q)
{
    return q->parsed->form == WIRE_HTTP ||
           serve_from_request(q)->env->cfg.compress == PEER_COMPRESS_ALWAYS;
}

static bool is_local_client(const struct service_request *q)
{
    const struct addr *remote = server_conn_remote(q->conn);
    return !server_conn_is_tunnel(q->conn) &&
           (addr_is_loopback(remote) || addr_same_host(remote, server_conn_local(q->conn)));
}

/* ---- lists ----------------------------------------------------------------------------------- */

enum coding content_coding_for_list(const struct service_request *q)
{
    if (!always_compresses(q) && is_local_client(q))
        return CODING_IDENTITY;
    return service_choose_coding(q->parsed);
}

/* ---- documents ------------------------------------------------------------------------------- */

bool content_coding_may_vary(enum library_format f)
{
    return f != LIBRARY_PDF;
}

bool content_coding_is_allowed(const struct service_request *q, enum library_format f)
{
    return service_choose_coding(q->parsed) != CODING_IDENTITY && content_coding_may_vary(f) &&
           (always_compresses(q) || !is_local_client(q));
}

enum coding content_coding_find_cached(const struct service_request *q,
                                       const struct library_doc *doc, struct compressed **out)
{
    *out = NULL;
    if (!content_coding_is_allowed(q, doc->format) || doc->size_bytes == 0 ||
        doc->size_bytes > COMPRESSED_DOCUMENT_MAX)
        return CODING_IDENTITY;
    const struct serve *s = serve_from_request(q);
    if (q->parsed->has_dictionary) {
        *out = precompress_get(s->precompress, doc, &q->parsed->dictionary);
        if (*out == NULL)
            *out =
                compressed_get_with_dict(s->compressed_cache, &doc->sha256, &q->parsed->dictionary);
        if (*out != NULL)
            return CODING_DICTIONARY;
    }
    enum coding c = service_choose_coding(q->parsed);
    *out = compressed_get(s->compressed_cache, &doc->sha256, c);
    return c;
}

/* Returns a reference to this peer's own compression dictionary if q names it, or else NULL. */
static struct compressed *get_named_dictionary(const struct service_request *q)
{
    if (!q->parsed->has_dictionary)
        return NULL;
    struct compressed *own =
        compressed_dictionary(serve_from_request(q)->compressed_cache, DICTIONARY_OWN);
    if (own != NULL && sha256_equal(compressed_digest(own), &q->parsed->dictionary))
        return own;
    compressed_unref(own);
    return NULL;
}

/*
 * Returns the compression measurements for the client's machine. A new machine replaces the least
 * recently used one.
 */
static struct compress_choice *find_compress_choice_locked(struct serve *s,
                                                           const struct addr *client)
{
    struct serve_compress_choice *oldest = s->compress_choices;
    lock_assert_held(&s->compress_choices_lock);
    for (struct serve_compress_choice *r = s->compress_choices;
         r < s->compress_choices + COMPRESS_CHOICES; r++) {
        if (addr_same_host(&r->host, client))
            return &r->compress_choice;
        if (r->compress_choice.last_request_us < oldest->compress_choice.last_request_us)
            oldest = r;
    }
    *oldest = (struct serve_compress_choice){.host = *client};
    return &oldest->compress_choice;
}

static bool compression_saves_time(const struct service_request *q, const struct library_doc *doc)
{
    struct serve *s = serve_from_request(q);
    lock_acquire(&s->compress_choices_lock);
    const bool saves =
        compress_choice_should_compress(find_compress_choice_locked(s, server_conn_remote(q->conn)),
                                        doc->size_bytes, clock_mono_us());
    lock_release(&s->compress_choices_lock);
    return saves;
}

static void add_busy_time(const struct service_request *q, int64_t us)
{
    struct serve *s = serve_from_request(q);
    lock_acquire(&s->compress_choices_lock);
    find_compress_choice_locked(s, server_conn_remote(q->conn))->compress_cpu_us += us;
    lock_release(&s->compress_choices_lock);
}

static enum di_err compress_document(const struct service_request *q, const struct library_doc *doc,
                                     struct library_file *file, enum coding c,
                                     struct compressed **out)
{
    struct compressed_cache *cache = serve_from_request(q)->compressed_cache;
    if (c == CODING_GZIP)
        return compressed_get_or_create(cache, doc, file, c, LEVEL_GZIP, out);
    struct compressed *dictionary = get_named_dictionary(q);
    if (dictionary == NULL && q->parsed->form == WIRE_HTTP)
        return compressed_get_or_create(cache, doc, file, c, COMPRESSED_LEVEL, out);
    const enum di_err err = compressed_get_or_create_with_dict(cache, doc, file, dictionary, out);
    compressed_unref(dictionary);
    return err;
}

enum coding content_coding_compress(const struct service_request *q, const struct library_doc *doc,
                                    struct library_file *file, enum coding c,
                                    struct compressed **out)
{
    if (c == CODING_IDENTITY)
        return CODING_IDENTITY;
    const bool is_optional = !always_compresses(q);
    if (is_optional && !compression_saves_time(q, doc))
        return CODING_IDENTITY;

    const int64_t ran_us = clock_thread_cpu_us();
    const bool is_made = compress_document(q, doc, file, c, out) == DI_OK;
    /*
     * Extra effort (a dictionary or a high level) is spent only in spare time. It does not count as
     * load, because a busy compressor should drop that effort before it stops compressing.
     */
    const bool took_spare_time = is_made && compressed_used_spare_time(*out);
    if (is_optional && !took_spare_time)
        add_busy_time(q, clock_thread_cpu_us() - ran_us);
    if (!is_made)
        return CODING_IDENTITY;
    return compressed_coding(*out);
}

static bool is_cached_with_dictionary(const struct serve *s, const struct library_doc *doc,
                                      const struct sha256 *dictionary)
{
    struct compressed *frame =
        compressed_get_with_dict(s->compressed_cache, &doc->sha256, dictionary);
    compressed_unref(frame);
    return frame != NULL;
}

void content_coding_offer_dictionary(const struct service_request *q, const struct library_doc *doc,
                                     enum coding c, struct buf *head)
{
    char name[SHA256_HEX_SIZE] = "";
    const bool accepts_dictionary = (q->parsed->accepted_encodings & WIRE_DICTIONARY) != 0;
    if (!accepts_dictionary || c == CODING_DICTIONARY || !content_coding_is_allowed(q, doc->format))
        return;
    for (enum dictionary_source from = 0; from < DICTIONARY_SOURCES && name[0] == '\0'; from++) {
        struct compressed *d = compressed_dictionary(serve_from_request(q)->compressed_cache, from);
        if (d == NULL)
            continue;
        if (from == DICTIONARY_OWN ||
            is_cached_with_dictionary(serve_from_request(q), doc, compressed_digest(d)))
            sha256_format(compressed_digest(d), name);
        compressed_unref(d);
    }
    if (name[0] != '\0')
        wire_head_field(head, "Shared-Dictionary", name);
}

void content_coding_append_dictionary_field(const struct serve *s, struct buf *head)
{
    char name[SHA256_HEX_SIZE];
    struct compressed *d = compressed_dictionary(s->compressed_cache, DICTIONARY_OWN);
    if (d == NULL)
        return;
    sha256_format(compressed_digest(d), name);
    wire_head_field(head, "Shared-Dictionary", name);
    compressed_unref(d);
}
