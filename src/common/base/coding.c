/*
 * Content codings, implemented with libzstd and zlib. Any thread.
 *
 * Contexts and decoders are cached for reuse by any thread: creating one causes page faults and
 * makes libzstd query the CPU's features, which in a virtual machine takes longer than decoding a
 * few kilobytes. The most recently used one is reused first, so the cache holds only as many as
 * were in use at the same time.
 */
#define ZLIB_CONST
#include "coding_impl.h"

#include "p2pdi/common/base/thread.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>
#include <zstd_errors.h>

static struct coding_cache contexts = {.lock = LOCK_INITIALIZER};

const char *coding_name(enum coding c)
{
    switch (c) {
    case CODING_ZSTD:
        return "zstd";
    case CODING_GZIP:
        return "gzip";
    case CODING_DICTIONARY:
        return "zstd-dictionary";
    case CODING_IDENTITY:
        break;
    }
    return "identity";
}

uint64_t coding_max_encoded_size(uint64_t len)
{
    /* Computed here in 64 bits, because ZSTD_compressBound() takes a size_t. */
    return len + (len >> 8) + 1024;
}

/* ---- encoding -------------------------------------------------------------------------------- */

/*
 * These sizes limit zstd's match tables to 192 KB, instead of 384 KB to 1.3 MB, and make compressed
 * RFCs 0.3% larger. Allocating and clearing the larger tables took a third of the time that a new
 * peer needed to compress its first 50 documents.
 */
#define HASH_LOG 15
#define CHAIN_LOG 14

/* Sets the level and the table sizes. A hash_log or chain_log of 0 means the level's default. */
static bool configure_context(ZSTD_CCtx *context, int level, int hash_log, int chain_log)
{
    return !ZSTD_isError(ZSTD_CCtx_setParameter(context, ZSTD_c_compressionLevel, level)) &&
           !ZSTD_isError(ZSTD_CCtx_setParameter(context, ZSTD_c_hashLog, hash_log)) &&
           !ZSTD_isError(ZSTD_CCtx_setParameter(context, ZSTD_c_chainLog, chain_log));
}

static enum di_err encode_zstd(int level, const void *bytes, size_t len, char *out, size_t cap,
                               size_t *used)
{
    ZSTD_CCtx *context = coding_cache_pop(&contexts);
    if (context == NULL)
        context = ZSTD_createCCtx();
    if (context == NULL)
        return DI_NOMEM;
    /* Keep the fast level's default tables, which are smaller than ours. */
    bool is_fast = level <= CODING_LEVEL_FAST;
    const int hash_log = is_fast ? 0 : HASH_LOG;
    const int chain_log = is_fast ? 0 : CHAIN_LOG;
    size_t n = (size_t)-1; /* libzstd's generic error code */

    if (configure_context(context, level, hash_log, chain_log))
        n = ZSTD_compress2(context, out, cap, bytes, len);
    /* Reset the context, in case compression failed partway through. */
    (void)ZSTD_CCtx_reset(context, ZSTD_reset_session_only);
    if (!coding_cache_push(&contexts, context, ZSTD_sizeof_CCtx(context)))
        ZSTD_freeCCtx(context);
    if (ZSTD_isError(n))
        return ZSTD_getErrorCode(n) == ZSTD_error_dstSize_tooSmall ? DI_LIMIT : DI_NOMEM;
    *used = n;
    return DI_OK;
}

static enum di_err encode_gzip(int level, const void *bytes, size_t len, char *out, size_t cap,
                               size_t *used)
{
    z_stream z = {
        .next_in = bytes, .avail_in = (uInt)len, .next_out = (Bytef *)out, .avail_out = (uInt)cap};
    if (len > UINT_MAX || cap > UINT_MAX)
        return DI_LIMIT;
    /* 15 + 16: the largest window, with a gzip wrapper. */
    if (deflateInit2(&z, level, Z_DEFLATED, 15 + 16, 8, Z_DEFAULT_STRATEGY) != Z_OK)
        return DI_NOMEM;
    int status = deflate(&z, Z_FINISH);
    *used = z.total_out;
    (void)deflateEnd(&z);
    return status == Z_STREAM_END ? DI_OK : DI_LIMIT;
}

/*
 * Reserves space to encode len bytes, up to out's limit. Sets *room and *cap, or returns out's
 * error.
 */
static enum di_err reserve_output(struct buf *out, size_t len, char **room, size_t *cap)
{
    if (buf_status(out) != DI_OK)
        return buf_status(out);
    *cap = (size_t)coding_max_encoded_size(len);
    if (*cap > out->max - out->len)
        *cap = out->max - out->len;
    *room = buf_reserve(out, *cap);
    return *room == NULL ? buf_status(out) : DI_OK;
}

enum di_err coding_encode(enum coding c, int level, const void *bytes, size_t len, struct buf *out)
{
    char *room = NULL;
    size_t cap = 0, used = 0;
    enum di_err err = reserve_output(out, len, &room, &cap);
    if (err != DI_OK)
        return err;
    if (c == CODING_ZSTD)
        err = encode_zstd(level, bytes, len, room, cap, &used);
    else if (c == CODING_GZIP)
        err = encode_gzip(level, bytes, len, room, cap, &used);
    else
        err = DI_INVALID;
    if (err == DI_OK)
        buf_commit(out, used);
    return err;
}

/* ---- encoding with a dictionary -------------------------------------------------------------- */

/*
 * zstd's parameters for each strength. The match tables are smaller than the level's default, since
 * each frame begins with a copy of them. The tables of ENCODER_BEST just cover a dictionary of 2
 * MiB, and take 37 MB. Higher levels gain only 1% for RFCs.
 */
