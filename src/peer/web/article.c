/* Turns the blocks, links and errata of a text into HTML. Pure. */
#include "article.h"

#include "markup.h"
#include "remarks.h"

#include "p2pdi/rfc/extract/requirements.h"
#include "p2pdi/rfc/notes/errata_place.h"
#include "p2pdi/rfc/text/anchor.h"
#include "p2pdi/rfc/text/blocks.h"
#include "p2pdi/rfc/text/table.h"
#include "p2pdi/rfc/text/url.h"

#include <stdlib.h>
#include <string.h>

#define STEP 3             /* columns of one step of indentation */
#define STEPS_MAX 6        /* steps of indentation; style.css has a class for each */
#define SHEET_LINES 60     /* the most lines of a <pre> that fit on a printed sheet */
#define LABEL_MAX 40       /* the longest line that counts as a label, in bytes */
#define CONTENTS_DEPTH 3   /* deeper sections are not in the table of contents */
#define FOLDED_HEAD_MAX 40 /* lines; a longer RFC header says more than ours, and stays open */

struct article {
    struct buf *out;
    const struct rfc_text *text;
    const struct rfc_notes *notes;
    const struct article_extras *extras;
    const struct rfc_block *blocks_end;
    struct rfc_url address; /* the last URL that was written */
    struct rfc_phrase hit;  /* the search hit; its line is SIZE_MAX if there is none */
    struct rfc_anchors anchors;
    size_t anchors_written;
    const char *heading_id;           /* id of the last heading; points into anchors */
    bool *is_target;                  /* for each line: it needs the anchor "line-N" */
    struct rfc_erratum_place *errata; /* in the order of the text */
    size_t errata_count, errata_written;
    bool is_prose;   /* the current block is not preformatted */
    unsigned margin; /* the indentation of ordinary paragraphs */
};

/* ---- anchors --------------------------------------------------------------------------------- */

/* Returns the id of the section, figure or paragraph that begins at that line; "": there is none. */
static const char *id_at(const struct article *a, size_t line)
{
    size_t count = 0;
    const struct rfc_anchor *first = rfc_anchors_at(&a->anchors, line, &count);

    if (count > 1 && strncmp(first->id, "page-", 5) == 0)
        first++;
    return count > 0 ? first->id : "";
}

static void find_targets(struct article *a)
{
    const struct rfc_text *t = a->text;

    for (size_t i = 0; i < t->link_count; i++) {
        const struct rfc_link *l = &t->links[i];
        if (l->rfc == 0)
            a->is_target[l->target_line] |=
                l->kind == RFC_LINK_CITATION || id_at(a, l->target_line)[0] == '\0';
    }
    for (size_t i = 0; i < t->section_count; i++)
        a->is_target[t->sections[i].line] = id_at(a, t->sections[i].line)[0] == '\0';
}

/* Writes the href for a link to a line, and closes the opening <a> tag. */
static void put_href(const struct article *a, size_t line)
{
    const char *id = id_at(a, line);

    html_put(a->out, " href=\"#");
    html_url_part(a->out, slice_of(id));
    if (id[0] == '\0')
        html_put(a->out, "line-%u", a->text->lines[line].source);
    html_put(a->out, "\">");
}

/*
 * Writes the anchors of a line. The lines must come in their order. The first anchor of a heading is
 * the id of its element.
 */
static void put_target(struct article *a, size_t line)
{
    const struct rfc_anchors *all = &a->anchors;

    for (; a->anchors_written < all->count && all->at[a->anchors_written].line <= line;
         a->anchors_written++)
        if (all->at[a->anchors_written].id != a->heading_id)
            html_put(a->out, "<span id=\"%s\"></span>", all->at[a->anchors_written].id);
    if (a->is_target[line])
        html_put(a->out, "<span id=\"line-%u\"></span>", a->text->lines[line].source);
    if (a->hit.line == line)
        html_put(a->out, "<span id=\"hit\"></span>");
}

/* ---- words ----------------------------------------------------------------------------------- */

