/* Recognises files that are clearly not RFCs. Every published RFC passes these checks. Pure. */
#include "p2pdi/rfc/metadata/content_check.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/metadata/first_page.h"
#include "p2pdi/rfc/text/scan_helpers.h"

#include <ctype.h>
#include <string.h>

#define NUL_RUN_MAX 1023  /* longest allowed run of NULs; RFC 734 is padded with 611 */
#define ALTERNATING_MIN 8 /* this many bytes, of which every second is a NUL, indicate UTF-16 */

#define ARCHIVE_REASON "it is compressed or archived; unpack it first"
#define SIGNATURE(bytes, why) {{bytes, sizeof(bytes) - 1}, why}

/* Signatures of other file types. */
static const struct {
    struct slice start;
    const char *why;
} signatures[] = {
    SIGNATURE("\x1f\x8b\x08", "it is compressed with gzip; decompress it first"),
    SIGNATURE("\x1f\x9d\x90", "it is in Unix compress (.Z) format; decompress it first"),
    SIGNATURE("BZh9", "it is compressed with bzip2; decompress it first"),
    SIGNATURE("\xfd\x37zXZ", "it is compressed with xz; decompress it first"),
    SIGNATURE("\x28\xb5\x2f\xfd", "it is compressed with zstd; decompress it first"),
    SIGNATURE("PK\x03\x04", "it is a zip archive; extract it first"),
    SIGNATURE("7z\xbc\xaf", ARCHIVE_REASON),
    SIGNATURE("Rar!\x1a", ARCHIVE_REASON),
    SIGNATURE("LZIP\x01", ARCHIVE_REASON),
    SIGNATURE("\x04\x22\x4d\x18", ARCHIVE_REASON),
    SIGNATURE("%PDF-", "it is a PDF; change its extension to .pdf"),
    SIGNATURE("%!PS", "it is a PostScript file"),
    SIGNATURE("{\\rtf", "it is a rich text (RTF) file"),
    SIGNATURE("\xd0\xcf\x11\xe0", "it is a Microsoft Office document"),
    SIGNATURE("bplist00", "it is a web page saved as a web archive"),
    SIGNATURE("[InternetShortcut]", "it is a shortcut to a web page"),
    SIGNATURE("StatusCode  ", "it contains PowerShell's summary of the response instead of the "
                              "document; download the file again with -OutFile"),
    SIGNATURE("\x89PNG", "it is an image"),
    SIGNATURE("\xff\xd8\xff", "it is an image"),
    SIGNATURE("version https://git-lfs", "it is a Git LFS pointer; run git lfs pull"),
    SIGNATURE("HTTP/1.0 ", "it begins with an HTTP response header"),
    SIGNATURE("HTTP/1.1 ", "it begins with an HTTP response header"),
    SIGNATURE("HTTP/2 ", "it begins with an HTTP response header"),
};

/* Tags that start web pages. A plain "<" is not enough: RFC 674 begins with "<GJOURNAL>". */
static const char html_tags[] =
    "<!doctype|<!--|<?xml|<html|<head|<body|<title|<meta|<script|<style|<pre|<center|<div|<span|"
    "<h1|<h2|<p>|<br|<a |<rfc|<link|<error|<table";

/* Phrases from the short error messages that servers send instead of a document. */
static const char error_phrases[] =
    "not found|forbidden|denied|unauthorized|too many requests|rate limit|unavailable|gateway|"
    "server error|error code|bad request";

bool content_check_is_utf16(struct slice bytes)
{
    size_t alternating = 1; /* without a byte order mark, every second byte of ASCII is a NUL */

    while (alternating < bytes.n &&
           (bytes.p[alternating] == '\0') != (bytes.p[alternating - 1] == '\0'))
        alternating++;
    return alternating >= ALTERNATING_MIN || slice_starts_with(bytes, SLICE("\xff\xfe")) ||
           slice_starts_with(bytes, SLICE("\xfe\xff"));
}

bool content_check_has_cr_endings(struct slice bytes)
{
    /* A final CR may be the first half of a CRLF. */
    return bytes.n > 0 && memchr(bytes.p, '\n', bytes.n) == NULL &&
           memchr(bytes.p, '\r', bytes.n - 1) != NULL;
}

const char *content_check_conversion(struct slice bytes, bool is_bom_added)
{
    const char *end = bytes.n > 0 ? memchr(bytes.p, '\n', bytes.n) : NULL;

    if (content_check_is_utf16(bytes))
        return "it was saved as UTF-16";
    if (content_check_has_cr_endings(bytes))
        return "it has CR line endings";
    if (end != NULL && end > bytes.p && end[-1] == '\r')
        return "it has CRLF line endings";
    if (is_bom_added && slice_starts_with(bytes, TEXT_BOM))
        return "it was saved with a byte order mark";
    return NULL;
}

static void add_to_head(struct content_check *t, struct slice bytes)
{
    for (size_t i = 0; i < bytes.n && t->head_len < sizeof t->head; i++) {
        if (t->head_len > 0 || !isspace((unsigned char)bytes.p[i]))
            t->head[t->head_len++] = bytes.p[i];
        if (slice_equal((struct slice){t->head, t->head_len}, TEXT_BOM))
            t->head_len = 0;
    }
}

void content_check_feed(struct content_check *t, struct slice bytes)
{
    add_to_head(t, bytes);
    t->size_bytes += bytes.n;
    for (size_t at = 0; at < bytes.n;) {
        if (bytes.p[at] != '\0') {
            const char *zero = memchr(bytes.p + at, '\0', bytes.n - at);
            at = zero != NULL ? (size_t)(zero - bytes.p) : bytes.n;
            t->trailing_nul_count = 0;
            continue;
        }
        at++;
        if (++t->trailing_nul_count > t->longest_nul_run)
            t->longest_nul_run = t->trailing_nul_count;
    }
}

