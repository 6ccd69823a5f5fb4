/*
 * Finds the sections of a text. Pure.
 *
 * Old RFCs indent or centre their headings, and items of lists look just like them. But the numbers
 * of headings rise through the whole text in small steps, and those of one depth are indented
 * alike. So the headings are the chain of numbered lines with the best sum: each line adds its
 * score (heading.c), and each odd step costs some of it.
 */
#include "heading.h"

#include "p2pdi/common/base/minmax.h"

#include <stdlib.h>
#include <string.h>

/*
 * How many earlier numbered lines are tried as a heading's predecessor, besides the best chain so
 * far.
 */
#define LOOK_BACK 200
#define SCORE_MIN (-6)
#define NONE SIZE_MAX

#define IMPOSSIBLE 1000

struct candidate {
    struct heading h;
    int sum;       /* total score of the best chain of headings that ends here */
    size_t before; /* index of the previous heading in the best chain, or NONE */
    /* For each depth: the heading that sets the style. */
    const struct heading *usual[HEADING_LEVELS];
    bool is_chosen;
};

struct finder {
    struct rfc_text *t;
    struct candidate *all;
    size_t count, cap;
    const char **chosen; /* the section numbers of the chosen headings, sorted */
    size_t chosen_count;
    size_t section_cap, numbered_cap;
    /* The body text is indented, so lines at the left margin are mostly headings. */
    bool is_indented;
    bool in_appendix, is_nested;
};

/* ---- the chain ------------------------------------------------------------------------------- */

/*
 * Returns the penalty for numbers skipped between headings a and b: 0 for 4.2.1, 4.3, 5 or A after
 * 4.2.
 */
static int step_cost(const struct heading *a, const struct heading *b)
{
    int same = 0, skipped;

    while (same < a->levels && same < b->levels && a->level[same] == b->level[same])
        same++;
    if (same == b->levels || (same < a->levels && b->level[same] < a->level[same]))
        return IMPOSSIBLE;
    skipped = b->level[same] - (same < a->levels ? a->level[same] : 0) - 1;
    if (same == 0 && a->level[0] < HEADING_APPENDIX && b->level[0] >= HEADING_APPENDIX)
        skipped = b->level[0] - HEADING_APPENDIX - 1;
    skipped = DI_MAX(skipped, 0);
    for (int i = same + 1; i < b->levels; i++)
        skipped += b->level[i];
    if (skipped < 4)
        return skipped == 0 ? 0 : 3 + skipped;
    return skipped < 12 ? 8 : 14;
}

/* Returns the penalty if h is indented or numbered unlike `usual`, an earlier heading or NULL. */
static int style_cost(const struct heading *usual, const struct heading *h)
{
    if (usual == NULL)
        return 0;
    if (h->is_named && h->level[0] >= HEADING_APPENDIX)
        return h->indent > 0 && !h->is_centred && usual->indent == 0 ? 6 : 0;

    const bool is_chapter = h->levels == 1 && h->level[0] < HEADING_APPENDIX;
    const int cost = is_chapter && h->is_roman != usual->is_roman ? 8 : 0;

    if (usual->indent == h->indent || (usual->is_centred && h->is_centred))
        return cost;
    if (abs(usual->indent - h->indent) <= 2)
        return cost + 2;
    if (h->levels > 1)
        return usual->indent == 0 ? 8 : 4;
    return cost + (h->indent == 0 ? 5 : 12);
}

static void try_after(struct finder *f, struct candidate *c, size_t before)
{
    const struct candidate *a = &f->all[before];

    if (a->sum + c->h.score <= c->sum || a->h.line + a->h.lines > c->h.line)
        return;

    int sum = a->sum + c->h.score - step_cost(&a->h, &c->h) -
              style_cost(a->usual[c->h.levels - 1], &c->h);

    if (sum > c->sum) {
        c->sum = sum;
        c->before = before;
    }
}

/* In an indented text a good heading at the margin counts, even if its number is wrong. */
static bool is_sure(const struct finder *f, const struct heading *h)
{
    return f->is_indented && h->indent == 0 && h->score >= HEADING_GOOD;
}

static void choose_chain(struct finder *f)
{
    static const struct heading start = {.levels = 1};
    size_t best = NONE;

    for (size_t i = 0; i < f->count; i++) {
        struct candidate *c = &f->all[i];
        bool is_zero = c->h.levels == 1 && c->h.level[0] == 0;

        if (is_sure(f, &c->h))
            c->h.score += HEADING_GOOD;
        c->sum = c->h.score - (is_zero ? 4 : step_cost(&start, &c->h));
        c->before = NONE;
        if (best != NONE)
            try_after(f, c, best);
        for (size_t k = i; k-- > 0 && i - k <= LOOK_BACK;)
            try_after(f, c, k);
        if (c->before != NONE)
            memcpy((void *)c->usual, (const void *)f->all[c->before].usual, sizeof(c->usual));
        /* An indented list item that was mistaken for a chapter must not set the chapters' style. */
        if (c->h.levels > 1 || c->usual[0] == NULL || c->h.indent < c->usual[0]->indent)
            c->usual[c->h.levels - 1] = &c->h;
        if (c->sum > (best == NONE ? HEADING_GOOD / 2 + 1 : f->all[best].sum))
            best = i;
    }
    for (; best != NONE; best = f->all[best].before)
        f->all[best].is_chosen = true;
}

