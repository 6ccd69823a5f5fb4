/*
 * Lays out the hits for a terminal. A hit has a row for the RFC, one for its best section, a few
 * for a snippet, and one for each further section. For keywords, hits are shortened until five fit.
 * If the query is a question, fewer sections are shown, but with complete sentences. No line is
 * wider than the terminal, so each line is one row. Main thread.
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
#define GAP "  "
#define ELLIPSIS "..."
#define TEXT_SIZE 1024
#define WIDE_COLUMNS 72     /* minimum columns to show the full status */
#define TALL_ROWS 36        /* minimum rows to show two lines per snippet */
#define BEST_SNIPPET_ROWS 5 /* maximum rows for the snippet of the best hit */
#define NAMED_HITS 5        /* for keywords, how many hits should fit on the screen */
#define BRIEF_ROWS 3        /* rows of a hit without a snippet, including the empty row */
#define ANSWER_HITS 3       /* for a question, how many top hits may show full sentences */

struct row_writer {
    struct buf *out;
    const struct search_query *query;
    int cells_left; /* free columns in the current row */
    size_t row_count;
};

enum quote_extent { QUOTE_NONE, QUOTE_SENTENCE, QUOTE_SNIPPET };

/* How much of a hit is shown. */
struct hit_layout {
    size_t snippet_rows;       /* if 0, a hit that is not quoted has only its first two rows */
    bool has_further_sections; /* also list the sections after the best one */
    enum quote_extent
        quote_extents[HIT_SECTIONS_MAX]; /* how much of each section is quoted in full */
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
    int n = snprintf(text, sizeof(text), "%s", hit->is_obsolete ? "OBSOLETE" : "");

