/* Renders an RFC's blocks, tables and errata as HTML. Pure. */
#include "article.h"

#include "article_line.h"
#include "inline_notes.h"
#include "markup.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/notes/errata_place.h"
#include "p2pdi/rfc/text/anchor.h"
#include "p2pdi/rfc/text/blocks.h"
#include "p2pdi/rfc/text/table.h"

#include <stdlib.h>
#include <string.h>

#define INDENT_STEP 3         /* columns per indentation step */
#define INDENT_STEPS_MAX 6    /* maximum indentation level; style.css has a class for each */
#define PRINTED_PAGE_LINES 60 /* maximum lines of a <pre> that fit on a printed page */
#define LABEL_MAX 40          /* the longest line that counts as a label, in bytes */
#define CONTENTS_DEPTH 3      /* deeper sections are not in the table of contents */
/* An RFC header with more lines than this has details that ours omits, so it is not collapsed. */
#define COLLAPSED_HEADER_LINES_MAX 40

/* ---- blocks ---------------------------------------------------------------------------------- */

/* Writes a block as reflowed text, starting at byte `from` of its first line. */
static void put_reflowed_block(struct article *a, const struct rfc_block *b, size_t from)
{
    for (size_t i = b->line; i < b->end; i++) {
        if (i > b->line || b->kind != RFC_BLOCK_HEADING)
            article_put_anchors(a, i);
        article_put_with_urls(a, i, i == b->line ? from : a->text->lines[i].indent,
                              a->text->lines[i].len);
        if (i + 1 < b->end)
            article_put_line_end(a, i);
    }
}

static void put_title(const struct article *a, const struct rfc_section *s)
{
    const struct rfc_line *first = &a->text->lines[s->line];

    if (s->body_offset > 0) {
        html_text(a->out, slice_trim((struct slice){first->text, s->body_offset}));
        return;
    }
    for (const struct rfc_line *l = first; l < first + s->heading_lines; l++)
        if (l->text[strspn(l->text, " -=_*~")] != '\0') /* skips the heading's underline */
            html_printf(a->out, "%s%s", l > first ? " " : "", l->text + l->indent);
}

static void put_heading(struct article *a, const struct rfc_block *b)
{
    const struct rfc_section *s = rfc_text_section_at(a->text, b->line);
    const char *id = article_id_at(a, b->line);
    int level = s->depth < 4 ? s->depth + 2 : 6;

    a->heading_id = id;
    html_printf(a->out, "<h%d", level);
    if (id[0] != '\0')
        html_printf(a->out, " id=\"%s\"", id);
    html_printf(a->out, ">");
    for (size_t i = s->line; i < s->line + s->heading_lines; i++)
        article_put_anchors(a, i);
    html_printf(a->out, "<a");
    article_put_href(a, b->line);
    put_title(a, s);
    html_printf(a->out, "</a></h%d>\n", level);
    inline_notes_put_related_sections(a->out, a->notes, a->text, s, a->extras);
    if (s->body_offset > 0) {
        html_printf(a->out, "<p class=\"i0\">");
        put_reflowed_block(a, b, s->body_offset);
        html_printf(a->out, "</p>\n");
    }
}

/* Is the block a short line above the paragraph that explains it, such as "Version:  4 bits"? */
static bool is_label(const struct article *a, const struct rfc_block *b)
{
    const struct rfc_line *l = &a->text->lines[b->line];

    const bool is_short_line = b->end == b->line + 1 && l->len - l->indent <= LABEL_MAX;
    if (!is_short_line || l->part != RFC_PART_BODY || strchr(".,;", l->text[l->len - 1]) != NULL)
        return false;
    const struct rfc_block *next = b + 1;
    return next < a->blocks_end && next->kind == RFC_BLOCK_PARAGRAPH && next->marker_len == 0 &&
           next->indent > b->indent;
}

static const char *paragraph_class(const struct article *a, const struct rfc_block *b)
{
    const struct rfc_line *first = &a->text->lines[b->line];

    if (b->marker_len == 0 && is_label(a, b))
        return " label";
    if (b->marker_len == 0)
        return b->hanging_indent > 0 ? " hanging" : "";
    if (b->has_term || (first->part == RFC_PART_REFERENCES && first->text[first->indent] == '['))
        return " item term";
    return " item";
}

