/*
 * Divides a text into paragraphs, which may be reflowed, and shapes, which keep their layout. Pure.
 * A run is the lines between two empty ones. It flows or keeps its shape as a whole. If it flows,
 * each line that was not filled up to the margin ends a paragraph. Labels, such as "Type" or
 * "Example:", are judged by what stands around them.
 */
#include "p2pdi/rfc/text/blocks.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/text/parse.h"
#include "p2pdi/rfc/text/table.h"
#include "paragraph.h"

#include <stdlib.h>
#include <string.h>

#define WIDTH_MIN 56  /* the narrowest width at which paragraphs are assumed to be wrapped */
#define STRICT_MIN 64 /* replaces WIDTH_MIN in a run of lines that has several paragraphs */
#define SLACK 8       /* columns that a filled line may leave unused */

struct finder {
    const struct rfc_text *t;
    struct rfc_block *all;
    size_t count, cap;
    enum di_err err; /* the first error; it ends the work */
    size_t settled;  /* blocks before this index are final; later ones may still be merged */
    size_t section;  /* index of the next section whose heading is still to come */
    bool in_module, in_table;
};

/* ---- runs ------------------------------------------------------------------------------------ */

static bool is_reference(const struct rfc_line *l)
{
    return l->part == RFC_PART_REFERENCES && *line_words(l) == '[' && line_marker_length(l) > 0;
}

/* Reads consecutive lines up to an empty line, a heading or the next entry of the references. */
static struct run read_run(const struct rfc_text *t, size_t line, size_t next_heading)
{
    const struct rfc_line *first = &t->lines[line];
    struct run r = {.line = line};
    size_t longest = 0;
    bool is_entry = is_reference(first);

    for (line++; line < next_heading && t->lines[line].len > 0; line++) {
        const struct rfc_line *l = &t->lines[line];

        if (is_entry && l->indent == first->indent && is_reference(l))
            break;
        longest = DI_MAX(longest, l[-1].len);
    }
    r.end = line;
    r.width = longest > WIDTH_MIN + SLACK ? longest - SLACK : WIDTH_MIN;
    /*
     * A short line may begin a list. Assume a greater width, so that long items do not look
     * wrapped.
     */
    for (const struct rfc_line *l = first; l + 1 < &t->lines[r.end]; l++)
        if (!line_is_filled(l, r.width) && line_marker_length(l + 1) == 0 &&
            (l > first || l[1].indent <= l->indent))
            r.width = DI_MAX(longest, STRICT_MIN);
    return r;
}

/* Is a code module (ASN.1, <CODE BEGINS>) open after these lines? Its comments look like prose. */
static bool is_module_after(const struct rfc_text *t, size_t line, size_t end, bool in_module)
{
    for (; line < end; line++) {
        const char *s = line_words(&t->lines[line]);

        if (scan_word(s, "<CODE BEGINS>") > 0 || strstr(s, "::= BEGIN") != NULL ||
            strcmp(s, "BEGIN") == 0)
            in_module = true;
        else if (scan_word(s, "<CODE ENDS>|END --") > 0 || strcmp(s, "END") == 0)
            in_module = false;
    }
    return in_module;
}

/* Do these lines have the "-----  -----" below the head of a table? */
static bool has_table_head(const struct rfc_text *t, size_t line, size_t end)
{
    for (; line < end; line++) {
        const char *s = line_words(&t->lines[line]);

        if (t->lines[line].len - t->lines[line].indent > GAP && s[strspn(s, "-=+ ")] == '\0' &&
            *s != '+')
            return true;
    }
    return false;
}

/* Is it a field of a message, as "Subject: Hello"? In a form, two blanks follow the colon. */
static bool is_field(const struct rfc_line *l)
{
    const char *end = line_words(l) + strcspn(line_words(l), " ");

    return end[-1] == ':' && end[0] == ' ' && end[1] != ' ';
}

/* Could it be a line of an address, a list or a form? */
static bool is_name(const struct rfc_line *l)
{
    return is_upper(line_words(l)[0]) && is_lower(line_words(l)[1]) && !is_field(l);
}

/* Does the paragraph before it announce this line, as "An example is:" does? */
static bool is_example(const struct finder *f, const struct rfc_line *l)
{
    if (f->count == 0 || f->all[f->count - 1].kind != RFC_BLOCK_PARAGRAPH || is_name(l) ||
        line_ends_sentence(l))
        return false;

    const struct rfc_line *before = &f->t->lines[f->all[f->count - 1].end - 1];
    char end = before->text[before->len - 1];

    if (f->settled < f->count) /* the previous block is only a label */
        return end == ':' && is_field(l);
    if (end != ':' && end != ',' && !is_lower(end))
        return false;
    return is_field(l) || (l->indent > before->indent && strstr(l->text, ": ") == NULL &&
                           l->text[l->len - 1] != ',');
}

