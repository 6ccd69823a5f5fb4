/* Content codings: encoding, decoding, and the limits for frames from others. */
#define ZLIB_CONST
#include "../../support/test.h"

#include "p2pdi/common/base/coding.h"
#include "p2pdi/common/base/thread.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <zlib.h>
#include <zstd.h>

#define MIB ((size_t)1 << 20)

static char *text_of(size_t len)
{
    char *text = malloc(len + 1);
    uint32_t x = 1;
    assert_non_null(text);
    for (size_t i = 0; i < len; i++) {
        x = x * 1664525 + 1013904223;
        text[i] = "the quick brown fox "[(x >> 24) % 20];
    }
    text[len] = '\0';
    return text;
}

/* Fed in pieces of step bytes into a buffer. */
struct intake {
    struct buf got;
    size_t calls;
    enum di_err refuse;
};

static enum di_err put(void *arg, const void *bytes, size_t len)
{
    struct intake *in = arg;
    in->calls++;
    buf_append(&in->got, bytes, len);
    return in->refuse != DI_OK ? in->refuse : buf_status(&in->got);
}

static enum di_err count_only(void *arg, const void *bytes, size_t len)
{
    (void)bytes;
    *(uint64_t *)arg += len;
    return DI_OK;
}

static enum di_err feed(struct decoder *d, const struct buf *frame, size_t step, uint64_t max,
                        struct intake *in)
{
    enum di_err err = DI_OK;
    buf_init(&in->got, 64 * MIB);
    assert_int_equal(decoder_begin(d, max), DI_OK);
    for (size_t at = 0; at < frame->len && err == DI_OK; at += step) {
        size_t n = frame->len - at < step ? frame->len - at : step;
        err = decoder_feed(d, buf_bytes(frame) + at, n, put, in);
    }
    return err;
}

/* Feeds the frame at once, and expects that text. */
static enum di_err whole(struct decoder *d, const struct buf *frame, size_t size, const char *text)
{
    struct intake in = {0};
    enum di_err err = feed(d, frame, frame->len + 1, size, &in);
    if (err == DI_OK && !decoder_is_complete(d))
        err = DI_PROTOCOL;
    if (err == DI_OK) {
        assert_int_equal(in.got.len, size);
        assert_memory_equal(buf_bytes(&in.got), text, size);
    }
    buf_fini(&in.got);
    return err;
}

static void encode(const char *text, size_t len, struct buf *out)
{
    buf_init(out, 64 * MIB);
    assert_int_equal(coding_encode(CODING_ZSTD, 3, text, len, out), DI_OK);
}

TEST(frame_decodes_in_pieces_of_any_size)
{
    static const size_t sizes[] = {0, 1, 1000, 128 << 10, 3 * MIB + 7};
    static const size_t steps[] = {1000000000, 65536, 1000, 7};
    struct decoder *d = NULL;
    assert_int_equal(decoder_new(&d), DI_OK);
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        char *text = text_of(sizes[i]);
        struct buf frame;
        encode(text, sizes[i], &frame);
        for (size_t k = 0; k < sizeof(steps) / sizeof(steps[0]); k++) {
            struct intake in = {0};
            assert_int_equal(feed(d, &frame, steps[k], sizes[i], &in), DI_OK);
            assert_true(decoder_is_complete(d));
            assert_int_equal(in.got.len, sizes[i]);
            assert_memory_equal(buf_bytes(&in.got), text, sizes[i]);
            buf_fini(&in.got);
        }
        assert_int_equal(whole(d, &frame, sizes[i], text), DI_OK);
        assert_int_equal(whole(d, &frame, sizes[i] + 1, text), DI_PROTOCOL);
        if (sizes[i] > 0)
            assert_int_equal(whole(d, &frame, sizes[i] - 1, text), DI_PROTOCOL);
        buf_fini(&frame);
        free(text);
    }
    decoder_free(d);
}

