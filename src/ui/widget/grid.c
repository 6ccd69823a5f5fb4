/* Keeps the cursor, order, search and marks of a scrolling table. In the thread of tui_run. */
#include "p2pdi/ui/widget/grid.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/rfc_facts.h"
#include "p2pdi/rfc/cite/rfc_set.h"
#include "p2pdi/ui/widget/terminal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PAGE_SMALL 6 /* with fewer lines than this, the selected row is not wrapped */

void grid_init(struct grid *t, const struct table_type *type)
{
    *t = (struct grid){
        .type = type, .by = {.sort = type->sort}, .pinned = true, .stale = true, .page = 1};
}

void grid_fini(struct grid *t)
{
    free(t->order);
    marks_fini(&t->marks);
    marks_fini(&t->marks_before);
}

/* Returns the index in the snapshot of the row at a position. */
static size_t row_at(const struct grid *t, size_t position)
{
    return t->order != NULL ? t->order[position] : position;
}

/* Returns the number that identifies the row across snapshots. */
static uint64_t identity(const struct grid *t, size_t row)
{
    return t->type->identity != NULL ? column_key(t->type->identity, rows_at(t->rows, row))
                                     : t->rows->first + row;
}

const void *grid_shown(const struct grid *t, size_t position)
{
    return t->rows == NULL || position >= t->shown ? NULL : rows_at(t->rows, row_at(t, position));
}

static size_t last_of(const struct grid *t)
{
    return t->shown == 0 ? 0 : t->shown - 1;
}

static bool has_titles(const struct grid *t, struct rect r)
{
    return !t->type->headless && r.h >= 2 && (r.h > t->type->rows_first || t->shown < (size_t)r.h);
}

/* ---- cursor and order ------------------------------------------------------------------------ */

static void remember(struct grid *t)
{
    if (t->cursor < t->shown)
        t->cursor_id = identity(t, row_at(t, t->cursor));
}

/*
 * Moves the cursor to its row in the new order. If the row is gone, the cursor stays. If the user's
 * filter hides it, the next one takes its place, or else the first.
 */
static void find_again(struct grid *t, bool by_user)
{
    size_t at = t->cursor;

    if (t->pinned) {
        t->cursor = t->type->at_bottom ? last_of(t) : 0;
        remember(t);
        return;
    }
    if (at >= t->shown || identity(t, row_at(t, at)) != t->cursor_id)
        for (at = 0; at < t->shown && identity(t, row_at(t, at)) != t->cursor_id;)
            at++;
    if (at == t->shown && by_user) {
        for (at = 0; at < t->shown && identity(t, row_at(t, at)) < t->cursor_id;)
            at++;
        at = at < t->shown ? at : 0;
    }
    if (at < t->shown) {
        /* Scrolls along, so that the selected row stays in the same screen line. */
        size_t above = t->cursor >= t->top ? t->cursor - t->top : 0;

        t->top = at >= above ? at - above : 0;
        t->cursor = at;
    }
    if (t->cursor > last_of(t))
        t->cursor = last_of(t);
    remember(t);
}

void grid_update(struct grid *t, const struct rows *rows, int64_t now_us)
{
    bool shrunk = rows->count < t->ordered_count || rows->first != t->ordered_first;
    bool changed = rows->version != t->ordered_version;

    t->rows = rows;
    if (!t->stale && !changed)
        return;
    if (!t->stale && !shrunk && t->order != NULL &&
        !rows_are_due(rows->count, now_us - t->ordered_at_us, t->order_cost_us))
        return;

    int64_t begin_us = clock_mono_us();

    free(t->order);
    if (order_rows(&t->by, t->type, rows, &t->order, &t->shown) != DI_OK) {
        t->order = NULL; /* out of memory: all rows are shown, unsorted */
        t->shown = rows->count;
    }
    t->order_cost_us = clock_mono_us() - begin_us;
    t->ordered_at_us = now_us;
    t->ordered_version = rows->version;
    t->ordered_first = rows->first;
    t->ordered_count = rows->count;
    find_again(t, t->stale);
    t->stale = false;
}

/* Sorts and filters only when a row is needed, so that a burst of keys costs one sort. */
static void settle(struct grid *t)
{
    if (t->stale && t->rows != NULL)
        grid_update(t, t->rows, t->ordered_at_us);
}

