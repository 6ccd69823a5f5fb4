/*
 * Finds the sections of a text. Pure.
 *
 * Old RFCs indent or centre their headings, and list items look just like them. However, heading
 * numbers increase in small steps throughout the text, and headings of the same depth have the same
 * indentation. The headings are therefore the highest-scoring chain of numbered lines: each line
 * adds its score (heading.c), and each irregular step incurs a penalty.
 */
#include "heading.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"

#include <stdlib.h>
#include <string.h>

/*
 * How many earlier numbered lines are tried as a heading's predecessor, besides the best chain so
 * far.
 */
#define PREDECESSORS_MAX 200
#define SCORE_MIN (-6)
#define NO_INDEX SIZE_MAX

#define IMPOSSIBLE_COST 1000

struct heading_candidate {
    struct heading heading;
    int chain_score;   /* total score of the best chain of headings that ends here */
    size_t prev_index; /* index of the previous heading in the best chain, or NO_INDEX */
    /*
     * For each depth: an earlier heading whose indentation and numbering style should be matched.
     */
    const struct heading *style_models[HEADING_LEVELS];
    bool is_chosen;
};

struct section_scanner {
    struct rfc_text *text;
    struct heading_candidate *candidates;
    size_t count, cap;
    const char **chosen_numbers; /* the section numbers of the chosen headings, sorted */
    size_t chosen_count;
    size_t section_cap, numbered_cap;
    /* The body text is indented, so lines at the left margin are mostly headings. */
    bool is_body_indented;
    bool is_in_appendix, is_in_renumbered_appendix;
};

/* ---- the chain ------------------------------------------------------------------------------- */

/*
 * Returns the penalty for numbers skipped between headings a and b. For example, it is 0 if 4.2 is
 * followed by 4.2.1, 4.3, 5 or A.
 */
static int numbering_gap_cost(const struct heading *a, const struct heading *b)
{
    int same = 0, skipped;

    while (same < a->level_count && same < b->level_count && a->level[same] == b->level[same])
        same++;
    if (same == b->level_count || (same < a->level_count && b->level[same] < a->level[same]))
        return IMPOSSIBLE_COST;
    skipped = b->level[same] - (same < a->level_count ? a->level[same] : 0) - 1;
    if (same == 0 && a->level[0] < HEADING_APPENDIX && b->level[0] >= HEADING_APPENDIX)
        skipped = b->level[0] - HEADING_APPENDIX - 1;
    skipped = DI_MAX(skipped, 0);
    for (int i = same + 1; i < b->level_count; i++)
        skipped += b->level[i];
    if (skipped < 4)
        return skipped == 0 ? 0 : 3 + skipped;
    return skipped < 12 ? 8 : 14;
}

/*
 * Returns the penalty if h is indented or numbered differently from `model`, an earlier heading or
 * NULL.
 */
static int style_cost(const struct heading *model, const struct heading *h)
{
    if (model == NULL)
        return 0;
    if (h->has_keyword && h->level[0] >= HEADING_APPENDIX)
        return h->indent > 0 && !h->is_centred && model->indent == 0 ? 6 : 0;

    const bool is_chapter = h->level_count == 1 && h->level[0] < HEADING_APPENDIX;
    const int cost = is_chapter && h->is_roman != model->is_roman ? 8 : 0;

    if (model->indent == h->indent || (model->is_centred && h->is_centred))
        return cost;
    if (abs(model->indent - h->indent) <= 2)
        return cost + 2;
    if (h->level_count > 1)
        return model->indent == 0 ? 8 : 4;
    return cost + (h->indent == 0 ? 5 : 12);
}

static void try_predecessor(struct section_scanner *f, struct heading_candidate *c, size_t before)
{
    const struct heading_candidate *a = &f->candidates[before];

    if (a->chain_score + c->heading.score <= c->chain_score ||
        a->heading.line + a->heading.line_count > c->heading.line)
        return;

    int sum = a->chain_score + c->heading.score - numbering_gap_cost(&a->heading, &c->heading) -
              style_cost(a->style_models[c->heading.level_count - 1], &c->heading);

    if (sum > c->chain_score) {
        c->chain_score = sum;
        c->prev_index = before;
    }
}

/*
 * If the body text is indented, a high-scoring heading at the left margin is accepted even if its
 * number is out of sequence.
 */
static bool is_certain_heading(const struct section_scanner *f, const struct heading *h)
{
    return f->is_body_indented && h->indent == 0 && h->score >= HEADING_GOOD_SCORE;
}

