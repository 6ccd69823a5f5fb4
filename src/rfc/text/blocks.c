/*
 * Divides a text into paragraphs, which may be reflowed, and preformatted blocks, which keep their
 * layout. Pure. A run is a group of lines between two empty lines, and is classified as a whole. In
 * a run of prose, each line that stops short of the margin ends a paragraph. Labels, such as "Type"
 * or "Example:", are classified by their context.
 */
#include "p2pdi/rfc/text/blocks.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/text/scan_helpers.h"
#include "p2pdi/rfc/text/table.h"
#include "paragraph.h"

#include <stdlib.h>
#include <string.h>

#define WIDTH_MIN 56        /* minimum column at which paragraphs are assumed to wrap */
#define STRICT_WIDTH_MIN 64 /* replaces WIDTH_MIN in a run with several paragraphs */
#define SLACK_COLUMNS 8     /* columns that a wrapped line may leave unused */

struct block_scanner {
    const struct rfc_text *text;
    struct rfc_block *blocks;
    size_t count, cap;
    enum di_err err;     /* the first error, which stops the scan */
    size_t final_count;  /* blocks before this index are final; later ones may still be merged */
    size_t next_section; /* index of the next section heading */
    bool is_in_code_module, is_in_table;
};

/* ---- runs ------------------------------------------------------------------------------------ */

static bool is_reference_entry(const struct rfc_line *l)
{
    return l->part == RFC_PART_REFERENCES && *line_after_indent(l) == '[' &&
           line_marker_length(l) > 0;
}

/* Reads consecutive lines up to an empty line, a heading or the next reference entry. */
static struct line_run read_line_run(const struct rfc_text *t, size_t line, size_t next_heading)
{
    const struct rfc_line *first = &t->lines[line];
    struct line_run r = {.line = line};
    size_t longest = 0;
    bool is_entry = is_reference_entry(first);

    for (line++; line < next_heading && t->lines[line].len > 0; line++) {
        const struct rfc_line *l = &t->lines[line];

        if (is_entry && l->indent == first->indent && is_reference_entry(l))
            break;
        longest = DI_MAX(longest, l[-1].len);
    }
    r.end = line;
    r.wrap_column = longest > WIDTH_MIN + SLACK_COLUMNS ? longest - SLACK_COLUMNS : WIDTH_MIN;
    /*
     * A short line may begin a list. In that case assume a wider margin, so that long items are not
     * mistaken for wrapped lines.
     */
    for (const struct rfc_line *l = first; l + 1 < &t->lines[r.end]; l++)
        if (!line_is_wrapped(l, r.wrap_column) && line_marker_length(l + 1) == 0 &&
            (l > first || l[1].indent <= l->indent))
            r.wrap_column = DI_MAX(longest, STRICT_WIDTH_MIN);
    return r;
}

/*
 * Is a code module (ASN.1, <CODE BEGINS>) still open after these lines? This is tracked because
 * comments in such modules look like prose.
 */
static bool is_code_module_open_after(const struct rfc_text *t, size_t line, size_t end,
                                      bool in_module)
{
    for (; line < end; line++) {
        const char *s = line_after_indent(&t->lines[line]);

        if (scan_word(s, "<CODE BEGINS>") > 0 || strstr(s, "::= BEGIN") != NULL ||
            strcmp(s, "BEGIN") == 0)
            in_module = true;
        else if (scan_word(s, "<CODE ENDS>|END --") > 0 || strcmp(s, "END") == 0)
            in_module = false;
    }
    return in_module;
}

/* Do these lines contain the "-----  -----" that underlines a table's header? */
static bool has_table_header_rule(const struct rfc_text *t, size_t line, size_t end)
{
    for (; line < end; line++) {
        const char *s = line_after_indent(&t->lines[line]);

        if (t->lines[line].len - t->lines[line].indent > COLUMN_GAP_MIN &&
            s[strspn(s, "-=+ ")] == '\0' && *s != '+')
            return true;
    }
    return false;
}

/* Could the line be part of an address, a list or a form? */
static bool looks_like_name(const struct rfc_line *l)
{
    return is_upper(line_after_indent(l)[0]) && is_lower(line_after_indent(l)[1]) &&
           !line_is_header_field(l);
}

/* Does the previous paragraph introduce this line, as "An example is:" does? */
static bool is_introduced_example(const struct block_scanner *f, const struct rfc_line *l)
{
    if (f->count == 0 || f->blocks[f->count - 1].kind != RFC_BLOCK_PARAGRAPH ||
        looks_like_name(l) || line_ends_sentence(l))
        return false;

    const struct rfc_line *before = &f->text->lines[f->blocks[f->count - 1].end - 1];
    char end = before->text[before->len - 1];

    if (f->final_count < f->count) /* the previous block is only a label */
        return end == ':' && line_is_header_field(l);
    if (end != ':' && end != ',' && !is_lower(end))
        return false;
    return line_is_header_field(l) || (l->indent > before->indent &&
                                       strstr(l->text, ": ") == NULL && l->text[l->len - 1] != ',');
}