const void *grid_selected(struct grid *t)
{
    settle(t);
    return grid_shown(t, t->cursor);
}

/* Adds the rows at positions from first to last to the marks. */
static void mark_rows(const struct grid *t, struct marks *marks, size_t first, size_t last)
{
    for (size_t i = first; i <= last && i < t->shown; i++)
        marks_put(marks, identity(t, row_at(t, i)));
    marks_settle(marks);
}

/* Marks the rows between the one where the range began and the cursor. */
static void range_update(struct grid *t)
{
    size_t from = 0;

    while (from < t->shown && identity(t, row_at(t, from)) != t->range_from)
        from++;
    if (from == t->shown) { /* the first row of the range is gone, so the marks stay as they are */
        t->range = RANGE_NONE;
        return;
    }
    marks_copy(&t->marks, &t->marks_before);
    mark_rows(t, &t->marks, from < t->cursor ? from : t->cursor,
              from < t->cursor ? t->cursor : from);
}

void grid_move_to(struct grid *t, size_t position)
{
    settle(t);
    t->cursor = position > last_of(t) ? last_of(t) : position;
    t->pinned = t->cursor == (t->type->at_bottom ? last_of(t) : 0);
    remember(t);
    if (t->range == RANGE_BY_SHIFT)
        t->range = RANGE_NONE;
    else if (t->range == RANGE_BY_KEY)
        range_update(t);
}

void grid_move(struct grid *t, int64_t by)
{
    settle(t);
    grid_move_to(t, by < 0 && (size_t)-by > t->cursor ? 0 : t->cursor + (size_t)by);
}

bool grid_shift(struct grid *t, int by)
{
    int to = t->shift + by;

    if (to < 0 || (by > 0 && (!t->narrow || (size_t)to + 1 >= t->type->column_count)))
        return false;
    t->shift = to;
    return true;
}

static void set_sort(struct grid *t, size_t column)
{
    t->by.sort = column;
    t->by.reverse = false;
    t->stale = true;
}

void grid_sort_by(struct grid *t, int by)
{
    size_t n = t->type->column_count;
    size_t c = t->by.sort;

    do
        c = c >= n ? (by > 0 ? 0 : n - 1) : (c + (by > 0 ? 1 : n - 1)) % n;
    while (column_is_unused(&t->type->columns[c]));
    set_sort(t, c);
}

void grid_sort_reverse(struct grid *t)
{
    t->by.reverse = !t->by.reverse;
    t->stale = true;
}

bool grid_sort_at(struct grid *t, int y, int x)
{
    int from = t->drawn.x + 1;

    if (!has_titles(t, t->drawn) || y != t->drawn.y)
        return false;
    for (size_t c = 0; c < t->type->column_count; c++) {
        if (t->widths[c] <= 0)
            continue;
        if (x >= from && x <= from + t->widths[c]) {
            if (t->by.sort == c)
                grid_sort_reverse(t);
            else
                set_sort(t, c);
            return true;
        }
        from += t->widths[c] + 1;
    }
    return false;
}

void grid_set_filter(struct grid *t, const char *word)
{
    snprintf(t->by.filter, sizeof(t->by.filter), "%s", word);
    t->stale = true;
}

void grid_set_argument(struct grid *t, uint64_t argument)
{
    t->stale = t->stale || t->by.argument != argument;
    t->by.argument = argument;
}

/* ---- search ---------------------------------------------------------------------------------- */

/* Returns the position of the RFC that the search names ("793", "rfc793"), or else t->shown. */
static size_t named_row(const struct grid *t)
{
    struct slice rest = slice_of(t->search), word;
    struct rfc_range range;
    size_t at = 0;

    if (!t->type->of_rfcs || rfc_set_next(&rest, RFC_NUMBER_MAX, &range, &word) != RFC_SET_RANGE ||
        range.first != range.last || rest.n > 0)
        return t->shown;
    while (at < t->shown && column_key(t->type->identity, grid_shown(t, at)) != range.first)
        at++;
    return at;
}

static bool has_search(const struct grid *t, size_t position)
{
    char text[ROW_TEXT_SIZE];

    t->type->describe(grid_shown(t, position), text);
    return strcasestr(text, t->search) != NULL;
}

