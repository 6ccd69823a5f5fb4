/* Draws a scrolling table, and maps screen lines to rows. UI thread only. */
#include "grid_impl.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/ui/widget/terminal.h"

#include <stdio.h>

#define EXPAND_MIN_LINES 6 /* with fewer lines than this, the selected row is not wrapped */

static void draw_headings(const struct grid *t, int y, int x, const int widths[COLUMNS_MAX])
{
    const struct glyphs *g = cells_glyphs();

    for (size_t c = 0; c < t->type->column_count; c++) {
        const struct column *column = &t->type->columns[c];
        bool sorted = c == t->criteria.sort_column;
        const char *arrow = column->sorts_descending != t->criteria.is_reversed ? g->down : g->up;
        char title[64];

        if (widths[c] <= 0)
            continue;
        snprintf(title, sizeof(title), "%s%s", column->title, sorted ? arrow : "");
        draw_field(y, x, widths[c], sorted ? STYLE_TEXT | STYLE_BOLD : STYLE_DIM, title,
                   column->is_right_aligned, NULL);
        x += widths[c] + t->column_gaps[c];
    }
}

/*
 * Wraps text, and draws the lines that fit into `r`, highlighting `needle`. Returns the total
 * number of lines.
 */
static int draw_wrapped_with_matches(struct rect r, unsigned style, const char *text,
                                     const char *needle)
{
    int lines = 0;

    for (; *text != '\0' && r.w > 0; lines++) {
        char line[CELL_SIZE];
        size_t n = text_fitting_len(text, r.w);

        snprintf(line, sizeof(line), "%.*s", (int)n, text);
        while (n > 0 && line[n - 1] == ' ')
            line[--n] = '\0';
        if (lines < r.h)
            draw_scrolled_text(r.y + lines, r.x, r.w, style, line, 0, needle);
        text += text_fitting_len(text, r.w);
    }
    return lines;
}

/* Returns the column whose text is shown in full in the selected row, or COLUMN_NONE. */
static size_t expanding_column(const struct grid *t)
{
    for (size_t c = 0; c < t->type->column_count; c++)
        if (t->type->columns[c].expands_when_selected && t->column_widths[c] > 0)
            return c;
    return COLUMN_NONE;
}

/*
 * Draws the selected row's extra lines, starting at y: the full text of a truncated cell, and the
 * detail line. Returns their number, which is at most half a page. If y < 0, only counts them.
 */
static int draw_expanded_row(const struct grid *t, int y, const struct draw_context *m)
{
    size_t expanding = expanding_column(t);
    const void *row = grid_get_row(t, t->cursor);
    char text[CELL_SIZE], detail[CELL_SIZE] = "";
    int x = t->area.x + 1;

    if (expanding == COLUMN_NONE || row == NULL || t->page_lines < EXPAND_MIN_LINES)
        return 0;
    for (size_t c = 0; c < expanding; c++)
        if (t->column_widths[c] > 0)
            x += t->column_widths[c] + t->column_gaps[c];
    column_format(&t->type->columns[expanding], m, row, text);
    if (t->type->format_detail != NULL)
        t->type->format_detail(m, row, detail);

    const char *full_text = text_width_cells(text) > t->column_widths[expanding] ? text : "";
    struct rect r = {y, x, 0, t->area.x + t->area.w - x};
    const int detail_lines = detail[0] != '\0' ? 1 : 0;
    const int lines =
        DI_MIN(draw_wrapped_with_matches(r, 0, full_text, NULL) + detail_lines, t->page_lines / 2);

    if (y < 0 || lines == 0)
        return lines;
    for (int i = 0; i < lines; i++)
        draw_blank(y + i, t->area.x, t->area.w, STYLE_REVERSE);
    r.h = lines - detail_lines;
    draw_wrapped_with_matches(r, STYLE_REVERSE, full_text, t->search_text);
    draw_text(y + lines - 1, x, r.w, STYLE_REVERSE, detail);
    return lines;
}

static void draw_row(const struct grid *t, int y, size_t position, bool selected,
                     const struct draw_context *m)
{
    struct rect r = t->area;
    const size_t index = grid_row_index(t, position);
    const void *row = rows_at(t->rows, index);
    unsigned style = t->type->row_style != NULL ? t->type->row_style(row) : STYLE_TEXT;
    unsigned reverse = selected ? STYLE_REVERSE : 0;
    int x = r.x + 1;

    draw_blank(y, r.x, r.w, style | reverse);
    if (marks_has(&t->marks, grid_row_id(t, index))) {
        style |= STYLE_BOLD;
        draw_text(y, r.x, 1, style | reverse, cells_glyphs()->mark);
    }
    for (size_t c = 0; c < t->type->column_count; c++) {
        const struct column *column = &t->type->columns[c];
        int w = t->column_widths[c];
        /* The selected row is highlighted uniformly, without per-column colours. */
        bool has_own_style = column->style != NULL && style == STYLE_TEXT && !selected;
        unsigned cell_style = (has_own_style ? column->style(row) : style) | reverse;
        char text[CELL_SIZE];

        if (w <= 0)
            continue;
        if (column->draw != NULL) {
            column->draw(m, row, (struct rect){y, x, 1, w}, cell_style);
        } else {
            column_format(column, m, row, text);
            draw_field(y, x, w, cell_style, text, column->is_right_aligned, t->search_text);
        }
        x += w + t->column_gaps[c];
    }
}

