/*
 * Lays out the hits for a terminal. A hit has a row for the RFC, one for its best section, a few
 * for a snippet, and one for each further section. For keywords, hits are shortened until five fit.
 * For a question, the screen is filled with the sentences that are most likely to answer it. No line
 * is wider than the terminal, so each line is one row. Main thread.
 */
#include "hit_lines.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/front/console/output.h"
#include "p2pdi/front/setup/lookup_session.h"
#include "p2pdi/ui/widget/cells.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#define MARGIN "    "
#define BEST_MARGIN "  > " /* marks the best sentence of a hit */
#define GAP "  "
#define ELLIPSIS "..."
#define TEXT_SIZE 1024
#define WIDE_COLUMNS 72     /* minimum columns to show the full status */
#define TALL_ROWS 36        /* minimum rows to show two lines per snippet */
#define BEST_SNIPPET_ROWS 5 /* maximum rows for the snippet of the best hit */
#define NAMED_HITS 5        /* for keywords, how many hits should fit on the screen */
#define BRIEF_ROWS 3        /* rows of a hit without a snippet, including the empty row */
#define EXCERPT_ROWS_MAX 8  /* for a question, the maximum rows quoted from one section */
#define ANSWER_HITS_MAX SEARCH_LIMIT_DEFAULT /* how many hits compete for the rows of a screen */
#define QUOTE_COST_ROWS 0.3                  /* what a quote costs beyond its length, in rows */
#define HEADING_COST 0.6 /* what a heading's row costs; further quotes may share it */

struct row_writer {
    struct buf *out;
    const struct search_query *query;
    int cells_left; /* free columns in the current row */
    size_t row_count;
};

/* How much of a hit for keywords is shown. */
struct hit_layout {
    size_t snippet_rows;       /* if 0, the hit has only its first two rows */
    bool has_further_sections; /* also list the sections after the best one */
};

static void end_row(struct row_writer *s)
{
    buf_append_char(s->out, '\n');
    s->cells_left = (int)output_columns();
    s->row_count++;
}

/* Appends the text, highlighting the query terms. The text must fit in the row. */
static void append_highlighted(struct row_writer *s, enum output_style style, struct slice text)
{
    struct slice found;

    for (const char *from = text.p, *end = text.p + text.n; from < end; from = text.p) {
        const bool is_found = query_find_next_term(s->query, &text, &found) != 0;

        output_styled(s->out, style,
                      (struct slice){from, (size_t)((is_found ? found.p : end) - from)});
        if (!is_found)
            return;
        output_styled(s->out, OUTPUT_MATCH, found);
    }
}

/* Appends `gap` and as much of the text as fits. Nothing is added to a row after truncated text. */
static void append_cell(struct row_writer *s, const char *gap, enum output_style style,
                        bool is_highlighted, const char *text)
{
    const int room = s->cells_left - (int)strlen(gap), cells = text_width_cells(text);
    struct slice part = slice_of(text);

    if (cells == 0)
        return;
    s->cells_left = room - cells;
    if (cells > room && room < 3 * (int)strlen(ELLIPSIS))
        return;
    if (cells > room)
        part.n = output_fitting_len(part, (size_t)room - strlen(ELLIPSIS));
    buf_append_str(s->out, gap);
    if (is_highlighted)
        append_highlighted(s, style, part);
    else
        output_styled(s->out, style, part);
    if (cells > room)
        output_styled(s->out, style, SLICE(ELLIPSIS));
}

/* Appends the section in the form that `read` accepts, such as "9110#8.3", and its title. */
static void append_location(struct row_writer *s, const char *gap, uint32_t rfc,
                            const struct hit_section *section)
{
    char name[TEXT_SIZE] = "";

    if (section->number[0] != '\0')
        snprintf(name, sizeof(name), "%u#%s", rfc, section->number);
    append_cell(s, gap, OUTPUT_PLAIN, false, name);
    append_cell(s, name[0] != '\0' ? " " : gap, OUTPUT_PLAIN, true, section->title);
}