bool grid_search(struct grid *t, bool forward, bool from_here)
{
    if (t->search[0] == '\0')
        return false;
    settle(t);

    size_t named = named_row(t), start = from_here && named < t->shown ? named : t->cursor;

    for (size_t i = from_here ? 0 : 1; i <= t->shown && t->shown > 0; i++) {
        size_t step = forward ? i : t->shown - i;
        size_t at = (start + step) % t->shown;

        if (at == named || has_search(t, at)) {
            size_t page = (size_t)t->page;

            if (at < t->top || at >= t->top + page) /* centres a match that is out of sight */
                t->top = at > page / 2 ? at - page / 2 : 0;
            grid_move_to(t, at);
            return true;
        }
    }
    return false;
}

void grid_matches(const struct grid *t, size_t *at, size_t *of)
{
    size_t named = named_row(t);

    *at = *of = 0;
    for (size_t i = 0; i < t->shown; i++) {
        *of += i == named || has_search(t, i);
        if (i == t->cursor)
            *at = *of;
    }
}

/* ---- marks ----------------------------------------------------------------------------------- */

void grid_mark(struct grid *t)
{
    t->range = RANGE_NONE;
    if (grid_selected(t) != NULL)
        marks_toggle(&t->marks, identity(t, row_at(t, t->cursor)));
}

void grid_marks_clear(struct grid *t)
{
    t->range = RANGE_NONE;
    t->marks.count = 0;
}

void grid_mark_shown(struct grid *t)
{
    settle(t);
    t->range = RANGE_NONE;

    struct marks shown = {0};
    size_t before = t->marks.count;

    mark_rows(t, &t->marks, 0, last_of(t));
    if (t->marks.count > before)
        return;
    /* All shown rows were marked already, so they are unmarked. */
    mark_rows(t, &shown, 0, last_of(t));
    marks_drop(&t->marks, &shown);
    marks_fini(&shown);
}

static void range_begin(struct grid *t, enum grid_range how)
{
    if (grid_selected(t) == NULL)
        return;
    t->range = how;
    t->range_from = identity(t, row_at(t, t->cursor));
    marks_copy(&t->marks_before, &t->marks);
    mark_rows(t, &t->marks, t->cursor, t->cursor);
}

void grid_range(struct grid *t)
{
    if (t->range == RANGE_BY_KEY)
        t->range = RANGE_NONE;
    else
        range_begin(t, RANGE_BY_KEY);
}

void grid_range_move(struct grid *t, int by)
{
    enum grid_range how = t->range;

    if (how == RANGE_NONE)
        range_begin(t, how = RANGE_BY_SHIFT);
    t->range = RANGE_BY_KEY; /* grid_move would end a RANGE_BY_SHIFT */
    grid_move(t, by);
    t->range = how;
}

bool grid_range_drop(struct grid *t)
{
    if (t->range == RANGE_NONE)
        return false;
    t->range = RANGE_NONE;
    marks_copy(&t->marks, &t->marks_before);
    return true;
}

const void *grid_next_chosen(struct grid *t, size_t *at)
{
    if (t->marks.count == 0)
        return (*at)++ == 0 ? grid_selected(t) : NULL;
    while (*at < t->rows->count) {
        size_t row = (*at)++;

        if (marks_has(&t->marks, identity(t, row)))
            return rows_at(t->rows, row);
    }
    return NULL;
}

/* ---- drawing --------------------------------------------------------------------------------- */

