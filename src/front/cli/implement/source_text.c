/* Recognises binary files, and decodes text files. Pure. */
#include "source_text.h"

#include "p2pdi/common/base/text_file.h"

#include <string.h>

#define BINARY_NUL_RUN 8 /* this many consecutive NULs mark a file as binary, even in UTF-32 */
#define UTF32_LE_BOM SLICE("\xff\xfe\0\0")
#define UTF32_BE_BOM SLICE("\0\0\xfe\xff")

/* Does the data look like the start of UTF-16 or UTF-32 text, which may contain any byte value? */
static bool is_wide_encoding(struct slice s)
{
    size_t alternating = 1;

    while (alternating < s.n && (s.p[alternating] == '\0') != (s.p[alternating - 1] == '\0'))
        alternating++;
    return alternating >= BINARY_NUL_RUN || slice_starts_with(s, SLICE("\xff\xfe")) ||
           slice_starts_with(s, SLICE("\xfe\xff")) || slice_starts_with(s, UTF32_BE_BOM);
}

/*
 * A NUL alone does not make a file binary: UTF-16 may have no byte order mark, and a string literal
 * may contain a NUL.
 */
bool source_is_binary(struct slice s)
{
    const bool has_any_byte = is_wide_encoding(s);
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

static void decode_wide_text(struct slice s, struct buf *out)
{
    const bool is_big_endian = slice_starts_with(s, UTF32_BE_BOM);

    if (is_big_endian || slice_starts_with(s, UTF32_LE_BOM)) {
        for (size_t at = 4; at + 4 <= s.n; at += 4) {
            uint32_t c = 0;

            for (size_t i = 0; i < sizeof(c); i++)
                c = c << 8 | (uint8_t)s.p[at + (is_big_endian ? i : sizeof(c) - 1 - i)];
            text_append_utf8(out, c % 0x110000);
        }
    } else if (is_wide_encoding(s)) {
        (void)text_decode(&(struct text_decoder){0}, s, true, out);
    } else {
        buf_append(out, s.p, s.n);
    }
}

const struct buf *source_text_decode(struct buf *bytes, struct buf *scratch)
{
    struct buf *text = bytes;

    if (memchr(buf_bytes(bytes), '\0', bytes->len) != NULL) {
        size_t len = 0;

        text = scratch;
        buf_clear(text);
        decode_wide_text(buf_slice(bytes), text);
        for (size_t i = 0; i < text->len; i++)
            if (text->data[i] != '\0')
                text->data[len++] = text->data[i];
        text->len = len;
    }
    buf_append_char(text, '\0');
    return text;
}