static unsigned indent_steps(const struct article *a, const struct rfc_block *b)
{
    const unsigned steps = b->indent > a->margin ? (b->indent - a->margin + 1) / INDENT_STEP : 0;

    return DI_MIN(steps, INDENT_STEPS_MAX);
}

static void put_paragraph(struct article *a, const struct rfc_block *b)
{
    const struct rfc_line *lines = a->text->lines, *first = &lines[b->line];
    const size_t from = first->indent + (size_t)b->marker_len;

    html_printf(a->out, "<p class=\"i%u%s%s\">", indent_steps(a, b), paragraph_class(a, b),
                b->end < a->text->count && lines[b->end].len > 0 ? " tight" : "");
    if (b->marker_len > 0) {
        html_printf(a->out, "<span>");
        article_put_with_links(a, b->line, first->indent, from);
        html_printf(a->out, "</span> <span>");
    }
    if (article_id_at(a, b->line)[0] == '\0')
        a->is_link_target[b->line] = true;
    put_reflowed_block(a, b, from);
    html_printf(a->out, "<a class=\"here\" title=\"Link\"");
    article_put_href(a, b->line);
    html_printf(a->out, "</a>");
    html_printf(a->out, b->marker_len > 0 ? "</span></p>\n" : "</p>\n");
}

/* Writes an aside without the "|" before its lines. The style sheet draws that bar. */
static void put_aside(struct article *a, const struct rfc_block *b)
{
    html_printf(a->out, "<blockquote class=\"i%u\"><p>", indent_steps(a, b));
    for (size_t i = b->line; i < b->end; i++) {
        const struct rfc_line *l = &a->text->lines[i];
        const size_t from = l->indent + strspn(l->text + l->indent, "| ");

        article_put_anchors(a, i);
        article_put_with_urls(a, i, from, l->len);
        if (from == l->len)
            html_printf(a->out, "</p>\n<p>");
        else
            article_put_line_end(a, i);
    }
    html_printf(a->out, "</p></blockquote>\n");
}

/* May a printed page break before this line? Not within a drawing or before its caption. */
static bool can_break_page_before(const struct rfc_line *l, const struct rfc_line *first)
{
    const char *words = l->text + l->indent;

    const bool follows_gap = l - first >= 2 && l->len > 0 && l[-1].len == 0;
    if (!follows_gap || strncmp(words, "Figure ", 7) == 0 || strncmp(words, "Table ", 6) == 0)
        return false;
    const bool continues_drawing =
        strchr(words, '|') != NULL && strpbrk(l[-2].text, "|0123456789") != NULL;
    return !continues_drawing;
}

static void put_one_pre(struct article *a, size_t line, size_t end, size_t indent)
{
    const struct rfc_line *lines = a->text->lines;
    size_t width = indent;

    while (line < end && lines[line].len == 0)
        line++;
    while (line < end && lines[end - 1].len == 0)
        end--;
    if (line == end)
        return;

    const bool is_tall = end - line > PRINTED_PAGE_LINES;

    for (size_t i = line; i < end; i++)
        width = DI_MAX(width, lines[i].len);
    markup_begin_pre(a->out, width - indent, is_tall ? " tall" : "");
    html_printf(a->out, is_tall ? "<span>" : "");
    for (size_t i = line; i < end; i++) {
        if (is_tall && can_break_page_before(&lines[i], &lines[line]))
            html_printf(a->out, "</span><span>");
        article_put_anchors(a, i);
        article_put_with_urls(a, i, indent, lines[i].len);
        html_printf(a->out, i + 1 < end ? "\n" : "");
    }
    html_printf(a->out, is_tall ? "</span></pre>\n" : "</pre>\n");
}

static bool begins_figure(const struct article *a, size_t line)
{
    size_t count = 0;
    const struct rfc_anchor *anchors = rfc_anchors_at(&a->anchors, line, &count);

    for (size_t i = 0; i < count; i++)
        if (rfc_anchor_is_figure(&anchors[i]))
            return true;
    return false;
}