/* Writes n bytes of a line, and highlights those that belong to the search hit. */
static void put_text(const struct article *a, size_t line, const char *at, size_t n)
{
    const char *text = a->text->lines[line].text;
    size_t from = (size_t)(at - text), to = from + n;
    const size_t first = line == a->hit.line && a->hit.from > from ? a->hit.from : from;
    const size_t end = line == a->hit.last_line && a->hit.to < to ? a->hit.to : to;

    if (a->hit.line <= line && line <= a->hit.last_line && first < end) {
        html_put(a->out, "%.*s<mark>%.*s</mark>", (int)(first - from), text + from,
                 (int)(end - first), text + first);
        from = end;
    }
    html_text(a->out, (struct slice){text + from, to - from});
}

/* Are there two capitals in a row? Most lines have none, and so no key word like MUST. */
static bool has_capitals(const char *s, size_t n)
{
    for (size_t i = 2; i < n; i += 2)
        if ((uint8_t)(s[i] - 'A') < 26 &&
            ((uint8_t)(s[i - 1] - 'A') < 26 || (uint8_t)(s[i + 1] - 'A') < 26))
            return true;
    return false;
}

static bool ends_with(const struct rfc_line *l, const char *word)
{
    return l->len >= strlen(word) && strcmp(l->text + l->len - strlen(word), word) == 0;
}

/* Finds the next BCP 14 key word in a line, or a "NOT" that a line break has split from one. */
static struct slice next_key_word(const struct rfc_text *t, const struct rfc_line *l,
                                  const char *at)
{
    if (at == l->text + l->indent && strncmp(at, "NOT", 3) == 0 && strchr(" ,.:", at[3]) != NULL &&
        l > t->lines &&
        (ends_with(l - 1, "MUST") || ends_with(l - 1, "SHOULD") || ends_with(l - 1, "SHALL")))
        return (struct slice){at, 3};

    const struct slice key = rfc_key_word_next(l->text, at);

    if (key.n == 0 && key.p - at >= 3 && ends_with(l, " NOT") && l + 1 < t->lines + t->count &&
        strncmp(l[1].text + l[1].indent, "RECOMMENDED", 11) == 0)
        return (struct slice){key.p - 3, 3};
    return key;
}

/* Writes the bytes from..to of a line. In prose it marks the key words of BCP 14. */
static void put_plain(const struct article *a, size_t line, size_t from, size_t to)
{
    const struct rfc_line *l = &a->text->lines[line];
    const char *at = l->text + from, *end = l->text + to;
    const bool may_have_key = a->is_prose && has_capitals(at, to - from);

    for (struct slice key;
         may_have_key && (key = next_key_word(a->text, l, at)).n > 0 && key.p + key.n <= end;
         at = key.p + key.n) {
        put_text(a, line, at, (size_t)(key.p - at));
        html_put(a->out, "<b class=\"bcp14\">");
        put_text(a, line, key.p, key.n);
        html_put(a->out, "</b>");
    }
    put_text(a, line, at, (size_t)(end - at));
}

/* As put_plain, and also writes the links to RFCs and sections within these bytes. */
static void put_linked(const struct article *a, size_t line, size_t from, size_t to)
{
    const char *text = a->text->lines[line].text;
    size_t count = 0;
    const struct rfc_link *l = rfc_text_links(a->text, line, &count);

    for (; count > 0; count--, l++) {
        if (l->from < from || l->to > to)
            continue;
        put_plain(a, line, from, l->from);
        if (l->rfc == 0) {
            html_put(a->out, "<a");
            put_href(a, l->target_line);
        } else {
            markup_begin_link(a->out, l->rfc, l->section, &a->extras->cited);
        }
        put_text(a, line, text + l->from, (size_t)(l->to - l->from));
        html_put(a->out, "</a>");
        from = l->to;
    }
    if (from < to)
        put_plain(a, line, from, to);
}

