/*
 * Compressed documents of others: whatever comes, and however it is cut, no more comes out than was
 * allowed, and the same. The first bytes of the input choose limit and pieces, the rest is the frame.
 */
#include "p2pdi/common/base/coding.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#define HEAD 3
#define MAX ((size_t)1 << 20)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void must(bool holds)
{
    if (!holds)
        abort();
}

static enum di_err put(void *arg, const void *bytes, size_t len)
{
    struct buf *out = arg;
    buf_append(out, bytes, len);
    must(buf_status(out) != DI_LIMIT);
    return buf_status(out);
}

static enum di_err decode(struct decoder *d, const uint8_t *frame, size_t len, size_t step,
                          struct buf *out)
{
    enum di_err err = DI_OK;
    must(decoder_begin(d, out->max) == DI_OK);
    for (size_t at = 0; at < len && err == DI_OK; at += step)
        err = decoder_feed(d, frame + at, len - at < step ? len - at : step, put, out);
    return err;
}

/* What it became survives being encoded. */
static void there_and_back(struct decoder *d, const struct buf *text)
{
    struct buf frame, back;
    buf_init(&frame, 2 * MAX + 2048);
    buf_init(&back, text->len);
    must(coding_encode(CODING_ZSTD, 1, buf_bytes(text), text->len, &frame) == DI_OK);
    must(frame.len <= coding_max_encoded_size(text->len));
    must(decode(d, (const uint8_t *)buf_bytes(&frame), frame.len, frame.len, &back) == DI_OK);
    must(decoder_is_complete(d) && back.len == text->len);
    must(memcmp(buf_bytes(&back), buf_bytes(text), back.len) == 0);
    buf_fini(&frame);
    buf_fini(&back);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct decoder *d;
    if (size < HEAD || (d == NULL && decoder_new(&d) != DI_OK))
        return 0;
    size_t max = (size_t)data[0] << 12 | data[1];
    size_t step = 1 + (data[2] & 0x7f);
    struct buf whole, pieces, once;
    buf_init(&whole, max);
    buf_init(&pieces, max);
    buf_init(&once, max);
    data += HEAD;
    size -= HEAD;

    enum di_err a = decode(d, data, size, size + 1, &whole);
    bool a_complete = a == DI_OK && decoder_is_complete(d);
    enum di_err b = decode(d, data, size, step, &pieces);
    bool b_complete = b == DI_OK && decoder_is_complete(d);
    /* That a frame is damaged may be noticed sooner or later, according to how it is cut. */
    must(a_complete == b_complete);
    if (a_complete) {
        must(whole.len == max && pieces.len == max);
        must(memcmp(buf_bytes(&whole), buf_bytes(&pieces), max) == 0);
    }
    /* In one go it is what was decoded in pieces, unless the frame lies about its length. */
    enum di_err c = coding_decode(data, size, &once);
    bool lies =
        coding_decoded_length(data, size) != UINT64_MAX && coding_decoded_length(data, size) != max;
    must(!a_complete || lies || (c == DI_OK && once.len == max));
    if (c == DI_OK)
        there_and_back(d, &once);
    buf_fini(&whole);
    buf_fini(&pieces);
    buf_fini(&once);
    return 0;
}
