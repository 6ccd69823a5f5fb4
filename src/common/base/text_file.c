/* Turns files of any editor into plain text. */
#include "p2pdi/common/base/text_file.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define REPLACEMENT 0xfffd

/* ---- characters ------------------------------------------------------------------------------ */

void text_append_utf8(struct buf *out, uint32_t c)
{
    char bytes[4] = {(char)c};
    size_t n = c < 0x80 ? 1 : c < 0x800 ? 2 : c < 0x10000 ? 3 : 4;

    if (n > 1) {
        for (size_t i = n - 1; i > 0; i--, c >>= 6)
            bytes[i] = (char)(0x80 | (c & 0x3f));
        bytes[0] = (char)((0xf00 >> n & 0xff) | c);
    }
    buf_append(out, bytes, n);
}

/* One unit of UTF-16; 0 where the text has ended. */
static uint32_t unit_at(const struct text_decoder *d, struct slice s, size_t at)
{
    size_t high = d->form == TEXT_FORM_UTF16_BE ? 0 : 1;
    return at + 2 > s.n ? 0 : (uint32_t)(uint8_t)s.p[at + high] << 8 | (uint8_t)s.p[at + 1 - high];
}

/*
 * Takes a character of UTF-16 at the front of s. Returns its length in bytes, or 0 if it is
 * incomplete.
 */
static size_t next_utf16(const struct text_decoder *d, struct slice s, bool last, uint32_t *c)
{
    uint32_t low = unit_at(d, s, 2);

    *c = unit_at(d, s, 0);
    if (s.n < 2 || (*c >> 10 == 0xd800 >> 10 && s.n < 4 && !last))
        return 0;
    if (*c >> 10 == 0xd800 >> 10 && low >> 10 == 0xdc00 >> 10) {
        *c = 0x10000 + ((*c & 0x3ff) << 10) + (low & 0x3ff);
        return 4;
    }
    if (*c >> 11 == 0xd800 >> 11) /* an unpaired surrogate */
        *c = REPLACEMENT;
    return 2;
}

/*
 * Detects the encoding, and the length of the byte-order mark. Without a mark, a zero byte in the
 * first character means UTF-16. false: more bytes are needed.
 */
static bool find_form(struct text_decoder *d, struct slice s, bool last, size_t *mark)
{
    uint8_t a = (uint8_t)s.p[0], b = s.n > 1 ? (uint8_t)s.p[1] : a;

    if (!last && (s.n < 2 || (s.n == 2 && a == 0xef && b == 0xbb)))
        return false;
    if (a == 0xef && b == 0xbb && s.n > 2 && (uint8_t)s.p[2] == 0xbf)
        *mark = 3;
    else if ((a == 0xff && b == 0xfe) || (a == 0xfe && b == 0xff))
        *mark = 2;
    if (*mark == 3 || (*mark == 0 && (a == 0) == (b == 0)))
        d->form = TEXT_FORM_BYTES;
    else
        d->form = a == 0xff || b == 0 ? TEXT_FORM_UTF16_LE : TEXT_FORM_UTF16_BE;
    return true;
}

size_t text_decode(struct text_decoder *d, struct slice piece, bool last, struct buf *out)
{
    size_t at = 0, len = 1;

    if (piece.n == 0 || (d->form == TEXT_FORM_UNKNOWN && !find_form(d, piece, last, &at)))
        return 0;
    for (; at < piece.n; at += len) {
        struct slice rest = {piece.p + at, piece.n - at};
        uint32_t c = (uint8_t)*rest.p;

        if (d->form != TEXT_FORM_BYTES)
            len = next_utf16(d, rest, last, &c);
        if (len == 0)
            return last ? piece.n : at;
        bool second = d->after_cr && c == '\n'; /* the LF of a CR LF */
        d->after_cr = c == '\r';
        if (d->after_cr)
            c = '\n';
        if (d->form != TEXT_FORM_BYTES && !second)
            text_append_utf8(out, c);
        else if (!second)
            buf_append_char(out, (char)c);
    }
    return at;
}

/* ---- files ----------------------------------------------------------------------------------- */

enum di_err text_file_read(const char *path, size_t max, char **text)
{
    struct text_decoder d = {0};
    struct buf out;
    char *start = NULL;

    FILE *f = fopen(path, "re");
    if (f == NULL)
        return di_err_from_errno(errno);
    char *bytes = malloc(max + 1);
    size_t len = bytes == NULL ? 0 : fread(bytes, 1, max + 1, f);
    enum di_err err = bytes == NULL ? DI_NOMEM
                      : ferror(f)   ? di_err_from_errno(errno)
                      : len > max   ? DI_LIMIT
                                    : DI_OK;
    fclose(f);
    buf_init(&out, 2 * max + 1); /* UTF-8 is at most 1.5 times as long as UTF-16 */
    if (err == DI_OK) {
        (void)text_decode(&d, (struct slice){bytes, len}, true, &out);
        if (memchr(buf_bytes(&out), '\0', out.len) != NULL)
            err = DI_INVALID;
        buf_append_char(&out, '\0');
    }
    free(bytes);
    if (err == DI_OK)
        err = buf_status(&out);
    if (err == DI_OK)
        *text = buf_detach(&out, &start, &len); /* the text begins at the block's start */
    buf_fini(&out);
    return err;
}

const char *text_file_of_system(const char *path, char out[PATH_MAX])
{
    const char *root = getenv("P2PDI_SYSTEM_ROOT");

    (void)snprintf(out, PATH_MAX, "%s%s", root != NULL ? root : "", path);
    return out;
}