static const struct strength_params {
    int level, hash_log, chain_log, search_log, min_match; /* 0: the level's default */
} strengths[] = {
    [ENCODER_QUICK] = {3, 16, 15, 0, 0},
    [ENCODER_MEDIUM] = {6, 18, 18, 2, 6},
    [ENCODER_STRONG] = {9, 19, 19, 5, 5},
    [ENCODER_BEST] = {16, 18, 22, 0, 0},
};

struct encoder *encoder_new(struct slice dictionary, enum encoder_strength strength)
{
    const struct strength_params *s = &strengths[strength];
    ZSTD_CCtx *context = ZSTD_createCCtx();
    if (context != NULL && configure_context(context, s->level, s->hash_log, s->chain_log) &&
        !ZSTD_isError(ZSTD_CCtx_setParameter(context, ZSTD_c_searchLog, s->search_log)) &&
        !ZSTD_isError(ZSTD_CCtx_setParameter(context, ZSTD_c_minMatch, s->min_match)) &&
        !ZSTD_isError(ZSTD_CCtx_loadDictionary(context, dictionary.p, dictionary.n)))
        return (struct encoder *)context;
    ZSTD_freeCCtx(context);
    return NULL;
}

void encoder_free(struct encoder *e)
{
    ZSTD_freeCCtx((ZSTD_CCtx *)e);
}

enum di_err encoder_encode(struct encoder *e, struct slice text, const _Atomic(bool) *stop,
                           struct buf *out)
{
    ZSTD_CCtx *context = (ZSTD_CCtx *)e;
    ZSTD_inBuffer in = {.src = text.p};
    ZSTD_outBuffer to = {0};
    char *room = NULL;
    enum di_err err = reserve_output(out, text.n, &room, &to.size);
    to.dst = room;
    (void)ZSTD_CCtx_reset(context, ZSTD_reset_session_only);
    (void)ZSTD_CCtx_setPledgedSrcSize(context, text.n); /* cannot fail between frames */
    while (err == DI_OK) {
        const bool pauses = stop != NULL && text.n - in.pos > ZSTD_BLOCKSIZE_MAX;
        in.size = pauses ? in.pos + ZSTD_BLOCKSIZE_MAX : text.n;
        const bool is_last = in.size == text.n;
        size_t left =
            ZSTD_compressStream2(context, &to, &in, is_last ? ZSTD_e_end : ZSTD_e_continue);
        if (is_last && left == 0) {
            buf_commit(out, to.pos);
            break;
        }
        if (ZSTD_isError(left))
            err = DI_NOMEM;
        else if (to.pos == to.size)
            err = DI_LIMIT;
        else if (pauses && *stop)
            err = DI_CANCELLED;
    }
    return err;
}

/* ---- decoding -------------------------------------------------------------------------------- */

uint64_t coding_decoded_length(const void *frame, size_t len)
{
    unsigned long long n = ZSTD_getFrameContentSize(frame, len);
    return n == ZSTD_CONTENTSIZE_UNKNOWN || n == ZSTD_CONTENTSIZE_ERROR ? UINT64_MAX : n;
}

static enum di_err append_to_buf(void *arg, const void *bytes, size_t len)
{
    buf_append(arg, bytes, len);
    return buf_status(arg);
}

/* Decodes a frame whose header does not contain the decoded length. */
static enum di_err decode_unknown_length(const void *frame, size_t len, struct buf *out)
{
    struct decoder *d = NULL;
    enum di_err err = decoder_new(&d);
    if (err == DI_OK)
        err = decoder_begin(d, out->max - out->len);
    if (err == DI_OK)
        err = decoder_feed(d, frame, len, append_to_buf, out);
    if (err == DI_OK && !decoder_has_ended(d))
        err = DI_PROTOCOL;
    decoder_free(d);
    return err;
}

enum di_err coding_decode(const void *frame, size_t len, struct buf *out)
{
    uint64_t size = coding_decoded_length(frame, len);
    if (size == UINT64_MAX)
        return decode_unknown_length(frame, len, out);
    if (size > out->max - out->len)
        return DI_PROTOCOL;
    struct decoder *d = NULL;
    char *room = buf_reserve(out, (size_t)size);
    enum di_err err = room == NULL ? buf_status(out) : decoder_new(&d);
    if (err == DI_OK)
        err = decoder_decode_frame(d, frame, len, room, (size_t)size);
    if (err == DI_OK)
        buf_commit(out, (size_t)size);
    decoder_free(d);
    return err;
}

enum di_err coding_decode_in_place(struct buf *body, size_t max)
{
    struct buf coded = *body;
    buf_init(body, max);
    const enum di_err err = coding_decode(buf_bytes(&coded), coded.len, body);
    buf_fini(&coded);
    return err;
}

enum di_err coding_gunzip(struct slice packed, struct buf *out)
{
    Bytef piece[16384];
    z_stream z = {.next_in = (const Bytef *)packed.p, .avail_in = (uInt)packed.n};
    int status = packed.n <= UINT_MAX ? inflateInit2(&z, 15 + 16) : Z_DATA_ERROR;
    while (status == Z_OK && buf_status(out) == DI_OK) {
        z.next_out = piece;
        z.avail_out = sizeof piece;
        status = inflate(&z, Z_NO_FLUSH);
        buf_append(out, piece, sizeof piece - z.avail_out);
        if (status == Z_STREAM_END && z.avail_in > 0) /* another gzip member may follow */
            status = inflateReset(&z);
    }
    (void)inflateEnd(&z);
    if (status == Z_MEM_ERROR || buf_status(out) == DI_NOMEM)
        return DI_NOMEM;
    return status == Z_STREAM_END && buf_status(out) == DI_OK ? DI_OK : DI_PROTOCOL;
}