/* Does paragraph b have columns? Long rows of a table without borders look like wrapped prose. */
static bool has_columns(const struct rfc_text *t, const struct run *r, const struct rfc_block *b)
{
    const size_t from = b->line > r->line ? b->line - 1 : b->line;

    if (b->end == b->line + 1)
        return false;
    for (size_t i = from; i + 1 < b->end && i + 2 < r->end; i++)
        if (rfc_table_has_column(&t->lines[i]))
            return true;
    return false;
}

static enum grade grade_run(const struct finder *f, const struct run *r)
{
    const struct rfc_line *first = &f->t->lines[r->line];
    size_t lines[GRADE_PROSE + 1] = {0}, parts = 0, names = 0, count = r->end - r->line;
    enum grade before = GRADE_PROSE;
    struct rfc_block b = {.end = r->line};

    if (f->in_module || first->part == RFC_PART_HEAD || first->part == RFC_PART_CONTENTS ||
        (f->in_table && line_term_length(first) > 0))
        return GRADE_SHAPE;
    for (; b.end < r->end; parts++) {
        b = paragraph_read(f->t, r, b.end);

        const struct rfc_line *l = &f->t->lines[b.line];
        enum grade grade = paragraph_grade(f->t, &b);

        if (grade == GRADE_SHAPE || has_columns(f->t, r, &b))
            return GRADE_SHAPE;
        /* A term above its explanation may be a piece of code. */
        if (before == GRADE_CODE && grade == GRADE_PROSE && l->indent > l[-1].indent &&
            line_ends_sentence(&f->t->lines[b.end - 1]))
            lines[GRADE_CODE]--;
        lines[grade] += b.end - b.line;
        if (is_name(l))
            names++;
        before = grade;
    }
    if (lines[GRADE_CODE] * 4 > count)
        return GRADE_SHAPE;
    if (lines[GRADE_PROSE] * 2 >= count || first->part == RFC_PART_BOILERPLATE ||
        first->part == RFC_PART_REFERENCES)
        return first->indent > HANGING_MAX ? GRADE_LABEL : GRADE_PROSE;
    if (is_example(f, first))
        return GRADE_SHAPE;
    /* Several short lines are probably a message or code, unless they are names or a definition. */
    bool is_definition = parts == 2 && b.indent > first->indent;
    bool is_label = parts == 1 || is_definition || names * 2 >= parts;

    return is_label && lines[GRADE_CODE] == 0 ? GRADE_LABEL : GRADE_SHAPE;
}

/* ---- the whole ------------------------------------------------------------------------------- */

static size_t heading_line(const struct finder *f, size_t section)
{
    return section < f->t->section_count ? f->t->sections[section].line : f->t->count;
}

static void add(struct finder *f, struct rfc_block b)
{
    if (f->err == DI_OK && ARRAY_ROOM(f->all, f->count, f->cap))
        f->all[f->count++] = b;
    else
        f->err = DI_NOMEM;
}

static struct rfc_block shape_of(const struct rfc_text *t, size_t line, size_t end)
{
    struct rfc_block b = {.line = line, .end = end, .indent = t->lines[line].indent};

    for (const struct rfc_line *l = &t->lines[line]; l < &t->lines[end]; l++)
        if (l->len > 0 && l->indent < b.indent)
            b.indent = l->indent;
    return b;
}

static bool belongs_to_shape(const struct rfc_text *t, const struct rfc_block *label,
                             unsigned prose_indent)
{
    const struct rfc_line *l = &t->lines[label->line];

    return label->indent > prose_indent || line_is_caption(l) || is_field(l);
}

/*
 * Merges the preformatted blocks since the last prose into one, with the labels that belong to
 * them. Other labels stay paragraphs. next_indent: the indentation of the prose that follows.
 */
