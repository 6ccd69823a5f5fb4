/* See lines.h. */
#include "lines.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/text_file.h"

#include <stdlib.h>
#include <string.h>

#define TAB_STOP 8
#define CELLS_MAX (RFC_LINE_SIZE / 4 - 1) /* a character takes up to four bytes */

struct slice lines_plain(struct slice bytes, struct buf *plain)
{
    struct text_decoder form = {0};

    buf_init(plain, 2 * bytes.n);
    if (bytes.n == 0)
        return bytes;
    if (memchr(bytes.p, '\n', bytes.n) == NULL || memchr(bytes.p, '\0', bytes.n) != NULL) {
        (void)text_decode(&form, bytes, true, plain);
        return (struct slice){buf_bytes(plain), plain->len};
    }
    size_t mark = bytes.n >= 3 && memcmp(bytes.p, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
    return (struct slice){bytes.p + mark, bytes.n - mark};
}

/* ---- one line -------------------------------------------------------------------------------- */

/* Takes a character at the front of s. A byte that is not UTF-8 counts as Windows-1252. */
static size_t next_character(struct slice s, uint32_t *c)
{
    static const uint16_t from_0x80[32] = {
        0x20ac, 0xfffd, 0x201a, 0x0192, 0x201e, 0x2026, 0x2020, 0x2021, 0x02c6, 0x2030, 0x0160,
        0x2039, 0x0152, 0xfffd, 0x017d, 0xfffd, 0xfffd, 0x2018, 0x2019, 0x201c, 0x201d, 0x2022,
        0x2013, 0x2014, 0x02dc, 0x2122, 0x0161, 0x203a, 0x0153, 0xfffd, 0x017e, 0x0178};
    size_t n = text_utf8_next(s, c);
    uint8_t byte = (uint8_t)*s.p;

    if (*c != 0xfffd || slice_equal((struct slice){s.p, n}, SLICE("\xef\xbf\xbd")))
        return n;
    *c = byte < 0xa0 ? from_0x80[byte - 0x80] : byte;
    return 1;
}

/*
 * Types a line as a printer would, with tabs and backspaces; an underscore does not hide a letter.
 * Returns how many bytes of raw fitted.
 */
static size_t type_line(struct slice raw, char out[RFC_LINE_SIZE])
{
    uint32_t cells[CELLS_MAX + TAB_STOP], c;
    size_t at = 0, column = 0, width = 0;
    char bytes[sizeof(cells)];
    struct buf typed = {.data = bytes, .cap = sizeof(bytes), .max = sizeof(bytes)};

    while (at < raw.n && width < CELLS_MAX) {
        at += next_character((struct slice){raw.p + at, raw.n - at}, &c);
        if (c == '\b')
            column -= column > 0;
        else if (c == '\t')
            column += TAB_STOP - column % TAB_STOP;
        else if (c != '\f')
            column++;
        while (width < column)
            cells[width++] = ' ';
        if (c > ' ' && (c != '_' || cells[column - 1] == ' '))
            cells[column - 1] = c;
    }
    for (size_t i = 0; i < width; i++)
        text_append_utf8(&typed, cells[i]);
    text_clean(out, RFC_LINE_SIZE, (struct slice){bytes, typed.len});
    return at;
}

static bool is_plain_ascii(struct slice s)
{
    const uint64_t ones = UINT64_MAX / 255;
    uint64_t word, bad = 0;
    size_t i = 0;

    /* Eight bytes at a time: a top bit is set if a byte is below ' ' or above '~'. */
    for (; i + sizeof(word) <= s.n; i += sizeof(word)) {
        memcpy(&word, s.p + i, sizeof(word));
        bad |= word | (word - ones * ' ') | (word + ones);
    }
    for (; i < s.n; i++)
        bad |= s.p[i] < ' ' || s.p[i] > '~' ? 0x80 : 0;
    return (bad & ones * 0x80) == 0;
}

size_t lines_next(struct slice *rest, char out[RFC_LINE_SIZE], bool *page_ends)
{
    size_t most = rest->n < RFC_LINE_SIZE ? rest->n : RFC_LINE_SIZE - 1;
    const char *end = memchr(rest->p, '\n', most);
    struct slice raw = {rest->p, end == NULL ? most : (size_t)(end - rest->p)};
    size_t taken, len;

    *page_ends = false;
    if (is_plain_ascii(raw)) {
        memcpy(out, raw.p, raw.n);
        taken = len = raw.n;
    } else {
        taken = type_line(raw, out);
        *page_ends = memchr(raw.p, '\f', taken) != NULL;
        len = strlen(out);
    }
    taken += taken < rest->n && rest->p[taken] == '\n';
    *rest = (struct slice){rest->p + taken, rest->n - taken};
    while (len > 0 && out[len - 1] == ' ')
        len--;
    out[len] = '\0';
    return len;
}

/* ---- all lines ------------------------------------------------------------------------------- */

static bool add_line(struct rfc_text *t, size_t *cap, struct rfc_line line)
{
    if (!ARRAY_ROOM(t->lines, t->count, *cap))
        return false;
    t->lines[t->count++] = line;
    return true;
}

enum di_err lines_read(struct rfc_text *t, struct slice bytes)
{
    struct buf plain, all;
    struct slice rest = lines_plain(bytes, &plain);
    bool ok = buf_status(&plain) == DI_OK, page_ends;
    uint32_t source = 1;
    size_t cap = 0, size;
    char *at;

    buf_init(&all, SIZE_MAX / 2);
    ok = ok && buf_reserve(&all, rest.n + RFC_LINE_SIZE + 1) != NULL;
    while (ok && rest.n > 0 && (at = buf_reserve(&all, RFC_LINE_SIZE + 1)) != NULL) {
        size_t len = lines_next(&rest, at, &page_ends), indent = strspn(at, " ");

        if (page_ends) {
            memmove(at + 1, at, len + 1);
            *at = '\0';
            ok = add_line(t, &cap, (struct rfc_line){.source = source, .part = LINE_PAGE_BREAK});
        }
        ok =
            ok && add_line(t, &cap,
                           (struct rfc_line){
                               .source = source, .len = (uint16_t)len, .indent = (uint16_t)indent});
        buf_commit(&all, len + 1 + page_ends);
        source += rest.p[-1] == '\n';
    }
    ok = ok && buf_status(&all) == DI_OK;
    buf_fini(&plain);
    t->bytes = buf_detach(&all, &at, &size);
    if (!ok)
        return DI_NOMEM;
    for (size_t i = 0; i < t->count; at += t->lines[i++].len + 1)
        t->lines[i].text = at;
    return DI_OK;
}