/* Begins a new <pre> at each figure, because a link highlights the whole element of its target. */
static void put_pre(struct article *a, size_t line, size_t end, size_t indent)
{
    for (size_t i = line + 1; i < end; i++)
        if (begins_figure(a, i)) {
            put_one_pre(a, line, i, indent);
            line = i;
        }
    put_one_pre(a, line, end, indent);
}

/* ---- tables ---------------------------------------------------------------------------------- */

/* Writes a table cell. Its lines are joined, except where the author broke a line early. */
static void put_cell(struct article *a, size_t line, size_t end, size_t column)
{
    bool has_words = false, is_joined = false;

    for (; line < end; line++) {
        const struct rfc_line *l = &a->text->lines[line];
        const struct slice cell = rfc_table_cell(l, column);
        const size_t from = (size_t)(cell.p - l->text);

        if (column == 0)
            article_put_anchors(a, line);
        if (cell.n == 0)
            continue;
        if (has_words && !rfc_table_cell_is_wrapped(l, column))
            html_printf(a->out, "<br>");
        else if (has_words && !is_joined)
            html_printf(a->out, "\n");
        article_put_with_urls(a, line, from, from + cell.n);
        has_words = true;
        is_joined =
            cell.n > 1 && cell.p[cell.n - 2] != ' ' && strchr("-/", cell.p[cell.n - 1]) != NULL;
    }
}

/* Writes a table. It is focusable, so that it can be scrolled with the keyboard. */
static void put_table(struct article *a, const struct rfc_table *t)
{
    const struct rfc_line *lines = a->text->lines;
    size_t line = (size_t)(t->top_border - lines), bottom = (size_t)(t->bottom_border - lines);

    html_printf(a->out, "<figure tabindex=\"0\">");
    article_put_anchors(a, line);
    html_printf(a->out, "<table>\n");
    while (line < bottom) {
        const bool is_head = &lines[line] < t->header_border;

        const size_t n = rfc_table_row_height(t, &lines[line]);
        if (n == 0) {
            line++;
            continue;
        }
        html_printf(a->out, "<tr>");
        for (size_t c = 0; c < t->column_count; c++) {
            html_printf(a->out, is_head ? "<th>" : "<td>");
            put_cell(a, line, line + n, c);
            html_printf(a->out, is_head ? "</th>" : "</td>");
        }
        html_printf(a->out, "</tr>\n");
        line += n;
    }
    html_printf(a->out, "</table>");
    article_put_anchors(a, line++);
    if (t->end > &lines[line]) {
        html_printf(a->out, "<figcaption>");
        put_reflowed_block(a,
                           &(struct rfc_block){.line = line + 1, .end = (size_t)(t->end - lines)},
                           lines[line + 1].indent);
        html_printf(a->out, "</figcaption>");
    }
    html_printf(a->out, "</figure>\n");
}

/* Writes preformatted lines: ASCII tables as <table>, and the rest as <pre>. */
static void put_preformatted(struct article *a, size_t line, size_t end, size_t indent)
{
    const struct rfc_line *lines = a->text->lines;
    struct rfc_table table;

    for (size_t i = line; i < end; i++)
        if ((i == 0 || lines[i - 1].len == 0) && rfc_table_read(&lines[i], &lines[end], &table)) {
            put_pre(a, line, i, indent);
            put_table(a, &table);
            line = (size_t)(table.end - lines);
        }
    put_pre(a, line, end, indent);
}

/* ---- errata ---------------------------------------------------------------------------------- */

static void put_errata_before(struct article *a, size_t line)
{
    while (a->next_erratum->insert_before <= line)
        inline_notes_put_erratum(a->out, a->next_erratum++);
}

/* ---- the whole article ----------------------------------------------------------------------- */

/*
 * Returns the caption for collapsing the RFC's own header or table of contents, which the page
 * replaces. Returns NULL for other blocks.
 */
static const char *collapsed_caption(const struct rfc_text *t, const struct rfc_block *b)
{
    enum rfc_part part = t->lines[b->line].part;

    if (b->kind != RFC_BLOCK_PREFORMATTED || part != t->lines[b->end - 1].part)
        return NULL;
    if (part == RFC_PART_HEAD && b->end <= COLLAPSED_HEADER_LINES_MAX)
        return "Original header";
    return part == RFC_PART_CONTENTS && t->section_count > 1 ? "Original table of contents" : NULL;
}