static void append_attributes(struct row_writer *s, const struct search_hit *hit)
{
    const bool is_wide = output_columns() >= WIDE_COLUMNS && !hit->is_obsolete;
    char text[TEXT_SIZE];

    snprintf(text, sizeof(text), "%s", hit->is_obsolete ? "OBSOLETE" : "");
    for (size_t i = 0; hit->is_obsolete && i < hit->current_count; i++)
        text_append(text, sizeof(text), "%s%u", i == 0 ? ", see RFC " : ", ", hit->current_rfcs[i]);
    /* Indent by one GAP; the first attribute adds another, which completes MARGIN. */
    buf_append_str(s->out, GAP);
    s->cells_left -= (int)strlen(GAP);
    append_cell(s, GAP, OUTPUT_ERROR, false, hit->is_unchecked ? "unchecked" : "");
    append_cell(s, GAP, OUTPUT_ERROR, false, text);
    append_cell(s, GAP, OUTPUT_DIM, false, hit->standing == RFC_STANDING_UPDATED ? "updated" : "");
    if (hit->status != RFC_STATUS_UNKNOWN)
        append_cell(s, GAP, OUTPUT_DIM, false,
                    is_wide ? rfc_status_text(hit->status) : rfc_status_abbreviation(hit->status));
    snprintf(text, sizeof(text), "%.0u", hit->year);
    append_cell(s, GAP, OUTPUT_DIM, false, text);
    append_location(s, GAP, hit->rfc, &hit->sections[0]);
    end_row(s);
}

/* Wraps the text into at most `rows` rows, of which the first begins with `margin`. */
static void append_wrapped(struct row_writer *s, const char *margin, enum output_style style,
                           struct slice text, size_t rows)
{
    char line[TEXT_SIZE];

    for (text = slice_trim(text); text.n > 0 && rows > 0; rows--, margin = MARGIN) {
        const int room = s->cells_left - (int)strlen(margin);
        const size_t n = rows > 1 && room > 0 ? output_fitting_len(text, (size_t)room) : text.n;

        snprintf(line, sizeof(line), "%.*s", (int)n, text.p);
        append_cell(s, margin, style, true, line);
        end_row(s);
        text = slice_trim((struct slice){text.p + n, text.n - n});
    }
}

static void append_update_notes(struct row_writer *s, const struct hit_section *section)
{
    char text[HIT_UPDATES_SIZE];

    if (hit_updates_describe(section, true, text)) {
        append_cell(s, MARGIN RFC_NOTE_MARK, OUTPUT_ERROR, false, text);
        end_row(s);
    }
    if (hit_updates_describe(section, false, text)) {
        append_cell(s, MARGIN, OUTPUT_DIM, false, text);
        end_row(s);
    }
}

static void append_head(struct row_writer *s, const struct search_hit *hit)
{
    char name[RFC_TITLE_SIZE + 32];

    snprintf(name, sizeof(name), "RFC %u%s%s", hit->rfc, hit->title[0] != '\0' ? GAP : "",
             hit->title);
    append_cell(s, "", OUTPUT_BOLD, false, name);
    end_row(s);
    append_attributes(s, hit);
}

/* Returns a writer like s that writes to `scratch`, to count rows. The caller finalises `scratch`. */
static struct row_writer trial_writer(const struct row_writer *s, struct buf *scratch)
{
    buf_init(scratch, s->out->max);
    return (struct row_writer){scratch, s->query, s->cells_left, 0};
}

/* ---- keywords -------------------------------------------------------------------------------- */

static void append_hit(struct row_writer *s, const struct search_hit *hit, struct hit_layout layout)
{
    const size_t count = layout.has_further_sections ? HIT_SECTIONS_MAX : 1;

    append_head(s, hit);
    for (size_t i = 0; i < DI_MIN(count, hit->section_count) && layout.snippet_rows > 0; i++) {
        const struct hit_section *section = &hit->sections[i];

        if (i == 0) {
            append_wrapped(s, MARGIN, OUTPUT_PLAIN, slice_of(section->snippet),
                           layout.snippet_rows);
        } else {
            append_location(s, "  - ", hit->rfc, section);
            append_cell(s, GAP, OUTPUT_DIM, true, section->snippet);
            end_row(s);
        }
        append_update_notes(s, section);
    }
}

/* Counts the rows of a hit, including the empty row that separates it from the next. */
static size_t count_rows(const struct row_writer *s, const struct search_hit *hit,
                         struct hit_layout layout)
{
    struct buf scratch;
    struct row_writer trial = trial_writer(s, &scratch);

    append_hit(&trial, hit, layout);
    buf_fini(&scratch);
    return trial.row_count + 1;
}

