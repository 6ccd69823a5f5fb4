/* Turns the blocks, links and errata of a text into HTML. Pure. */
#include "article.h"

#include "p2pdi/common/html/html.h"
#include "p2pdi/common/rfc/anchor.h"
#include "p2pdi/common/rfc/blocks.h"
#include "p2pdi/common/rfc/errata_place.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STEP 3             /* columns of one step of indentation */
#define STEPS_MAX 6        /* style.css has a class for each */
#define NARROW 34          /* columns that fit every screen */
#define CONTENTS_DEPTH 3   /* deeper sections are not listed */
#define FOLDED_HEAD_MAX 40 /* lines; a longer head has more than the top of the page says */

struct article {
    struct buf *out;
    const struct rfc_text *text;
    struct rfc_anchors anchors;
    bool *is_target;                  /* by line: a link leads to it as "line-N" */
    struct rfc_erratum_place *errata; /* in the order of the text */
    size_t errata_count, errata_written;
    unsigned margin; /* the indentation of ordinary paragraphs */
};

/* ---- anchors --------------------------------------------------------------------------------- */

/* The number alone decides, because a link from another RFC knows no more. */
const char *article_section_word(const char *number)
{
    return text_is_digit(number[0]) ? "Section" : "Appendix";
}

void article_fragment(struct buf *out, const char *number)
{
    if (number[0] == '\0')
        return;
    html_put(out, text_is_digit(number[0]) ? "#section-" : "#appendix-");
    html_url_part(out, slice_of(number));
}

/* Returns the id of the section that begins at that line; "": there is none. */
static const char *id_at(const struct article *a, size_t line)
{
    const struct rfc_section *s = rfc_text_section_at(a->text, line);
    size_t count = 0;
    const struct rfc_anchor *first = rfc_anchors_at(&a->anchors, line, &count);

    return s != NULL && s->line == line && count > 0 ? first->id : "";
}

static void find_targets(struct article *a)
{
    const struct rfc_text *t = a->text;

    for (size_t i = 0; i < t->link_count; i++) {
        const struct rfc_link *l = &t->links[i];
        if (l->rfc == 0)
            a->is_target[l->target_line] = id_at(a, l->target_line)[0] == '\0';
    }
    for (size_t i = 0; i < t->section_count; i++)
        a->is_target[t->sections[i].line] = id_at(a, t->sections[i].line)[0] == '\0';
}

static void begin_link_to_line(const struct article *a, size_t line)
{
    html_put(a->out, "<a href=\"#");
    if (a->is_target[line])
        html_put(a->out, "line-%u", a->text->lines[line].source);
    else
        html_url_part(a->out, slice_of(id_at(a, line)));
    html_put(a->out, "\">");
}

/* Writes the anchors of a line. The first one of a heading is the id of its element. */
static void put_target(const struct article *a, size_t line)
{
    size_t count = 0;
    const struct rfc_anchor *all = rfc_anchors_at(&a->anchors, line, &count);

    for (size_t i = count > 0 && id_at(a, line)[0] != '\0'; i < count; i++)
        html_put(a->out, "<span id=\"%s\"></span>", all[i].id);
    if (a->is_target[line])
        html_put(a->out, "<span id=\"line-%u\"></span>", a->text->lines[line].source);
}

/* ---- blocks ---------------------------------------------------------------------------------- */

/* Writes the bytes from..to of a line, with the links that lie within them. */
static void put_words(const struct article *a, size_t line, size_t from, size_t to)
{
    const char *text = a->text->lines[line].text;
    size_t count = 0;
    const struct rfc_link *l = rfc_text_links(a->text, line, &count);

    for (; count > 0; count--, l++) {
        if (l->from < from || l->to > to)
            continue;
        html_text(a->out, (struct slice){text + from, l->from - from});
        if (l->rfc == 0) {
            begin_link_to_line(a, l->target_line);
        } else {
            html_put(a->out, "<a href=\"%u", l->rfc);
            article_fragment(a->out, l->section);
            html_put(a->out, "\">");
        }
        html_put(a->out, "%.*s</a>", l->to - l->from, text + l->from);
        from = l->to;
    }
    if (from < to)
        html_text(a->out, (struct slice){text + from, to - from});
}

