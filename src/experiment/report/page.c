/* Writes headings, paragraphs and tables, as 80-column text or as HTML. Pure. */
#include "page.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/html/html.h"

#define COLUMNS 79
#define CELLS_MAX 16

void page_init(struct page *p, struct buf *out, enum page_format format)
{
    *p = (struct page){.out = out, .format = format};
    buf_init(&p->pending_text, out->max);
}

void page_fini(struct page *p)
{
    buf_fini(&p->pending_text);
}

void page_printf(struct page *p, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    buf_vprintf(&p->pending_text, fmt, ap);
    va_end(ap);
}

/*
 * Returns and clears the text that page_printf has collected. The slice is valid until the next
 * page_printf.
 */
static struct slice consume_text(struct page *p)
{
    struct slice text = {buf_bytes(&p->pending_text), p->pending_text.len};

    if (buf_status(p->out) == DI_OK)
        p->out->err = buf_status(&p->pending_text);
    buf_clear(&p->pending_text);
    return text;
}

/* Counts the UTF-8 characters, which gives the width in columns for most alphabets. */
static size_t display_width(struct slice s)
{
    size_t width = 0;

    for (size_t i = 0; i < s.n; i++)
        if (((uint8_t)s.p[i] & 0xc0) != 0x80)
            width++;
    return width;
}

static void put_blank_line(struct page *p)
{
    if (p->out->len > 0)
        buf_append_char(p->out, '\n');
}

static void put_wrapped(struct buf *out, const char *margin, struct slice text)
{
    size_t column = 0;

    for (text = slice_trim(text); text.p != NULL;) {
        struct slice word = slice_split(text, ' ', &text);

        if (column > 0 && column + 1 + display_width(word) > COLUMNS) {
            buf_append_char(out, '\n');
            column = 0;
        }

        const char *before = column == 0 ? margin : " ";

        buf_printf(out, "%s%.*s", before, (int)word.n, word.p);
        column += display_width(slice_of(before)) + display_width(word);
    }
    buf_append_char(out, '\n');
}

void page_heading(struct page *p, const char *title)
{
    if (p->format == PAGE_HTML) {
        html_printf(p->out, "<h2>%s</h2>\n", title);
        return;
    }
    put_blank_line(p);
    buf_printf(p->out, "%s\n", title);
    for (size_t i = display_width(slice_of(title)); i > 0; i--)
        buf_append_char(p->out, '-');
}

void page_paragraph(struct page *p)
{
    struct slice text = slice_trim(consume_text(p));

    if (p->format == PAGE_HTML) {
        html_printf(p->out, "<p>%.*s</p>\n", (int)text.n, text.p);
    } else {
        put_blank_line(p);
        put_wrapped(p->out, "", text);
    }
}

void page_command(struct page *p, const char *command)
{
    if (p->format == PAGE_HTML)
        html_printf(p->out, "<p><code>%s</code></p>\n", command);
    else
        buf_printf(p->out, "\n    %s\n", command);
}

void page_legend(struct page *p)
{
    struct slice text = slice_trim(consume_text(p));

    if (p->format == PAGE_HTML)
        html_printf(p->out, "<p class=\"legend\">%.*s</p>\n", (int)text.n, text.p);
    else
        put_wrapped(p->out, "  ", text);
}

static void put_message(struct page *p, const char *label, struct slice lines)
{
    if (p->format == PAGE_HTML) {
        html_printf(p->out, "<dl><dt>%s</dt><dd><pre tabindex=\"0\">%.*s</pre></dd></dl>\n", label,
                    (int)lines.n, lines.p);
        return;
    }
    buf_printf(p->out, "  %s:\n", label);
    while (lines.n > 0) {
        const struct slice line = slice_split(lines, '\n', &lines);

        buf_printf(p->out, "%s%.*s\n", line.n > 0 ? "    " : "", (int)line.n, line.p);
    }
}

void page_exchange(struct page *p, const char *title, struct slice request, struct slice response)
{
    if (p->format == PAGE_HTML)
        html_printf(p->out, "<section>\n<h3>%s</h3>\n", title);
    else
        buf_printf(p->out, "\n%s\n", title);
    put_message(p, "Request", request);
    put_message(p, "Response", response);
    if (p->format == PAGE_HTML)
        html_printf(p->out, "</section>\n");
}

/*
 * Consumes the next row of *rest, and returns its number of cells, or 0 if there are no more rows.
 */
static size_t next_row(struct slice *rest, struct slice cells[CELLS_MAX])
{
    size_t count = 0;

    if (rest->p == NULL || rest->n == 0)
        return 0;
    for (struct slice row = slice_split(*rest, '\n', rest); row.p != NULL && count < CELLS_MAX;)
        cells[count++] = slice_split(row, '\t', &row);
    return count;
}

static void put_html_table(struct buf *out, struct slice rows, size_t text_columns)
{
    struct slice cells[CELLS_MAX];

    html_printf(out, "<div class=\"table\" tabindex=\"0\"><table>\n<thead>");
    for (size_t row = 0, count; (count = next_row(&rows, cells)) > 0; row++) {
        const char *tag = row == 0 ? "th" : "td";

        html_printf(out, "<tr>");
        for (size_t i = 0; i < count; i++)
            html_printf(out, "<%s class=\"%s\">%.*s</%s>", tag,
                        i < text_columns ? "word" : "number", (int)cells[i].n, cells[i].p, tag);
        html_printf(out, "</tr>\n");
        if (row == 0)
            html_printf(out, "</thead>\n");
    }
    html_printf(out, "</table></div>\n");
}

static void put_text_table(struct buf *out, struct slice rows, size_t text_columns)
{
    struct slice cells[CELLS_MAX], rest = rows;
    size_t widths[CELLS_MAX] = {0}, count;

    while ((count = next_row(&rest, cells)) > 0) {
        for (size_t i = 0; i < count; i++)
            widths[i] = DI_MAX(widths[i], display_width(cells[i]));
    }
    while ((count = next_row(&rows, cells)) > 0) {
        size_t padding = 0;

        for (size_t i = 0; i < count; i++) {
            size_t room = widths[i] - display_width(cells[i]);

            buf_printf(out, "%*s%.*s", (int)(i < text_columns ? padding : padding + room), "",
                       (int)cells[i].n, cells[i].p);
            padding = i < text_columns ? 2 + room : 2;
        }
        buf_append_char(out, '\n');
    }
}

void page_table(struct page *p, size_t text_columns)
{
    if (p->format == PAGE_HTML) {
        put_html_table(p->out, consume_text(p), text_columns);
    } else {
        put_blank_line(p);
        put_text_table(p->out, consume_text(p), text_columns);
    }
}
