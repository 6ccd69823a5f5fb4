/* Writes errata, and links to the sections of later RFCs, as HTML. Pure. */
#include "inline_notes.h"

#include "markup.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/notes/word_diff.h"

#include <stdlib.h>
#include <string.h>

#define PROSE_LINE_MIN 48 /* a quotation with a shorter inner line is not prose */

/* ---- errata ---------------------------------------------------------------------------------- */

/* Strips leading and trailing empty lines. */
static struct slice trim_empty_lines(const char *text)
{
    const char *first = text + strspn(text, " \r\n"), *end = first + strlen(first);

    while (end > first && strchr(" \r\n", end[-1]) != NULL)
        end--;
    while (first < end && first > text && first[-1] == ' ')
        first--;
    return (struct slice){first, (size_t)(end - first)};
}

static bool looks_preformatted(struct slice s)
{
    return memchr(s.p, '|', s.n) != NULL || memchr(s.p, '=', s.n) != NULL ||
           memmem(s.p, s.n, "   ", 3) != NULL || memmem(s.p, s.n, "+-", 2) != NULL;
}

/* Begins the <pre> of a quotation. Plain sentences get the class "prose", and rewrap on a phone. */
static void begin_quote(struct buf *out, struct slice quote)
{
    size_t width = 0;
    bool is_prose = true;

    for (bool is_first = true; quote.p != NULL; is_first = false) {
        const struct slice line = slice_split(quote, '\n', &quote), words = slice_trim(line);

        const bool is_inner = !is_first && quote.p != NULL;
        width = DI_MAX(width, line.n);
        if (is_prose && ((is_inner && words.n < PROSE_LINE_MIN) || looks_preformatted(words)))
            is_prose = false;
    }
    markup_begin_pre(out, width, is_prose ? " prose" : "");
}

/*
 * Writes a quotation, wrapping its changes in the element `tag`. `marks` is from word_diff_mark_changes,
 * or NULL.
 */
static void put_quote(struct buf *out, const char *caption, struct slice quote, const char *marks,
                      const char *tag)
{
    if (quote.n == 0)
        return;
    html_printf(out, "<p>%s</p>", caption);
    begin_quote(out, quote);
    for (size_t from = 0, to = 0; from < quote.n; from = to) {
        const bool is_changed = marks != NULL && marks[from] == RFC_CHANGED;

        while (to < quote.n && (marks == NULL || marks[to] == marks[from]))
            to++;
        if (is_changed)
            html_printf(out, "<%s>%.*s</%s>", tag, (int)(to - from), quote.p + from, tag);
        else
            html_text(out, (struct slice){quote.p + from, to - from});
    }
    html_printf(out, "</pre>");
}

void inline_notes_put_erratum(struct buf *out, const struct rfc_erratum_place *place)
{
    const struct rfc_erratum *e = place->erratum;
    const struct slice before = trim_empty_lines(e->original_text),
                       after = trim_empty_lines(e->corrected_text);
    const struct slice notes = trim_empty_lines(e->notes);
    char *marks = malloc(before.n + after.n + 1);
    char *after_marks = marks != NULL ? marks + before.n : NULL;

    if (marks != NULL)
        word_diff_mark_changes(before, after, marks, after_marks);
    html_printf(out, "<details class=\"erratum");
    html_printf(out, e->state == RFC_ERRATUM_VERIFIED ? " verified\" open>" : "\">");
    html_printf(out, e->is_technical ? "<summary>" : "<summary class=\"editorial\">");
    html_printf(out, "Erratum %u: %s, %s</summary>", e->id, rfc_erratum_state_text(e->state),
                e->is_technical ? "technical" : "editorial");
    /* A browser expands the element only for a target inside it. An id must be unique. */
    if (!place->is_repeated)
        html_printf(out, "<div id=\"erratum-%u\"></div>", e->id);
    put_quote(out, "The RFC says:", before, marks, "del");
    put_quote(out, "It should say:", after, after_marks, "ins");
    if (notes.n > 0)
        html_printf(out, "<p>%.*s</p>", (int)notes.n, notes.p);
    html_printf(out, "<p class=\"faint\">Reported by %s, %s%s%s</p></details>\n", e->submitter,
                e->submit_date, e->section[0] != '\0' ? ". Section: " : "", e->section);
    free(marks);
}

/* ---- links to later RFCs --------------------------------------------------------------------- */

static void put_finding_link(struct buf *out, const struct rfc_finding *f,
                             const struct tooltips *cited)
{
    markup_begin_link(out, f->rfc, f->section, cited);
    html_printf(out, "RFC %u", f->rfc);
    if (f->section[0] != '\0')
        html_printf(out, ", %s %s", markup_section_word(f->section), f->section);
    if (f->kind == RFC_FINDING_SUCCESSOR && f->title[0] != '\0')
        html_printf(out, ": %s", f->title);
    html_printf(out, "</a>");
}

static void put_no_successor(struct buf *out, uint32_t rfc, const char *section,
                             enum article_no_successor reason)
{
    if (reason == ARTICLE_NOT_COMPARED) {
        html_printf(out, "<p class=\"finding successor\"><a href=\"%u-compared", rfc);
        markup_fragment(out, section);
        html_printf(out, "\">Find the section that replaces this one</a></p>\n");
    } else if (reason != ARTICLE_NO_REMARK) {
        html_printf(out, "<p class=\"finding faint\">%s</p>\n",
                    reason == ARTICLE_NOT_FOUND
                        ? "No replacement for this section was found."
                        : "The replacement for this section cannot be determined because "
                          "one of the newer RFCs is not available.");
    }
}

void inline_notes_put_related_sections(struct buf *out, const struct rfc_notes *notes,
                                       const struct rfc_text *t, const struct rfc_section *s,
                                       const struct article_extras *extras)
{
    const struct tooltips *cited = &extras->tooltips;
    size_t count = 0, i = 0;
    const struct rfc_finding *all = rfc_notes_findings(notes, (size_t)(s - t->sections), &count);

    for (; i < count && all[i].kind == RFC_FINDING_SUCCESSOR; i++) {
        html_printf(out, i > 0 ? "; " : "<p class=\"finding successor\">Replaced by: ");
        put_finding_link(out, &all[i], cited);
    }
    if (i > 0) {
        html_printf(out, " <small>based on an automatic text comparison</small> ");
        html_printf(out, "<a href=\"%u-diff?section=", t->rfc);
        html_url_component(out, slice_of(s->number[0] != '\0' ? s->number : s->title));
        html_printf(out, "\">What changed?</a></p>\n");
    } else if (s->number[0] != '\0' && t->lines[s->line].part == RFC_PART_HEADING) {
        put_no_successor(out, t->rfc, s->number, extras->no_successor);
    }
    for (const size_t first = i; i < count; i++) {
        html_printf(out, i > first
                             ? "; "
                             : "<p class=\"finding\">Mentioned in RFCs that update this one: ");
        put_finding_link(out, &all[i], cited);
        if (i + 1 == count)
            html_printf(out, " <small>detected automatically; there may be more</small></p>\n");
    }
}
