/*
 * Writes JSON. It needs no state: the last byte of the buffer shows whether a comma is needed. No
 * value ends in an opening bracket, a comma, a colon or a newline.
 */
#include "p2pdi/common/base/json_write.h"

#include <string.h>

static void begin_value(struct buf *b, const char *key)
{
    if (b->len > 0 && strchr("{[,:\n", buf_bytes(b)[b->len - 1]) == NULL)
        buf_append_char(b, ',');
    if (key != NULL) {
        json_write_text(b, NULL, key);
        buf_append_char(b, ':');
    }
}

void json_write_object_begin(struct buf *b, const char *key)
{
    begin_value(b, key);
    buf_append_char(b, '{');
}

void json_write_object_end(struct buf *b)
{
    buf_append_char(b, '}');
}

void json_write_array_begin(struct buf *b, const char *key)
{
    begin_value(b, key);
    buf_append_char(b, '[');
}

void json_write_array_end(struct buf *b)
{
    buf_append_char(b, ']');
}

/* Returns the number of leading bytes that need no escaping. */
static size_t unescaped_length(struct slice s)
{
    size_t n = 0;
    while (n < s.n && s.p[n] >= ' ' && s.p[n] < 0x7f && s.p[n] != '"' && s.p[n] != '\\')
        n++;
    return n;
}

/* Invalid UTF-8 becomes U+FFFD, so that the JSON can always be parsed. */
void json_write_slice(struct buf *b, const char *key, struct slice value)
{
    begin_value(b, key);
    buf_append_char(b, '"');
    for (;;) {
        uint32_t cp;
        size_t taken = unescaped_length(value);

        buf_append(b, value.p, taken);
        value = slice_after(value, taken);
        if (value.n == 0)
            break;
        taken = text_utf8_next(value, &cp);
        if (cp == '"' || cp == '\\') {
            buf_append_char(b, '\\');
            buf_append_char(b, (char)cp);
        } else if (cp < 0x20 || (cp >= 0x7f && cp <= 0x9f)) { /* terminals interpret C1 codes too */
            buf_printf(b, "\\u%04x", (unsigned)cp);
        } else if (cp == 0xfffd) {
            buf_append_str(b, "\xef\xbf\xbd");
        } else {
            buf_append(b, value.p, taken);
        }
        value = slice_after(value, taken);
    }
    buf_append_char(b, '"');
}

void json_write_text(struct buf *b, const char *key, const char *value)
{
    json_write_slice(b, key, slice_of(value));
}

void json_write_u64(struct buf *b, const char *key, uint64_t value)
{
    begin_value(b, key);
    buf_append_u64(b, value);
}

void json_write_i64(struct buf *b, const char *key, int64_t value)
{
    begin_value(b, key);
    if (value < 0)
        buf_append_char(b, '-');
    buf_append_u64(b, value < 0 ? 0 - (uint64_t)value : (uint64_t)value);
}

void json_write_bool(struct buf *b, const char *key, bool value)
{
    begin_value(b, key);
    buf_append_str(b, value ? "true" : "false");
}

void json_write_seconds(struct buf *b, const char *key, int64_t us)
{
    uint64_t magnitude = us < 0 ? 0 - (uint64_t)us : (uint64_t)us;

    begin_value(b, key);
    if (us < 0)
        buf_append_char(b, '-');
    buf_append_u64(b, magnitude / 1000000);
    buf_printf(b, ".%06u", (unsigned)(magnitude % 1000000));
}

void json_write_numbers(struct buf *b, const char *key, const uint32_t *numbers, size_t count)
{
    json_write_array_begin(b, key);
    for (size_t i = 0; i < count; i++)
        json_write_u64(b, NULL, numbers[i]);
    json_write_array_end(b);
}

void json_write_ranges(struct buf *b, const char *key, const struct number_set *set)
{
    begin_value(b, key);
    buf_append_char(b, '"');
    number_set_format(set, b);
    buf_append_char(b, '"');
}
