/* Which conditions of a request hold, and for which answer. */
#include "../../support/test.h"

#include "p2pdi/common/wire/message.h"

#include <stdio.h>
#include <string.h>

#define A "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"
#define B "00112233445566778899aabbccddeeff00112233445566778899aabbccddee00"
#define TAG "\"" A "\""
#define OTHER "\"" B "\""
#define MODIFIED INT64_C(784111777) /* Sun, 06 Nov 1994 08:49:37 GMT */
#define NOW INT64_C(1797786000)     /* December 2026 */

/* The status that these fields lead to over HTTP; 206 if a range is wanted. */
static int judge(const char *fields, bool is_page)
{
    struct sha256 digest;
    struct wire_request r;
    struct wire_fault fault;
    char head[1000];

    assert_true(sha256_parse(SLICE(A), &digest));
    snprintf(head, sizeof(head), "GET / HTTP/1.1\r\nHost: a\r\n%s\r\n\r\n", fields);
    assert_int_equal(wire_request_parse(head, strlen(head), &r, &fault), 0);

    const struct wire_validators now = {&digest, MODIFIED, NOW};
    const int status = wire_check_conditions(&r, is_page ? NULL : &now);

    return status == 200 && wire_requested_range(&r, &now).kind != WIRE_RANGE_NONE ? 206 : status;
}

static void check(const char *fields, int status)
{
    int got = judge(fields, false);

    if (got != status)
        fail_msg("%s: %d, not %d", fields, got, status);
}

TEST(tags_are_found_in_lists)
{
    static const struct {
        const char *tags;
        int none_match, match;
    } cases[] = {
        {TAG, 304, 200},
        {"*", 304, 200},
        {"W/" TAG, 304, 412},
        {" \"x\" , " OTHER ",W/" TAG " ", 304, 412},
        {"\"x\"," TAG ",W/" TAG, 304, 200},
        {"W/" OTHER "," TAG, 304, 200},
        {"\"a,b\", " TAG, 304, 200},
        {"\"00112233445566778899AABBCCDDEEFF00112233445566778899AABBCCDDEEFF\"", 304, 200},
        {OTHER, 200, 412},
        {A, 200, 412},
        {"\"" A, 200, 412},
        {A "\"", 200, 412},
        {"'" A "'", 200, 412},
        {"\"" A "'", 200, 412},
        {"\"" A "-gzip\"", 200, 412},
        {"\"zz112233445566778899aabbccddeeff00112233445566778899aabbccddeeff\"", 200, 412},
        {"\"*\"", 200, 412},
        {"W/", 200, 412},
        {",,", 200, 412},
        {"", 200, 412},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char field[400];
        snprintf(field, sizeof(field), "If-None-Match: %s", cases[i].tags);
        check(field, cases[i].none_match);
        snprintf(field, sizeof(field), "If-Match: %s", cases[i].tags);
        check(field, cases[i].match);
    }
    check("If-None-Match: \"x\"\r\nAccept: */*\r\nIf-None-Match: " TAG, 304);
    check("If-Match: \"x\"\r\nX-Other: " TAG "\r\nif-match: \"y\"", 412);
}

TEST(dates_have_three_forms)
{
    static const struct {
        const char *date;
        int since, unless; /* If-Modified-Since, If-Unmodified-Since */
    } cases[] = {
        {"Sun, 06 Nov 1994 08:49:37 GMT", 304, 200},
        {"Sunday, 06-Nov-94 08:49:37 GMT", 304, 200},
        {"Sun Nov  6 08:49:37 1994", 304, 200},
        {"Sun, 06 Nov 1994 08:49:36 GMT", 200, 412},
        {"Sunday, 06-Nov-94 08:49:36 GMT", 200, 412},
        {"Sun Nov  6 08:49:36 1994", 200, 412},
        {"Sun, 06 Nov 2094 08:49:36 GMT", 304, 200},
        {"Friday, 06-Nov-76 08:49:37 GMT", 304, 200}, /* 2076: less than 50 years ahead */
        {"Sunday, 06-Nov-77 08:49:37 GMT", 200, 412}, /* 1977 */
        /* not dates: ignored */
        {"", 200, 200},
        {"0", 200, 200},
        {"784111777", 200, 200},
        {"Sun, 06 Nov 1994 08:49:37", 200, 200},
        {"Sun, 06 Nov 1994 08:49:37 CET", 200, 200},
        {"Sun, 06 Nov 1994 08:49:37 GMT GMT", 200, 200},
        {"Sun, 06 Nov 1994 24:49:37 GMT", 200, 200},
        {"Sun, 06 Nov 1994 08:49 GMT", 200, 200},
        {"Sun, 31 Feb 2010 08:49:37 GMT", 200, 200},
        {"Sun, 06 Nix 2010 08:49:37 GMT", 200, 200},
        {"2026-01-02T03:04:05Z", 200, 200},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char field[100];
        snprintf(field, sizeof(field), "If-Modified-Since: %s", cases[i].date);
        check(field, cases[i].since);
        snprintf(field, sizeof(field), "If-Unmodified-Since: %s", cases[i].date);
        check(field, cases[i].unless);
    }
}

