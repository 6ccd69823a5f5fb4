/*
 * Streaming zstd decoder, built on libzstd. Rejects input that libzstd would accept but that the
 * protocol forbids. One thread at a time.
 */
#include "coding_impl.h"

#include <stdlib.h>
#include <string.h>
#include <zstd_errors.h>

#define WINDOW_LOG_MAX 23 /* at most 8 MiB, to stop decompression bombs */
#define OUT_BYTES ((size_t)CODING_SHORT)
#define MAGIC_SIZE 4 /* bytes of the magic number that begins a frame */

struct decoder {
    ZSTD_DCtx *context;
    uint64_t remaining_bytes; /* decoded bytes still allowed */
    size_t magic_bytes_checked;
    bool has_input; /* libzstd has been fed part of this frame */
    bool has_ended;
    struct slice dictionary;
    char out_buffer[OUT_BYTES];
};

/*
 * A context that has grown beyond this size is not reused. Compressing 50 KB at level 9 needs less.
 */
#define CACHED_BYTES_MAX ((size_t)1 << 20)

void *coding_cache_pop(struct coding_cache *k)
{
    lock_acquire(&k->lock);
    void *item = k->count > 0 ? k->item[--k->count] : NULL;
    lock_release(&k->lock);
    return item;
}

bool coding_cache_push(struct coding_cache *k, void *item, size_t size)
{
    lock_acquire(&k->lock);
    bool keep = size <= CACHED_BYTES_MAX && k->count < CODING_CACHE_MAX;
    if (keep)
        k->item[k->count++] = item;
    lock_release(&k->lock);
    return keep;
}

static struct coding_cache idle_decoders = {.lock = LOCK_INITIALIZER};

static void destroy_decoder(struct decoder *d)
{
    ZSTD_freeDCtx(d->context);
    free(d);
}

enum di_err decoder_new(struct decoder **out)
{
    struct decoder *d = coding_cache_pop(&idle_decoders);
    *out = d;
    if (d != NULL)
        return decoder_begin(d, 0);
    d = malloc(sizeof(*d));
    if (d == NULL)
        return DI_NOMEM;
    d->context = ZSTD_createDCtx();
    if (d->context == NULL ||
        ZSTD_isError(ZSTD_DCtx_setParameter(d->context, ZSTD_d_windowLogMax, WINDOW_LOG_MAX)) ||
        decoder_begin(d, 0) != DI_OK) {
        destroy_decoder(d);
        return DI_NOMEM;
    }
    *out = d;
    return DI_OK;
}

void decoder_free(struct decoder *d)
{
    if (d != NULL &&
        !coding_cache_push(&idle_decoders, d, sizeof(*d) + ZSTD_sizeof_DCtx(d->context)))
        destroy_decoder(d);
}

enum di_err decoder_begin(struct decoder *d, uint64_t max)
{
    d->remaining_bytes = max;
    d->magic_bytes_checked = 0;
    d->has_input = d->has_ended = false;
    if (ZSTD_isError(ZSTD_DCtx_reset(d->context, ZSTD_reset_session_only)))
        return DI_NOMEM;
    /* a reset alone keeps the old dictionary */
    return decoder_set_dictionary(d, (struct slice){0});
}

enum di_err decoder_set_dictionary(struct decoder *d, struct slice dictionary)
{
    static const unsigned char empty_frame[] = {0x28, 0xb5, 0x2f, 0xfd, 0x20, 0, 1, 0, 0};
    /*
     * A dictionary is too large for the processor's cache. libzstd prefetches from it only if the
     * previous frame had another dictionary, so decode an empty frame first.
     */
    if (dictionary.n > 0)
        (void)ZSTD_decompressDCtx(d->context, d->out_buffer, 1, empty_frame, sizeof(empty_frame));
    d->dictionary = dictionary;
    size_t n = ZSTD_DCtx_refPrefix(d->context, dictionary.p, dictionary.n);
    return ZSTD_isError(n) ? DI_NOMEM : DI_OK;
}

/*
 * Do the bytes received so far match zstd's magic number? libzstd would also accept skippable
 * frames, and its legacy formats, whose decoders do not limit the window.
 */
static bool check_magic(struct decoder *d, const unsigned char *bytes, size_t len)
{
    static const unsigned char magic[MAGIC_SIZE] = {0x28, 0xb5, 0x2f, 0xfd};
    for (size_t i = 0; i < len && d->magic_bytes_checked < sizeof(magic);
         i++, d->magic_bytes_checked++)
        if (bytes[i] != magic[d->magic_bytes_checked])
            return false;
    return true;
}

static enum di_err map_zstd_error(size_t n)
{
    return ZSTD_getErrorCode(n) == ZSTD_error_memory_allocation ? DI_NOMEM : DI_PROTOCOL;
}

