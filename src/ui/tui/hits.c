/*
 * Draws the results of a full-text search. Each hit has one row for the RFC, one for its best
 * section, up to two for the snippet, one for the RFCs that update that section, one per further
 * section, and an empty row. UI thread only.
 */
#include "hits.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/ui/widget/fitted_line.h"
#include "p2pdi/ui/widget/hints.h"
#include "p2pdi/ui/widget/terminal.h"
#include "views.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MARGIN 8    /* the indentation of a hit's title and of the rows below it */
#define LEAD_MAX 20 /* a shortened snippet keeps this many bytes before its first match */

void hits_close(struct search_page *h)
{
    free(h->status.results.hits);
    *h = (struct search_page){0};
}

const struct search_hit *hits_selected(const struct search_page *h)
{
    return h->cursor < h->status.results.count ? &h->status.results.hits[h->cursor] : NULL;
}

/* Skips leading words of a snippet until a query match falls within the first `cells` cells. */
static const char *visible_snippet_start(const struct search_page *h, const struct hit_section *s,
                                         int cells)
{
    const char *text = s->snippet + s->best_sentence.offset;
    struct slice rest = slice_of(text), found;

    if (query_find_next_term(&h->status.results.query, &rest, &found) == 0 ||
        rest.p - text <= cells)
        return text;
    while (found.p - text > LEAD_MAX) {
        const char *space = strchr(text, ' ');

        if (space == NULL || space >= found.p)
            break;
        text = space + 1;
    }
    return text;
}

static const char *best_snippet(const struct search_page *h, const struct search_hit *hit)
{
    return visible_snippet_start(h, &hit->sections[0], 2 * (h->body.w - MARGIN) - LEAD_MAX);
}

/* Returns the row of a hit's second-best section, counted from the top of the hit. */
static int second_section_row(const struct search_page *h, const struct search_hit *hit)
{
    const int row = text_width_cells(best_snippet(h, hit)) > h->body.w - MARGIN ? 4 : 3;

    return hit->sections[0].update_count > 0 ? row + 1 : row;
}

/* Returns the height of hit i, excluding the empty row after it. */
static int hit_height(const struct search_page *h, size_t i)
{
    const struct search_hit *hit = &h->status.results.hits[i];

    return second_section_row(h, hit) + DI_MAX((int)hit->section_count - 1, 0);
}

/* Counts the hits from `first` on that fit on the screen. Returns at least 1. */
static size_t count_fitting_hits(const struct search_page *h, size_t first)
{
    size_t end = first;

    for (int y = 0; end < h->status.results.count && y + hit_height(h, end) <= h->body.h; end++)
        y += hit_height(h, end) + 1;
    return end > first ? end - first : 1;
}

bool hits_handle_key(struct search_page *h, enum key_action action)
{
    const struct search_hit *hit = hits_selected(h);
    const size_t count = h->status.results.count, before = h->cursor;

    if (action == KEY_DO_LEFT || action == KEY_DO_RIGHT) {
        const size_t sections = hit != NULL && hit->section_count > 0 ? hit->section_count : 1;

        h->selected_section =
            (h->selected_section + (action == KEY_DO_RIGHT ? 1 : sections - 1)) % sections;
        return true;
    }

    const bool is_move =
        keys_apply_movement(action, h->page_size, count > 0 ? count - 1 : 0, &h->cursor);

    if (h->cursor != before)
        h->selected_section = 0;
    return is_move;
}

bool hits_handle_click(struct search_page *h, int y)
{
    int row = y - h->body.y;

    for (size_t i = h->top; row >= 0 && i < h->top + h->page_size && i < h->status.results.count;
         i++) {
        const int rows = hit_height(h, i),
                  further = second_section_row(h, &h->status.results.hits[i]);

        if (row <= rows) {
            h->cursor = i;
            h->selected_section = row >= further && row < rows ? (size_t)(row - further) + 1 : 0;
            return true;
        }
        row -= rows + 1;
    }
    return false;
}