static void draw_titles(const struct grid *t, int y, int x, const int widths[COLUMNS_MAX])
{
    const struct glyphs *g = cells_glyphs();

    for (size_t c = 0; c < t->type->column_count; c++) {
        const struct column *column = &t->type->columns[c];
        bool sorted = c == t->by.sort;
        char title[64];

        if (widths[c] <= 0)
            continue;
        snprintf(title, sizeof(title), "%s%s", column->title,
                 !sorted                            ? ""
                 : column->falling != t->by.reverse ? g->down
                                                    : g->up);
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
 * Draws what the selected row has below its first line, from y on: the rest of a long text, and the
 * detail. Returns how many lines that takes; y < 0: only counts them. At most half of the page.
 */
static int draw_rest(const struct grid *t, int y, const struct moment *m)
{
    size_t whole = whole_column(t);
    const void *row = grid_shown(t, t->cursor);
    char text[CELL_SIZE], detail[CELL_SIZE] = "";
    int x = t->drawn.x + 1, most = t->page / 2, lines;

    if (whole == COLUMN_NONE || row == NULL || t->page < PAGE_SMALL)
        return 0;
    for (size_t c = 0; c < whole; c++)
        x += t->widths[c] > 0 ? t->widths[c] + 1 : 0;
    column_format(&t->type->columns[whole], m, row, text);
    if (t->type->detail != NULL)
        t->type->detail(m, row, detail);

    const char *rest = text + text_fit(text, t->widths[whole]);
    struct rect r = {y, x, 0, t->drawn.x + t->drawn.w - x};

    lines = draw_lines(r, 0, rest, NULL) + (detail[0] != '\0');
    lines = lines < most ? lines : most;
    if (y < 0 || lines == 0)
        return lines;
    for (int i = 0; i < lines; i++)
        draw_blank(y + i, t->drawn.x, t->drawn.w, STYLE_REVERSE);
    r.h = lines - (detail[0] != '\0');
    draw_lines(r, STYLE_REVERSE, rest, t->search);
    draw_text(y + lines - 1, x, r.w, STYLE_REVERSE, detail);
    return lines;
}

static void draw_row(const struct grid *t, int y, size_t position, bool selected,
                     const struct moment *m)
{
    struct rect r = t->drawn;
    size_t index = row_at(t, position), whole = selected ? whole_column(t) : COLUMN_NONE;
    const void *row = rows_at(t->rows, index);
    unsigned style = t->type->style != NULL ? t->type->style(row) : STYLE_TEXT;
    unsigned reverse = selected ? STYLE_REVERSE : 0;
    int x = r.x + 1;

    draw_blank(y, r.x, r.w, style | reverse);
    if (marks_has(&t->marks, identity(t, index))) {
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
            if (c == whole && t->extra > 0)
                draw_lines((struct rect){y, x, 1, w}, as, text, t->search);
            else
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

void grid_draw(struct grid *t, struct rect r, bool focused, const struct moment *m)
{
    int first = r.y + has_titles(t, r), rows = r.y + r.h - first, y = first;

    t->page = rows > 0 ? rows : 1;
    t->extra = 0;
    t->drawn = r;
    if (focused)
        screen_cursor(first, r.x);
    if (r.h < 1 || r.w < 1 || t->rows == NULL)
        return;
    t->narrow = columns_fit(t->type, t->shift, r.w - 1, t->widths);
    if (has_titles(t, r))
        draw_titles(t, r.y, r.x + 1, t->widths);
    if (t->shown == 0) {
        char rs[ADDR_TEXT_SIZE], silent[ADDR_TEXT_SIZE + 100];
        const char *hint = t->by.filter[0] != '\0' ? "nothing matches the filter"
                           : t->by.argument != 0   ? "none yet"
                                                   : t->type->hint;

        if (hint == t->type->hint && t->type->needs_rs && m->content->peer.rs_silent) {
            addr_format(&m->content->peer.rs, rs);
            snprintf(silent, sizeof(silent),
                     "the RS %s does not answer: start one there with `p2pdi rs`, or name another "
                     "one with --rs",
                     rs);
            hint = silent;
        }
        draw_wrapped((struct rect){first, r.x + 1, rows, r.w - 1}, STYLE_DIM, hint, 0);
    }
    if (focused)
        t->extra = draw_rest(t, -1, m);
    scroll(t);
    for (size_t at = t->top; y < first + t->page && at < t->shown; at++, y++) {
        bool selected = focused && at == t->cursor;

        draw_row(t, y, at, selected, m);
        if (selected) {
            screen_cursor(y, r.x);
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
    int line = y - t->drawn.y - has_titles(t, t->drawn);
    int below = line - (int)(t->cursor - t->top);

    if (line < 0 || line >= t->page)
        return false;
    if (below > 0)
        line -= below < t->extra ? below : t->extra;
    *position = t->top + (size_t)line;
    return *position < t->shown;
}