/*
 * Lowers the score of candidates without text or a subsection below: contents rows and short list
 * items.
 */
static void doubt_empty_ones(struct finder *f)
{
    for (size_t i = 0, k = 0; i < f->count; i++) {
        struct heading *h = &f->all[i].h;
        size_t next = h->line + h->lines;

        while (next < f->t->count && f->t->lines[next].len == 0)
            next++;
        for (k = i + 1; k < f->count && f->all[k].h.line < next;)
            k++;
        if (k == f->count || f->all[k].h.line != next)
            continue;

        const struct heading *b = &f->all[k].h;

        if (b->levels <= h->levels && (step_cost(h, b) == 0 || b->level[0] == 1) &&
            f->t->lines[next].indent <= f->t->lines[h->line].indent)
            h->score -= 8;
    }
}

/* Adds the line as a candidate if it has a number; twice if that may be roman or a letter. */
static enum di_err add_candidates(struct finder *f, size_t line, bool is_unnumbered)
{
    char first = *line_words(&f->t->lines[line]);
    int readings = is_upper(first) ? 2 : 1;
    struct heading h;

    if (!is_upper(first) && !text_is_digit(first))
        return DI_OK;
    for (int roman = 0; roman < readings; roman++) {
        if (!heading_numbered(f->t, line, roman, &h) || h.score < SCORE_MIN)
            continue;
        if (is_unnumbered && h.levels == 1 && h.indent > 0 && !h.is_named)
            h.score -= 5; /* the chapters have no numbers, so this is probably a list item */

        enum di_err err = ROOM_UP_TO(HEADINGS_MAX, f->all, f->count, f->cap);

        if (err != DI_OK)
            return err;
        f->all[f->count++] = (struct candidate){.h = h};
    }
    return DI_OK;
}

static enum di_err find_candidates(struct finder *f)
{
    size_t at_margin = 0, filled = 0;
    bool is_unnumbered = false;
    enum di_err err = DI_OK;

    for (size_t i = 0; i < f->t->count && err == DI_OK; i++) {
        const struct rfc_line *l = &f->t->lines[i];
        char first = *line_words(l);

        if (l->len > 0)
            filled++;
        if (l->len > 0 && l->indent == 0 && is_lower(first))
            at_margin++;
        is_unnumbered |= l->indent == 0 && first == 'I' && strcasecmp(l->text, "Introduction") == 0;
        err = rfc_text_is_cancelled(f->t, i) ? DI_CANCELLED : add_candidates(f, i, is_unnumbered);
    }
    f->is_indented = at_margin * 20 < filled;
    return err;
}

/* ---- numbers --------------------------------------------------------------------------------- */

/* "3" and "3.0" are the same section. */
static size_t length_without_zero(const char *number)
{
    size_t n = strlen(number);

    return n > 2 && number[n - 2] == '.' && number[n - 1] == '0' ? n - 2 : n;
}

/* Puts shorter numbers first. Letters may have any case. */
static int compare_numbers(const char *a, const char *b)
{
    size_t n = length_without_zero(a), other = length_without_zero(b);

    if (n != other)
        return n < other ? -1 : 1;
    return strncasecmp(a, b, n);
}