/* Each day of four years, and each hour, minute and second. */
TEST(every_date_that_we_write_is_understood)
{
    for (int64_t day = 0; day < 4 * 366; day++) {
        const int64_t at_s = MODIFIED + day * 86400 + day * 61 % 86400;
        char date[TEXT_HTTP_DATE_SIZE];

        text_format_http_date(at_s, date);

        const struct wire_request r = {.form = WIRE_HTTP, .if_modified_since = slice_of(date)};

        if (wire_check_conditions(&r, &(struct wire_validators){NULL, at_s, NOW}) != 304 ||
            wire_check_conditions(&r, &(struct wire_validators){NULL, at_s + 1, NOW}) != 200)
            fail_msg("%s", date);
    }
}

#define LONG_AGO "Sat, 01 Jan 1994 00:00:00 GMT"
#define LATER "Sat, 01 Jan 2000 00:00:00 GMT"

TEST(tags_count_more_than_dates)
{
    check("If-Modified-Since: " LATER "\r\nIf-Modified-Since: " LATER, 200);
    check("If-None-Match: " OTHER "\r\nIf-Modified-Since: " LATER, 200);
    check("If-None-Match: " TAG "\r\nIf-Modified-Since: " LONG_AGO, 304);
    check("If-Match: " TAG "\r\nIf-Unmodified-Since: " LONG_AGO, 200);
    check("If-Match: " OTHER "\r\nIf-Unmodified-Since: " LATER, 412);
    check("If-Match: " OTHER "\r\nIf-None-Match: " TAG, 412);
    check("If-Match: " TAG "\r\nIf-None-Match: " TAG, 304);
    check("If-Unmodified-Since: " LATER "\r\nIf-Modified-Since: " LATER, 304);
}

TEST(a_range_counts_if_the_document_is_the_same)
{
    check("Range: bytes=0-9", 206);
    check("Range: bytes=0-9\r\nIf-Range: " TAG, 206);
    check("If-Range: Sun, 06 Nov 1994 08:49:37 GMT\r\nRange: bytes=0-9", 206);
    check("Range: bytes=0-9\r\nIf-Range: W/" TAG, 200);
    check("Range: bytes=0-9\r\nIf-Range: " OTHER, 200);
    check("Range: bytes=0-9\r\nIf-Range: " LATER, 200);
    check("Range: bytes=0-9\r\nIf-Range: " LONG_AGO, 200);
    check("Range: bytes=0-9\r\nIf-Range: x", 200);
    check("Range: bytes=0-9\r\nIf-None-Match: " TAG, 304);
    check("If-Range: " TAG, 200);
}

TEST(a_page_has_neither_a_tag_nor_a_date)
{
    assert_int_equal(judge("If-Match: *", true), 200);
    assert_int_equal(judge("If-Match: " TAG, true), 412);
    assert_int_equal(judge("If-None-Match: *", true), 304);
    assert_int_equal(judge("If-None-Match: " TAG, true), 200);
    assert_int_equal(judge("If-Modified-Since: " LATER, true), 200);
    assert_int_equal(judge("If-Unmodified-Since: " LONG_AGO, true), 200);
}

TEST(peers_get_409_and_compare_weakly)
{
    static const char head[] = "GET RFC 1 P2P-DI/1.0\r\nIf-Match: %s\r\n\r\n";
    static const struct {
        const char *tags;
        int status;
    } cases[] = {{TAG, 200}, {"W/" TAG, 200}, {OTHER, 409}};
    struct sha256 digest;

    assert_true(sha256_parse(SLICE(A), &digest));
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const struct wire_validators now = {&digest, MODIFIED, NOW};
        struct wire_request r;
        struct wire_fault fault;
        char text[200];

        snprintf(text, sizeof(text), head, cases[i].tags);
        assert_int_equal(wire_request_parse(text, strlen(text), &r, &fault), 0);
        assert_int_equal(wire_check_conditions(&r, &now), cases[i].status);
    }
}