TEST(bytes_behind_the_end_are_refused)
{
    char *text = text_of(5000);
    struct decoder *d = NULL;
    struct buf frame;
    assert_int_equal(decoder_new(&d), DI_OK);
    encode(text, 5000, &frame);
    buf_append_char(&frame, 'x');
    for (size_t step = frame.len; step > 0; step /= 2) {
        struct intake in = {0};
        assert_int_equal(feed(d, &frame, step, 5000, &in), DI_PROTOCOL);
        buf_fini(&in.got);
    }
    assert_int_equal(whole(d, &frame, 5000, text), DI_PROTOCOL);
    /* Nor a second frame. */
    struct buf twice;
    buf_init(&twice, MIB);
    buf_append(&twice, buf_bytes(&frame), frame.len - 1);
    buf_append(&twice, buf_bytes(&frame), frame.len - 1);
    struct intake in = {0};
    assert_int_equal(feed(d, &twice, 10000, 10000, &in), DI_PROTOCOL);
    assert_int_equal(whole(d, &twice, 10000, text), DI_PROTOCOL);
    buf_fini(&in.got);
    buf_fini(&twice);
    buf_fini(&frame);
    free(text);
    decoder_free(d);
}

TEST(frame_cut_anywhere_is_not_complete)
{
    char *text = text_of(3000);
    struct decoder *d = NULL;
    struct buf frame;
    assert_int_equal(decoder_new(&d), DI_OK);
    encode(text, 3000, &frame);
    size_t all = frame.len;
    for (size_t len = 0; len < all; len++) {
        struct intake in = {0};
        frame.len = len;
        assert_int_equal(whole(d, &frame, 3000, text), DI_PROTOCOL);
        assert_int_equal(feed(d, &frame, 100, 3000, &in), DI_OK);
        assert_false(decoder_is_complete(d));
        assert_true(in.got.len <= 3000);
        buf_fini(&in.got);
    }
    frame.len = all;
    buf_fini(&frame);
    free(text);
    decoder_free(d);
}

TEST(another_size_than_announced_is_noticed)
{
    char *text = text_of(300000);
    struct decoder *d = NULL;
    struct buf frame;
    assert_int_equal(decoder_new(&d), DI_OK);
    encode(text, 300000, &frame);
    struct intake in = {0};
    assert_int_equal(feed(d, &frame, 4096, 299999, &in), DI_PROTOCOL);
    assert_true(in.got.len <= 299999);
    buf_fini(&in.got);
    assert_int_equal(feed(d, &frame, 4096, 300001, &in), DI_OK);
    assert_false(decoder_is_complete(d));
    buf_fini(&in.got);
    buf_fini(&frame);
    free(text);
    decoder_free(d);
}

TEST(random_bytes_are_no_frame)
{
    struct decoder *d = NULL;
    struct buf noise;
    assert_int_equal(decoder_new(&d), DI_OK);
    buf_init(&noise, MIB);
    buf_append_str(&noise, "HTTP/1.1 200 OK, and whatever else is no frame");
    struct intake in = {0};
    assert_int_equal(feed(d, &noise, 5, 1000, &in), DI_PROTOCOL);
    buf_fini(&in.got);
    /* A frame to be skipped, and the beginning of the format of 2016 (no limits there). */
    static const char *const others[] = {"\x50\x2a\x4d\x18\x01", "\x26\xb5\x2f\xfd\x04"};
    for (size_t i = 0; i < 2; i++) {
        buf_clear(&noise);
        buf_append(&noise, others[i], 5);
        assert_int_equal(feed(d, &noise, 5, 1000, &in), DI_PROTOCOL);
        buf_fini(&in.got);
    }
    buf_fini(&noise);
    decoder_free(d);
}

TEST(a_failure_of_the_callback_is_returned)
{
    char *text = text_of(1000);
    struct decoder *d = NULL;
    struct buf frame;
    assert_int_equal(decoder_new(&d), DI_OK);
    encode(text, 1000, &frame);
    struct intake in = {.refuse = DI_NO_SPACE};
    assert_int_equal(feed(d, &frame, 1000, 1000, &in), DI_NO_SPACE);
    assert_int_equal(in.calls, 1);
    buf_fini(&in.got);
    buf_fini(&frame);
    free(text);
    decoder_free(d);
}

