/*
 * Decodes zstd frames while they arrive, with libzstd. Refuses what libzstd would accept but no
 * peer may send. One thread at a time.
 */
#include "coding_impl.h"

#include <stdlib.h>
#include <string.h>
#include <zstd_errors.h>

#define WINDOW_LOG_MAX 23 /* a window of at most 8 MiB, against decompression bombs */
#define OUT_BYTES ((size_t)CODING_SHORT)
#define MAGIC_SIZE 4 /* bytes of the magic number that begins a frame */

struct decoder {
    ZSTD_DCtx *context;
    uint64_t left;  /* so many decoded bytes are still allowed */
    size_t checked; /* how many bytes of zstd's magic number were checked */
    bool begun;     /* libzstd has seen a byte */
    bool ended;
    struct slice dictionary;
    char out[OUT_BYTES];
};

/*
 * A context that has grown beyond this size is not reused. Compressing 50 KB at level 9 needs less.
 */
#define KEPT_BYTES ((size_t)1 << 20)

void *coding_take_kept(struct coding_kept *k)
{
    lock_acquire(&k->lock);
    void *item = k->count > 0 ? k->item[--k->count] : NULL;
    lock_release(&k->lock);
    return item;
}

bool coding_keep(struct coding_kept *k, void *item, size_t size)
{
    lock_acquire(&k->lock);
    bool keep = size <= KEPT_BYTES && k->count < CODING_KEPT_MAX;
    if (keep)
        k->item[k->count++] = item;
    lock_release(&k->lock);
    return keep;
}

static struct coding_kept kept = {.lock = LOCK_INITIALIZER};

static void destroy(struct decoder *d)
{
    ZSTD_freeDCtx(d->context);
    free(d);
}

enum di_err decoder_new(struct decoder **out)
{
    struct decoder *d = coding_take_kept(&kept);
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
        destroy(d);
        return DI_NOMEM;
    }
    *out = d;
    return DI_OK;
}

void decoder_free(struct decoder *d)
{
    if (d != NULL && !coding_keep(&kept, d, sizeof(*d) + ZSTD_sizeof_DCtx(d->context)))
        destroy(d);
}

enum di_err decoder_begin(struct decoder *d, uint64_t max)
{
    d->left = max;
    d->checked = 0;
    d->begun = d->ended = false;
    if (ZSTD_isError(ZSTD_DCtx_reset(d->context, ZSTD_reset_session_only)))
        return DI_NOMEM;
    return decoder_use(d, (struct slice){0}); /* a reset keeps the previous dictionary */
}

enum di_err decoder_use(struct decoder *d, struct slice dictionary)
{
    static const unsigned char empty_frame[] = {0x28, 0xb5, 0x2f, 0xfd, 0x20, 0, 1, 0, 0};
    /*
     * A dictionary is too large for the processor's cache. libzstd prefetches from it only if the
     * previous frame had another dictionary, so decode an empty frame first.
     */
    if (dictionary.n > 0)
        (void)ZSTD_decompressDCtx(d->context, d->out, 1, empty_frame, sizeof(empty_frame));
    d->dictionary = dictionary;
    size_t n = ZSTD_DCtx_refPrefix(d->context, dictionary.p, dictionary.n);
    return ZSTD_isError(n) ? DI_NOMEM : DI_OK;
}

/*
 * Does the frame begin with zstd's magic number, as far as it has arrived? libzstd would also
 * accept its old formats, whose decoders have no limit for the window, and frames to be skipped.
 */
static bool check_magic(struct decoder *d, const unsigned char *bytes, size_t len)
{
    static const unsigned char magic[MAGIC_SIZE] = {0x28, 0xb5, 0x2f, 0xfd};
    for (size_t i = 0; i < len && d->checked < sizeof(magic); i++, d->checked++)
        if (bytes[i] != magic[d->checked])
            return false;
    return true;
}

static enum di_err error_of(size_t n)
{
    return ZSTD_getErrorCode(n) == ZSTD_error_memory_allocation ? DI_NOMEM : DI_PROTOCOL;
}