/* As put_linked, and also links URLs. Each line of a wrapped URL links to the whole URL. */
static void put_words(struct article *a, size_t line, size_t from, size_t end)
{
    const struct rfc_line *l = &a->text->lines[line];
    struct rfc_url *w = &a->address;

    while (from < end && ((w->line < line && line <= w->last_line && from <= l->indent) ||
                          (rfc_url_find(a->text, line, from, w) && w->from < end))) {
        const size_t first = w->line == line ? w->from : l->indent;
        const size_t to = w->last_line == line ? w->to : l->len;

        put_linked(a, line, from, first);
        html_put(a->out, "<a href=\"%s\" rel=\"noreferrer\">", w->text);
        put_text(a, line, l->text + first, to - first);
        html_put(a->out, "</a>");
        from = to;
    }
    put_linked(a, line, from, end);
}

/* Writes what stands between a line of prose and the next one. */
static void put_line_end(const struct article *a, size_t line)
{
    const struct rfc_line *l = &a->text->lines[line];
    const struct rfc_url *w = &a->address;

    if (w->last_line <= line &&
        (!rfc_line_joins_next(l) || (w->last_line == line && w->to == l->len)))
        html_put(a->out, a->hit.line <= line && line < a->hit.last_line ? "<mark>\n</mark>" : "\n");
}

/* ---- blocks ---------------------------------------------------------------------------------- */

/* Writes a block as running text, from the byte `from` of its first line on. */
static void put_flowing(struct article *a, const struct rfc_block *b, size_t from)
{
    for (size_t i = b->line; i < b->end; i++) {
        if (i > b->line || b->kind != RFC_BLOCK_HEADING)
            put_target(a, i);
        put_words(a, i, i == b->line ? from : a->text->lines[i].indent, a->text->lines[i].len);
        if (i + 1 < b->end)
            put_line_end(a, i);
    }
}

static void put_title(const struct article *a, const struct rfc_section *s)
{
    const struct rfc_line *first = &a->text->lines[s->line];

    if (s->text_at > 0) {
        html_text(a->out, slice_trim((struct slice){first->text, s->text_at}));
        return;
    }
    for (const struct rfc_line *l = first; l < first + s->heading_lines; l++)
        if (l->text[strspn(l->text, " -=_*~")] != '\0') /* skips the heading's underline */
            html_put(a->out, "%s%s", l > first ? " " : "", l->text + l->indent);
}

static void put_heading(struct article *a, const struct rfc_block *b)
{
    const struct rfc_section *s = rfc_text_section_at(a->text, b->line);
    const char *id = id_at(a, b->line);
    int level = s->depth < 4 ? s->depth + 2 : 6;

    a->heading_id = id;
    html_put(a->out, "<h%d", level);
    if (id[0] != '\0')
        html_put(a->out, " id=\"%s\"", id);
    html_put(a->out, ">");
    for (size_t i = s->line; i < s->line + s->heading_lines; i++)
        put_target(a, i);
    html_put(a->out, "<a");
    put_href(a, b->line);
    put_title(a, s);
    html_put(a->out, "</a></h%d>\n", level);
    remarks_put_findings(a->out, a->notes, a->text, s, a->extras);
    if (s->text_at > 0) {
        html_put(a->out, "<p class=\"i0\">");
        put_flowing(a, b, s->text_at);
        html_put(a->out, "</p>\n");
    }
}

/* Is it a short line above the paragraph that explains it, as "Version:  4 bits"? */
static bool is_label(const struct article *a, const struct rfc_block *b)
{
    const struct rfc_line *l = &a->text->lines[b->line];

    return b->end == b->line + 1 && l->len - l->indent <= LABEL_MAX && l->part == RFC_PART_BODY &&
           strchr(".,;", l->text[l->len - 1]) == NULL && b + 1 < a->blocks_end &&
           b[1].kind == RFC_BLOCK_PARAGRAPH && b[1].marker == 0 && b[1].indent > b->indent;
}

