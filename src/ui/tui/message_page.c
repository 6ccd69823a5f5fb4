/* Builds the page that shows the heads of a request and its response. UI thread only. */
#include "message_page.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/ui/widget/cells.h"

#include <string.h>

#define HEAD_INDENT 2
#define WRAP_INDENT                                                                                \
    4 /* the extra indentation of a wrapped line, which must not look like a field */
#define ROOM_MIN 10
/* A document splits longer lines, which would then have no style. A character has up to 4 bytes. */
#define ROW_BYTES_MAX (RFC_LINE_SIZE / 4 - HEAD_INDENT - WRAP_INDENT - 1)

struct message_page {
    struct buf text, styles; /* styles: one byte per line */
    int width_cells;
};

static void add_line(struct message_page *p, enum style style, int indent, struct slice line)
{
    int margin = indent;

    do {
        char row[ROW_BYTES_MAX];

        (void)text_sanitise(row, sizeof(row), line);

        const size_t n = text_fitting_len(row, DI_MAX(p->width_cells - margin, ROOM_MIN));

        buf_printf(&p->text, "%*s%.*s\n", margin, "", (int)n, row);
        buf_append_char(&p->styles, (char)style);
        line = (struct slice){line.p + n, line.n - DI_MIN(n, line.n)};
        margin = indent + WRAP_INDENT;
    } while (line.n > 0);
}

static void add_head(struct message_page *p, const char *title, const struct shared_text *head)
{
    const char *line = shared_text_str(head);

    add_line(p, STYLE_TEXT, 0, SLICE(""));
    add_line(p, STYLE_TITLE, 0, slice_of(title));
    if (head == NULL)
        add_line(p, STYLE_DIM, HEAD_INDENT, SLICE("(none recorded)"));
    for (const char *end = strstr(line, SNAP_LINE_END); end != NULL;
         end = strstr(line, SNAP_LINE_END)) {
        add_line(p, STYLE_TEXT, HEAD_INDENT, (struct slice){line, (size_t)(end - line)});
        line = end + strlen(SNAP_LINE_END);
    }
}

enum di_err message_page_new(const char *summary, const struct snap_heads *heads, int w,
                             struct document **out)
{
    struct message_page p = {.width_cells = w};

    buf_init(&p.text, 1 << 16);
    buf_init(&p.styles, 1 << 12);
    add_line(&p, STYLE_TEXT, 0, slice_of(summary));
    add_head(&p, "Request", heads->request);
    add_head(&p, "Response", heads->response);
    add_line(&p, STYLE_TEXT, 0, SLICE(""));
    add_line(&p, STYLE_DIM, 0, SLICE("Bodies are omitted, and **** stands for a secret."));
    return document_new_page("message", &p.text, &p.styles, out);
}
