/* Draws a scrolling table, and finds the row in a screen line. In the thread of tui_run. */
#include "grid_impl.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/ui/widget/terminal.h"

#include <stdio.h>

#define PAGE_SMALL 6 /* with fewer lines than this, the selected row is not wrapped */

static void draw_titles(const struct grid *t, int y, int x, const int widths[COLUMNS_MAX])
{
    const struct glyphs *g = cells_glyphs();

    for (size_t c = 0; c < t->type->column_count; c++) {
        const struct column *column = &t->type->columns[c];
        bool sorted = c == t->by.sort;
        const char *arrow = column->falling != t->by.reverse ? g->down : g->up;
        char title[64];

        if (widths[c] <= 0)
            continue;
        snprintf(title, sizeof(title), "%s%s", column->title, sorted ? arrow : "");
        draw_field(y, x, widths[c], sorted ? STYLE_TEXT | STYLE_BOLD : STYLE_DIM, title,
                   column->right, NULL);
        x += widths[c] + 1;
    }
}

/* Wraps a text, and draws the lines that fit into r with `needle` highlighted. Counts all lines. */
static int draw_lines(struct rect r, unsigned style, const char *text, const char *needle)
{
    int lines = 0;

    for (; *text != '\0' && r.w > 0; lines++) {
        char line[CELL_SIZE];
        size_t n = text_fit(text, r.w);

        snprintf(line, sizeof(line), "%.*s", (int)n, text);
        while (n > 0 && line[n - 1] == ' ')
            line[--n] = '\0';
        if (lines < r.h)
            draw_text_from(r.y + lines, r.x, r.w, style, line, 0, needle);
        text += text_fit(text, r.w);
    }
    return lines;
}

/* Returns the column whose text is shown whole in the selected row; COLUMN_NONE: there is none. */
static size_t whole_column(const struct grid *t)
{
    for (size_t c = 0; c < t->type->column_count; c++)
        if (t->type->columns[c].whole && t->widths[c] > 0)
            return c;
    return COLUMN_NONE;
}

/*
 * Draws what the selected row has below its first line, from y on: a text that its column cuts, and the
 * detail. Returns how many lines that takes; y < 0: only counts them. At most half of the page.
 */
static int draw_rest(const struct grid *t, int y, const struct draw_context *m)
{
    size_t whole = whole_column(t);
    const void *row = grid_shown(t, t->cursor);
    char text[CELL_SIZE], detail[CELL_SIZE] = "";
    int x = t->drawn.x + 1;

    if (whole == COLUMN_NONE || row == NULL || t->page < PAGE_SMALL)
        return 0;
    for (size_t c = 0; c < whole; c++)
        if (t->widths[c] > 0)
            x += t->widths[c] + 1;
    column_format(&t->type->columns[whole], m, row, text);
    if (t->type->detail != NULL)
        t->type->detail(m, row, detail);

    const char *uncut = text_cells(text) > t->widths[whole] ? text : "";
    struct rect r = {y, x, 0, t->drawn.x + t->drawn.w - x};
    const int detail_lines = detail[0] != '\0' ? 1 : 0;
    const int lines = DI_MIN(draw_lines(r, 0, uncut, NULL) + detail_lines, t->page / 2);

    if (y < 0 || lines == 0)
        return lines;
    for (int i = 0; i < lines; i++)
        draw_blank(y + i, t->drawn.x, t->drawn.w, STYLE_REVERSE);
    r.h = lines - detail_lines;
    draw_lines(r, STYLE_REVERSE, uncut, t->search);
    draw_text(y + lines - 1, x, r.w, STYLE_REVERSE, detail);
    return lines;
}

static void draw_row(const struct grid *t, int y, size_t position, bool selected,
                     const struct draw_context *m)
{
    struct rect r = t->drawn;
    const size_t index = grid_row_at(t, position);
    const void *row = rows_at(t->rows, index);
    unsigned style = t->type->style != NULL ? t->type->style(row) : STYLE_TEXT;
    unsigned reverse = selected ? STYLE_REVERSE : 0;
    int x = r.x + 1;

    draw_blank(y, r.x, r.w, style | reverse);
    if (marks_has(&t->marks, grid_identity(t, index))) {
        style |= STYLE_BOLD;
        draw_text(y, r.x, 1, style | reverse, cells_glyphs()->mark);
    }
    for (size_t c = 0; c < t->type->column_count; c++) {
        const struct column *column = &t->type->columns[c];
        int w = t->widths[c];
        /* The selected row is one bar, so its columns have no colours of their own. */
        bool own = column->style != NULL && style == STYLE_TEXT && !selected;
        unsigned as = (own ? column->style(row) : style) | reverse;
        char text[CELL_SIZE];

        if (w <= 0)
            continue;
        if (column->draw != NULL) {
            column->draw(m, row, (struct rect){y, x, 1, w}, as);
        } else {
            column_format(column, m, row, text);
            draw_field(y, x, w, as, text, column->right, t->search);
        }
        x += w + 1;
    }
}