    for (size_t i = 0; hit->is_obsolete && i < hit->current_count; i++)
        n += snprintf(text + n, sizeof(text) - (size_t)n, "%s%u", i == 0 ? ", see RFC " : ", ",
                      hit->current_rfcs[i]);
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

static void append_snippet(struct row_writer *s, const char *text, size_t rows)
{
    char line[TEXT_SIZE];

    for (; *text != '\0' && rows > 0; rows--) {
        const int room = s->cells_left - (int)strlen(MARGIN);
        const size_t n =
            rows > 1 && room > 0 ? output_fitting_len(slice_of(text), (size_t)room) : strlen(text);

        snprintf(line, sizeof(line), "%.*s", (int)n, text);
        append_cell(s, MARGIN, OUTPUT_PLAIN, true, line);
        end_row(s);
        text += n + strspn(text + n, " ");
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

static void append_hit(struct row_writer *s, const struct search_hit *hit, struct hit_layout layout)
{
    char name[RFC_TITLE_SIZE + 32];

    snprintf(name, sizeof(name), "RFC %u%s%s", hit->rfc, hit->title[0] != '\0' ? GAP : "",
             hit->title);
    append_cell(s, "", OUTPUT_BOLD, false, name);
    end_row(s);
    append_attributes(s, hit);
    if (layout.snippet_rows == 0 && layout.quote_extents[0] == QUOTE_NONE)
        return;
    for (size_t i = 0; i < hit->section_count; i++) {
        const struct hit_section *section = &hit->sections[i];
        const bool is_truncated = layout.quote_extents[i] == QUOTE_NONE;
        const struct slice best = {section->snippet + section->best_sentence.offset,
                                   section->best_sentence.len};
        char sentence[HIT_TEXT_SIZE];

        if (i > 0 && is_truncated && !layout.has_further_sections)
            continue;
        if (i > 0) {
            append_location(s, "  - ", hit->rfc, section);
            append_cell(s, GAP, OUTPUT_DIM, true, is_truncated ? best.p : "");
            end_row(s);
        }
        if (layout.quote_extents[i] == QUOTE_SENTENCE &&
            text_sanitise(sentence, sizeof(sentence), best) > 0)
            append_snippet(s, sentence, HIT_TEXT_SIZE);
        else if (!is_truncated)
            append_snippet(s, section->snippet, HIT_TEXT_SIZE);
        else if (i == 0)
            append_snippet(s, best.p, layout.snippet_rows);
        append_update_notes(s, section);
    }
}

/* Counts the rows of a hit, including the empty row that separates it from the next. */
static size_t count_rows(struct row_writer s, const struct search_hit *hit,
                         struct hit_layout layout)
{
    struct buf lines;

    buf_init(&lines, s.out->max);
    s = (struct row_writer){&lines, s.query, s.cells_left, 1};
    append_hit(&s, hit, layout);
    buf_fini(&lines);
    return s.row_count;
}

/* The sections that plan_quotes has tried to fit, and the one to try next. */
struct quote_cursor {
    bool is_tried[ANSWER_HITS][HIT_SECTIONS_MAX];
    size_t hit_index, section_index;
};

/*
 * Moves the cursor to the untried section with the best score. The candidates are all sections of
 * the hits already quoted, and the first section of the next hit. Returns false if none is left.
 */
static bool choose_next_section(struct quote_cursor *c, const struct search_results *r,
                                const struct hit_layout layouts[ANSWER_HITS])
{
    double best = -INFINITY;

    for (size_t h = 0; h < ANSWER_HITS && h < r->count; h++) {
        const struct search_hit *hit = &r->hits[h];
        const bool is_quoted = layouts[h].quote_extents[0] != QUOTE_NONE;
        const size_t candidates = is_quoted ? hit->section_count : 1;

        for (size_t i = 0; i < candidates; i++) {
            const double score = hit->extra_score + hit->sections[i].score;

            if (!c->is_tried[h][i] && score > best) {
                best = score;
                c->hit_index = h;
                c->section_index = i;
            }
        }
        if (!is_quoted)
            break;
    }
    return !c->is_tried[c->hit_index][c->section_index];
}

/*
 * Assigns `quote` to as many sections as fit in `rows`, best score first. A hit is quoted only if
 * all earlier hits are, and a further section only if the hit's first section is.
 */
static void plan_quotes(const struct row_writer *s, const struct search_results *r, size_t rows,
                        enum quote_extent quote, struct hit_layout layouts[ANSWER_HITS])
{
    struct quote_cursor c = {0};

    do {
        const struct hit_layout before = layouts[c.hit_index];
        size_t taken = 0;

        c.is_tried[c.hit_index][c.section_index] = true;
        layouts[c.hit_index].quote_extents[c.section_index] = quote;
        for (size_t h = 0; h < ANSWER_HITS && layouts[h].quote_extents[0] != QUOTE_NONE; h++)
            taken += count_rows(*s, &r->hits[h], layouts[h]);
        if (taken - 1 > rows) /* no empty row follows the last hit */
            layouts[c.hit_index] = before;
    } while (choose_next_section(&c, r, layouts));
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
           s->row_count + count_rows(*s, hit, layout) - spared + reserved > rows) {
        if (!layout.has_further_sections)
            layout.snippet_rows--;
        layout.has_further_sections = false;
    }
    return layout;
}

size_t hit_lines_format(struct buf *out, const struct search_results *r, size_t rows)
{
    const struct hit_layout best = {.snippet_rows = BEST_SNIPPET_ROWS,
                                    .has_further_sections = true};
    const struct hit_layout other = {.snippet_rows = output_rows() >= TALL_ROWS ? 2 : 1,
                                     .has_further_sections = true};
    struct hit_layout planned[ANSWER_HITS] = {0};
    struct row_writer s = {.out = out, .query = &r->query, .cells_left = (int)output_columns()};
    const size_t named = r->query.is_question ? 0 : DI_MIN(r->count, (size_t)NAMED_HITS);

    if (r->query.is_question && r->count > 0) {
        plan_quotes(&s, r, rows, QUOTE_SENTENCE, planned);
        plan_quotes(&s, r, rows, QUOTE_SNIPPET, planned);
    }
    for (size_t i = 0; i < r->count; i++) {
        struct hit_layout layout = i == 0 ? best : other;

        if (i < ANSWER_HITS && planned[i].quote_extents[0] != QUOTE_NONE)
            layout = planned[i];
        else if (i < named)
            layout = shorten_to_fit(&s, &r->hits[i], layout, (named - 1 - i) * BRIEF_ROWS, rows);
        else if (s.row_count + count_rows(s, &r->hits[i], layout) - (i == 0 ? 1 : 0) > rows)
            layout = (struct hit_layout){.snippet_rows = 1};
        if (i > 0 && s.row_count + count_rows(s, &r->hits[i], layout) > rows)
            return i;
        if (i > 0)
            end_row(&s);
        append_hit(&s, &r->hits[i], layout);
    }
    return r->count;
}
