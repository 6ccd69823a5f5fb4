/* Recognises files that are clearly not RFC texts. Every published RFC passes these rules. Pure. */
#include "p2pdi/rfc/metadata/content_check.h"

#include "p2pdi/rfc/text/parse.h"

#include <ctype.h>
#include <string.h>

#define ZEROS_MAX 1023 /* the most NUL bytes in a row; RFC 734 is padded with 611 */

#define PACKED "it is compressed or archived; unpack it first"
#define SIGN(bytes, why)                                                                           \
    {                                                                                              \
        {bytes, sizeof(bytes) - 1}, why                                                            \
    }

/* How files of other kinds begin. */
static const struct {
    struct slice start;
    const char *why;
} signs[] = {
    SIGN("\x1f\x8b\x08", "it is compressed with gzip; decompress it first"),
    SIGN("\x1f\x9d\x90", "it is in Unix compress (.Z) format; decompress it first"),
    SIGN("BZh9", "it is compressed with bzip2; decompress it first"),
    SIGN("\xfd\x37zXZ", "it is compressed with xz; decompress it first"),
    SIGN("\x28\xb5\x2f\xfd", "it is compressed with zstd; decompress it first"),
    SIGN("PK\x03\x04", "it is a zip archive; extract it first"),
    SIGN("7z\xbc\xaf", PACKED),
    SIGN("Rar!\x1a", PACKED),
    SIGN("LZIP\x01", PACKED),
    SIGN("\x04\x22\x4d\x18", PACKED),
    SIGN("%PDF-", "it is a PDF; change its extension to .pdf"),
    SIGN("%!PS", "it is a PostScript file"),
    SIGN("{\\rtf", "it is a rich text (RTF) file"),
    SIGN("\xd0\xcf\x11\xe0", "it is a Microsoft Office document"),
    SIGN("bplist00", "it is a web page saved as a web archive"),
    SIGN("[InternetShortcut]", "it is a shortcut to a web page"),
    SIGN("StatusCode  ", "it contains PowerShell's summary of the response instead of the "
                         "document; download the file again with -OutFile"),
    SIGN("\x89PNG", "it is an image"),
    SIGN("\xff\xd8\xff", "it is an image"),
    SIGN("version https://git-lfs", "it is a Git LFS pointer; run git lfs pull"),
    SIGN("HTTP/1.0 ", "it begins with an HTTP response header"),
    SIGN("HTTP/1.1 ", "it begins with an HTTP response header"),
    SIGN("HTTP/2 ", "it begins with an HTTP response header"),
};

/* What web pages begin with. Not every "<" will do: RFC 674 begins with "<GJOURNAL>". */
static const char tags[] =
    "<!doctype|<!--|<?xml|<html|<head|<body|<title|<meta|<script|<style|<pre|<center|<div|<span|"
    "<h1|<h2|<p>|<br|<a |<rfc|<link|<error|<table";

/* Phrases of the short error messages that servers send in place of a document. */
static const char refusals[] =
    "not found|forbidden|denied|unauthorized|too many requests|rate limit|unavailable|gateway|"
    "server error|error code|bad request";

bool content_check_is_utf16(struct slice bytes)
{
    return bytes.n >= 2 &&
           (memcmp(bytes.p, "\xff\xfe", 2) == 0 || memcmp(bytes.p, "\xfe\xff", 2) == 0);
}

static bool is_byte_order_mark(struct slice s)
{
    return slice_equal(s, TEXT_BOM) || content_check_is_utf16(s);
}

/*
 * Collects the file's first bytes. Dropping NULs turns ASCII that was saved as UTF-16 back into
 * ASCII.
 */
static void add_to_head(struct content_check *t, struct slice bytes)
{
    for (size_t i = 0; i < bytes.n && t->head_len < sizeof t->head; i++) {
        if (bytes.p[i] != '\0' && (t->head_len > 0 || !isspace((unsigned char)bytes.p[i])))
            t->head[t->head_len++] = bytes.p[i];
        if (t->head_len <= 3 && is_byte_order_mark((struct slice){t->head, t->head_len}))
            t->head_len = 0;
    }
}

void content_check_add(struct content_check *t, struct slice bytes)
{
    add_to_head(t, bytes);
    t->size_bytes += bytes.n;
    for (size_t at = 0; at < bytes.n;) {
        if (bytes.p[at] != '\0') {
            const char *zero = memchr(bytes.p + at, '\0', bytes.n - at);
            at = zero != NULL ? (size_t)(zero - bytes.p) : bytes.n;
            t->zeros = 0;
            continue;
        }
        at++;
        if (++t->zeros > t->zeros_max)
            t->zeros_max = t->zeros;
    }
}

/* Browsers save a page in one file as a mail (RFC 2557). Its sender is "<Saved by Blink>" or the like. */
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

static size_t count_lines(struct slice s)
{
    size_t n = 0;
    for (s = slice_trim(s); s.p != NULL && s.n > 0; n++)
        (void)slice_split(s, '\n', &s);
    return n;
}

const char *content_check_why(const struct content_check *t)
{
    const struct slice head = {t->head, t->head_len};
    char text[sizeof t->head + 1] = ""; /* a NUL-terminated copy of the head */

    memcpy(text, head.p, head.n);
    if (t->size_bytes == 0)
        return "it is empty";
    for (size_t i = 0; i < sizeof signs / sizeof signs[0]; i++)
        if (slice_starts_with(head, signs[i].start))
            return signs[i].why;
    if (t->zeros_max > ZEROS_MAX || t->zeros_max == t->size_bytes)
        return "it contains NUL bytes instead of text, probably because of a crash or an "
               "interrupted download";
    if (head.n == 0)
        return "it contains only whitespace";
    if (scan_word(text, tags) > 0)
        return "it is a web page";
    if (is_mhtml(text))
        return "it is a web page saved as MHTML";
    if (is_json(head))
        return "it is JSON, possibly an error message from a server";
    if (head.n < sizeof t->head && count_lines(head) <= 2 && contains_word(text, refusals))
        return "it is an error message from a server";
    return NULL;
}

const char *content_check_of(struct slice bytes)
{
    struct content_check seen = {0};
    content_check_add(&seen, bytes);
    return content_check_why(&seen);
}