/* Returns the place in by_number where a number is, or belongs. */
static size_t place_of_number(const struct rfc_text *t, const char *number)
{
    size_t low = 0, high = t->numbered_count;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if (compare_numbers(t->sections[t->by_number[middle]].number, number) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

const struct rfc_section *rfc_text_section(const struct rfc_text *t, const char *number)
{
    size_t at = place_of_number(t, number);

    if (at == t->numbered_count)
        return NULL;

    const struct rfc_section *s = &t->sections[t->by_number[at]];

    return compare_numbers(s->number, number) == 0 ? s : NULL;
}

/* Enters the last section into by_number. */
static enum di_err add_number(struct finder *f)
{
    struct rfc_text *t = f->t;
    size_t at = place_of_number(t, t->sections[t->section_count - 1].number);
    enum di_err err = ROOM_UP_TO(HEADINGS_MAX, t->by_number, t->numbered_count, f->numbered_cap);

    if (err != DI_OK)
        return err;
    memmove(&t->by_number[at + 1], &t->by_number[at],
            (t->numbered_count++ - at) * sizeof(*t->by_number));
    t->by_number[at] = (uint16_t)(t->section_count - 1);
    return DI_OK;
}

static int compare_strings(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static enum di_err sort_chosen(struct finder *f)
{
    f->chosen = (const char **)calloc(f->count + 1, sizeof(*f->chosen));
    if (f->chosen == NULL)
        return DI_NOMEM;
    for (size_t i = 0; i < f->count; i++)
        if (f->all[i].is_chosen)
            f->chosen[f->chosen_count++] = f->all[i].h.number;
    qsort((void *)f->chosen, f->chosen_count, sizeof(*f->chosen), compare_strings);
    return DI_OK;
}

/* Does another section have this number? After line `first`, the chosen headings reserve theirs. */
static bool is_taken(const struct finder *f, const struct candidate *c, size_t first)
{
    const char *number = c->h.number;

    if (!c->is_chosen && c->h.line > first &&
        bsearch((const void *)&number, (const void *)f->chosen, f->chosen_count, sizeof(number),
                compare_strings) != NULL)
        return true;
    return rfc_text_section(f->t, number) != NULL;
}

/* ---- sections -------------------------------------------------------------------------------- */

static enum di_err add_section(struct finder *f, const struct heading *h, bool has_number,
                               int depth)
{
    struct rfc_text *t = f->t;
    enum di_err err = ROOM_UP_TO(HEADINGS_MAX, t->sections, t->section_count, f->section_cap);

    if (err != DI_OK)
        return err;

    struct rfc_section *s = &t->sections[t->section_count++];
    struct rfc_line *l = &t->lines[h->line], whole = *l;

    *s = (struct rfc_section){.depth = depth,
                              .line = h->line,
                              .heading_lines = h->lines,
                              .text_at = (uint16_t)h->text_at};
    /* Narrows the line to the title for join_lines. The line is restored below. */
    if (h->text_at > 0)
        l->len = (uint16_t)h->title_end;
    if (has_number) {
        memcpy(s->number, h->number, sizeof(s->number));
        s->is_appendix = h->level[0] >= HEADING_APPENDIX;
        l->indent = (uint16_t)h->title_at;
    }
    join_lines(t, h->line, h->line + h->lines, s->title, sizeof(s->title));
    *l = whole;
    return has_number ? add_number(f) : DI_OK;
}

/* Adds a numbered section. If an appendix counts from 1 again, its subsections get no numbers. */
static enum di_err add_numbered(struct finder *f, const struct candidate *c, size_t first)
{
    const struct heading *h = &c->h;
    bool is_appendix = h->level[0] >= HEADING_APPENDIX, taken = is_taken(f, c, first);
    int depth = h->levels - 1;

    f->is_nested = !is_appendix && (f->is_nested || (f->in_appendix && taken && h->level[0] == 1));
    f->in_appendix = is_appendix || f->is_nested;
    if (f->is_nested && h->levels < HEADING_LEVELS)
        depth++;
    return add_section(f, h, !taken && !f->is_nested, depth);
}

/*
 * Adds a heading without a number. Between numbered headings it needs a common title, such as
 * "References". Elsewhere it may instead be underlined, or stand at the margin of an indented text.
 */
static enum di_err add_plain(struct finder *f, size_t line, bool is_between)
{
    static const struct rfc_section none = {0};
    const struct rfc_text *t = f->t;
    const struct rfc_section *last =
        t->section_count > 0 ? &t->sections[t->section_count - 1] : &none;
    struct heading h;
    bool is_usual, counts;

    if (!heading_plain(t, line, &h, &is_usual))
        return DI_OK;
    if (is_usual)
        counts =
            (t->section_count == 0 || h.indent <= t->lines[last->line].indent || h.is_centred) &&
            (h.indent == 0 || !is_between || last->depth == 0);
    else
        counts = !is_between &&
                 (h.score > 0 || (h.indent == 0 && f->is_indented && last->number[0] == '\0'));
    if (!counts)
        return DI_OK;

    const bool is_subsection =
        names_references(line_words(&t->lines[line])) && names_references(last->title);

    return add_section(f, &h, false, is_subsection ? 1 : 0);
}

static enum di_err make_sections(struct finder *f)
{
    size_t next = 0, first = NONE, last = 0;
    enum di_err err = sort_chosen(f);

    for (size_t i = 0; i < f->count; i++) {
        if (!f->all[i].is_chosen)
            continue;
        last = f->all[i].h.line;
        if (first == NONE)
            first = last;
    }
    for (size_t line = 0, step = 0; line < f->t->count && err == DI_OK; step++) {
        struct candidate *c = NULL;

        if (rfc_text_is_cancelled(f->t, step))
            return DI_CANCELLED;
        for (; next < f->count && f->all[next].h.line <= line; next++) {
            const struct heading *h = &f->all[next].h;
            /* The document's title may look like a numbered heading: "X.509 Names". */
            bool is_title = f->t->section_count == 0 && first != NONE;

            if (h->line == line &&
                (f->all[next].is_chosen || (c == NULL && !is_title && is_sure(f, h))))
                c = &f->all[next];
        }
        if (c == NULL) {
            err = add_plain(f, line, line > first && line < last);
            line++;
            continue;
        }

        err = add_numbered(f, c, first);
        line += c->h.lines;
    }
    return err;
}

static void find_ends(struct rfc_text *t)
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
    struct finder f = {.t = t};
    enum di_err err = find_candidates(&f);

    if (err == DI_OK || err == DI_LIMIT) {
        doubt_empty_ones(&f);
        choose_chain(&f);

        enum di_err made = make_sections(&f);

        if (made != DI_OK)
            err = made;
        find_ends(t);
    }
    free((void *)f.chosen);
    free(f.all);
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