/* Draws text at x, highlighting the words of the query. */
static void draw_highlighted(const struct search_page *h, int y, int x, unsigned style,
                             const char *text)
{
    struct slice rest = slice_of(text), found;
    int w = h->body.x + h->body.w - x;
    char part[CELL_SIZE];

    if (y >= h->body.y + h->body.h || w <= 0)
        return;
    draw_text(y, x, w, style, text);
    while (query_find_next_term(&h->status.results.query, &rest, &found) != 0) {
        snprintf(part, sizeof(part), "%.*s", (int)(found.p - text), text);

        int before = text_width_cells(part);

        snprintf(part, sizeof(part), "%.*s", (int)found.n, found.p);
        if (before + text_width_cells(part) < w)
            draw_text(y, x + before, w - before, STYLE_BUSY | STYLE_BOLD, part);
    }
}

/* Draws a section's number and title. Returns their width in cells. */
static int draw_section(const struct search_page *h, int y, int x, const struct search_hit *hit,
                        size_t i)
{
    const struct hit_section *s = &hit->sections[i];
    const bool is_chosen =
        hit == hits_selected(h) && i == h->selected_section && hit->section_count > 1;
    char text[CELL_SIZE];

    snprintf(text, sizeof(text), "%s%s%s", s->number, s->number[0] != '\0' ? " " : "", s->title);
    draw_highlighted(h, y, x, STYLE_TEXT, text);
    if (is_chosen && y < h->body.y + h->body.h)
        draw_text(y, h->body.x + MARGIN - 2, 1, STYLE_TEXT | STYLE_BOLD, ">");
    return text_width_cells(text);
}

/* Draws the list of RFCs that update the section. Returns the width used, including a gap. */
static int draw_updating_rfcs(const struct search_page *h, int y, int x,
                              const struct hit_section *s)
{
    const int w = h->body.x + h->body.w - x;
    char text[HIT_UPDATES_SIZE];
    int taken = 0;

    if (s->update_count == 0 || y >= h->body.y + h->body.h || w <= 0)
        return 0;
    if (hit_updates_describe(s, true, text))
        taken = draw_text(y, x, w, STYLE_BAD, text) + 2;
    if (taken < w && hit_updates_describe(s, false, text))
        taken += draw_text(y, x + taken, w - taken, STYLE_DIM, text) + 2;
    return taken;
}

static void draw_snippets(const struct search_page *h, int y, const struct search_hit *hit)
{
    const int x = h->body.x + MARGIN, w = h->body.w - MARGIN, further = second_section_row(h, hit);
    const char *text = best_snippet(h, hit);
    const size_t len = text_fitting_len(text, w);
    const char *rest = text + len;
    char line[CELL_SIZE];

    snprintf(line, sizeof(line), "%.*s", (int)slice_trim((struct slice){text, len}).n, text);
    draw_highlighted(h, y + 2, x, STYLE_TEXT, line);
    if (*rest == ' ')
        rest++;
    draw_highlighted(h, y + 3, x, STYLE_TEXT, rest);
    (void)draw_updating_rfcs(h, y + further - 1, x, &hit->sections[0]);
    for (size_t i = 1; i < hit->section_count; i++) {
        const int row = y + further + (int)i - 1;
        int taken = draw_section(h, row, x, hit, i) + 2;

        taken += draw_updating_rfcs(h, row, x + taken, &hit->sections[i]);
        draw_highlighted(h, row, x + taken, STYLE_DIM,
                         visible_snippet_start(h, &hit->sections[i], w - taken));
    }
}

static void draw_metadata(const struct search_page *h, int y, const struct search_hit *hit,
                          const struct briefs *b)
{
    enum rfc_status status = briefs_better_status(hit->status, briefs_get(b, hit->rfc).status);
    int x = h->body.x + MARGIN, end = h->body.x + h->body.w;
    char text[CELL_SIZE];

    if (hit->is_unchecked)
        x += draw_text(y, x, end - x, STYLE_BUSY, "unchecked") + 2;
    if (hit->is_obsolete) {
        snprintf(text, sizeof(text), "OBSOLETE");
        for (size_t i = 0; i < hit->current_count; i++)
            text_append(text, sizeof(text), "%s%u", i == 0 ? ", see " : ", ", hit->current_rfcs[i]);
        x += draw_text(y, x, end - x, STYLE_BAD, text) + 2;
    }
    if (hit->standing == RFC_STANDING_UPDATED)
        x += draw_text(y, x, end - x, STYLE_BUSY, "updated") + 2;
    if (status != RFC_STATUS_UNKNOWN)
        x += draw_text(y, x, end - x, STYLE_DIM, rfc_status_text(status)) + 2;
    snprintf(text, sizeof(text), "%u", hit->year);
    if (hit->year != 0)
        x += draw_text(y, x, end - x, STYLE_DIM, text) + 2;
    draw_section(h, y, x, hit, 0);
}