static void settle(struct finder *f, unsigned next_indent)
{
    size_t first = f->settled, end = f->count;
    unsigned indent = next_indent;

    if (first > 0)
        indent = DI_MAX(indent, f->all[first - 1].indent);
    while (first < end && f->all[first].kind != RFC_BLOCK_SHAPE)
        first++;
    if (first == end)
        return;
    while (f->all[end - 1].kind != RFC_BLOCK_SHAPE)
        end--;
    while (first > f->settled && belongs_to_shape(f->t, &f->all[first - 1], indent))
        first--;
    for (size_t i = end; i < f->count && belongs_to_shape(f->t, &f->all[i], indent); i++)
        end++;
    f->all[first] = shape_of(f->t, f->all[first].line, f->all[end - 1].end);
    memmove(&f->all[first + 1], &f->all[end], (f->count - end) * sizeof(*f->all));
    f->count -= end - first - 1;
}

static void add_settled(struct finder *f, struct rfc_block b)
{
    settle(f, b.indent);
    add(f, b);
    f->settled = f->count;
}

/*
 * add_heading, add_lead_in and add_run return the first line after the blocks that they have added.
 */

static size_t add_heading(struct finder *f)
{
    const struct rfc_section *s = &f->t->sections[f->section];
    const struct rfc_line *first = &f->t->lines[s->line];
    struct rfc_block b = {.kind = RFC_BLOCK_HEADING,
                          .line = s->line,
                          .end = s->line + s->heading_lines,
                          .indent = first->indent};

    if (s->text_at > 0) {
        struct run r = read_run(f->t, s->line, heading_line(f, f->section + 1));
        struct rfc_block text = paragraph_read(f->t, &r, s->line);

        text.marker = (uint16_t)(s->text_at - first->indent);
        text.has_term = false;
        if (paragraph_grade(f->t, &text) == GRADE_PROSE && text.end > b.end)
            b.end = text.end;
    }
    f->in_module = f->in_table = false;
    add_settled(f, b);
    return b.end;
}

/* Adds a sentence that introduces an example as a paragraph, though no empty line separates them. */
static size_t add_lead_in(struct finder *f, const struct run *r)
{
    const struct rfc_line *first = &f->t->lines[r->line];
    struct rfc_block b = paragraph_read(f->t, r, r->line);
    const struct rfc_line *last = &f->t->lines[b.end - 1];

    if (f->in_module || first->part != RFC_PART_BODY || b.end == r->end || b.has_term)
        return r->line;

    const bool introduces_example = is_upper(*line_words(first)) &&
                                    last->text[last->len - 1] == ':' && last[1].indent > b.indent;

    if (!introduces_example || paragraph_grade(f->t, &b) != GRADE_PROSE)
        return r->line;
    add_settled(f, b);
    return b.end;
}

static size_t add_run(struct finder *f, size_t line)
{
    const struct rfc_line *first = &f->t->lines[line];
    const struct run r = read_run(f->t, line, heading_line(f, f->section));
    struct rfc_block b = shape_of(f->t, line, r.end);

    if (is_reference(first)) {
        b.kind = RFC_BLOCK_PARAGRAPH;
        b.marker = (uint16_t)line_marker_length(first);
        b.hanging = (uint16_t)(f->t->lines[r.end - 1].indent - b.indent);
    } else if (!f->in_module && paragraph_is_aside(f->t, line, r.end)) {
        b.kind = RFC_BLOCK_ASIDE;
    }
    if (b.kind != RFC_BLOCK_SHAPE) {
        add_settled(f, b);
        return r.end;
    }

    enum grade grade = grade_run(f, &r);

    if (grade == GRADE_SHAPE) {
        add(f, shape_of(f->t, add_lead_in(f, &r), r.end));
        f->in_module = is_module_after(f->t, line, r.end, f->in_module);
        f->in_table = f->in_table || has_table_head(f->t, line, r.end);
        return r.end;
    }
    f->in_table = f->in_table && grade == GRADE_LABEL;
    for (; line < r.end; line = b.end) {
        b = paragraph_read(f->t, &r, line);
        if (grade == GRADE_PROSE)
            add_settled(f, b);
        else
            add(f, b);
    }
    return r.end;
}

enum di_err rfc_blocks_find(const struct rfc_text *t, struct rfc_block **out, size_t *count)
{
    struct finder f = {.t = t};

    for (size_t line = 0, step = 0; line < t->count && f.err == DI_OK;) {
        while (f.section < t->section_count && t->sections[f.section].line < line)
            f.section++;
        if (rfc_text_is_cancelled(t, step++))
            f.err = DI_CANCELLED;
        else if (t->lines[line].len == 0)
            line++;
        else if (line == heading_line(&f, f.section))
            line = add_heading(&f);
        else
            line = add_run(&f, line);
    }
    if (f.err != DI_OK) {
        free(f.all);
        return f.err;
    }
    settle(&f, 0);
    *out = f.all;
    *count = f.count;
    return DI_OK;
}