/* A frame of len zeros with that window, made without ever having them in memory. */
static void make_bomb(struct buf *out, int window_log, uint64_t len)
{
    static char zeros[1 << 20];
    ZSTD_CCtx *c = ZSTD_createCCtx();
    assert_non_null(c);
    assert_false(ZSTD_isError(ZSTD_CCtx_setParameter(c, ZSTD_c_windowLog, window_log)));
    assert_false(ZSTD_isError(ZSTD_CCtx_setParameter(c, ZSTD_c_compressionLevel, 1)));
    buf_init(out, 64 * MIB);
    for (uint64_t left = len; left > 0;) {
        size_t n = left < sizeof(zeros) ? (size_t)left : sizeof(zeros);
        left -= n;
        ZSTD_inBuffer in = {.src = zeros, .size = n};
        size_t more = 1;
        while (in.pos < in.size || (left == 0 && more != 0)) {
            ZSTD_outBuffer o = {.dst = buf_reserve(out, 65536), .size = 65536};
            more = ZSTD_compressStream2(c, &o, &in, left == 0 ? ZSTD_e_end : ZSTD_e_continue);
            assert_false(ZSTD_isError(more));
            buf_commit(out, o.pos);
        }
    }
    ZSTD_freeCCtx(c);
}

static size_t resident_bytes(void)
{
    char line[200] = "", *end = NULL;
    FILE *f = fopen("/proc/self/statm", "re");
    if (f == NULL) {
        print_message("skipped: needs /proc mounted, to see how much memory is in use\n");
        skip();
    }
    assert_non_null(fgets(line, sizeof(line), f));
    fclose(f);
    (void)strtoul(line, &end, 10);
    return strtoul(end, NULL, 10) * (size_t)sysconf(_SC_PAGESIZE);
}

TEST(bomb_costs_no_memory)
{
    struct decoder *d = NULL;
    struct buf bomb;
    make_bomb(&bomb, 23, UINT64_C(800) << 20);
    assert_in_range(bomb.len, 1, 100 << 10);

    size_t before = resident_bytes();
    uint64_t came = 0;
    assert_int_equal(decoder_new(&d), DI_OK);
    /* As if it were an RFC. */
    assert_int_equal(decoder_begin(d, 50000), DI_OK);
    assert_int_equal(decoder_feed(d, buf_bytes(&bomb), bomb.len, count_only, &came), DI_PROTOCOL);
    assert_true(came <= 50000);
    /* With its true length: nothing is kept in memory. */
    came = 0;
    assert_int_equal(decoder_begin(d, UINT64_C(800) << 20), DI_OK);
    assert_int_equal(decoder_feed(d, buf_bytes(&bomb), bomb.len, count_only, &came), DI_OK);
    assert_true(came == UINT64_C(800) << 20 && decoder_is_complete(d));
    size_t after = resident_bytes();
    print_message("%zu bytes become 800 MiB; resident %zu KiB more\n", bomb.len,
                  after > before ? (after - before) >> 10 : 0);
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
    assert_true(after < before + 16 * MIB);
#endif
    decoder_free(d);

    struct buf small;
    buf_init(&small, 50000);
    assert_int_equal(coding_decode(buf_bytes(&bomb), bomb.len, &small), DI_PROTOCOL);
    assert_true(small.len <= 50000);
    buf_fini(&small);
    buf_fini(&bomb);
}

TEST(window_over_8_mib_is_refused)
{
    struct decoder *d = NULL;
    struct buf bomb;
    uint64_t came = 0;
    make_bomb(&bomb, 24, 20 * MIB);
    assert_int_equal(decoder_new(&d), DI_OK);
    assert_int_equal(decoder_begin(d, 20 * MIB), DI_OK);
    assert_int_equal(decoder_feed(d, buf_bytes(&bomb), bomb.len, count_only, &came), DI_PROTOCOL);
    assert_int_equal(came, 0);
    decoder_free(d);
    buf_fini(&bomb);
}