static const char *class_of(const struct article *a, const struct rfc_block *b)
{
    const struct rfc_line *first = &a->text->lines[b->line];

    if (b->marker == 0 && is_label(a, b))
        return " label";
    if (b->marker == 0)
        return b->hanging > 0 ? " hanging" : "";
    if (b->has_term || (first->part == RFC_PART_REFERENCES && first->text[first->indent] == '['))
        return " item term";
    return " item";
}

static unsigned steps_of(const struct article *a, const struct rfc_block *b)
{
    const unsigned steps = b->indent > a->margin ? (b->indent - a->margin + 1) / STEP : 0;

    return steps < STEPS_MAX ? steps : STEPS_MAX;
}

static void put_paragraph(struct article *a, const struct rfc_block *b)
{
    const struct rfc_line *lines = a->text->lines, *first = &lines[b->line];
    const size_t from = first->indent + (size_t)b->marker;

    html_put(a->out, "<p class=\"i%u%s%s\">", steps_of(a, b), class_of(a, b),
             b->end < a->text->count && lines[b->end].len > 0 ? " tight" : "");
    if (b->marker > 0) {
        html_put(a->out, "<span>");
        put_linked(a, b->line, first->indent, from);
        html_put(a->out, "</span> <span>");
    }
    a->is_target[b->line] |= id_at(a, b->line)[0] == '\0';
    put_flowing(a, b, from);
    html_put(a->out, "<a class=\"here\" title=\"Link\"");
    put_href(a, b->line);
    html_put(a->out, "</a>");
    html_put(a->out, b->marker > 0 ? "</span></p>\n" : "</p>\n");
}

/* Writes an aside without the "|" before its lines. The style sheet draws that bar. */
static void put_aside(struct article *a, const struct rfc_block *b)
{
    html_put(a->out, "<blockquote class=\"i%u\"><p>", steps_of(a, b));
    for (size_t i = b->line; i < b->end; i++) {
        const struct rfc_line *l = &a->text->lines[i];
        const size_t from = l->indent + strspn(l->text + l->indent, "| ");

        put_target(a, i);
        put_words(a, i, from, l->len);
        if (from == l->len)
            html_put(a->out, "</p>\n<p>");
        else
            put_line_end(a, i);
    }
    html_put(a->out, "</p></blockquote>\n");
}

/* May a printed sheet end before this line? Not within a drawing, or before its caption. */
static bool begins_part(const struct rfc_line *l, const struct rfc_line *first)
{
    const char *words = l->text + l->indent;

    return l - first >= 2 && l->len > 0 && l[-1].len == 0 && strncmp(words, "Figure ", 7) != 0 &&
           strncmp(words, "Table ", 6) != 0 &&
           (strchr(words, '|') == NULL || strpbrk(l[-2].text, "|0123456789") == NULL);
}

static void put_shape(struct article *a, size_t line, size_t end, size_t indent)
{
    const struct rfc_line *lines = a->text->lines;
    size_t width = indent;

    while (line < end && lines[line].len == 0)
        line++;
    while (line < end && lines[end - 1].len == 0)
        end--;
    if (line == end)
        return;

    const bool is_tall = end - line > SHEET_LINES;

    for (size_t i = line; i < end; i++)
        width = lines[i].len > width ? lines[i].len : width;
    markup_begin_pre(a->out, width - indent, is_tall ? " tall" : "");
    html_put(a->out, is_tall ? "<span>" : "");
    for (size_t i = line; i < end; i++) {
        if (is_tall && begins_part(&lines[i], &lines[line]))
            html_put(a->out, "</span><span>");
        put_target(a, i);
        put_words(a, i, indent, lines[i].len);
        html_put(a->out, i + 1 < end ? "\n" : "");
    }
    html_put(a->out, is_tall ? "</span></pre>\n" : "</pre>\n");
}

/* ---- tables ---------------------------------------------------------------------------------- */