/* Makes the selected row visible, with all of its lines. */
static void scroll_to_cursor(struct grid *t)
{
    size_t page = (size_t)(t->page_lines - t->expanded_lines);

    if (t->cursor < t->top_position)
        t->top_position = t->cursor;
    if (t->cursor >= t->top_position + page)
        t->top_position = t->cursor - page + 1;
    /* Do not leave empty lines at the end while rows are hidden at the top. */
    if (t->top_position + page > t->shown_count)
        t->top_position = t->shown_count > page ? t->shown_count - page : 0;
}

static bool has_any_peer_responded(const struct rows *peers)
{
    for (size_t i = 0; i < peers->count; i++) {
        const struct snap_peer *p = rows_at(peers, i);

        if (p->was_queried && !p->has_failed)
            return true;
    }
    return false;
}

/* Draws a message that explains why the table is empty. */
static void draw_empty_hint(const struct grid *t, struct rect r, const struct draw_context *m)
{
    char text[ROW_TEXT_SIZE];
    const struct snap_peer_status *peer = &m->content->peer;
    const char *hint = t->type->empty_hint;

    if (t->criteria.filter[0] != '\0') {
        hint = "nothing matches the filter";
    } else if (t->criteria.peer_filter != 0) {
        hint = "none yet";
    } else if (t->type->empty_hint_remote != NULL && peer->is_remote_view) {
        hint = t->type->empty_hint_remote;
    } else if (t->type->shows_server_error && server_error_explains_empty_pane(peer)) {
        format_server_error(text, peer);
        hint = text;
    } else if (t->type->mentions_uploads && peer->sent_count > 0) {
        snprintf(text, sizeof(text),
                 "sent %ju RFC%s so far; to download, select an RFC in pane 2 and press d",
                 (uintmax_t)peer->sent_count, peer->sent_count == 1 ? "" : "s");
        hint = text;
    } else if (t->type->empty_hint_registered != NULL &&
               (peer->is_registered || peer->is_download_only)) {
        hint = peer->has_peer_list ? t->type->empty_hint_listed : t->type->empty_hint_registered;
    } else if (t->type->empty_hint_queried != NULL && has_any_peer_responded(&m->content->peers)) {
        hint = t->type->empty_hint_queried;
    }
    draw_wrapped(r, STYLE_DIM, hint, 0);
}

static int first_row_y(const struct grid *t, struct rect r)
{
    return grid_has_headings(t, r) ? r.y + 1 : r.y;
}

void grid_draw(struct grid *t, struct rect r, bool focused, const struct draw_context *m)
{
    const int first = first_row_y(t, r);
    const int rows = r.y + r.h - first;
    int y = first;

    t->page_lines = DI_MAX(rows, 1);
    t->expanded_lines = 0;
    t->area = r;
    if (focused)
        terminal_set_cursor(first, r.x);
    if (r.h < 1 || r.w < 1 || t->rows == NULL)
        return;
    t->has_hidden_columns = columns_fit(t->type, t->rows, t->column_offset, t->pinned_column,
                                        r.w - 1, t->column_widths, t->column_gaps);
    if (grid_has_headings(t, r))
        draw_headings(t, r.y, r.x + 1, t->column_widths);
    if (t->shown_count == 0)
        draw_empty_hint(t, (struct rect){first, r.x + 1, rows, r.w - 1}, m);
    if (focused)
        t->expanded_lines = draw_expanded_row(t, -1, m);
    scroll_to_cursor(t);
    for (size_t at = t->top_position; y < first + t->page_lines && at < t->shown_count; at++, y++) {
        bool selected = focused && at == t->cursor;

        draw_row(t, y, at, selected, m);
        if (selected) {
            terminal_set_cursor(y, r.x);
            y += draw_expanded_row(t, y + 1, m);
        }
    }
}

void grid_format_position(const struct grid *t, char out[48])
{
    out[0] = '\0';
    if (t->shown_count > (size_t)(t->page_lines - t->expanded_lines))
        snprintf(out, 48, "%zu/%zu", t->cursor + 1, t->shown_count);
}

bool grid_position_at(const struct grid *t, int y, size_t *position)
{
    int line = y - first_row_y(t, t->area);
    const int below_cursor = line - (int)(t->cursor - t->top_position);

    if (line < 0 || line >= t->page_lines)
        return false;
    if (below_cursor > 0)
        line -= DI_MIN(below_cursor, t->expanded_lines);
    *position = t->top_position + (size_t)line;
    return *position < t->shown_count;
}