/* A frame by hand: a window of 2^log bytes, and one block of five as they are. */
TEST(a_window_is_too_large_in_one_go_as_in_pieces)
{
    struct decoder *d = NULL;
    assert_int_equal(decoder_new(&d), DI_OK);
    for (unsigned log = 10; log <= 30; log++) {
        struct buf frame;
        struct intake in = {0};
        enum di_err expect = log <= 23 ? DI_OK : DI_PROTOCOL;
        buf_init(&frame, 100);
        buf_append(&frame, "\x28\xb5\x2f\xfd\0", 5);
        buf_append_char(&frame, (char)((log - 10) << 3));
        buf_append(&frame, "\x29\0\0title", 8);
        assert_int_equal(whole(d, &frame, 5, "title"), expect);
        assert_int_equal(feed(d, &frame, 3, 5, &in), expect);
        buf_clear(&in.got);
        assert_int_equal(
            coding_decode_small_frame(buf_bytes(&frame), frame.len, 5, (struct slice){0}, put, &in),
            expect);
        assert_int_equal(in.got.len, expect == DI_OK ? 5 : 0);
        buf_fini(&in.got);
        buf_fini(&frame);
    }
    decoder_free(d);
}

TEST(a_whole_frame_is_appended_and_must_be_complete)
{
    char *text = text_of(10000);
    struct buf frame, out;
    encode(text, 10000, &frame);
    buf_init(&out, 10003);
    buf_append_str(&out, "abc");
    assert_int_equal(coding_decode(buf_bytes(&frame), frame.len, &out), DI_OK);
    assert_int_equal(out.len, 10003);
    assert_memory_equal(buf_bytes(&out) + 3, text, 10000);
    buf_clear(&out);
    assert_int_equal(coding_decode(buf_bytes(&frame), frame.len - 1, &out), DI_PROTOCOL);
    buf_fini(&out);
    buf_fini(&frame);
    free(text);
}

/* The thread keeps its decoder after a broken frame. */
TEST(after_a_broken_frame_another_one_decodes)
{
    struct buf frame, out;
    char *text = text_of(50000);
    encode(text, 50000, &frame);
    for (size_t cut = 0; cut < frame.len; cut += frame.len / 7 + 1) {
        buf_init(&out, MIB);
        assert_int_equal(coding_decode(buf_bytes(&frame), cut, &out), DI_PROTOCOL);
        buf_fini(&out);
        buf_init(&out, 1000); /* and stops half way */
        assert_int_equal(coding_decode(buf_bytes(&frame), frame.len, &out), DI_PROTOCOL);
        buf_fini(&out);
        buf_init(&out, MIB);
        assert_int_equal(coding_decode(buf_bytes(&frame), frame.len, &out), DI_OK);
        assert_int_equal(out.len, 50000);
        assert_memory_equal(buf_bytes(&out), text, 50000);
        buf_fini(&out);
    }
    buf_fini(&frame);
    free(text);
}

/* ---- encoding -------------------------------------------------------------------------------- */

TEST(zlib_decodes_our_gzip)
{
    char *text = text_of(70000);
    char *back = malloc(70001);
    struct buf out;
    buf_init(&out, MIB);
    assert_int_equal(coding_encode(CODING_GZIP, 6, text, 70000, &out), DI_OK);
    assert_true(out.len < 60000);
    z_stream z = {0};
    z.next_in = (const Bytef *)buf_bytes(&out);
    z.avail_in = (uInt)out.len;
    z.next_out = (Bytef *)back;
    z.avail_out = 70001;
    assert_int_equal(inflateInit2(&z, 15 + 16), Z_OK);
    assert_int_equal(inflate(&z, Z_FINISH), Z_STREAM_END);
    assert_int_equal(z.total_out, 70000);
    assert_memory_equal(back, text, 70000);
    inflateEnd(&z);
    buf_fini(&out);
    free(back);
    free(text);
}

