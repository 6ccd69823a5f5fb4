/* Finds the cells of a table on the screen by their column's heading. One thread. */
#include "../support/test.h"

#include "vt.h"

#include "../../src/ui/tui/views.h"
#include "p2pdi/common/base/text_file.h"

#include <string.h>

/* A range of screen columns. */
struct span {
    int from, to;
};

static uint32_t char_at(struct vt *v, int y, int x)
{
    const uint32_t c = vt_cell(v, y, x).chars[0];

    return c == 0 ? ' ' : c;
}

static bool is_border(uint32_t c)
{
    return c == U'│' || c == '|';
}

/* Returns the cells of a heading in row y, including its sort arrow. from == 0: there is none. */
static struct span find_heading(struct vt *v, int y, const char *heading)
{
    const int len = (int)strlen(heading);

    for (int x = 1; len > 0 && x + len <= v->cols; x++) {
        const uint32_t after = char_at(v, y, x + len);
        int n = 0;

        while (n < len && char_at(v, y, x + n) == (uint32_t)heading[n])
            n++;
        if (n < len || char_at(v, y, x - 1) != ' ')
            continue;
        if (after == U'↑' || after == U'↓')
            return (struct span){x, x + len + 1};
        if (after == ' ' || is_border(after))
            return (struct span){x, x + len};
    }
    return (struct span){0};
}

/* Returns where a column begins. Only columns of a fixed width are aligned to the right. */
static int start_of(const struct column *c, struct span heading)
{
    return c->is_right_aligned ? heading.to - c->width : heading.from;
}

/* Returns the cells of a column, if row y has this table's headings. from == 0: it does not. */
static struct span find_column(struct vt *v, int y, const struct table_type *type,
                               const char *title)
{
    struct span column = {0};
    size_t c = 0;

    if (find_heading(v, y, type->id_column->title).from == 0)
        return column;
    for (; c < type->column_count && column.from == 0; c++)
        if (strcmp(type->columns[c].title, title) == 0 && find_heading(v, y, title).from > 0)
            column.from = start_of(&type->columns[c], find_heading(v, y, title));
    for (; c < type->column_count && column.from > 0; c++) {
        const struct span next = find_heading(v, y, type->columns[c].title);

        if (next.from > 0)
            return (struct span){column.from, start_of(&type->columns[c], next)};
    }
    column.to = column.from;
    while (column.to < v->cols && !is_border(char_at(v, y, column.to)))
        column.to++;
    return column;
}

/* Returns the table whose headings are in row y, recognised by a heading that no other one has. */
static const struct table_type *table_at(struct vt *v, int y)
{
    if (find_heading(v, y, "progress").from > 0)
        return &view_transfers;
    if (find_heading(v, y, "state").from > 0)
        return &view_records;
    return find_heading(v, y, "address").from > 0 ? &view_peers : &view_index;
}

bool vt_table_cell(struct vt *v, int row, const char *heading, char out[VT_LINE])
{
    struct span column = {0};
    size_t n = 0;

    for (int y = row - 1; y >= 0 && column.from == 0 && is_border(char_at(v, y, 0)); y--)
        column = find_column(v, y, table_at(v, y), heading);
    for (int x = column.from; x < column.to && column.from > 0; x++) {
        const uint32_t c = char_at(v, row, x);

        if (c != UINT32_MAX && (c != ' ' || n > 0))
            n += text_encode_utf8(out + n, c);
    }
    while (n > 0 && out[n - 1] == ' ')
        n--;
    out[n] = '\0';
    return column.from > 0;
}

struct expected_cell {
    const char *in_row, *heading, *text;
};

static bool has_cell(struct vt *v, void *arg)
{
    const struct expected_cell *e = arg;
    char text[VT_LINE];

    for (int y = 0; y < v->rows; y++) {
        vt_row(v, y, text);
        if (strstr(text, e->in_row) != NULL && vt_table_cell(v, y, e->heading, text) &&
            strcmp(text, e->text) == 0)
            return true;
    }
    return false;
}

void vt_wait_cell(struct vt *v, const char *in_row, const char *heading, const char *text)
{
    vt_wait_for(v, text, has_cell, &(struct expected_cell){in_row, heading, text});
}