/* Writes the lines of a block so that they flow, from that byte of the first one on. */
static void put_flowing(const struct article *a, const struct rfc_block *b, size_t from)
{
    for (size_t i = b->line; i < b->end; i++) {
        const struct rfc_line *l = &a->text->lines[i];

        if (i > b->line || b->kind != RFC_BLOCK_HEADING)
            put_target(a, i);
        put_words(a, i, i == b->line ? from : l->indent, l->len);
        if (i + 1 < b->end && !rfc_line_joins_next(l))
            html_put(a->out, "\n");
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
        if (l->text[strspn(l->text, " -=_*~")] != '\0') /* else it underlines the heading */
            html_put(a->out, "%s%s", l > first ? " " : "", l->text + l->indent);
}

static void put_heading(const struct article *a, const struct rfc_block *b)
{
    const struct rfc_section *s = rfc_text_section_at(a->text, b->line);
    const char *id = id_at(a, b->line);
    int level = s->depth < 4 ? s->depth + 2 : 6;

    html_put(a->out, "<h%d", level);
    if (id[0] != '\0')
        html_put(a->out, " id=\"%s\"", id);
    html_put(a->out, ">");
    for (size_t i = s->line; i < s->line + s->heading_lines; i++)
        put_target(a, i);
    begin_link_to_line(a, b->line);
    put_title(a, s);
    html_put(a->out, "</a></h%d>\n", level);
    if (s->text_at > 0) {
        html_put(a->out, "<p class=\"i0\">");
        put_flowing(a, b, s->text_at);
        html_put(a->out, "</p>\n");
    }
}

static const char *class_of(const struct rfc_line *first, const struct rfc_block *b)
{
    if (b->marker == 0)
        return b->hanging > 0 ? " hanging" : "";
    if (first->part == RFC_PART_REFERENCES && first->text[first->indent] == '[')
        return " item reference";
    return " item";
}

static void put_paragraph(const struct article *a, const struct rfc_block *b)
{
    const struct rfc_line *first = &a->text->lines[b->line];
    unsigned steps = b->indent > a->margin ? (b->indent - a->margin + 1) / STEP : 0;
    size_t from = first->indent + (size_t)b->marker;

    html_put(a->out, "<p class=\"i%u%s\">", steps < STEPS_MAX ? steps : STEPS_MAX,
             class_of(first, b));
    if (b->marker > 0) {
        html_put(a->out, "<span>");
        put_words(a, b->line, first->indent, from);
        html_put(a->out, "</span> <span>");
    }
    put_flowing(a, b, from);
    html_put(a->out, b->marker > 0 ? "</span></p>\n" : "</p>\n");
}

/* What may have to scroll takes the focus, so that the keyboard can scroll it. */
static void begin_pre(struct buf *out, size_t width)
{
    html_put(out, width > NARROW ? "<pre tabindex=\"0\">" : "<pre>");
}

static void put_shape(const struct article *a, size_t line, size_t end, size_t indent)
{
    const struct rfc_line *lines = a->text->lines;
    size_t width = indent;

    while (line < end && lines[line].len == 0)
        line++;
    if (line == end)
        return;
    for (size_t i = line; i < end; i++)
        width = lines[i].len > width ? lines[i].len : width;
    begin_pre(a->out, width - indent);
    for (size_t i = line; i < end; i++) {
        put_target(a, i);
        put_words(a, i, indent, lines[i].len);
        html_put(a->out, i + 1 < end ? "\n" : "</pre>\n");
    }
}

/* ---- errata ---------------------------------------------------------------------------------- */

/* Leaves out empty lines at both ends. */
static struct slice trimmed(const char *text)
{
    const char *first = text + strspn(text, " \r\n"), *end = first + strlen(first);

    while (end > first && strchr(" \r\n", end[-1]) != NULL)
        end--;
    while (first < end && first > text && first[-1] == ' ')
        first--;
    return (struct slice){first, (size_t)(end - first)};
}

static void put_quote(struct buf *out, const char *caption, const char *text)
{
    struct slice quote = trimmed(text);

    if (quote.n == 0)
        return;
    html_put(out, "<p>%s</p>", caption);
    begin_pre(out, quote.n);
    html_put(out, "%.*s</pre>", (int)quote.n, quote.p);
}

static void put_erratum(struct buf *out, const struct rfc_erratum *e)
{
    struct slice notes = trimmed(e->notes);

    html_put(out, "<details id=\"erratum-%u\" class=\"erratum", e->id);
    html_put(out, e->state == RFC_ERRATUM_VERIFIED ? " verified\" open>" : "\">");
    html_put(out, "<summary>Erratum %u: %s, %s</summary>", e->id, rfc_erratum_state_text(e->state),
             e->technical ? "technical" : "editorial");
    put_quote(out, "The RFC says:", e->original);
    put_quote(out, "It should say:", e->corrected);
    if (notes.n > 0)
        html_put(out, "<p>%.*s</p>", (int)notes.n, notes.p);
    html_put(out, "<p class=\"faint\">Reported by %s, %s%s%s</p></details>\n", e->submitter,
             e->submitted, e->section[0] != '\0' ? ". Section: " : "", e->section);
}

/* Returns the line before which the next erratum stands. */
static size_t next_erratum(const struct article *a)
{
    return a->errata_written < a->errata_count ? a->errata[a->errata_written].before : SIZE_MAX;
}

static void put_errata_before(struct article *a, size_t line)
{
    while (next_erratum(a) <= line)
        put_erratum(a->out, a->errata[a->errata_written++].erratum);
}

/* ---- the whole ------------------------------------------------------------------------------- */

/* The page has a head and contents of its own. So those of the text are folded, under this caption. */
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
    if (b->kind == RFC_BLOCK_HEADING) {
        put_heading(a, b);
    } else if (b->kind == RFC_BLOCK_PARAGRAPH) {
        put_paragraph(a, b);
    } else if (fold != NULL) {
        html_put(a->out, "<details class=\"printed\"><summary>%s</summary>", fold);
        put_shape(a, line, b->end, b->indent);
        html_put(a->out, "</details>\n");
    } else {
        for (size_t end; (end = next_erratum(a)) < b->end; line = end) {
            put_shape(a, line, end, b->indent);
            put_errata_before(a, end);
        }
        put_shape(a, line, b->end, b->indent);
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

    html_put(a->out,
             "<nav class=\"contents\" id=\"contents\" aria-label=\"Contents\"><h2>Contents</h2>"
             "<a href=\"#main\">RFC %u: to the top</a><ol>\n",
             t->rfc);
    for (const struct rfc_section *s = t->sections; s != NULL && s < t->sections + t->section_count;
         s++) {
        if (s->depth >= CONTENTS_DEPTH)
            continue;
        html_put(a->out, "<li class=\"i%d\">", s->depth);
        begin_link_to_line(a, s->line);
        html_put(a->out, "%s%s %s</a></li>\n", s->number, s->number[0] != '\0' ? "." : "",
                 s->title);
    }
    html_put(a->out, "</ol></nav>\n");
}

static enum di_err put_article(struct article *a, const struct rfc_block *blocks, size_t count)
{
    const struct rfc_text *t = a->text;

    find_targets(a);
    a->margin = commonest_indent(blocks, count);
    if (t->section_count > 0)
        html_put(a->out, "<a class=\"to-contents\" href=\"#contents\">Contents</a>\n");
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

enum di_err article_write(struct buf *out, const struct rfc_text *t, const struct rfc_notes *notes)
{
    struct article a = {.out = out,
                        .text = t,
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
        err = put_article(&a, blocks, count);
    free(blocks);
    free(a.errata);
    free(a.is_target);
    free(a.anchors.at);
    return err;
}