static void draw_hit(const struct search_page *h, int y, size_t i, const struct draw_context *m,
                     const struct briefs *b)
{
    const struct search_hit *hit = &h->status.results.hits[i];
    const struct snap_rfc *row = view_find_index_row(m, hit->rfc);
    const struct column *state = &view_index.columns[0];
    int x = h->body.x;
    unsigned chosen = i == h->cursor && !h->is_typing ? STYLE_REVERSE : 0;
    char text[CELL_SIZE];

    snprintf(text, sizeof(text), "%*u  %s", MARGIN - 2, hit->rfc, hit->title);
    draw_field(y, x, h->body.w, STYLE_TEXT | STYLE_BOLD | chosen, text, false, NULL);
    if (row != NULL) {
        column_format(state, m, row, text);
        draw_text(y, x, 1, state->style(row) | chosen, text);
    }
    if (i == h->cursor)
        terminal_set_cursor(y, x);
    if (h->body.h < 2)
        return;
    draw_metadata(h, y + 1, hit, b);
    draw_snippets(h, y, hit);
}

static void draw_header(const struct search_page *h, struct rect r)
{
    const struct search_results *results = &h->status.results;
    struct fitted_line p = {0};

    fitted_line_add(&p, 9, STYLE_TEXT | STYLE_BOLD, "find: %.*s",
                    (int)text_fitting_len(h->query.typed_text, r.w / 2), h->query.typed_text);
    if (results->count > 0 && h->status.note[0] != '\0')
        fitted_line_add(&p, 6, STYLE_BUSY, "%s", h->status.note);
    if (results->count > 0)
        fitted_line_add(&p, PART_RIGHT + 8, STYLE_TEXT, "%zu/%zu", h->cursor + 1, results->count);
    fitted_line_draw(&p, r, 2);
}

void hits_draw(struct search_page *h, struct rect area, const struct draw_context *m,
               const struct briefs *b, bool has_peer)
{
    const struct tui_search_status *f = &h->status;
    const struct rect footer = {area.y + area.h - 1, area.x, 1, area.w};
    const int warning_rows = DI_MIN(text_wrapped_line_count(f->warnings, area.w), area.h / 4);
    int y = area.y + 2;

    h->body = (struct rect){y, area.x, area.h - 3 - warning_rows, area.w};
    draw_wrapped((struct rect){footer.y - warning_rows, area.x, warning_rows, area.w}, STYLE_BUSY,
                 f->warnings, 0);
    if (h->cursor < h->top)
        h->top = h->cursor;
    while (h->cursor >= h->top + count_fitting_hits(h, h->top))
        h->top++;
    h->page_size = count_fitting_hits(h, h->top);
    draw_header(h, (struct rect){area.y, area.x, 1, area.w});
    draw_text(area.y + 1, area.x, area.w, STYLE_BUSY, f->results.remark);
    for (size_t i = h->top; i < f->results.count && i < h->top + h->page_size; i++) {
        draw_hit(h, y, i, m, b);
        y += hit_height(h, i) + 1;
    }
    if (query_is_empty(&h->query)) {
        draw_text(h->body.y, area.x + 2, area.w - 2, STYLE_DIM,
                  "Type words, a question, a \"phrase\", a name like Retry-After, or 9110#8.3.");
    } else if (f->results.count == 0) {
        draw_text(h->body.y, area.x + 2, area.w - 2, STYLE_TEXT,
                  f->is_done ? "No results found." : "Searching ...");
        draw_text(h->body.y + 1, area.x + 2, area.w - 2, STYLE_DIM, f->note);
    }
    if (h->is_typing)
        hints_draw(footer, has_peer ? HINTS_TYPING_PEER : HINTS_TYPING, NULL);
    else
        hints_draw(footer, HINTS_HITS | (has_peer ? (unsigned)HINTS_DOWNLOAD : 0U), NULL);
}
