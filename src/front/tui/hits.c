/* See hits.h. A hit has a row for the RFC, one for its section, one of text, and an empty one. */
#include "hits.h"

#include "p2pdi/front/widget/hints.h"
#include "p2pdi/front/widget/parts.h"
#include "p2pdi/front/widget/terminal.h"
#include "views.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HIT_ROWS 4
#define MARGIN 8    /* before the title, and the rows below it */
#define LEAD_MAX 20 /* bytes before the first word, if the line is too long */

void hits_close(struct hits *h)
{
    free(h->found.results.hits);
    *h = (struct hits){0};
}

void hits_open(struct hits *h, const struct search_query *q)
{
    hits_close(h);
    h->is_open = true;
    h->query = *q;
}

const struct search_hit *hits_chosen(const struct hits *h)
{
    return h->at < h->found.results.count ? &h->found.results.hits[h->at] : NULL;
}

bool hits_key(struct hits *h, enum key_action action)
{
    size_t count = h->found.results.count;

    return keys_move(action, h->page, count > 0 ? count - 1 : 0, &h->at);
}

bool hits_click(struct hits *h, int y)
{
    size_t place = (size_t)(y - h->body.y) / HIT_ROWS;

    if (y < h->body.y || place >= h->page || h->top + place >= h->found.results.count)
        return false;
    h->at = h->top + place;
    return true;
}

/* Draws the text from x on, with the words of the query marked. */
static void draw_marked(const struct hits *h, int y, int x, unsigned style, const char *text)
{
    struct slice rest = slice_of(text), found;
    int w = h->body.x + h->body.w - x;
    char part[CELL_SIZE];

    draw_text(y, x, w, style, text);
    while (query_find(&h->query, &rest, &found) >= 0) {
        snprintf(part, sizeof(part), "%.*s", (int)(found.p - text), text);

        int before = text_cells(part);

        snprintf(part, sizeof(part), "%.*s", (int)found.n, found.p);
        if (before + text_cells(part) < w)
            draw_text(y, x + before, w - before, STYLE_BUSY | STYLE_BOLD, part);
    }
}

/* Leaves out the first words of a line that is too long, so that a word of the query is seen. */
static const char *visible_part(const struct hits *h, const char *text)
{
    struct slice rest = slice_of(text), found;
    const char *blank = NULL;

    if (query_find(&h->query, &rest, &found) >= 0)
        while (text_cells(text) > h->body.w - MARGIN && found.p - text > LEAD_MAX &&
               (blank = strchr(text, ' ')) != NULL && blank < found.p)
            text = blank + 1;
    return text;
}

static void draw_facts(const struct hits *h, int y, const struct search_hit *hit,
                       const struct briefs *b)
{
    enum rfc_status status = briefs_better_status(hit->status, briefs_get(b, hit->rfc).status);
    int x = h->body.x + MARGIN, end = h->body.x + h->body.w;
    char text[CELL_SIZE];

    if (hit->is_unchecked)
        x += draw_text(y, x, end - x, STYLE_BUSY, "unchecked") + 2;
    if (hit->is_obsolete) {
        int n = snprintf(text, sizeof(text), "OBSOLETE");

        for (size_t i = 0; i < hit->current_count; i++)
            n += snprintf(text + n, sizeof(text) - (size_t)n, "%s%u", i == 0 ? ", see " : ", ",
                          hit->current[i]);
        x += draw_text(y, x, end - x, STYLE_BAD, text) + 2;
    }
    if (status != RFC_STATUS_UNKNOWN)
        x += draw_text(y, x, end - x, STYLE_DIM, rfc_status_text(status)) + 2;
    snprintf(text, sizeof(text), "%u", hit->year);
    if (hit->year != 0)
        x += draw_text(y, x, end - x, STYLE_DIM, text) + 2;
    snprintf(text, sizeof(text), "%s%s%s", hit->section, hit->section[0] != '\0' ? " " : "",
             hit->section_title);
    draw_marked(h, y, x, STYLE_TEXT, text);
}

static void draw_hit(const struct hits *h, size_t i, const struct moment *m, const struct briefs *b)
{
    const struct search_hit *hit = &h->found.results.hits[i];
    const struct snap_rfc *row = view_index_row(m, hit->rfc);
    const struct column *state = &view_index.columns[0];
    int y = h->body.y + (int)(i - h->top) * HIT_ROWS, x = h->body.x;
    unsigned chosen = i == h->at ? STYLE_REVERSE : 0;
    char text[CELL_SIZE];

    snprintf(text, sizeof(text), "%*u  %s", MARGIN - 2, hit->rfc, hit->title);
    draw_field(y, x, h->body.w, STYLE_TEXT | STYLE_BOLD | chosen, text, false, NULL);
    if (row != NULL) {
        column_format(state, m, row, text);
        draw_text(y, x, 1, state->style(row) | chosen, text);
    }
    if (i == h->at)
        screen_cursor(y, x);
    if (h->body.h < HIT_ROWS - 1)
        return;
    draw_facts(h, y + 1, hit, b);
    draw_marked(h, y + 2, x + MARGIN, STYLE_TEXT, visible_part(h, hit->text));
}

static void draw_header(const struct hits *h, struct rect r)
{
    const struct search_results *results = &h->found.results;
    struct parts p = {0};

    parts_add(&p, 9, STYLE_TEXT | STYLE_BOLD, "find: %.*s", (int)text_fit(h->query.typed, r.w / 2),
              h->query.typed);
    if (results->count > 0 && !results->has_all_words && h->query.count > 1 && h->query.rfc == 0)
        parts_add(&p, 7, STYLE_BUSY, "no RFC has all of these words");
    if (results->count > 0 && h->found.note[0] != '\0')
        parts_add(&p, 6, STYLE_BUSY, "%s", h->found.note);
    if (results->count > 0)
        parts_add(&p, PART_RIGHT + 8, STYLE_TEXT, "%zu/%zu", h->at + 1, results->count);
    parts_draw(&p, r, 2);
}

void hits_draw(struct hits *h, struct rect all, const struct moment *m, const struct briefs *b)
{
    const struct tui_found *f = &h->found;

    h->body = (struct rect){all.y + 2, all.x, all.h - 3, all.w};
    h->page = h->body.h >= HIT_ROWS ? (size_t)(h->body.h + 1) / HIT_ROWS : 1;
    if (h->at < h->top)
        h->top = h->at;
    else if (h->at >= h->top + h->page)
        h->top = h->at + 1 - h->page;
    draw_header(h, (struct rect){all.y, all.x, 1, all.w});
    for (size_t i = h->top; i < f->results.count && i < h->top + h->page; i++)
        draw_hit(h, i, m, b);
    if (f->results.count == 0) {
        draw_text(h->body.y, all.x + 2, all.w - 2, STYLE_TEXT,
                  f->is_over ? "Nothing was found." : "Searching ...");
        draw_text(h->body.y + 1, all.x + 2, all.w - 2, STYLE_DIM, f->note);
    }
    hints_draw((struct rect){all.y + all.h - 1, all.x, 1, all.w}, HINTS_HITS, NULL);
}