/*
 * Browsers save a single-file page as a MIME message (RFC 2557), with a sender such as "<Saved by
 * Blink>".
 */
static bool is_mhtml(const char *s)
{
    return scan_word(s, "From: <Saved by") > 0 ||
           (scan_word(s, "From:|MIME-Version:|Content-Type:") > 0 &&
            contains_word(s, "multipart/related"));
}

static bool is_json(struct slice s)
{
    return s.p[0] == '{' && memmem(s.p, s.n, "\":", 2) != NULL;
}

/* Are there control characters, as in a student's dummy file of random bytes? */
static bool is_binary(struct slice s)
{
    for (size_t i = 0; i < s.n; i++)
        if ((unsigned char)s.p[i] < ' ' && !isspace((unsigned char)s.p[i]))
            return true;
    return false;
}

static size_t count_lines(struct slice s)
{
    size_t n = 0;
    for (s = slice_trim(s); s.p != NULL && s.n > 0; n++)
        (void)slice_split(s, '\n', &s);
    return n;
}

/* `text` is a NUL-terminated copy of `head`. */
static bool is_error_message(struct slice head, const char *text)
{
    return head.n < CONTENT_CHECK_HEAD_BYTES && count_lines(head) <= 2 &&
           contains_word(text, error_phrases);
}

/*
 * Does the header belong to another RFC? Generated documents may have any name, since students copy
 * them to get more files. RFC 6312 was published with "6212" in its header.
 */
static bool has_other_number(const struct content_check *t)
{
    struct slice head = {t->head, t->head_len};
    uint32_t number = 0;

    /* A full buffer may end in the middle of the number. */
    while (t->head_len == sizeof t->head && head.n > 0 && text_is_digit(head.p[head.n - 1]))
        head.n--;
    if (t->rfc == 0 || !first_page_is_rfc(head, &number) || number == 0)
        return false;
    return number != t->rfc && number < RFC_SAMPLE_FIRST && !(t->rfc == 6312 && number == 6212);
}

const char *content_check_reject_reason(const struct content_check *t)
{
    const struct slice head = {t->head, t->head_len};
    char text[sizeof t->head + 1] = ""; /* a NUL-terminated copy of the head */

    memcpy(text, head.p, head.n);
    if (t->size_bytes == 0)
        return "it is empty";
    for (size_t i = 0; i < ARRAY_COUNT(signatures); i++)
        if (slice_starts_with(head, signatures[i].start))
            return signatures[i].why;
    if (t->longest_nul_run > NUL_RUN_MAX || t->longest_nul_run == t->size_bytes)
        return "it contains NUL bytes instead of text, probably because of a crash or an "
               "interrupted download";
    if (content_check_is_utf16(head))
        return CONTENT_CHECK_UTF16;
    if (head.n == 0)
        return "it contains only whitespace";
    if (scan_word(text, html_tags) > 0)
        return "it is a web page";
    if (content_check_has_cr_endings(head) && !is_binary(head))
        return CONTENT_CHECK_CR;
    if (is_mhtml(text))
        return "it is a web page saved as MHTML";
    if (is_json(head))
        return "it is JSON, possibly an error message from a server";
    if (is_error_message(head, text))
        return "it is an error message from a server";
    if (has_other_number(t))
        return "its header has a different RFC number; rename the file, or edit its header";
    return NULL;
}

/*
 * A draft in Markdown may begin with a comment or a tag, but a line of prose comes before any <html>
 * or <!doctype>. An error page may have a long comment, or nothing but tags. `text` is the start of
 * `head`, from its first visible character.
 */
static bool may_be_draft(struct slice head, const char *text)
{
    bool is_in_comment = false;
    if (scan_word(text, "<!--|<div|<h1|<a ") == 0)
        return false;
    (void)slice_strip_prefix(&head, TEXT_BOM);
    while (head.p != NULL && head.n > 0) {
        const struct slice line = slice_trim(slice_split(head, '\n', &head));
        char copy[CONTENT_CHECK_HEAD_BYTES + 1] = "";
        memcpy(copy, line.p, DI_MIN(line.n, sizeof copy - 1));
        if (!is_in_comment && !strchr("<\r", copy[0])) /* strchr also finds the NUL */
            return true;
        is_in_comment = (is_in_comment || strstr(copy, "<!--") != NULL) &&
                        memmem(line.p, line.n, "-->", 3) == NULL;
        if (strcasestr(copy, "<html") != NULL || strcasestr(copy, "<!doctype") != NULL)
            return false;
    }
    return is_in_comment;
}

bool content_check_is_failed_copy(struct slice head)
{
    struct content_check t = {0};
    char text[sizeof t.head + 1] = "";

    content_check_feed(&t, head);
    memcpy(text, t.head, t.head_len);
    return t.head_len == 0 || t.longest_nul_run == t.size_bytes ||
           (scan_word(text, html_tags) > 0 && !may_be_draft(head, text)) ||
           is_error_message((struct slice){t.head, t.head_len}, text);
}

const char *content_check_rfc(uint32_t rfc, struct slice bytes)
{
    struct content_check seen = {.rfc = rfc};
    content_check_feed(&seen, bytes);
    return content_check_reject_reason(&seen);
}

const char *content_check_bytes(struct slice bytes)
{
    return content_check_rfc(0, bytes);
}
