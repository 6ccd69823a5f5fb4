/*
 * See hit_lines.h. A hit has a row for the RFC, one for its best section, some of context, and one
 * for each further section. A row below a section names its updates. No line is wider than the terminal, so lines and rows are the same.
 */
#include "hit_lines.h"

#include "p2pdi/front/console/output.h"
#include "p2pdi/front/setup/inquiry.h"
#include "p2pdi/ui/widget/cells.h"

#include <stdio.h>
#include <string.h>

#define MARGIN "    "
#define GAP "  "
#define DOTS "..."
#define TEXT_SIZE 1024
#define WIDE 72        /* columns that have room for the status in words */
#define TALL 36        /* rows that have room for two lines of each context */
#define BEST_CONTEXT 5 /* lines */

struct sheet {
    struct buf *out;
    const struct search_query *query;
    int room; /* cells that are left in this row */
    size_t rows;
};

/* How much of a hit is shown. */
struct form {
    size_t context_rows;
    bool has_further; /* sections */
};

static void end_row(struct sheet *s)
{
    buf_append_char(s->out, '\n');
    s->room = (int)output_columns();
    s->rows++;
}

/* Appends a text that fits, with the words of the query marked. */
static void put_marked(struct sheet *s, enum output_style style, struct slice text)
{
    struct slice found;

    for (const char *from = text.p, *end = text.p + text.n; from < end; from = text.p) {
        const bool is_found = query_find(s->query, &text, &found) != 0;

        output_styled(s->out, style,
                      (struct slice){from, (size_t)((is_found ? found.p : end) - from)});
        if (!is_found)
            return;
        output_styled(s->out, OUTPUT_MATCH, found);
    }
}

/* Appends a gap and as much of a text as the row has room for. What is cut ends the row. */
static void put(struct sheet *s, const char *gap, enum output_style style, bool is_marked,
                const char *text)
{
    const int room = s->room - (int)strlen(gap), cells = text_cells(text);
    struct slice part = slice_of(text);

    if (cells == 0)
        return;
    s->room = room - cells;
    if (cells > room && room < 3 * (int)strlen(DOTS))
        return;
    if (cells > room)
        part.n = output_fit(part, (size_t)room - strlen(DOTS));
    buf_append_str(s->out, gap);
    if (is_marked)
        put_marked(s, style, part);
    else
        output_styled(s->out, style, part);
    if (cells > room)
        output_styled(s->out, style, SLICE(DOTS));
}

/* Names the section as `read` takes it. */
static void put_place(struct sheet *s, const char *gap, uint32_t rfc, const struct hit_section *at)
{
    char name[TEXT_SIZE] = "";

    if (at->number[0] != '\0')
        snprintf(name, sizeof(name), "%u#%s", rfc, at->number);
    put(s, gap, OUTPUT_PLAIN, false, name);
    put(s, name[0] != '\0' ? " " : gap, OUTPUT_PLAIN, true, at->title);
}

static void put_facts(struct sheet *s, const struct search_hit *hit)
{
    const bool is_wide = output_columns() >= WIDE && !hit->is_obsolete;
    char text[TEXT_SIZE];
    int n = snprintf(text, sizeof(text), "%s", hit->is_obsolete ? "OBSOLETE" : "");

    for (size_t i = 0; hit->is_obsolete && i < hit->current_count; i++)
        n += snprintf(text + n, sizeof(text) - (size_t)n, "%s%u", i == 0 ? ", see RFC " : ", ",
                      hit->current[i]);
    buf_append_str(s->out, GAP); /* and the gap of the first part make the margin */
    s->room -= (int)strlen(GAP);
    put(s, GAP, OUTPUT_BAD, false, hit->is_unchecked ? "unchecked" : "");
    put(s, GAP, OUTPUT_BAD, false, text);
    if (hit->status != RFC_STATUS_UNKNOWN)
        put(s, GAP, OUTPUT_DIM, false,
            is_wide ? rfc_status_text(hit->status) : rfc_status_brief(hit->status));
    snprintf(text, sizeof(text), "%.0u", hit->year);
    put(s, GAP, OUTPUT_DIM, false, text);
    put_place(s, GAP, hit->rfc, &hit->sections[0]);
    end_row(s);
}

static void put_context(struct sheet *s, const char *text, size_t rows)
{
    char line[TEXT_SIZE];

    for (; *text != '\0' && rows > 0; rows--) {
        const int room = s->room - (int)strlen(MARGIN);
        const size_t n =
            rows > 1 && room > 0 ? output_fit(slice_of(text), (size_t)room) : strlen(text);

        snprintf(line, sizeof(line), "%.*s", (int)n, text);
        put(s, MARGIN, OUTPUT_PLAIN, true, line);
        end_row(s);
        text += n + strspn(text + n, " ");
    }
}

static void put_updates(struct sheet *s, const struct hit_section *at)
{
    char text[HIT_UPDATES_SIZE];

    hit_updates_describe(at, text);
    put(s, MARGIN RFC_NOTE_MARK, OUTPUT_BAD, false, text);
    if (text[0] != '\0')
        end_row(s);
}

static void put_hit(struct sheet *s, const struct search_hit *hit, struct form form)
{
    char name[RFC_TITLE_SIZE + 32];

    if (s->rows > 0)
        end_row(s);
    snprintf(name, sizeof(name), "RFC %u%s%s", hit->rfc, hit->title[0] != '\0' ? GAP : "",
             hit->title);
    put(s, "", OUTPUT_BOLD, false, name);
    end_row(s);
    put_facts(s, hit);
    put_context(s, hit->sections[0].text, form.context_rows);
    put_updates(s, &hit->sections[0]);
    for (size_t i = 1; form.has_further && i < hit->section_count; i++) {
        put_place(s, "  - ", hit->rfc, &hit->sections[i]);
        put(s, GAP, OUTPUT_DIM, true, hit->sections[i].text);
        end_row(s);
        put_updates(s, &hit->sections[i]);
    }
}

/* Appends the hit if it then ends within so many rows. */
static bool has_put(struct sheet *s, const struct search_hit *hit, struct form form, size_t rows)
{
    struct buf lines;
    struct sheet tried = *s;

    buf_init(&lines, s->out->max);
    tried.out = &lines;
    put_hit(&tried, hit, form);
    buf_fini(&lines);
    if (tried.rows <= rows)
        put_hit(s, hit, form);
    return tried.rows <= rows;
}

size_t hit_lines_format(struct buf *out, const struct search_results *r, size_t rows)
{
    const struct form best = {BEST_CONTEXT, true}, other = {output_rows() >= TALL ? 2 : 1, true};
    const struct form brief = {1, false};
    struct sheet s = {.out = out, .query = &r->query, .room = (int)output_columns()};
    size_t shown = 0;

    while (shown < r->count && (has_put(&s, &r->hits[shown], shown == 0 ? best : other, rows) ||
                                has_put(&s, &r->hits[shown], brief, shown == 0 ? SIZE_MAX : rows)))
        shown++;
    return shown;
}