/*
 * Shortens the layout of the next hit until `reserved` of the rows remain for later hits. The best
 * hit always keeps a snippet and its warnings.
 */
static struct hit_layout shorten_to_fit(const struct row_writer *s, const struct search_hit *hit,
                                        struct hit_layout layout, size_t reserved, size_t rows)
{
    const bool is_best = s->row_count == 0;
    const size_t rows_min = is_best ? 1 : 0;
    const size_t spared = is_best ? 1 : 0; /* no empty row precedes the best hit */

    while ((layout.has_further_sections || layout.snippet_rows > rows_min) &&
           s->row_count + count_rows(s, hit, layout) - spared + reserved > rows) {
        if (!layout.has_further_sections)
            layout.snippet_rows--;
        layout.has_further_sections = false;
    }
    return layout;
}

static size_t append_keyword_hits(struct row_writer *s, const struct search_results *r, size_t rows)
{
    const struct hit_layout best = {.snippet_rows = BEST_SNIPPET_ROWS,
                                    .has_further_sections = true};
    const struct hit_layout other = {.snippet_rows = output_rows() >= TALL_ROWS ? 2 : 1,
                                     .has_further_sections = true};
    const size_t named = DI_MIN(r->count, (size_t)NAMED_HITS);

    for (size_t i = 0; i < r->count; i++) {
        struct hit_layout layout = i == 0 ? best : other;

        if (i < named)
            layout = shorten_to_fit(s, &r->hits[i], layout, (named - 1 - i) * BRIEF_ROWS, rows);
        else if (s->row_count + count_rows(s, &r->hits[i], layout) > rows)
            layout = (struct hit_layout){.snippet_rows = 1};
        if (i > 0 && s->row_count + count_rows(s, &r->hits[i], layout) > rows)
            return i;
        if (i > 0)
            end_row(s);
        append_hit(s, &r->hits[i], layout);
    }
    return r->count;
}

/* ---- questions ------------------------------------------------------------------------------- */

/* Which quotes of a hit are shown: a bit mask for each section. A lone snippet counts as quote 0. */
struct answer_layout {
    unsigned shown[HIT_SECTIONS_MAX], tried[HIT_SECTIONS_MAX];
    size_t row_count; /* including the empty row after the hit; 0: the hit is not shown */
};

struct quote_place {
    size_t hit, section, quote;
};

/* Appends these quotes of a section. If `is_marked`, the best gets rows of its own, and a mark. */
static void append_excerpt(struct row_writer *s, const struct hit_section *section, unsigned shown,
                           bool is_marked)
{
    /* A single quote is truncated. Several may overrun, so that try_quote rejects the last. */
    const size_t rows = __builtin_popcount(shown) == 1 ? EXCERPT_ROWS_MAX : 4 * EXCERPT_ROWS_MAX;
    const size_t first_row = s->row_count;
    struct hit_excerpt e;

    hit_join_quotes(section, shown, &e);
    const char *best = e.text + e.best_sentence.offset, *after = best + e.best_sentence.len;
    if (!is_marked || best == after) {
        append_wrapped(s, MARGIN, OUTPUT_PLAIN, slice_of(e.text), rows);
        return;
    }
    append_wrapped(s, MARGIN, OUTPUT_PLAIN, (struct slice){e.text, e.best_sentence.offset},
                   rows / 2);
    append_wrapped(s, BEST_MARGIN, OUTPUT_BOLD, (struct slice){best, e.best_sentence.len},
                   rows - (s->row_count - first_row));
    append_wrapped(s, MARGIN, OUTPUT_PLAIN, slice_of(after), rows - (s->row_count - first_row));
}

/* Appends a hit. Returns the most rows that it quotes from one section. */
static size_t append_answer(struct row_writer *s, const struct search_hit *hit,
                            const struct answer_layout *layout)
{
    size_t longest = 0;

    append_head(s, hit);
    for (size_t i = 0; i < hit->section_count; i++) {
        if (layout->shown[i] == 0)
            continue;
        if (i > 0) {
            append_location(s, "  - ", hit->rfc, &hit->sections[i]);
            end_row(s);
        }
        const size_t first_row = s->row_count;
        append_excerpt(s, &hit->sections[i], layout->shown[i], i == 0);
        longest = DI_MAX(longest, s->row_count - first_row);
        append_update_notes(s, &hit->sections[i]);
    }
    return longest;
}

