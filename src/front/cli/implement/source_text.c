/* Recognises binary files, and decodes text files. Pure. */
#include "source_text.h"

#include "p2pdi/common/base/text_file.h"
#include "p2pdi/rfc/metadata/content_check.h"

#include <string.h>

#define BINARY_NUL_RUN 8 /* this many consecutive NULs mark a file as binary, even in UTF-32 */

/* Returns the size of a code unit: 4 for UTF-32, 2 for UTF-16, and 1 for everything else. */
static size_t code_unit_size(struct slice s)
{
    if (slice_starts_with(s, SLICE("\xff\xfe\0\0")) || slice_starts_with(s, SLICE("\0\0\xfe\xff")))
        return 4;
    return content_check_is_utf16(s) ? 2 : 1;
}

/*
 * A NUL alone does not make a file binary: UTF-16 may have no byte order mark, and a string literal
 * may contain a NUL.
 */
bool source_is_binary(struct slice s)
{
    const bool has_any_byte = code_unit_size(s) > 1;
    size_t nuls = 0;

    if (memchr(s.p, '\0', s.n) == NULL)
        return false;
    for (size_t i = 0; i < s.n; i++) {
        const uint8_t c = (uint8_t)s.p[i];

        nuls = c == 0 ? nuls + 1 : 0;
        if (nuls == BINARY_NUL_RUN ||
            (c < ' ' && !has_any_byte && strchr("\t\n\v\f\r\x1b", c) == NULL))
            return true;
    }
    return false;
}

/*
 * Dropping the NULs would not be enough: the bytes of other characters look like digits and
 * newlines. No citation contains a surrogate, so pairs are not combined.
 */
static void append_without_nuls(struct slice s, struct buf *out)
{
    const size_t size = code_unit_size(s);
    const bool is_big_endian = s.p[0] == '\0' || s.p[0] == '\xfe';

    for (size_t at = 0; at + size <= s.n; at += size) {
        uint32_t c = 0;

        for (size_t i = 0; i < size; i++)
            c = c << 8 | (uint8_t)s.p[at + (is_big_endian ? i : size - 1 - i)];
        if (c != 0 && size == 1)
            buf_append_char(out, (char)c);
        else if (c != 0)
            text_append_utf8(out, c % 0x110000);
    }
}

/* Do the lines end with CR? Among mostly LFs, a CR is stray: git and SARIF count no line for it. */
static bool has_cr_line_ends(const char *s)
{
    size_t lone_crs = 0, lfs = 0;

    for (const char *at = s; (at = strchr(at, '\r')) != NULL; at++)
        if (at[1] != '\n')
            lone_crs++;
    for (const char *at = s; lfs < lone_crs && (at = strchr(at, '\n')) != NULL; at++)
        lfs++;
    return lone_crs > lfs;
}

static void convert_lone_crs(char *s)
{
    for (size_t n; (s = strchr(s, '\r')) != NULL; s += n) {
        n = strspn(s, "\r");
        if (s[n] != '\n')
            memset(s, '\n', n);
    }
}

const struct buf *source_text_decode(struct buf *bytes, struct buf *scratch)
{
    struct buf *text = bytes;

    if (memchr(buf_bytes(bytes), '\0', bytes->len) != NULL) {
        text = scratch;
        buf_clear(text);
        append_without_nuls(buf_slice(bytes), text);
    }
    buf_append_char(text, '\0');
    if (buf_status(text) == DI_OK && has_cr_line_ends(buf_bytes(text)))
        convert_lone_crs(text->data + text->start);
    return text;
}
