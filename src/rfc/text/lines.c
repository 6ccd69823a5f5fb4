/* Decodes a file, and splits it into lines of sanitised UTF-8. Pure. */
#include "p2pdi/rfc/text/lines.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/text_file.h"

#include <stdlib.h>
#include <string.h>

#define TAB_STOP 8
#define CELLS_MAX (RFC_LINE_SIZE / 4 - 1) /* a character takes up to four bytes */
#define EMPTY_RUN_MAX                                                                              \
    4 /* maximum consecutive empty lines; pages_remove_breaks would drop the rest anyway */

/* ---- one line -------------------------------------------------------------------------------- */

/* Decodes the first character of s. A byte that is not valid UTF-8 is read as Windows-1252. */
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
 * Renders a line as a printer would, applying tabs and backspaces; an underscore does not overwrite
 * a letter. Returns the number of bytes of `raw` consumed.
 */
static size_t render_line(struct slice raw, char out[RFC_LINE_SIZE])
{
    uint32_t cells[CELLS_MAX + TAB_STOP], c;
    size_t at = 0, column = 0, width = 0;
    char bytes[sizeof(cells)];
    struct buf typed = {.data = bytes, .cap = sizeof(bytes), .max = sizeof(bytes)};

    while (at < raw.n && width < CELLS_MAX) {
        at += next_character((struct slice){raw.p + at, raw.n - at}, &c);
        if (c == '\b' && column > 0)
            column--;
        else if (c == '\t')
            column += TAB_STOP - column % TAB_STOP;
        else if (c != '\b' && c != '\f')
            column++;
        while (width < column)
            cells[width++] = ' ';
        if (c > ' ' && (c != '_' || cells[column - 1] == ' '))
            cells[column - 1] = c;
    }
    for (size_t i = 0; i < width; i++)
        text_append_utf8(&typed, cells[i]);
    text_sanitise(out, RFC_LINE_SIZE, (struct slice){bytes, typed.len});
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
        taken = render_line(raw, out);
        *page_ends = memchr(raw.p, '\f', taken) != NULL;
        len = strlen(out);
    }
    if (taken < rest->n && rest->p[taken] == '\n')
        taken++;
    *rest = (struct slice){rest->p + taken, rest->n - taken};
    while (len > 0 && out[len - 1] == ' ')
        len--;
    out[len] = '\0';
    return len;
}

/* ---- all lines ------------------------------------------------------------------------------- */

struct line_reader {
    struct rfc_text *text;
    struct slice unread;
    size_t lines_cap, bytes_used, bytes_cap;
    uint32_t source_line;
    size_t empty_line_count;
};

static inline enum di_err add_line(struct line_reader *r, struct rfc_line line)
{
    enum di_err err =
        ARRAY_ROOM_UP_TO(LINES_MAX(r->text), r->text->lines, r->text->count, r->lines_cap);

    if (err == DI_OK) {
        r->text->lines[r->text->count++] = line;
        r->bytes_used += line.len + 1U;
    }
    return err;
}

static enum di_err read_line(struct line_reader *r)
{
    struct rfc_line line = {.source_line = r->source_line};
    enum di_err err = DI_OK;
    bool page_ends;

    while (err == DI_OK && r->bytes_cap - r->bytes_used <= RFC_LINE_SIZE)
        err = array_grow_up_to(BYTES_MAX(r->text), (void *)&r->text->bytes, &r->bytes_cap, 1);
    if (err != DI_OK)
        return err;

    char *at = r->text->bytes + r->bytes_used;

    line.len = (uint16_t)lines_next(&r->unread, at, &page_ends);
    line.indent = (uint16_t)strspn(at, " ");
    if (r->unread.p[-1] == '\n')
        r->source_line++;
    r->empty_line_count = line.len > 0 || page_ends ? 0 : r->empty_line_count + 1;
    if (r->empty_line_count > EMPTY_RUN_MAX)
        return DI_OK;
    if (page_ends) {
        memmove(at + 1, at, line.len + 1U);
        *at = '\0';
        err = add_line(r,
                       (struct rfc_line){.source_line = line.source_line, .part = LINE_PAGE_BREAK});
    }
    return err == DI_OK ? add_line(r, line) : err;
}

enum di_err lines_read(struct rfc_text *t, struct slice bytes)
{
    struct line_reader r = {.text = t, .unread = text_skip_bom(bytes), .source_line = 1};

    t->size_bytes = bytes.n;
    r.bytes_cap = bytes.n + RFC_LINE_SIZE + 1; /* large enough for nearly all RFCs */
    t->bytes = malloc(r.bytes_cap);

    enum di_err err = t->bytes != NULL ? DI_OK : DI_NOMEM;

    for (size_t step = 0; err == DI_OK && r.unread.n > 0; step++)
        err = rfc_text_is_cancelled(t, step) ? DI_CANCELLED : read_line(&r);

    const char *at = t->bytes;

    for (size_t i = 0; i < t->count; at += t->lines[i++].len + 1)
        t->lines[i].text = at;
    return err;
}