/* Adds a quote to the layout, unless the hit would then need more than `rows`. */
static void try_quote(const struct row_writer *s, const struct search_hit *hit,
                      struct quote_place at, size_t rows, struct answer_layout *layout)
{
    struct buf scratch;
    struct row_writer trial = trial_writer(s, &scratch);

    layout->tried[at.section] |= 1U << at.quote;
    struct answer_layout larger = *layout;
    larger.shown[at.section] |= 1U << at.quote;
    const size_t longest = append_answer(&trial, hit, &larger);
    larger.row_count = trial.row_count + 1;
    if (longest <= EXCERPT_ROWS_MAX && larger.row_count <= rows)
        *layout = larger;
    buf_fini(&scratch);
}

/*
 * Returns the logarithm of a quote's odds per row, or -INFINITY if the quote cannot be added next.
 * Every section begins with its best quote, and every hit with its best section.
 */
static double rate_quote(const struct search_hit *hit, const struct answer_layout *layout,
                         struct quote_place at, size_t columns)
{
    const struct hit_section *section = &hit->sections[at.section];
    const struct hit_quote *quote = &section->quotes[at.quote];
    const bool is_snippet = section->quote_count == 0;
    double rows = (double)strlen(is_snippet ? section->snippet : quote->text) / (double)columns;

    if ((layout->tried[at.section] >> at.quote & 1) != 0 ||
        (layout->row_count == 0 && at.section > 0) ||
        (layout->shown[at.section] == 0 && at.quote != hit_best_quote(section)))
        return -INFINITY;
    if (layout->shown[at.section] == 0)
        rows += HEADING_COST * (at.section == 0 ? BRIEF_ROWS : 1);
    return hit->quote_bonus + (is_snippet ? section->score : quote->score) -
           log(rows + QUOTE_COST_ROWS);
}

/* Finds the quote with the best rate. The first hit is always shown; any other may be left out. */
static bool find_next_quote(const struct search_hit *hits, const struct answer_layout *layouts,
                            size_t count, struct quote_place *out)
{
    const size_t columns = output_columns();
    double best = -INFINITY;

    for (size_t h = 0; h < count && (h == 0 || layouts[0].row_count > 0); h++)
        for (size_t i = 0; i == 0 || i < hits[h].section_count; i++)
            for (size_t k = 0; k == 0 || k < hits[h].sections[i].quote_count; k++) {
                const struct quote_place at = {h, i, k};
                const double rate = rate_quote(&hits[h], &layouts[h], at, columns);

                if (rate > best) {
                    best = rate;
                    *out = at;
                }
            }
    return best > -INFINITY;
}

/*
 * Fills the rows with the best quotes of at most ANSWER_HITS_MAX hits. The first quote is shown even
 * if it does not fit. Returns the number of hits shown.
 */
static size_t append_answers(struct row_writer *s, const struct search_hit *hits, size_t count,
                             size_t rows)
{
    struct answer_layout layouts[ANSWER_HITS_MAX] = {0};
    size_t taken = 0, shown = 0;

    for (struct quote_place at = {0}; find_next_quote(hits, layouts, count, &at);) {
        struct answer_layout *layout = &layouts[at.hit];
        const size_t others = taken - layout->row_count;
        /* No empty row follows the last hit. */
        const size_t room = others <= rows ? rows + 1 - others : 0;

        try_quote(s, &hits[at.hit], at, taken == 0 ? SIZE_MAX : room, layout);
        taken = others + layout->row_count;
    }
    for (size_t i = 0; i < count; i++) {
        if (layouts[i].row_count == 0)
            continue;
        if (s->row_count > 0)
            end_row(s);
        (void)append_answer(s, &hits[i], &layouts[i]);
        shown++;
    }
    return shown;
}

size_t hit_lines_format(struct buf *out, const struct search_results *r, size_t rows)
{
    struct row_writer s = {.out = out, .query = &r->query, .cells_left = (int)output_columns()};

    if (!r->query.is_question)
        return append_keyword_hits(&s, r, rows);
    if (rows < SIZE_MAX)
        return append_answers(&s, r->hits, DI_MIN(r->count, (size_t)ANSWER_HITS_MAX), rows);
    for (size_t i = 0; i < r->count; i++)
        (void)append_answers(&s, &r->hits[i], 1, SIZE_MAX - 1);
    return r->count;
}