static void choose_heading_chain(struct section_scanner *f)
{
    static const struct heading start = {.level_count = 1};
    size_t best = NO_INDEX;

    for (size_t i = 0; i < f->count; i++) {
        struct heading_candidate *c = &f->candidates[i];
        bool is_zero = c->heading.level_count == 1 && c->heading.level[0] == 0;

        if (is_certain_heading(f, &c->heading))
            c->heading.score += HEADING_GOOD_SCORE;
        c->chain_score = c->heading.score - (is_zero ? 4 : numbering_gap_cost(&start, &c->heading));
        c->prev_index = NO_INDEX;
        if (best != NO_INDEX)
            try_predecessor(f, c, best);
        for (size_t k = i; k-- > 0 && i - k <= PREDECESSORS_MAX;)
            try_predecessor(f, c, k);
        if (c->prev_index != NO_INDEX)
            memcpy((void *)c->style_models, (const void *)f->candidates[c->prev_index].style_models,
                   sizeof(c->style_models));
        /* An indented list item that was mistaken for a chapter must not set the chapters' style. */
        if (c->heading.level_count > 1 || c->style_models[0] == NULL ||
            c->heading.indent < c->style_models[0]->indent)
            c->style_models[c->heading.level_count - 1] = &c->heading;
        if (c->chain_score >
            (best == NO_INDEX ? HEADING_GOOD_SCORE / 2 + 1 : f->candidates[best].chain_score))
            best = i;
    }
    for (; best != NO_INDEX; best = f->candidates[best].prev_index)
        f->candidates[best].is_chosen = true;
}

/*
 * Lowers the score of candidates that have neither text nor a subsection below them, such as rows
 * of the table of contents and short list items.
 */
static void penalise_empty_candidates(struct section_scanner *f)
{
    for (size_t i = 0, k = 0; i < f->count; i++) {
        struct heading *h = &f->candidates[i].heading;
        size_t next = h->line + h->line_count;

        while (next < f->text->count && f->text->lines[next].len == 0)
            next++;
        for (k = i + 1; k < f->count && f->candidates[k].heading.line < next;)
            k++;
        if (k == f->count || f->candidates[k].heading.line != next)
            continue;

        const struct heading *b = &f->candidates[k].heading;

        if (b->level_count <= h->level_count &&
            (numbering_gap_cost(h, b) == 0 || b->level[0] == 1) &&
            f->text->lines[next].indent <= f->text->lines[h->line].indent)
            h->score -= 8;
    }
}

/*
 * Adds the line as a candidate if it has a section number. A number that could be either a Roman
 * numeral or a letter is added once for each reading.
 */
static enum di_err add_candidates(struct section_scanner *f, size_t line, bool is_unnumbered)
{
    char first = *line_after_indent(&f->text->lines[line]);
    int readings = is_upper(first) ? 2 : 1;
    struct heading h;

    if (!is_upper(first) && !text_is_digit(first))
        return DI_OK;
    for (int roman = 0; roman < readings; roman++) {
        if (!heading_parse_numbered(f->text, line, roman, &h) || h.score < SCORE_MIN)
            continue;
        if (is_unnumbered && h.level_count == 1 && h.indent > 0 && !h.has_keyword)
            h.score -= 5; /* the chapters have no numbers, so this is probably a list item */

        enum di_err err = ARRAY_ROOM_UP_TO(HEADINGS_MAX, f->candidates, f->count, f->cap);

        if (err != DI_OK)
            return err;
        f->candidates[f->count++] = (struct heading_candidate){.heading = h};
    }
    return DI_OK;
}

static enum di_err find_candidates(struct section_scanner *f)
{
    size_t at_margin = 0, filled = 0;
    bool is_unnumbered = false;
    enum di_err err = DI_OK;

    for (size_t i = 0; i < f->text->count && err == DI_OK; i++) {
        const struct rfc_line *l = &f->text->lines[i];
        char first = *line_after_indent(l);

        if (l->len > 0)
            filled++;
        if (l->len > 0 && l->indent == 0 && is_lower(first))
            at_margin++;
        is_unnumbered |= l->indent == 0 && first == 'I' && strcasecmp(l->text, "Introduction") == 0;
        err =
            rfc_text_is_cancelled(f->text, i) ? DI_CANCELLED : add_candidates(f, i, is_unnumbered);
    }
    f->is_body_indented = at_margin * 20 < filled;
    return err;
}