/* Does paragraph b have columns? Long rows of a table without borders look like wrapped prose. */
static bool has_columns(const struct rfc_text *t, const struct line_run *r,
                        const struct rfc_block *b)
{
    const size_t from = b->line > r->line ? b->line - 1 : b->line;

    if (b->end == b->line + 1)
        return false;
    for (size_t i = from; i + 1 < b->end && i + 2 < r->end; i++)
        if (rfc_table_has_column(&t->lines[i]))
            return true;
    return false;
}

static enum paragraph_grade grade_line_run(const struct block_scanner *f, const struct line_run *r)
{
    const struct rfc_line *first = &f->text->lines[r->line];
    size_t lines[GRADE_PROSE + 1] = {0}, parts = 0, names = 0, count = r->end - r->line;
    enum paragraph_grade before = GRADE_PROSE;
    struct rfc_block b = {.end = r->line};

    if (f->is_in_code_module || first->part == RFC_PART_HEAD || first->part == RFC_PART_CONTENTS ||
        (f->is_in_table && line_term_length(first) > 0))
        return GRADE_PREFORMATTED;
    for (; b.end < r->end; parts++) {
        b = paragraph_read(f->text, r, b.end);

        const struct rfc_line *l = &f->text->lines[b.line];
        enum paragraph_grade grade = paragraph_grade(f->text, &b);

        if (grade == GRADE_PREFORMATTED || has_columns(f->text, r, &b))
            return GRADE_PREFORMATTED;
        /* Do not count a term above its definition as code, even if it looks like code. */
        if (before == GRADE_CODE && grade == GRADE_PROSE && l->indent > l[-1].indent &&
            line_ends_sentence(&f->text->lines[b.end - 1]))
            lines[GRADE_CODE]--;
        lines[grade] += b.end - b.line;
        if (looks_like_name(l))
            names++;
        before = grade;
    }
    if (lines[GRADE_CODE] * 4 > count)
        return GRADE_PREFORMATTED;
    if (lines[GRADE_PROSE] * 2 >= count || first->part == RFC_PART_BOILERPLATE ||
        first->part == RFC_PART_REFERENCES)
        return first->indent > HANGING_INDENT_MAX ? GRADE_LABEL : GRADE_PROSE;
    if (is_introduced_example(f, first))
        return GRADE_PREFORMATTED;
    /* Several short lines are probably a message or code, unless they are names or a definition. */
    bool is_definition = parts == 2 && b.indent > first->indent;
    bool is_label = parts == 1 || is_definition || names * 2 >= parts;

    return is_label && lines[GRADE_CODE] == 0 ? GRADE_LABEL : GRADE_PREFORMATTED;
}

/* ---- building the list of blocks ------------------------------------------------------------- */

static size_t heading_line(const struct block_scanner *f, size_t section)
{
    return section < f->text->section_count ? f->text->sections[section].line : f->text->count;
}

static void add_block(struct block_scanner *f, struct rfc_block b)
{
    if (f->err == DI_OK && ARRAY_ROOM(f->blocks, f->count, f->cap))
        f->blocks[f->count++] = b;
    else
        f->err = DI_NOMEM;
}

static struct rfc_block make_preformatted(const struct rfc_text *t, size_t line, size_t end)
{
    struct rfc_block b = {.line = line, .end = end, .indent = t->lines[line].indent};

    for (const struct rfc_line *l = &t->lines[line]; l < &t->lines[end]; l++)
        if (l->len > 0 && l->indent < b.indent)
            b.indent = l->indent;
    return b;
}

static bool belongs_to_preformatted(const struct rfc_text *t, const struct rfc_block *label,
                                    unsigned prose_indent)
{
    const struct rfc_line *l = &t->lines[label->line];

    return label->indent > prose_indent || line_is_caption(l) || line_is_header_field(l);
}

/*
 * Merges the preformatted blocks since the last prose into one, together with their labels. Other
 * labels remain paragraphs. `next_indent` is the indentation of the prose that follows.
 */
static void merge_preformatted(struct block_scanner *f, unsigned next_indent)
{
    size_t first = f->final_count, end = f->count;
    unsigned indent = next_indent;

    if (first > 0)
        indent = DI_MAX(indent, f->blocks[first - 1].indent);
    while (first < end && f->blocks[first].kind != RFC_BLOCK_PREFORMATTED)
        first++;
    if (first == end)
        return;
    while (f->blocks[end - 1].kind != RFC_BLOCK_PREFORMATTED)
        end--;
    while (first > f->final_count &&
           belongs_to_preformatted(f->text, &f->blocks[first - 1], indent))
        first--;
    for (size_t i = end; i < f->count && belongs_to_preformatted(f->text, &f->blocks[i], indent);
         i++)
        end++;
    f->blocks[first] = make_preformatted(f->text, f->blocks[first].line, f->blocks[end - 1].end);
    memmove(&f->blocks[first + 1], &f->blocks[end], (f->count - end) * sizeof(*f->blocks));
    f->count -= end - first - 1;
}

