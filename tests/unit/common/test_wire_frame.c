/* Where do messages end, and at which byte are they refused? The same however the bytes arrive. */
#include "../../support/test.h"

#include <stdio.h>

#include "../wire_pieces.h"
#include "p2pdi/common/base/random.h"

#define F "P2P-DI/1.0\r\n"
#define H "HTTP/1.1\r\n"
#define BYTES(text) (text), sizeof(text) - 1
#define ALL 0 /* the verdict falls at the last byte */

struct request_case {
    const char *bytes;
    size_t len;
    enum wire_parse_status verdict;
    int status;
    enum wire_form form;
    size_t falls_after; /* bytes after which the verdict falls; ALL: all of them */
    size_t head_len;    /* this and the next: of whole ones */
    uint64_t body_len;
};

static const struct request_case requests[] = {
    /* whole */
    {BYTES("LEAVE " F "\r\n"), WIRE_COMPLETE, 0, WIRE_FRAMED, ALL, 20, 0},
    {BYTES("GET RFC 8609 " F "Host: h\r\nOS:\r\n\r\n"), WIRE_COMPLETE, 0, WIRE_FRAMED, ALL, 41, 0},
    {BYTES("LEAVE " F "\r\nLEAVE " F "\r\n"), WIRE_COMPLETE, 0, WIRE_FRAMED, 20, 20, 0},
    {BYTES("LEAVE " F "Content-Length: 5\r\n\r\nabcde"), WIRE_COMPLETE, 0, WIRE_FRAMED, 39, 39, 5},
    {BYTES("LEAVE " F "content-LENGTH:0007 \t\r\n\r\n"), WIRE_COMPLETE, 0, WIRE_FRAMED, ALL, 43, 7},
    {BYTES("LEAVE " F "Content-Length: 1048576\r\n\r\n"), WIRE_COMPLETE, 0, WIRE_FRAMED, ALL, 45,
     1048576},
    {BYTES("LEAVE " F "X: \t\x80\xff \xc3\xa9\r\n\r\n"), WIRE_COMPLETE, 0, WIRE_FRAMED, ALL, 31, 0},
    {BYTES("GET / " H "\r\n"), WIRE_COMPLETE, 0, WIRE_HTTP, ALL, 18, 0},
    {BYTES("GET / HTTP/1.0\r\n\r\n"), WIRE_COMPLETE, 0, WIRE_HTTP, ALL, 18, 0},
    {BYTES("GET / HTTP/1.9\r\n\r\n"), WIRE_COMPLETE, 0, WIRE_HTTP, ALL, 18, 0},
    {BYTES("POST /x " H "Content-Length: 3\r\n\r\nabc"), WIRE_COMPLETE, 0, WIRE_HTTP, 39, 39, 3},
    {BYTES("NONE-OF-OURS " F "\r\n"), WIRE_COMPLETE, 0, WIRE_FRAMED, ALL, 27, 0},
    {BYTES("POST /x " H "Transfer-Encoding: Chunked\r\n\r\n"), WIRE_COMPLETE, 0, WIRE_HTTP, ALL, 48,
     WIRE_REQUEST_BODY_MAX},
    /* empty lines before the request */
    {BYTES("\r\nLEAVE " F "\r\n"), WIRE_COMPLETE, 0, WIRE_FRAMED, ALL, 22, 0},
    {BYTES("\r\n\r\n\r\nGET / " H "Content-Length: 1\r\n\r\nx"), WIRE_COMPLETE, 0, WIRE_HTTP, 43,
     43, 1},
    /* not yet */
    {BYTES(""), WIRE_INCOMPLETE, 0, WIRE_FRAMED, ALL, 0, 0},
    {BYTES("\r\n"), WIRE_INCOMPLETE, 0, WIRE_FRAMED, ALL, 0, 0},
    {BYTES("\r\n\r\nGET /"), WIRE_INCOMPLETE, 0, WIRE_HTTP, ALL, 0, 0},
    {BYTES("POST /"), WIRE_INCOMPLETE, 0, WIRE_HTTP, ALL, 0, 0},
    {BYTES("LEAVE P2P-DI/1.0"), WIRE_INCOMPLETE, 0, WIRE_FRAMED, ALL, 0, 0},
    {BYTES("LEAVE P2P-DI/1.0\r"), WIRE_INCOMPLETE, 0, WIRE_FRAMED, ALL, 0, 0},
    {BYTES("LEAVE " F), WIRE_INCOMPLETE, 0, WIRE_FRAMED, ALL, 0, 0},
    {BYTES("LEAVE " F "\r"), WIRE_INCOMPLETE, 0, WIRE_FRAMED, ALL, 0, 0},
    {BYTES("LEAVE " F "no colon yet"), WIRE_INCOMPLETE, 0, WIRE_FRAMED, ALL, 0, 0},
    {BYTES("GET /rfc/1.txt"), WIRE_INCOMPLETE, 0, WIRE_HTTP, ALL, 0, 0},
    {BYTES("HEAD /rfc/1.txt"), WIRE_INCOMPLETE, 0, WIRE_HTTP, ALL, 0, 0},
    {BYTES("GET http://h/"), WIRE_INCOMPLETE, 0, WIRE_HTTP, ALL, 0, 0},
    {BYTES("GET / " H), WIRE_INCOMPLETE, 0, WIRE_HTTP, ALL, 0, 0},
    /* first lines */
    {BYTES("\rLEAVE"), WIRE_MALFORMED, 400, WIRE_FRAMED, 2, 0, 0},
    {BYTES("hello\r\nworld"), WIRE_MALFORMED, 400, WIRE_FRAMED, 7, 0, 0},
    {BYTES(F "\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 12, 0, 0},
    {BYTES("GET /\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_HTTP, 7, 0, 0},
    {BYTES("GET / http/1.1\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_HTTP, 16, 0, 0},
    {BYTES("\r\nGET RFC 1\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 13, 0, 0},
    {BYTES("LEAVE P2P-DI/1.0 \r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 19, 0, 0},
    {BYTES("LEAVE P2P-DI/1.0 Host: h Cookie: 76 40001 \r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 44,
     0, 0},
    {BYTES("LEAVE p2p-di/1.0\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 18, 0, 0},
    {BYTES("LEAVE P2P-DI/10\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 17, 0, 0},
    {BYTES("LEAVE P2P-DI/1.00\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 19, 0, 0},
    {BYTES("LEAVE P2P-DI/x.0\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 18, 0, 0},
    {BYTES("LEAVE P2P-DI/:.0\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 18, 0, 0},
    {BYTES("LEAVE P2P-DI/1./\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 18, 0, 0},
    {BYTES("LEAVE P2P-DI/1x0\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 18, 0, 0},
    {BYTES("LEAVE P2P-DI/1.x\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 18, 0, 0},
    {BYTES("GET / HTTP/11\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_HTTP, 15, 0, 0},
    {BYTES("P2P-DI/1.0 200 OK\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 19, 0, 0},
    {BYTES("LEAVE P2P-DI/2.0\r\n\r\n"), WIRE_MALFORMED, 505, WIRE_FRAMED, 18, 0, 0},
    {BYTES("LEAVE P2P-DI/1.1\r\n\r\n"), WIRE_MALFORMED, 505, WIRE_FRAMED, 18, 0, 0},
    {BYTES("LEAVE P2P-DI/0.9\r\n\r\n"), WIRE_MALFORMED, 505, WIRE_FRAMED, 18, 0, 0},
    {BYTES("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"), WIRE_MALFORMED, 505, WIRE_HTTP, 16, 0, 0},
    {BYTES("GET / HTTP/0.9\r\n\r\n"), WIRE_MALFORMED, 505, WIRE_HTTP, 16, 0, 0},
    /* bytes */
    {BYTES("\x16\x03\x01\x02\x00\x01"), WIRE_MALFORMED, 400, WIRE_FRAMED, 1, 0, 0},
    {BYTES("LEAVE\0 " F "\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 6, 0, 0},
    {BYTES("LEAVE P2P-DI/1.0\n\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 17, 0, 0},
    {BYTES("\nLEAVE " F "\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 1, 0, 0},
    {BYTES("LEAVE P2P-DI/1.0\rX"), WIRE_MALFORMED, 400, WIRE_FRAMED, 18, 0, 0},
    {BYTES("LEAVE P2P-DI/1.0\r\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 18, 0, 0},
    {BYTES("LEAVE " F "\r\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 20, 0, 0},
    {BYTES("LEAVE " F "Host: a\rb\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 27, 0, 0},
    {BYTES("LEAVE " F "Host: a\nb\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 26, 0, 0},
    {BYTES("LEAVE " F "Host: a\0\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 26, 0, 0},
    {BYTES("LEAVE " F "Host: \x7f\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 25, 0, 0},
    {BYTES("GET / HTTP/1.1\n\n"), WIRE_MALFORMED, 400, WIRE_HTTP, 15, 0, 0},
    {BYTES("GET /\x01"), WIRE_MALFORMED, 400, WIRE_HTTP, 6, 0, 0},
    {BYTES("GET / " H "A: \x1b[2J\r\n"), WIRE_MALFORMED, 400, WIRE_HTTP, 20, 0, 0},
    /* fields */
    {BYTES("LEAVE " F "no colon\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 28, 0, 0},
    {BYTES("LEAVE " F " Host: h\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 28, 0, 0},
    {BYTES("LEAVE " F "\tHost: h\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 28, 0, 0},
    {BYTES("LEAVE " F "Host: h\r\n folded\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 36, 0, 0},
    {BYTES("LEAVE " F ": h\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 23, 0, 0},
    {BYTES("LEAVE " F "Host : h\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 28, 0, 0},
    {BYTES("LEAVE " F "Ho st: h\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 28, 0, 0},
    {BYTES("LEAVE " F "H\xc3\xb6st: h\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 28, 0, 0},
    {BYTES("LEAVE " F "H(st: h\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, 27, 0, 0},
    {BYTES("GET / " H "no colon\r\n"), WIRE_MALFORMED, 400, WIRE_HTTP, ALL, 0, 0},
    /* lengths */
    {BYTES("LEAVE " F "Content-Length: 1\r\nContent-Length: 1\r\n\r\n"), WIRE_MALFORMED, 400,
     WIRE_FRAMED, ALL, 0, 0},
    {BYTES("LEAVE " F "Content-Length:\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, ALL, 0, 0},
    {BYTES("LEAVE " F "Content-Length: -1\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, ALL, 0, 0},
    {BYTES("LEAVE " F "Content-Length: +1\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, ALL, 0, 0},
    {BYTES("LEAVE " F "Content-Length: 1, 1\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, ALL, 0, 0},
    {BYTES("LEAVE " F "Content-Length: 0x1\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, ALL, 0, 0},
    {BYTES("LEAVE " F "Content-Length: 1048577\r\n\r\n"), WIRE_MALFORMED, 413, WIRE_FRAMED, ALL, 0,
     0},
    {BYTES("LEAVE " F "Content-Length: 18446744073709551615\r\n\r\n"), WIRE_MALFORMED, 413,
     WIRE_FRAMED, ALL, 0, 0},
    {BYTES("LEAVE " F "Content-Length: 18446744073709551616\r\n\r\n"), WIRE_MALFORMED, 400,
     WIRE_FRAMED, ALL, 0, 0},
    {BYTES("LEAVE " F "Content-Length: 99999999999999999999999\r\n\r\n"), WIRE_MALFORMED, 400,
     WIRE_FRAMED, ALL, 0, 0},
    {BYTES("LEAVE " F "Transfer-Encoding: chunked\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_FRAMED, ALL,
     0, 0},
    {BYTES("POST / " H "transfer-encoding: chunked\r\nContent-Length: 1\r\n\r\n"), WIRE_MALFORMED,
     400, WIRE_HTTP, ALL, 0, 0},
    {BYTES("POST / HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_HTTP,
     ALL, 0, 0},
    {BYTES("POST / " H "Transfer-Encoding: chunked, gzip\r\n\r\n"), WIRE_MALFORMED, 400, WIRE_HTTP,
     ALL, 0, 0},
    {BYTES("POST / " H "Transfer-Encoding: gzip, chunked\r\n\r\n"), WIRE_MALFORMED, 501, WIRE_HTTP,
     ALL, 0, 0},
};

static void check_request(const struct request_case *c)
{
    struct wire_frame f;
    enum wire_parse_status v;
    bool same = wire_feed_all_ways(wire_frame_request, &f, c->bytes, c->len, &v);

    if (!same)
        fail_msg("\"%s\": the verdict depends on the cut", c->bytes);
    if (v != c->verdict || f.fault.status != c->status)
        fail_msg("\"%s\": verdict %d, status %d (%s)", c->bytes, (int)v, f.fault.status,
                 f.fault.text);
    if (f.form != c->form)
        fail_msg("\"%s\": form %d", c->bytes, (int)f.form);
    if (f.scanned_len != (c->falls_after == ALL ? c->len : c->falls_after))
        fail_msg("\"%s\": the verdict falls after %zu bytes", c->bytes, f.scanned_len);
    if (v == WIRE_COMPLETE && (f.head_len != c->head_len || f.body_len != c->body_len))
        fail_msg("\"%s\": head %zu, body %llu", c->bytes, f.head_len,
                 (unsigned long long)f.body_len);
    if ((c->status != 0) != (f.fault.text[0] != '\0') || strchr(f.fault.text, '\n') != NULL)
        fail_msg("\"%s\": not one line says what is wrong: \"%s\"", c->bytes, f.fault.text);
}

TEST(requests_end_where_they_should)
{
    for (size_t i = 0; i < sizeof(requests) / sizeof(requests[0]); i++)
        check_request(&requests[i]);
}

/* ---- limits ---------------------------------------------------------------------------------- */

/* That first line, and one field that fills the head up to size bytes. */
static void check_head(const char *first, size_t size, enum wire_parse_status wanted,
                       size_t scanned)
{
    static char head[WIRE_HTTP_HEAD_MAX + 1];
    struct wire_frame f;
    enum wire_parse_status v;
    const int front = snprintf(head, sizeof(head), "%sX: ", first);

    memset(head + front, 'x', size - (size_t)front);
    memcpy(head + size - 4, "\r\n\r\n", 4);
    assert_true(wire_feed_all_ways(wire_frame_request, &f, head, size, &v));
    assert_int_equal(v, wanted);
    assert_int_equal(f.fault.status, v == WIRE_MALFORMED ? 431 : 0);
    assert_int_equal(f.scanned_len, scanned);
}

TEST(only_an_http_head_may_be_longer_than_8192_bytes)
{
    check_head("LEAVE " F, WIRE_HEAD_MAX, WIRE_COMPLETE, WIRE_HEAD_MAX);
    check_head("LEAVE " F, WIRE_HEAD_MAX + 1, WIRE_MALFORMED, WIRE_HEAD_MAX);
    check_head("GET / HTTP/1.1\r\n", WIRE_HTTP_HEAD_MAX, WIRE_COMPLETE, WIRE_HTTP_HEAD_MAX);
    check_head("GET / HTTP/1.1\r\n", WIRE_HTTP_HEAD_MAX + 1, WIRE_MALFORMED, WIRE_HTTP_HEAD_MAX);
}

TEST(endless_first_lines_are_refused_in_the_likely_form)
{
    static const struct {
        const char *front;
        enum wire_form form;
    } cases[] = {{"GET /", WIRE_HTTP},        {"HEAD /", WIRE_HTTP},     {"GET http://", WIRE_HTTP},
                 {"HEAD http://", WIRE_HTTP}, {"GET RFC ", WIRE_FRAMED}, {"", WIRE_FRAMED}};
    static char line[WIRE_HEAD_MAX * 4];
    struct wire_frame f;
    enum wire_parse_status v;

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        memset(line, 'a', sizeof(line));
        memcpy(line, cases[i].front, strlen(cases[i].front));
        assert_true(wire_feed_all_ways(wire_frame_request, &f, line, WIRE_HEAD_MAX + 2, &v));
        assert_int_equal(v, WIRE_MALFORMED);
        assert_int_equal(f.fault.status, cases[i].form == WIRE_HTTP ? 414 : 431);
        assert_int_equal(f.form, cases[i].form);
        f = (struct wire_frame){0};
        assert_int_equal(wire_frame_request(&f, line, sizeof(line)), WIRE_MALFORMED);
        assert_int_equal(f.scanned_len, WIRE_HEAD_MAX);
        f = (struct wire_frame){0};
        assert_int_equal(wire_frame_request(&f, line, WIRE_HEAD_MAX - 1), WIRE_INCOMPLETE);
    }
}

static void check_fields(const char *first, int max)
{
    char head[2048];
    struct wire_frame f;
    enum wire_parse_status v;

    for (int fields = max - 1; fields <= max + 2; fields++) {
        int n = snprintf(head, sizeof(head), "%s", first);
        for (int i = 0; i < fields; i++)
            n += snprintf(head + n, sizeof(head) - (size_t)n, "X%d: y\r\n", i);
        n += snprintf(head + n, sizeof(head) - (size_t)n, "\r\n");
        assert_true(wire_feed_all_ways(wire_frame_request, &f, head, (size_t)n, &v));
        assert_int_equal(v, fields <= max ? WIRE_COMPLETE : WIRE_MALFORMED);
        assert_int_equal(f.fault.status, fields <= max ? 0 : 431);
    }
}

TEST(heads_have_at_most_32_fields_and_100_over_http)
{
    check_fields("LEAVE " F, WIRE_FIELDS_MAX);
    check_fields("GET / " H, WIRE_HTTP_FIELDS_MAX);
}

/* ---- every byte, everywhere ------------------------------------------------------------------ */

/* The grammar of PROTOCOL.md once more, in other words. */
static bool may_stand_in_name(int c)
{
    return c > 0 && c < 128 &&
           strchr("!#$%&'*+-.^_`|~0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ",
                  c) != NULL;
}

static bool may_stand_in_value(int c)
{
    return c == '\t' || (c >= 32 && c != 127);
}

TEST(each_byte_is_judged_by_its_place)
{
    struct wire_frame f;
    enum wire_parse_status v;

    for (int c = 0; c < 256; c++) {
        char name[] = "LEAVE " F "Na?me: value\r\n\r\n";
        char value[] = "LEAVE " F "Name: va?lue\r\n\r\n";
        char first[] = "LE?AVE " F "\r\n";

        *strchr(name, '?') = (char)c;
        *strchr(value, '?') = (char)c;
        *strchr(first, '?') = (char)c;
        assert_true(wire_feed_all_ways(wire_frame_request, &f, name, sizeof(name) - 1, &v));
        /* A colon ends the name early, and that is fine. */
        assert_int_equal(v, may_stand_in_name(c) || c == ':' ? WIRE_COMPLETE : WIRE_MALFORMED);
        assert_true(wire_feed_all_ways(wire_frame_request, &f, value, sizeof(value) - 1, &v));
        assert_int_equal(v, may_stand_in_value(c) ? WIRE_COMPLETE : WIRE_MALFORMED);
        assert_true(wire_feed_all_ways(wire_frame_request, &f, first, sizeof(first) - 1, &v));
        assert_int_equal(v, may_stand_in_value(c) ? WIRE_COMPLETE : WIRE_MALFORMED);
    }
}

TEST(random_bytes_get_one_verdict)
{
    static const char *const words[] = {"GET ",       "RFC ",     "8609", " ",
                                        "P2P-DI/1.0", "HTTP/1.1", "\r\n", "\r\n",
                                        "\r\n\r\n",   "Host",     ":",    "Content-Length: ",
                                        "0",          "1",        "\t",   "\r",
                                        "\n",         "\0",       "/",    "LEAVE "};
    struct prng p;
    struct wire_frame f;
    enum wire_parse_status v;
    size_t seen[3] = {0};

    prng_seed(&p, 20260801);
    for (int round = 0; round < 20000; round++) {
        char text[256];
        size_t n = 0;
        size_t count = prng_below(&p, 14);
        if (prng_below(&p, 2) == 0) {
            n = sizeof("LEAVE " F) - 1;
            memcpy(text, "LEAVE " F, n);
        }
        for (size_t i = 0; i < count; i++) {
            const char *w = words[prng_below(&p, sizeof(words) / sizeof(words[0]))];
            size_t len = *w == '\0' ? 1 : strlen(w);
            memcpy(text + n, w, len);
            n += len;
        }
        assert_true(wire_feed_all_ways(wire_frame_request, &f, text, n, &v));
        assert_true(wire_feed_all_ways(wire_frame_response, &f, text, n, &v));
        f = (struct wire_frame){0};
        seen[wire_frame_request(&f, text, n)]++;
    }
    /* Otherwise the test has tried nothing. */
    assert_true(seen[WIRE_INCOMPLETE] > 100 && seen[WIRE_COMPLETE] > 100 &&
                seen[WIRE_MALFORMED] > 100);
}

TEST(a_refusal_names_the_first_thing_that_is_wrong)
{
    static const struct {
        const char *bytes;
        int status;
        const char *says;
    } cases[] = {
        {"LEAVE P2P-DI/1.0\rX", 400, "byte 16 of the header is a CR that is not followed by an LF"},
        {"hello\r\n", 400, "the request line must end with P2P-DI/1.0 or HTTP/1.1"},
        {"LEAVE " F "\tHost: h\r\n", 400, "a header line begins with whitespace"},
        {"LEAVE " F "Content-Length: x\r\nTransfer-Encoding: chunked\r\n\r\n", 400,
         "Content-Length is not a valid number"},
        {"LEAVE " F "Content-Length: 1048577\r\nTransfer-Encoding: chunked\r\n\r\n", 413,
         "the body is longer than 1048576 bytes"},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct wire_frame f = {0};

        assert_int_equal(wire_frame_request(&f, cases[i].bytes, strlen(cases[i].bytes)),
                         WIRE_MALFORMED);
        assert_string_equal(f.fault.text, cases[i].says);
        assert_int_equal(f.fault.status, cases[i].status);
    }
}

/* ---- several on one connection --------------------------------------------------------------- */

TEST(pipelined_requests_are_taken_one_by_one)
{
    static const char bytes[] = "REGISTER " F "Port: 1\r\n\r\n"
                                "LEAVE " F "Content-Length: 2\r\n\r\n\n\n"
                                "GET / " H "\r\n"
                                "PQUERY " F "\r\n"
                                "KEEP";
    static const char *const begin[] = {"REGISTER", "LEAVE", "GET /", "PQUERY"};
    size_t at = 0;
    struct wire_frame f;

    for (size_t i = 0; i < sizeof(begin) / sizeof(begin[0]); i++) {
        f = (struct wire_frame){0};
        assert_int_equal(wire_frame_request(&f, bytes + at, sizeof(bytes) - 1 - at), WIRE_COMPLETE);
        assert_memory_equal(bytes + at, begin[i], strlen(begin[i]));
        at += f.head_len + f.body_len;
    }
    f = (struct wire_frame){0};
    assert_int_equal(wire_frame_request(&f, bytes + at, sizeof(bytes) - 1 - at), WIRE_INCOMPLETE);
    assert_string_equal(bytes + at, "KEEP");
}

/* ---- responses ------------------------------------------------------------------------------- */

static const struct {
    const char *bytes;
    enum wire_parse_status verdict;
    uint64_t body_len;
} responses[] = {
    {"P2P-DI/1.0 200 OK\r\n\r\n", WIRE_COMPLETE, 0},
    {"P2P-DI/1.0 200 OK\r\nContent-Length: 9223372036854775807\r\n\r\n", WIRE_COMPLETE, INT64_MAX},
    {"P2P-DI/1.0 200 \r\n\r\n", WIRE_COMPLETE, 0},
    {"P2P-DI/1.0 599 Odd but allowed\r\n\r\n", WIRE_COMPLETE, 0},
    {"P2P-DI/1.0 100 Odd\r\n\r\n", WIRE_COMPLETE, 0},
    {"P2P-DI/1.0 204 No Active Peers\r\nActive-Peers: 0\r\n\r\n", WIRE_COMPLETE, 0},
    {"P2P-DI/1.0 304 Not Modified\r\n\r\n", WIRE_COMPLETE, 0},
    {"P2P-DI/1.0 200 OK\r\n", WIRE_INCOMPLETE, 0},
    {"P2P-DI/1.0 204 No Active Peers\r\nContent-Length: 1\r\n\r\n", WIRE_MALFORMED, 0},
    {"P2P-DI/1.0 304 Not Modified\r\nContent-Length: 1\r\n\r\n", WIRE_MALFORMED, 0},
    {"P2P-DI/1.0 200 OK\r\nContent-Length: 9223372036854775808\r\n\r\n", WIRE_MALFORMED, 0},
    {"P2P-DI/1.0 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n", WIRE_MALFORMED, 0},
    {"P2P-DI/1.0 200\r\n\r\n", WIRE_MALFORMED, 0},
    {"P2P-DI/1.0 2000 OK\r\n\r\n", WIRE_MALFORMED, 0},
    {"P2P-DI/1.0 20 OK\r\n\r\n", WIRE_MALFORMED, 0},
    {"P2P-DI/1.0 2x0 OK\r\n\r\n", WIRE_MALFORMED, 0},
    {"P2P-DI/1.0 099 OK\r\n\r\n", WIRE_MALFORMED, 0},
    {"P2P-DI/1.0 600 OK\r\n\r\n", WIRE_MALFORMED, 0},
    {"P2P-DI/1.0  200 OK\r\n\r\n", WIRE_MALFORMED, 0},
    {"P2P-DI/1.1 200 OK\r\n\r\n", WIRE_MALFORMED, 0},
    {"HTTP/1.1 200 OK\r\n\r\n", WIRE_MALFORMED, 0},
    {"SSH-2.0-OpenSSH_9.2p1\r\n", WIRE_MALFORMED, 0},
    {"\r\n", WIRE_MALFORMED, 0},
    {"P2P-DI/1.0 200 OK\n\n", WIRE_MALFORMED, 0},
    {"P2P-DI/1.0 200 OK\r\nno colon\r\n\r\n", WIRE_MALFORMED, 0},
};

TEST(responses_end_where_they_should)
{
    struct wire_frame f;
    enum wire_parse_status v;

    for (size_t i = 0; i < sizeof(responses) / sizeof(responses[0]); i++) {
        const char *bytes = responses[i].bytes;
        assert_true(wire_feed_all_ways(wire_frame_response, &f, bytes, strlen(bytes), &v));
        if (v != responses[i].verdict || (v == WIRE_MALFORMED) != (f.fault.status != 0))
            fail_msg("\"%s\": verdict %d (%s)", bytes, (int)v, f.fault.text);
        if (v == WIRE_COMPLETE &&
            (f.body_len != responses[i].body_len || f.head_len != strlen(bytes)))
            fail_msg("\"%s\": head %zu, body %llu", bytes, f.head_len,
                     (unsigned long long)f.body_len);
    }
}