TEST(too_little_room_appends_nothing)
{
    char *text = text_of(10000);
    struct buf out;
    buf_init(&out, 100);
    buf_append_str(&out, "abc");
    assert_int_equal(coding_encode(CODING_ZSTD, 3, text, 10000, &out), DI_LIMIT);
    assert_int_equal(coding_encode(CODING_GZIP, 6, text, 10000, &out), DI_LIMIT);
    assert_int_equal(out.len, 3);
    buf_fini(&out);
    free(text);
}

TEST(no_frame_is_longer_than_the_bound)
{
    for (size_t n = 0; n < 100 * MIB; n = n * 3 / 2 + 1)
        assert_true(coding_max_encoded_size(n) >= ZSTD_compressBound(n));
}

static void encode_some(void *arg)
{
    struct buf out;
    buf_init(&out, MIB);
    for (int i = 0; i < 20; i++) {
        buf_clear(&out);
        assert_int_equal(coding_encode(CODING_ZSTD, 3 + i % 5, arg, 20000, &out), DI_OK);
    }
    buf_fini(&out);
}

TEST(threads_have_contexts_of_their_own)
{
    struct thread t[4];
    char *text = text_of(20000);
    for (size_t i = 0; i < 4; i++)
        assert_int_equal(thread_start(&t[i], "encode", encode_some, text), DI_OK);
    for (size_t i = 0; i < 4; i++)
        thread_join(&t[i]);
    free(text);
}

TEST(an_unknown_coding_encodes_nothing)
{
    struct buf out;
    buf_init(&out, 1000);
    assert_int_equal(coding_encode(CODING_IDENTITY, 1, "text", 4, &out), DI_INVALID);
    assert_int_equal(coding_encode((enum coding)9, 1, "text", 4, &out), DI_INVALID);
    assert_int_equal(out.len, 0);
    assert_string_equal(coding_name((enum coding)9), "identity");
    /* An earlier failure stays. */
    out.err = DI_NOMEM;
    assert_int_equal(coding_encode(CODING_ZSTD, 1, "text", 4, &out), DI_NOMEM);
    buf_fini(&out);
}

TEST(a_frame_made_against_a_dictionary_needs_it_each_time)
{
    const size_t size = 200000; /* more than one block */
    char *text = text_of(size);
    const struct slice all = {text, size}, none = {0};
    _Atomic(bool) stop = false;
    struct encoder *e = encoder_new(all, ENCODER_BEST);
    struct intake in = {0};
    struct buf frame, tiny;
    buf_init(&frame, MIB);
    buf_init(&tiny, 10);
    buf_init(&in.got, MIB);
    stop = true;
    assert_int_equal(encoder_encode(e, all, &stop, &frame), DI_CANCELLED);
    stop = false;
    assert_int_equal(encoder_encode(e, all, &stop, &tiny), DI_LIMIT);
    assert_int_equal(encoder_encode(e, all, &stop, &frame), DI_OK);
    assert_in_range(frame.len, 1, size / 100);
    assert_int_equal(coding_decode_small_frame(buf_bytes(&frame), frame.len, size, all, put, &in),
                     DI_OK);
    assert_memory_equal(buf_bytes(&in.got), text, size);
    /* A decoder that is used again has forgotten a dictionary, also one that no frame has used. */
    assert_int_equal(coding_decode_small_frame("no frame", 8, size, all, put, &in), DI_PROTOCOL);
    assert_int_equal(coding_decode(buf_bytes(&frame), frame.len, &in.got), DI_PROTOCOL);
    assert_int_equal(coding_decode_small_frame(buf_bytes(&frame), frame.len, size, none, put, &in),
                     DI_PROTOCOL);
    buf_fini(&in.got);
    buf_fini(&tiny);
    buf_fini(&frame);
    encoder_free(e);
    free(text);
}