static void add_final_block(struct block_scanner *f, struct rfc_block b)
{
    merge_preformatted(f, b.indent);
    add_block(f, b);
    f->final_count = f->count;
}

/*
 * Adds the next section heading. Like add_lead_in and add_line_run, returns the first line after
 * the added blocks.
 */

static size_t add_heading(struct block_scanner *f)
{
    const struct rfc_section *s = &f->text->sections[f->next_section];
    const struct rfc_line *first = &f->text->lines[s->line];
    struct rfc_block b = {.kind = RFC_BLOCK_HEADING,
                          .line = s->line,
                          .end = s->line + s->heading_lines,
                          .indent = first->indent};

    if (s->body_offset > 0) {
        struct line_run r = read_line_run(f->text, s->line, heading_line(f, f->next_section + 1));
        struct rfc_block text = paragraph_read(f->text, &r, s->line);

        text.marker_len = (uint16_t)(s->body_offset - first->indent);
        text.has_term = false;
        if (paragraph_grade(f->text, &text) == GRADE_PROSE && text.end > b.end)
            b.end = text.end;
    }
    f->is_in_code_module = f->is_in_table = false;
    add_final_block(f, b);
    return b.end;
}

/*
 * If the run begins with a sentence that introduces an example, adds that sentence as its own
 * paragraph, even though no empty line separates the two.
 */
static size_t add_lead_in(struct block_scanner *f, const struct line_run *r)
{
    const struct rfc_line *first = &f->text->lines[r->line];
    struct rfc_block b = paragraph_read(f->text, r, r->line);
    const struct rfc_line *last = &f->text->lines[b.end - 1];

    if (f->is_in_code_module || first->part != RFC_PART_BODY || b.end == r->end || b.has_term)
        return r->line;

    const bool introduces_example = is_upper(*line_after_indent(first)) &&
                                    last->text[last->len - 1] == ':' && last[1].indent > b.indent;

    if (!introduces_example || paragraph_grade(f->text, &b) != GRADE_PROSE)
        return r->line;
    add_final_block(f, b);
    return b.end;
}

static size_t add_line_run(struct block_scanner *f, size_t line)
{
    const struct rfc_line *first = &f->text->lines[line];
    const struct line_run r = read_line_run(f->text, line, heading_line(f, f->next_section));
    struct rfc_block b = make_preformatted(f->text, line, r.end);

    if (is_reference_entry(first)) {
        b.kind = RFC_BLOCK_PARAGRAPH;
        b.marker_len = (uint16_t)line_marker_length(first);
        b.hanging_indent = (uint16_t)(f->text->lines[r.end - 1].indent - b.indent);
    } else if (!f->is_in_code_module && paragraph_is_aside(f->text, line, r.end)) {
        b.kind = RFC_BLOCK_ASIDE;
    }
    if (b.kind != RFC_BLOCK_PREFORMATTED) {
        add_final_block(f, b);
        return r.end;
    }

    enum paragraph_grade grade = grade_line_run(f, &r);

    if (grade == GRADE_PREFORMATTED) {
        add_block(f, make_preformatted(f->text, add_lead_in(f, &r), r.end));
        f->is_in_code_module =
            is_code_module_open_after(f->text, line, r.end, f->is_in_code_module);
        f->is_in_table = f->is_in_table || has_table_header_rule(f->text, line, r.end);
        return r.end;
    }
    f->is_in_table = f->is_in_table && grade == GRADE_LABEL;
    for (; line < r.end; line = b.end) {
        b = paragraph_read(f->text, &r, line);
        if (grade == GRADE_PROSE)
            add_final_block(f, b);
        else
            add_block(f, b);
    }
    return r.end;
}

enum di_err rfc_blocks_find(const struct rfc_text *t, struct rfc_block **out, size_t *count)
{
    struct block_scanner f = {.text = t};

    for (size_t line = 0, step = 0; line < t->count && f.err == DI_OK;) {
        while (f.next_section < t->section_count && t->sections[f.next_section].line < line)
            f.next_section++;
        if (rfc_text_is_cancelled(t, step++))
            f.err = DI_CANCELLED;
        else if (t->lines[line].len == 0)
            line++;
        else if (line == heading_line(&f, f.next_section))
            line = add_heading(&f);
        else
            line = add_line_run(&f, line);
    }
    if (f.err != DI_OK) {
        free(f.blocks);
        return f.err;
    }
    merge_preformatted(&f, 0);
    *out = f.blocks;
    *count = f.count;
    return DI_OK;
}

unsigned rfc_blocks_margin(const struct rfc_block *blocks, size_t count)
{
    size_t lines[16] = {0};
    unsigned best = 0;

    for (const struct rfc_block *b = blocks; count > 0 && b < blocks + count; b++) {
        if (b->kind != RFC_BLOCK_PARAGRAPH || b->marker_len > 0 || b->indent >= 16)
            continue;
        lines[b->indent] += b->end - b->line;
        if (lines[b->indent] > lines[best])
            best = b->indent;
    }
    return best;
}
