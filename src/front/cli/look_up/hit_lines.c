/*
 * Lays out the hits for a terminal. A hit has a row for the RFC, one for its best section, some for
 * a snippet, and one for each further section. A question gets fewer sections, with whole
 * sentences. No line is wider than the terminal, so lines and rows are the same. Main thread.
 */
#include "hit_lines.h"

#include "p2pdi/front/console/output.h"
#include "p2pdi/front/setup/lookup_session.h"
#include "p2pdi/ui/widget/cells.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#define MARGIN "    "
#define GAP "  "
#define DOTS "..."
#define TEXT_SIZE 1024
#define WIDE 72             /* a terminal with this many columns gets the status in full */
#define TALL 36             /* a terminal with this many rows gets two lines of each snippet */
#define BEST_SNIPPET_ROWS 5 /* the most lines for the snippet of the best hit */
#define ANSWER_HITS 3       /* for a question, this many top hits may get whole sentences */

struct sheet {
    struct buf *out;
    const struct search_query *query;
    int room; /* cells that are left in this row */
    size_t rows;
};

enum quote { QUOTE_NONE, QUOTE_SENTENCE, QUOTE_SNIPPET };

/* How much of a hit is shown. */
struct form {
    size_t snippet_rows;
    bool has_further;                    /* also list the sections after the best one */
    enum quote quotes[HIT_SECTIONS_MAX]; /* how much of each section is quoted in full */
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

/* Appends `gap` and as much of the text as fits. After a truncated text, the row takes nothing more. */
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

/* Appends the section in the form that `read` accepts, such as "9110#8.3", and its title. */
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
    buf_append_str(s->out, GAP); /* this gap and that before the first fact make up the margin */
    s->room -= (int)strlen(GAP);
    put(s, GAP, OUTPUT_BAD, false, hit->is_unchecked ? "unchecked" : "");
    put(s, GAP, OUTPUT_BAD, false, text);
    put(s, GAP, OUTPUT_DIM, false, hit->standing == RFC_STANDING_UPDATED ? "updated" : "");
    if (hit->status != RFC_STATUS_UNKNOWN)
        put(s, GAP, OUTPUT_DIM, false,
            is_wide ? rfc_status_text(hit->status) : rfc_status_brief(hit->status));
    snprintf(text, sizeof(text), "%.0u", hit->year);
    put(s, GAP, OUTPUT_DIM, false, text);
    put_place(s, GAP, hit->rfc, &hit->sections[0]);
    end_row(s);
}

static void put_snippet(struct sheet *s, const char *text, size_t rows)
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

    if (hit_updates_describe(at, true, text)) {
        put(s, MARGIN RFC_NOTE_MARK, OUTPUT_BAD, false, text);
        end_row(s);
    }
    if (hit_updates_describe(at, false, text)) {
        put(s, MARGIN, OUTPUT_DIM, false, text);
        end_row(s);
    }
}

static void put_hit(struct sheet *s, const struct search_hit *hit, struct form form)
{
    char name[RFC_TITLE_SIZE + 32];

    snprintf(name, sizeof(name), "RFC %u%s%s", hit->rfc, hit->title[0] != '\0' ? GAP : "",
             hit->title);
    put(s, "", OUTPUT_BOLD, false, name);
    end_row(s);
    put_facts(s, hit);
    for (size_t i = 0; i < hit->section_count; i++) {
        const struct hit_section *at = &hit->sections[i];
        const bool is_cut = form.quotes[i] == QUOTE_NONE;
        const struct slice best = {at->text + at->best.from, at->best.len};
        char sentence[HIT_TEXT_SIZE];

        if (i > 0 && is_cut && !form.has_further)
            continue;
        if (i > 0) {
            put_place(s, "  - ", hit->rfc, at);
            put(s, GAP, OUTPUT_DIM, true, is_cut ? best.p : "");
            end_row(s);
        }
        if (form.quotes[i] == QUOTE_SENTENCE && text_clean(sentence, sizeof(sentence), best) > 0)
            put_snippet(s, sentence, HIT_TEXT_SIZE);
        else if (!is_cut)
            put_snippet(s, at->text, HIT_TEXT_SIZE);
        else if (i == 0)
            put_snippet(s, best.p, form.snippet_rows);
        put_updates(s, at);
    }
}