/* Makes the selected row visible, with all of its lines. */
static void scroll(struct grid *t)
{
    size_t page = (size_t)(t->page - t->extra);

    if (t->cursor < t->top)
        t->top = t->cursor;
    if (t->cursor >= t->top + page)
        t->top = t->cursor - page + 1;
    /* No line at the end is empty while rows are hidden at the top. */
    if (t->top + page > t->shown)
        t->top = t->shown > page ? t->shown - page : 0;
}

static bool has_any_answered(const struct rows *peers)
{
    for (size_t i = 0; i < peers->count; i++) {
        const struct snap_peer *p = rows_at(peers, i);

        if (p->was_queried && !p->has_failed)
            return true;
    }
    return false;
}

/* Draws why the table has no rows. */
static void draw_empty(const struct grid *t, struct rect r, const struct draw_context *m)
{
    char error[ROW_TEXT_SIZE];
    const struct snap_peer_status *peer = &m->content->peer;
    const char *hint = t->type->hint;

    if (t->by.filter[0] != '\0') {
        hint = "nothing matches the filter";
    } else if (t->by.argument != 0) {
        hint = "none yet";
    } else if (t->type->hint_outside != NULL && peer->is_remote_view) {
        hint = t->type->hint_outside;
    } else if (t->type->needs_rs && peer->rs_error != NULL) {
        format_server_error(error, peer);
        hint = error;
    } else if (t->type->hint_joined != NULL && (peer->is_registered || peer->is_download_only)) {
        hint = t->type->hint_joined;
    } else if (t->type->hint_answered != NULL && has_any_answered(&m->content->peers)) {
        hint = t->type->hint_answered;
    }
    draw_wrapped(r, STYLE_DIM, hint, 0);
}

static int first_row_y(const struct grid *t, struct rect r)
{
    return grid_has_titles(t, r) ? r.y + 1 : r.y;
}

void grid_draw(struct grid *t, struct rect r, bool focused, const struct draw_context *m)
{
    const int first = first_row_y(t, r);
    const int rows = r.y + r.h - first;
    int y = first;

    t->page = DI_MAX(rows, 1);
    t->extra = 0;
    t->drawn = r;
    if (focused)
        terminal_cursor(first, r.x);
    if (r.h < 1 || r.w < 1 || t->rows == NULL)
        return;
    t->narrow = columns_fit(t->type, t->shift, r.w - 1, t->widths);
    if (grid_has_titles(t, r))
        draw_titles(t, r.y, r.x + 1, t->widths);
    if (t->shown == 0)
        draw_empty(t, (struct rect){first, r.x + 1, rows, r.w - 1}, m);
    if (focused)
        t->extra = draw_rest(t, -1, m);
    scroll(t);
    for (size_t at = t->top; y < first + t->page && at < t->shown; at++, y++) {
        bool selected = focused && at == t->cursor;

        draw_row(t, y, at, selected, m);
        if (selected) {
            terminal_cursor(y, r.x);
            y += draw_rest(t, y + 1, m);
        }
    }
}

void grid_position_text(const struct grid *t, char out[48])
{
    out[0] = '\0';
    if (t->shown > (size_t)(t->page - t->extra))
        snprintf(out, 48, "%zu/%zu", t->cursor + 1, t->shown);
}

bool grid_position_at(const struct grid *t, int y, size_t *position)
{
    int line = y - first_row_y(t, t->drawn);
    const int below_cursor = line - (int)(t->cursor - t->top);

    if (line < 0 || line >= t->page)
        return false;
    if (below_cursor > 0)
        line -= DI_MIN(below_cursor, t->extra);
    *position = t->top + (size_t)line;
    return *position < t->shown;
}