/* A line of a cell flows into the next one, unless its author has ended it early. */
static void put_cell(struct article *a, size_t line, size_t end, size_t column)
{
    bool has_words = false, is_joined = false;

    for (; line < end; line++) {
        const struct rfc_line *l = &a->text->lines[line];
        const struct slice cell = rfc_table_cell(l, column);
        const size_t from = (size_t)(cell.p - l->text);

        if (column == 0)
            put_target(a, line);
        if (cell.n == 0)
            continue;
        if (has_words && !rfc_table_wraps(l, column))
            html_put(a->out, "<br>");
        else if (has_words && !is_joined)
            html_put(a->out, "\n");
        put_words(a, line, from, from + cell.n);
        has_words = true;
        is_joined =
            cell.n > 1 && cell.p[cell.n - 2] != ' ' && strchr("-/", cell.p[cell.n - 1]) != NULL;
    }
}

/* Writes a table. It can take the focus, so that the keyboard can scroll it. */
static void put_table(struct article *a, const struct rfc_table *t)
{
    const struct rfc_line *lines = a->text->lines;
    size_t line = (size_t)(t->top - lines), bottom = (size_t)(t->bottom - lines);

    html_put(a->out, "<figure tabindex=\"0\">");
    put_target(a, line);
    html_put(a->out, "<table>\n");
    for (size_t n; line < bottom; line += (n == 0 ? 1 : n)) {
        const bool is_head = &lines[line] < t->middle;

        if ((n = rfc_table_row(t, &lines[line])) == 0)
            continue;
        html_put(a->out, "<tr>");
        for (size_t c = 0; c < t->columns; c++) {
            html_put(a->out, is_head ? "<th>" : "<td>");
            put_cell(a, line, line + n, c);
            html_put(a->out, is_head ? "</th>" : "</td>");
        }
        html_put(a->out, "</tr>\n");
    }
    html_put(a->out, "</table>");
    put_target(a, line++);
    if (t->end > &lines[line]) {
        html_put(a->out, "<figcaption>");
        put_flowing(a, &(struct rfc_block){.line = line + 1, .end = (size_t)(t->end - lines)},
                    lines[line + 1].indent);
        html_put(a->out, "</figcaption>");
    }
    html_put(a->out, "</figure>\n");
}

/* Writes preformatted lines: ASCII tables as <table>, and the rest as <pre>. */
static void put_drawn(struct article *a, size_t line, size_t end, size_t indent)
{
    const struct rfc_line *lines = a->text->lines;
    struct rfc_table table;

    for (size_t i = line; i < end; i++)
        if ((i == 0 || lines[i - 1].len == 0) && rfc_table_read(&lines[i], &lines[end], &table)) {
            put_shape(a, line, i, indent);
            put_table(a, &table);
            line = (size_t)(table.end - lines);
        }
    put_shape(a, line, end, indent);
}

/* ---- errata ---------------------------------------------------------------------------------- */

/* Returns the line before which the next erratum stands. */
static size_t next_erratum(const struct article *a)
{
    return a->errata_written < a->errata_count ? a->errata[a->errata_written].before : SIZE_MAX;
}

static void put_errata_before(struct article *a, size_t line)
{
    while (next_erratum(a) <= line)
        remarks_put_erratum(a->out, a->errata[a->errata_written++].erratum);
}

/* ---- the whole article ----------------------------------------------------------------------- */

/* Returns the caption under which the RFC's header or contents are collapsed: the page has its own. */
static const char *fold_of(const struct rfc_text *t, const struct rfc_block *b)
{
    enum rfc_part part = t->lines[b->line].part;

    if (b->kind != RFC_BLOCK_SHAPE || part != t->lines[b->end - 1].part)
        return NULL;
    if (part == RFC_PART_HEAD && b->end <= FOLDED_HEAD_MAX)
        return "The head, as printed";
    return part == RFC_PART_CONTENTS && t->section_count > 1 ? "The contents, as printed" : NULL;
}