static void put_block(struct article *a, const struct rfc_block *b)
{
    const char *fold = collapsed_caption(a->text, b);
    size_t line = b->line;

    put_errata_before(a, line);
    a->is_prose = b->kind != RFC_BLOCK_PREFORMATTED;
    if (b->kind == RFC_BLOCK_HEADING) {
        put_heading(a, b);
    } else if (b->kind == RFC_BLOCK_PARAGRAPH) {
        put_paragraph(a, b);
    } else if (b->kind == RFC_BLOCK_ASIDE) {
        put_aside(a, b);
    } else if (fold != NULL) {
        html_printf(a->out, "<details class=\"printed\"><summary>%s</summary>", fold);
        put_pre(a, line, b->end, b->indent);
        html_printf(a->out, "</details>\n");
    } else {
        for (size_t end; (end = a->next_erratum->insert_before) < b->end; line = end) {
            put_preformatted(a, line, end, b->indent);
            put_errata_before(a, end);
        }
        put_preformatted(a, line, b->end, b->indent);
    }
}

static void put_table_of_contents(const struct article *a)
{
    const struct rfc_text *t = a->text;
    const struct rfc_section *hit_section = NULL;

    for (size_t i = 0; i < t->section_count && a->extras->hit != NULL; i++)
        if (t->sections[i].line <= a->hit.line && t->sections[i].depth < CONTENTS_DEPTH)
            hit_section = &t->sections[i];
    html_printf(a->out,
                "<nav class=\"contents\" id=\"contents\" aria-label=\"Contents\"><h2>Contents</h2>"
                "<a class=\"close\" href=\"#stay\">Close</a>"
                "<a href=\"#main\">Top of RFC %u</a><ol>\n",
                t->rfc);
    for (const struct rfc_section *s = t->sections; s != NULL && s < t->sections + t->section_count;
         s++) {
        if (s->depth >= CONTENTS_DEPTH)
            continue;
        html_printf(a->out, "<li class=\"i%d%s\"><a", s->depth, s == hit_section ? " of-hit" : "");
        article_put_href(a, s->line);
        html_printf(a->out, "%s%s %s</a></li>\n", s->number, s->number[0] != '\0' ? "." : "",
                    s->title);
    }
    html_printf(a->out, "</ol></nav>\n");
}

static enum di_err put_article(struct article *a, const struct rfc_block *blocks, size_t count)
{
    const struct rfc_text *t = a->text;

    article_find_link_targets(a);
    a->blocks_end = count > 0 ? blocks + count : NULL;
    a->margin = rfc_blocks_margin(blocks, count);
    for (size_t i = 0; i < count && buf_status(a->out) == DI_OK; i++) {
        if (rfc_text_is_cancelled(t, i))
            return DI_CANCELLED;
        put_block(a, &blocks[i]);
    }
    put_errata_before(a, t->count);
    html_printf(a->out, "</article>\n");
    if (t->section_count > 0)
        put_table_of_contents(a);
    return DI_OK;
}

enum di_err article_write(struct buf *out, struct rfc_text *t, const struct rfc_notes *notes,
                          const struct article_extras *extras)
{
    struct article a = {.out = out,
                        .text = t,
                        .notes = notes,
                        .extras = extras,
                        .hit = extras->hit != NULL ? *extras->hit
                                                   : (struct rfc_phrase){.line = SIZE_MAX},
                        .is_link_target = calloc(t->count + 1, sizeof(*a.is_link_target))};
    struct rfc_erratum_place *places = NULL;
    struct rfc_block *blocks = NULL;
    size_t count = 0;
    enum di_err err = DI_NOMEM;

    if (a.is_link_target != NULL)
        err = rfc_errata_place(t, notes->errata, notes->errata_count, &places);
    a.next_erratum = places;
    if (err == DI_OK)
        err = rfc_blocks_find(t, &blocks, &count);
    if (err == DI_OK)
        err = rfc_anchors_list(t, blocks, count, &a.anchors);
    if (err == DI_OK)
        err = rfc_anchors_link_figures(t, &a.anchors);
    if (err == DI_OK)
        err = put_article(&a, blocks, count);
    free(blocks);
    free(places);
    free(a.is_link_target);
    free(a.anchors.items);
    return err;
}