enum di_err decoder_feed(struct decoder *d, const void *bytes, size_t len,
                         enum di_err (*on_data)(void *arg, const void *bytes, size_t len),
                         void *arg)
{
    bool full = false; /* the output was full, so libzstd may have more */
    if (!check_magic(d, bytes, len))
        return DI_PROTOCOL;
    /*
     * libzstd takes a different code path for a frame that arrives in one piece. Avoid that by
     * feeding the first byte separately.
     */
    ZSTD_inBuffer in = {.src = bytes, .size = len};
    if (!d->has_input && len > 0)
        in.size = 1;
    while (in.pos < len || full) {
        ZSTD_outBuffer out = {.dst = d->out_buffer, .size = OUT_BYTES};
        if (d->has_ended)
            return DI_PROTOCOL;
        size_t n = ZSTD_decompressStream(d->context, &out, &in);
        if (ZSTD_isError(n))
            return map_zstd_error(n);
        if (out.pos > d->remaining_bytes)
            return DI_PROTOCOL;
        d->has_input = true;
        in.size = len;
        d->remaining_bytes -= out.pos;
        d->has_ended = n == 0;
        full = out.pos == out.size && !d->has_ended;
        enum di_err err = out.pos > 0 ? on_data(arg, d->out_buffer, out.pos) : DI_OK;
        if (err != DI_OK)
            return err;
    }
    return DI_OK;
}

bool decoder_is_complete(const struct decoder *d)
{
    return d->has_ended && d->remaining_bytes == 0;
}

bool decoder_has_ended(const struct decoder *d)
{
    return d->has_ended;
}

/*
 * Is the frame's window within the limit? libzstd checks this only when streaming. Other peers
 * stream, so they would reject a frame that this peer forwarded unchecked. The frame's header must
 * be complete.
 */
static bool is_window_allowed(const unsigned char *frame, size_t size)
{
    bool is_single = (frame[4] & 0x20) != 0; /* single segment: window size = decoded size */
    if (is_single)
        return size <= (size_t)1 << WINDOW_LOG_MAX;
    return frame[5] <= (WINDOW_LOG_MAX - 10) << 3;
}

/*
 * Decodes a whole frame with libzstd's streaming API, which is slightly more lenient (it accepts an
 * empty compressed block, for example). Another peer may have accepted and forwarded such a frame.
 */
static enum di_err decode_streaming(struct decoder *d, const void *frame, size_t len, void *out,
                                    size_t text_len)
{
    const struct slice dictionary = d->dictionary;
    ZSTD_inBuffer in = {.src = frame, .size = 1};
    ZSTD_outBuffer text = {.dst = out, .size = text_len};
    if (decoder_begin(d, text_len) != DI_OK || decoder_set_dictionary(d, dictionary) != DI_OK)
        return DI_NOMEM;
    size_t n = ZSTD_decompressStream(d->context, &text, &in);
    in.size = len;
    if (!ZSTD_isError(n))
        n = ZSTD_decompressStream(d->context, &text, &in);
    if (ZSTD_isError(n))
        return map_zstd_error(n);
    return n == 0 && text.pos == text_len ? DI_OK : DI_PROTOCOL;
}

enum di_err decoder_decode_frame(struct decoder *d, const void *frame, size_t len, void *out,
                                 size_t text_len)
{
    d->magic_bytes_checked = 0;
    /* Require exactly one frame: libzstd would accept several. */
    if (!check_magic(d, frame, len) || ZSTD_findFrameCompressedSize(frame, len) != len ||
        !is_window_allowed(frame, text_len))
        return DI_PROTOCOL;
    size_t n = ZSTD_decompressDCtx(d->context, out, text_len, frame, len);
    if (ZSTD_isError(n))
        return map_zstd_error(n) == DI_NOMEM ? DI_NOMEM
                                             : decode_streaming(d, frame, len, out, text_len);
    return n == text_len ? DI_OK : DI_PROTOCOL;
}

enum di_err
coding_decode_small_frame(const void *frame, size_t len, size_t size, struct slice dictionary,
                          enum di_err (*on_data)(void *arg, const void *bytes, size_t len),
                          void *arg)
{
    struct decoder *d = NULL;
    enum di_err err = size > sizeof(d->out_buffer) ? DI_LIMIT : decoder_new(&d);
    if (err == DI_OK)
        err = decoder_set_dictionary(d, dictionary);
    if (err == DI_OK)
        err = decoder_decode_frame(d, frame, len, d->out_buffer, size);
    if (err == DI_OK)
        err = on_data(arg, d->out_buffer, size);
    decoder_free(d);
    return err;
}