static void put_block(struct article *a, const struct rfc_block *b)
{
    const char *fold = fold_of(a->text, b);
    size_t line = b->line;

    put_errata_before(a, line);
    a->is_prose = b->kind != RFC_BLOCK_SHAPE;
    if (b->kind == RFC_BLOCK_HEADING) {
        put_heading(a, b);
    } else if (b->kind == RFC_BLOCK_PARAGRAPH) {
        put_paragraph(a, b);
    } else if (b->kind == RFC_BLOCK_ASIDE) {
        put_aside(a, b);
    } else if (fold != NULL) {
        html_put(a->out, "<details class=\"printed\"><summary>%s</summary>", fold);
        put_shape(a, line, b->end, b->indent);
        html_put(a->out, "</details>\n");
    } else {
        for (size_t end; (end = next_erratum(a)) < b->end; line = end) {
            put_drawn(a, line, end, b->indent);
            put_errata_before(a, end);
        }
        put_drawn(a, line, b->end, b->indent);
    }
}

static unsigned commonest_indent(const struct rfc_block *blocks, size_t count)
{
    size_t lines[16] = {0};
    unsigned best = 0;

    for (const struct rfc_block *b = blocks; count > 0 && b < blocks + count; b++) {
        if (b->kind != RFC_BLOCK_PARAGRAPH || b->marker > 0 || b->indent >= 16)
            continue;
        lines[b->indent] += b->end - b->line;
        best = lines[b->indent] > lines[best] ? b->indent : best;
    }
    return best;
}

static void put_contents(const struct article *a)
{
    const struct rfc_text *t = a->text;
    const struct rfc_section *of_hit = NULL;

    for (size_t i = 0; i < t->section_count && a->extras->hit != NULL; i++)
        if (t->sections[i].line <= a->hit.line && t->sections[i].depth < CONTENTS_DEPTH)
            of_hit = &t->sections[i];
    html_put(a->out,
             "<nav class=\"contents\" id=\"contents\" aria-label=\"Contents\"><h2>Contents</h2>"
             "<a class=\"close\" href=\"#stay\">Close</a>"
             "<a href=\"#main\">RFC %u: to the top</a><ol>\n",
             t->rfc);
    for (const struct rfc_section *s = t->sections; s != NULL && s < t->sections + t->section_count;
         s++) {
        if (s->depth >= CONTENTS_DEPTH)
            continue;
        html_put(a->out, "<li class=\"i%d%s\"><a", s->depth, s == of_hit ? " of-hit" : "");
        put_href(a, s->line);
        html_put(a->out, "%s%s %s</a></li>\n", s->number, s->number[0] != '\0' ? "." : "",
                 s->title);
    }
    html_put(a->out, "</ol></nav><span id=\"stay\"></span>\n");
}

static enum di_err put_article(struct article *a, const struct rfc_block *blocks, size_t count)
{
    const struct rfc_text *t = a->text;

    find_targets(a);
    a->blocks_end = count > 0 ? blocks + count : NULL;
    a->margin = commonest_indent(blocks, count);
    for (size_t i = 0; i < count && buf_status(a->out) == DI_OK; i++) {
        if (rfc_text_is_cancelled(t, i))
            return DI_CANCELLED;
        put_block(a, &blocks[i]);
    }
    put_errata_before(a, t->count);
    html_put(a->out, "</article>\n");
    if (t->section_count > 0)
        put_contents(a);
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
                        .is_target = calloc(t->count + 1, sizeof(*a.is_target)),
                        .errata = calloc(notes->errata_count + 1, sizeof(*a.errata)),
                        .errata_count = notes->errata_count};
    struct rfc_block *blocks = NULL;
    size_t count = 0;
    enum di_err err = DI_NOMEM;

    if (a.is_target != NULL && a.errata != NULL)
        err = rfc_errata_place(t, notes->errata, a.errata_count, a.errata);
    if (err == DI_OK)
        err = rfc_blocks_find(t, &blocks, &count);
    if (err == DI_OK)
        err = rfc_anchors_list(t, blocks, count, &a.anchors);
    if (err == DI_OK)
        err = rfc_anchors_link(t, &a.anchors);
    if (err == DI_OK)
        err = put_article(&a, blocks, count);
    free(blocks);
    free(a.errata);
    free(a.is_target);
    free(a.anchors.at);
    return err;
}