enum di_err decoder_feed(struct decoder *d, const void *bytes, size_t len,
                         enum di_err (*put)(void *arg, const void *bytes, size_t len), void *arg)
{
    bool full = false; /* the output was full, so libzstd may have more */
    if (!check_magic(d, bytes, len))
        return DI_PROTOCOL;
    /*
     * libzstd treats a frame that arrives in one piece differently, so the first byte goes alone.
     */
    ZSTD_inBuffer in = {.src = bytes, .size = len};
    if (!d->begun && len > 0)
        in.size = 1;
    while (in.pos < len || full) {
        ZSTD_outBuffer out = {.dst = d->out, .size = OUT_BYTES};
        if (d->ended)
            return DI_PROTOCOL;
        size_t n = ZSTD_decompressStream(d->context, &out, &in);
        if (ZSTD_isError(n))
            return error_of(n);
        if (out.pos > d->left)
            return DI_PROTOCOL;
        d->begun = true;
        in.size = len;
        d->left -= out.pos;
        d->ended = n == 0;
        full = out.pos == out.size && !d->ended;
        enum di_err err = out.pos > 0 ? put(arg, d->out, out.pos) : DI_OK;
        if (err != DI_OK)
            return err;
    }
    return DI_OK;
}

bool decoder_is_complete(const struct decoder *d)
{
    return d->ended && d->left == 0;
}

bool decoder_has_ended(const struct decoder *d)
{
    return d->ended;
}

/*
 * Is the frame's window within the limit? libzstd checks that only when it streams. Other peers
 * stream, so they would refuse a frame that this peer passes on unchecked. The frame's header must
 * be complete.
 */
static bool is_window_allowed(const unsigned char *frame, size_t size)
{
    bool is_single = (frame[4] & 0x20) != 0; /* the window is as long as the text */
    if (is_single)
        return size <= (size_t)1 << WINDOW_LOG_MAX;
    return frame[5] <= (WINDOW_LOG_MAX - 10) << 3;
}

/*
 * Decodes a whole frame with libzstd's streaming API, which accepts a little more, such as an empty
 * compressed block. Another peer may have accepted such a frame and passed it on.
 */
static enum di_err decode_in_pieces(struct decoder *d, const void *frame, size_t len, void *out,
                                    size_t text_len)
{
    const struct slice dictionary = d->dictionary;
    ZSTD_inBuffer in = {.src = frame, .size = 1};
    ZSTD_outBuffer text = {.dst = out, .size = text_len};
    if (decoder_begin(d, text_len) != DI_OK || decoder_use(d, dictionary) != DI_OK)
        return DI_NOMEM;
    size_t n = ZSTD_decompressStream(d->context, &text, &in);
    in.size = len;
    if (!ZSTD_isError(n))
        n = ZSTD_decompressStream(d->context, &text, &in);
    if (ZSTD_isError(n))
        return error_of(n);
    return n == 0 && text.pos == text_len ? DI_OK : DI_PROTOCOL;
}

enum di_err decoder_whole(struct decoder *d, const void *frame, size_t len, void *out,
                          size_t text_len)
{
    d->checked = 0;
    /* Demand exactly one frame: libzstd would accept several. */
    if (!check_magic(d, frame, len) || ZSTD_findFrameCompressedSize(frame, len) != len ||
        !is_window_allowed(frame, text_len))
        return DI_PROTOCOL;
    size_t n = ZSTD_decompressDCtx(d->context, out, text_len, frame, len);
    if (ZSTD_isError(n))
        return error_of(n) == DI_NOMEM ? DI_NOMEM : decode_in_pieces(d, frame, len, out, text_len);
    return n == text_len ? DI_OK : DI_PROTOCOL;
}

enum di_err coding_decode_short(const void *frame, size_t len, size_t size, struct slice dictionary,
                                enum di_err (*put)(void *arg, const void *bytes, size_t len),
                                void *arg)
{
    struct decoder *d = NULL;
    enum di_err err = size > sizeof(d->out) ? DI_LIMIT : decoder_new(&d);
    if (err == DI_OK)
        err = decoder_use(d, dictionary);
    if (err == DI_OK)
        err = decoder_whole(d, frame, len, d->out, size);
    if (err == DI_OK)
        err = put(arg, d->out, size);
    decoder_free(d);
    return err;
}