/* Counts the rows of a hit, and the empty one that parts it from the next. */
static size_t count_rows(struct sheet s, const struct search_hit *hit, struct form form)
{
    struct buf lines;

    buf_init(&lines, s.out->max);
    s = (struct sheet){&lines, s.query, s.room, 1};
    put_hit(&s, hit, form);
    buf_fini(&lines);
    return s.rows;
}

/* The sections that plan_quotes has tried to fit, and the one to try next. */
struct quote_cursor {
    bool is_tried[ANSWER_HITS][HIT_SECTIONS_MAX];
    size_t hit, section;
};

/*
 * Moves the cursor to the untried section with the best score. It chooses among all sections of the
 * quoted hits, and the first section of the hit after them. Returns false if none is left.
 */
static bool choose_next(struct quote_cursor *c, const struct search_results *r,
                        const struct form forms[ANSWER_HITS])
{
    double best = -INFINITY;

    for (size_t h = 0; h < ANSWER_HITS && h < r->count; h++) {
        const struct search_hit *hit = &r->hits[h];
        const bool is_quoted = forms[h].quotes[0] != QUOTE_NONE;
        const size_t candidates = is_quoted ? hit->section_count : 1;

        for (size_t i = 0; i < candidates; i++) {
            const double score = hit->fame + hit->sections[i].score;

            if (!c->is_tried[h][i] && score > best) {
                best = score;
                c->hit = h;
                c->section = i;
            }
        }
        if (!is_quoted)
            break;
    }
    return !c->is_tried[c->hit][c->section];
}

/*
 * Gives `quote` to as many sections as fit into `rows`, best score first. A hit is quoted only if
 * the hits before it are, and a further section only if the hit's first section is.
 */
static void plan_quotes(const struct sheet *s, const struct search_results *r, size_t rows,
                        enum quote quote, struct form forms[ANSWER_HITS])
{
    struct quote_cursor c = {0};

    do {
        const struct form before = forms[c.hit];
        size_t taken = 0;

        c.is_tried[c.hit][c.section] = true;
        forms[c.hit].quotes[c.section] = quote;
        for (size_t h = 0; h < ANSWER_HITS && forms[h].quotes[0] != QUOTE_NONE; h++)
            taken += count_rows(*s, &r->hits[h], forms[h]);
        if (taken - 1 > rows) /* no empty row follows the last hit */
            forms[c.hit] = before;
    } while (choose_next(&c, r, forms));
}

size_t hit_lines_format(struct buf *out, const struct search_results *r, size_t rows)
{
    const struct form best = {.snippet_rows = BEST_SNIPPET_ROWS, .has_further = true};
    const struct form other = {.snippet_rows = output_rows() >= TALL ? 2 : 1, .has_further = true};
    struct form planned[ANSWER_HITS] = {0};
    struct sheet s = {.out = out, .query = &r->query, .room = (int)output_columns()};

    if (r->query.is_question && r->count > 0) {
        plan_quotes(&s, r, rows, QUOTE_SENTENCE, planned);
        plan_quotes(&s, r, rows, QUOTE_SNIPPET, planned);
    }
    for (size_t i = 0; i < r->count; i++) {
        struct form form = i == 0 ? best : other;

        if (i < ANSWER_HITS && planned[i].quotes[0] != QUOTE_NONE)
            form = planned[i];
        else if (s.rows + count_rows(s, &r->hits[i], form) - (i == 0 ? 1 : 0) > rows)
            form = (struct form){.snippet_rows = 1};
        if (i > 0 && s.rows + count_rows(s, &r->hits[i], form) > rows)
            return i;
        if (i > 0)
            end_row(&s);
        put_hit(&s, &r->hits[i], form);
    }
    return r->count;
}
