/* Files that are plainly no RFC, and odd texts that are. */
#include "../../support/test.h"

#include "p2pdi/rfc/metadata/content_check.h"

#include <string.h>

/* Of that start, so many zeros, and that end. */
static const char *why(const char *start, size_t zeros, const char *end)
{
    static const char none[100];
    struct content_check t = {0};
    content_check_feed(&t, slice_of(start));
    for (size_t at = 0; at < zeros; at += sizeof none)
        content_check_feed(
            &t, (struct slice){none, zeros - at < sizeof none ? zeros - at : sizeof none});
    content_check_feed(&t, slice_of(end));
    return content_check_reject_reason(&t);
}

TEST(what_went_wrong_is_named)
{
    static const struct {
        const char *start;
        size_t zeros;
        const char *end, *word;
    } cases[] = {
        {"<!DOCTYPE html><title>Not Found</title>", 0, "", "web page"},
        {"\xef\xbb\xbf\r\n\r\n  <HTML>", 0, "", "web page"},
        {"<?xml version=\"1.0\"?><Error>", 0, "", "web page"},
        {"From: <Saved by Blink>\r\nSnapshot-Content-Location: x\r\n", 0, "", "MHTML"},
        {"MIME-Version: 1.0\r\nContent-Type: multipart/related;", 0, "", "MHTML"},
        {"\r\n\r\nStatusCode        : 200\r\n", 0, "", "PowerShell"},
        {"", 0, "", "empty"},
        {"404: Not Found", 0, "", "error message"},
        {"{ \"message\": \"slow down\" }", 0, "", "JSON"},
        {"\x1f\x8b\x08", 5, "x", "gzip"},
        {"%PDF-1.7\n", 0, "", "PDF"},
        {" \n\n", 0, "", "whitespace"},
        {"\r\rNetwork Working Group\rRequest for Comments: 7\r", 0, "", "CR line endings"},
        {"", 10, "", "NUL bytes"},
        {"Network Working Group\n", 4096, "", "NUL bytes"},
        {"Network Working Group\n", 4096, "[Page 9]\n", "NUL bytes"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const char *reason = why(cases[i].start, cases[i].zeros, cases[i].end);
        assert_non_null(reason);
        assert_non_null(strstr(reason, cases[i].word));
    }
}

/* Of that ASCII in UTF-16 behind that mark, given byte by byte. */
static const char *why_in_utf16(const char *mark, bool is_big_endian, const char *text)
{
    struct content_check t = {0};
    content_check_feed(&t, slice_of(mark));
    for (size_t i = 0; i < 2 * strlen(text); i++)
        content_check_feed(&t,
                           (struct slice){(i % 2 == 1) == is_big_endian ? &text[i / 2] : "", 1});
    return content_check_reject_reason(&t);
}

TEST(utf16_is_refused_by_name)
{
    static const char *const marks[] = {"\xff\xfe", "\xfe\xff", "", ""};
    for (size_t i = 0; i < sizeof marks / sizeof marks[0]; i++) {
        const char *reason = why_in_utf16(marks[i], i % 2 == 1, "\r\nNetwork Working Group\r\n");
        assert_non_null(reason);
        assert_non_null(strstr(reason, "UTF-16"));
    }
}

TEST(odd_texts_pass)
{
    assert_null(why("From: A. Author\nSubject: An old note\n", 0, ""));
    assert_null(why("<ARCHIVE>NOTE.TXT;1, 1-JAN-74\n", 0, ""));
    assert_null(why("An old text, padded to the end of its block\n", 700, ""));
    assert_null(why("\x91\r\x03random bytes\r\xe7\x1b", 0, ""));
    assert_null(why("This one is only on paper.\n", 0, ""));
    assert_null(why("Request for Comments: 1\n\nThe Status Not Found\n\nA short text.\n", 0, ""));
}

#define HEADER(number) "\n\nNetwork Working Group\nRequest for Comments: " number "\n\n   A Title\n"
#define LONG_LINE "Obsoletes: 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17.\n"

TEST(a_header_must_not_have_the_number_of_another_rfc)
{
    static const struct {
        const char *text;
        uint32_t rfc;
        bool is_accepted;
    } cases[] = {
        {HEADER("5001"), 5001, true},
        {HEADER("5002"), 5001, false},
        {HEADER("5002"), 90001, false},
        {HEADER("90001"), 1, true},   /* a copy of a sample */
        {HEADER("6212"), 6312, true}, /* as it was published */
        {HEADER("6212"), 6313, false},
        {"A student's first document\n", 1, true},
        /* The buffer of the check ends within the number. */
        {"Network Working Group\n" LONG_LINE LONG_LINE LONG_LINE "Request for Comments: 5001\n",
         5001, true},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        if ((content_check_rfc(cases[i].rfc, slice_of(cases[i].text)) == NULL) !=
            cases[i].is_accepted)
            fail_msg("case %zu", i);
}