/* ---- numbers --------------------------------------------------------------------------------- */

size_t rfc_section_number_length(const char *number)
{
    size_t n = strlen(number);

    return n > 2 && number[n - 2] == '.' && number[n - 1] == '0' ? n - 2 : n;
}

/* Orders shorter numbers first, ignoring case. */
static int compare_numbers(const char *a, const char *b)
{
    size_t n = rfc_section_number_length(a), other = rfc_section_number_length(b);

    if (n != other)
        return n < other ? -1 : 1;
    return strncasecmp(a, b, n);
}

/* Returns the index of `number` in sections_by_number, or where it would be inserted. */
static size_t number_lower_bound(const struct rfc_text *t, const char *number)
{
    size_t low = 0, high = t->numbered_count;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if (compare_numbers(t->sections[t->sections_by_number[middle]].number, number) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

const struct rfc_section *rfc_text_find_section(const struct rfc_text *t, const char *number)
{
    size_t at = number_lower_bound(t, number);

    if (at == t->numbered_count)
        return NULL;

    const struct rfc_section *s = &t->sections[t->sections_by_number[at]];

    return compare_numbers(s->number, number) == 0 ? s : NULL;
}

/* Inserts the last section into sections_by_number. */
static enum di_err index_section_number(struct section_scanner *f)
{
    struct rfc_text *t = f->text;
    size_t at = number_lower_bound(t, t->sections[t->section_count - 1].number);
    enum di_err err =
        ARRAY_ROOM_UP_TO(HEADINGS_MAX, t->sections_by_number, t->numbered_count, f->numbered_cap);

    if (err != DI_OK)
        return err;
    memmove(&t->sections_by_number[at + 1], &t->sections_by_number[at],
            (t->numbered_count++ - at) * sizeof(*t->sections_by_number));
    t->sections_by_number[at] = (uint16_t)(t->section_count - 1);
    return DI_OK;
}

static int compare_strings(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static enum di_err sort_chosen_numbers(struct section_scanner *f)
{
    f->chosen_numbers = (const char **)calloc(f->count + 1, sizeof(*f->chosen_numbers));
    if (f->chosen_numbers == NULL)
        return DI_NOMEM;
    for (size_t i = 0; i < f->count; i++)
        if (f->candidates[i].is_chosen)
            f->chosen_numbers[f->chosen_count++] = f->candidates[i].heading.number;
    qsort((void *)f->chosen_numbers, f->chosen_count, sizeof(*f->chosen_numbers), compare_strings);
    return DI_OK;
}

/*
 * Does another section have this number? After line `first`, the numbers of all chosen headings
 * count as taken.
 */
static bool is_number_taken(const struct section_scanner *f, const struct heading_candidate *c,
                            size_t first)
{
    const char *number = c->heading.number;

    if (!c->is_chosen && c->heading.line > first &&
        bsearch((const void *)&number, (const void *)f->chosen_numbers, f->chosen_count,
                sizeof(number), compare_strings) != NULL)
        return true;
    return rfc_text_find_section(f->text, number) != NULL;
}

/* ---- sections -------------------------------------------------------------------------------- */

static enum di_err add_section(struct section_scanner *f, const struct heading *h, bool has_number,
                               int depth)
{
    struct rfc_text *t = f->text;
    enum di_err err = ARRAY_ROOM_UP_TO(HEADINGS_MAX, t->sections, t->section_count, f->section_cap);

    if (err != DI_OK)
        return err;

    struct rfc_section *s = &t->sections[t->section_count++];
    struct rfc_line *l = &t->lines[h->line], whole = *l;

    *s = (struct rfc_section){.depth = depth,
                              .line = h->line,
                              .heading_lines = h->line_count,
                              .body_offset = (uint16_t)h->body_offset};
    /* Temporarily narrow the line to the title, for join_lines. */
    if (h->body_offset > 0)
        l->len = (uint16_t)h->title_end;
    if (has_number) {
        memcpy(s->number, h->number, sizeof(s->number));
        s->is_appendix = h->level[0] >= HEADING_APPENDIX;
        l->indent = (uint16_t)h->title_offset;
    }
    join_lines(t, h->line, h->line + h->line_count, s->title, sizeof(s->title));
    *l = whole;
    return has_number ? index_section_number(f) : DI_OK;
}

/*
 * Adds a numbered section. If an appendix restarts numbering at 1, its subsections are left
 * unnumbered.
 */
static enum di_err add_numbered_section(struct section_scanner *f,
                                        const struct heading_candidate *c, size_t first)
{
    const struct heading *h = &c->heading;
    bool is_appendix = h->level[0] >= HEADING_APPENDIX, taken = is_number_taken(f, c, first);
    int depth = h->level_count - 1;

    f->is_in_renumbered_appendix =
        !is_appendix &&
        (f->is_in_renumbered_appendix || (f->is_in_appendix && taken && h->level[0] == 1));
    f->is_in_appendix = is_appendix || f->is_in_renumbered_appendix;
    if (f->is_in_renumbered_appendix && h->level_count < HEADING_LEVELS)
        depth++;
    return add_section(f, h, !taken && !f->is_in_renumbered_appendix, depth);
}

/*
 * Adds an unnumbered heading. Between numbered headings it needs a common title, such as
 * "References". Elsewhere it may instead be underlined, or start at the margin of an indented text.
 */
static enum di_err add_unnumbered_section(struct section_scanner *f, size_t line, bool is_between)
{
    static const struct rfc_section none = {0};
    const struct rfc_text *t = f->text;
    const struct rfc_section *last =
        t->section_count > 0 ? &t->sections[t->section_count - 1] : &none;
    struct heading h;
    bool is_common, is_accepted;

    if (!heading_parse_unnumbered(t, line, &h, &is_common))
        return DI_OK;
    if (is_common)
        is_accepted =
            (t->section_count == 0 || h.indent <= t->lines[last->line].indent || h.is_centred) &&
            (h.indent == 0 || !is_between || last->depth == 0);
    else
        is_accepted =
            !is_between &&
            (h.score > 0 || (h.indent == 0 && f->is_body_indented && last->number[0] == '\0'));
    if (!is_accepted)
        return DI_OK;

    const bool is_subsection =
        is_references_title(line_after_indent(&t->lines[line])) && is_references_title(last->title);

    return add_section(f, &h, false, is_subsection ? 1 : 0);
}

static enum di_err build_sections(struct section_scanner *f)
{
    size_t next = 0, first = NO_INDEX, last = 0;
    enum di_err err = sort_chosen_numbers(f);

    for (size_t i = 0; i < f->count; i++) {
        if (!f->candidates[i].is_chosen)
            continue;
        last = f->candidates[i].heading.line;
        if (first == NO_INDEX)
            first = last;
    }
    for (size_t line = 0, step = 0; line < f->text->count && err == DI_OK; step++) {
        struct heading_candidate *c = NULL;

        if (rfc_text_is_cancelled(f->text, step))
            return DI_CANCELLED;
        for (; next < f->count && f->candidates[next].heading.line <= line; next++) {
            const struct heading *h = &f->candidates[next].heading;
            /* The document's title may look like a numbered heading: "X.509 Names". */
            bool is_title = f->text->section_count == 0 && first != NO_INDEX;

            if (h->line == line && (f->candidates[next].is_chosen ||
                                    (c == NULL && !is_title && is_certain_heading(f, h))))
                c = &f->candidates[next];
        }
        if (c == NULL) {
            err = add_unnumbered_section(f, line, line > first && line < last);
            line++;
            continue;
        }

        err = add_numbered_section(f, c, first);
        line += c->heading.line_count;
    }
    return err;
}

static void find_section_ends(struct rfc_text *t)
{
    size_t end[HEADING_LEVELS];

    for (int depth = 0; depth < HEADING_LEVELS; depth++)
        end[depth] = t->count;
    for (size_t i = t->section_count; i-- > 0;) {
        struct rfc_section *s = &t->sections[i];

        s->end = end[s->depth];
        for (int depth = s->depth; depth < HEADING_LEVELS; depth++)
            end[depth] = s->line;
    }
}

enum di_err sections_find(struct rfc_text *t)
{
    struct section_scanner f = {.text = t};
    enum di_err err = find_candidates(&f);

    if (err == DI_OK || err == DI_LIMIT) {
        penalise_empty_candidates(&f);
        choose_heading_chain(&f);

        enum di_err made = build_sections(&f);

        if (made != DI_OK)
            err = made;
        find_section_ends(t);
    }
    free((void *)f.chosen_numbers);
    free(f.candidates);
    return err;
}

const struct rfc_section *rfc_text_section_at(const struct rfc_text *t, size_t line)
{
    size_t low = 0, high = t->section_count;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if (t->sections[middle].line <= line)
            low = middle + 1;
        else
            high = middle;
    }
    return low > 0 ? &t->sections[low - 1] : NULL;
}
