/* Splits passages into sentences, and finds the terms of a query in each. Pure. */
#include "sentences.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/lookup/cards/words.h"
#include "p2pdi/rfc/extract/definitions.h"

#include <stdlib.h>
#include <string.h>

#define PASSAGE_BYTES_MAX 65536 /* the rest of a longer passage is ignored */
#define LEAD_BYTES 160          /* a longer lead-in before the first term is trimmed ... */
#define KEPT_LEAD_BYTES 40      /* ... to about this length */
#define EARLY_BYTES 36          /* about six words */
#define BREAK '\f' /* marks where a snippet must end; no line contains this character */
#define ELLIPSIS "..."

void sentences_init(struct sentences *list)
{
    *list = (struct sentences){0};
    buf_init(&list->text, SIZE_MAX / 2);
}

void sentences_fini(struct sentences *list)
{
    buf_fini(&list->text);
    free(list->items);
}

/* ---- prose ----------------------------------------------------------------------------------- */

/* Returns the first line after the heading. The text may continue on the heading's own line. */
static size_t skip_heading(const struct rfc_text *t, struct slice title)
{
    size_t first = 0, bytes = 0;
    for (; title.p != NULL && first < t->count && t->lines[first].len > 0; first++)
        bytes += (size_t)(t->lines[first].len - t->lines[first].indent);
    return first == t->count || bytes > title.n + RFC_SECTION_SIZE + 16 ? 0 : first;
}

/* Does the line belong to a drawing or a table? A single leading bar only marks a side note. */
static bool is_diagram_line(const char *line)
{
    const char *bar = strchr(line + 1, '|');
    return strstr(line, "---") != NULL || strstr(line, "+-+") != NULL ||
           strstr(line, "+==") != NULL || strstr(line, "0 1 2 3") != NULL ||
           (bar != NULL && (*line == '|' || strstr(line, "  |") != NULL));
}

/* Is line i the tens row of a packet diagram's bit numbers (only digits, just above a drawing)? */
static bool is_bit_numbering_line(const struct rfc_text *t, size_t i)
{
    const struct rfc_line *line = &t->lines[i];
    return strspn(line->text, " 0123456789") == line->len && i + 1 < t->count && line[1].len > 0 &&
           is_diagram_line(line[1].text + line[1].indent);
}

/* Appends a line up to byte `end`, collapsing spaces, followed by a space or line feed. */
static void append_line(struct buf *out, const struct rfc_line *line, size_t end,
                        bool ends_paragraph)
{
    char *room = buf_reserve(out, (size_t)line->len + 1);
    size_t len = 0;
    if (room == NULL)
        return;
    for (size_t k = line->indent; k < end; k++)
        if (line->text[k] != ' ' || line->text[k + 1] != ' ')
            room[len++] = line->text[k];
    const bool is_hyphenated = len >= 2 && room[len - 1] == '-' && room[len - 2] != ' ';
    if (ends_paragraph)
        room[len++] = '\n';
    else if (!is_hyphenated)
        room[len++] = ' ';
    buf_commit(out, len);
}

/*
 * Joins the lines with single spaces. Each paragraph ends with a line feed. Diagrams, tables and
 * grammar comments are omitted. BREAK replaces them, and also surrounds each grammar rule.
 */
static void join_lines(const struct rfc_text *t, size_t first, struct buf *out)
{
    /* A grammar rule or figure extends to the next empty line. */
    bool is_rule = false, is_figure = false;
    for (size_t i = first; i < t->count; i++) {
        const struct rfc_line *line = &t->lines[i];
        const bool begins_rule =
            rfc_rule_name_length(line) > 0 && (is_rule || i == first || line[-1].len == 0);
        const bool was_shape = is_rule || is_figure;
        is_rule = line->len > 0 && (is_rule || begins_rule);
        is_figure = line->len > 0 && !is_rule &&
                    (is_figure || is_diagram_line(line->text + line->indent) ||
                     is_bit_numbering_line(t, i));
        if (begins_rule || was_shape != (is_rule || is_figure))
            buf_append_char(out, BREAK);
        const char *comment = is_rule ? strstr(line->text, " ;") : NULL;
        const size_t end = comment != NULL ? (size_t)(comment - line->text) : line->len;
        const bool ends_paragraph = i + 1 == t->count || line[1].len == 0;
        if (end > line->indent && !is_figure)
            append_line(out, line, end, ends_paragraph);
    }
}

/* ---- sentences ------------------------------------------------------------------------------- */

/*
 * Consumes a sentence and the space after it. An abbreviation such as "e.g." does not end a
 * sentence.
 */
static struct slice next_sentence(struct slice *rest)
{
    const char *p = rest->p;
    size_t n = 0;
    while (n < rest->n) {
        const char c = p[n++];
        if (c == '\n' || c == BREAK)
            break;
        const bool follows_full_stop =
            c == ' ' && n > 3 && p[n - 2] == '.' && (p[n - 4] != '.' || text_is_digit(p[n - 3]));
        if (follows_full_stop && n < rest->n && !words_is_letter(p[n]))
            break;
    }
    *rest = (struct slice){p + n, rest->n - n};
    return (struct slice){p, n};
}

static struct slice trim_breaks(struct slice text)
{
    while (text.n > 0 && (unsigned char)*text.p <= ' ')
        text = (struct slice){text.p + 1, text.n - 1};
    while (text.n > 0 && (unsigned char)text.p[text.n - 1] <= ' ')
        text.n--;
    return text;
}

/* Consumes a sentence. If it ends with a colon, also consumes what it introduces, if both fit. */
static struct slice next_statement(struct slice *rest)
{
    struct slice text = next_sentence(rest);
    const struct slice trimmed = trim_breaks(text);
    if (trimmed.n == 0 || trimmed.p[trimmed.n - 1] != ':')
        return text;
    struct slice after = *rest, next = {0};
    while (after.n > 0 && trim_breaks(next).n == 0)
        next = next_sentence(&after);
    if ((size_t)(after.p - text.p) > SENTENCE_BYTES_MAX)
        return text;
    *rest = after;
    return (struct slice){text.p, (size_t)(after.p - text.p)};
}

/* Drops all but the end of a long lead-in before the first term, which would hide that term. */
static void trim_lead_in(const struct search_query *q, struct slice *text, struct sentence *s)
{
    struct slice rest = *text, found;
    if (text->n <= LEAD_BYTES || query_find_next_term(q, &rest, &found) == 0 ||
        found.p - text->p <= LEAD_BYTES)
        return;
    const char *space = memchr(found.p - KEPT_LEAD_BYTES, ' ', KEPT_LEAD_BYTES);
    const char *start = space != NULL ? space + 1 : found.p;
    *text = (struct slice){start, text->n - (size_t)(start - text->p)};
    s->is_cut_at_start = true;
}

/* Returns how many bytes of the text fit in a sentence. Cuts at a space, or else a character. */
static size_t fitting_len(struct slice text)
{
    size_t n = SENTENCE_BYTES_MAX;
    if (text.n <= n)
        return text.n;
    while (n > 0 && text.p[n] != ' ')
        n--;
    if (n > 0)
        return n;
    for (n = SENTENCE_BYTES_MAX; n > 1 && (text.p[n] & 0xc0) == 0x80;)
        n--;
    return n;
}

static void find_terms(const struct search_query *q, struct slice text, struct sentence *s)
{
    const char *const start = text.p;
    struct slice found;
    for (unsigned terms; (terms = query_find_next_term(q, &text, &found)) != 0;) {
        s->terms |= terms;
        if (found.p - start < EARLY_BYTES)
            s->early_terms |= terms;
    }
}

/* Appends a sentence, in several parts if it is too long. DI_NOMEM. */
static enum di_err add_parts(struct sentences *list, const struct search_query *q,
                             struct slice text, bool opens_paragraph)
{
    for (struct sentence s = {.opens_paragraph = opens_paragraph}; text.n > 0;
         s = (struct sentence){.is_cut_at_start = true}) {
        /* A snippet for keywords may get only one row, whereas an answer is shown whole. */
        if (!q->is_question || text.n > SENTENCE_BYTES_MAX)
            trim_lead_in(q, &text, &s);
        s.offset = (size_t)(text.p - buf_bytes(&list->text));
        s.len = fitting_len(text);
        s.is_cut_at_end = s.len < text.n;
        find_terms(q, (struct slice){text.p, s.len}, &s);
        text = trim_breaks((struct slice){text.p + s.len, text.n - s.len});
        if (s.is_cut_at_start && s.terms == 0)
            continue; /* such a fragment means nothing to a reader */
        if (!ARRAY_ROOM(list->items, list->count, list->cap))
            return DI_NOMEM;
        list->items[list->count++] = s;
    }
    return DI_OK;
}

/* Does a sentence with these terms make the rest of its passage irrelevant? */
static bool is_sufficient(const struct search_query *q, unsigned terms, unsigned implied)
{
    return !q->is_question && !q->asks_amount && terms != 0 &&
           (terms | (implied & ~q->quoted_terms)) == (1U << q->term_count) - 1;
}

/* Appends the sentences of one paragraph, and consumes it. DI_NOMEM. */
static enum di_err add_paragraph(struct sentences *list, const struct search_query *q,
                                 struct slice *rest, unsigned implied)
{
    const size_t first = list->count;
    unsigned terms = 0;
    enum di_err err;
    do {
        const struct slice text = q->is_question ? next_statement(rest) : next_sentence(rest);
        err = add_parts(list, q, trim_breaks(text), list->count == first);
        if (list->count > first && is_sufficient(q, list->items[list->count - 1].terms, implied))
            rest->n = 0;
    } while (err == DI_OK && rest->n > 0 && rest->p[-1] == ' ');
    for (size_t i = first; i < list->count; i++)
        terms |= list->items[i].terms;
    for (size_t i = first; i < list->count; i++)
        list->items[i].paragraph_terms = terms;
    return err;
}

enum di_err sentences_add(struct sentences *list, const struct search_query *q,
                          struct slice passage, struct slice heading, unsigned implied)
{
    const size_t from = list->text.len;
    struct rfc_text *t = NULL;
    passage.n = DI_MIN(passage.n, (size_t)PASSAGE_BYTES_MAX);
    enum di_err err = rfc_text_new_lines(passage, &t);
    if (err != DI_OK)
        return err;
    join_lines(t, skip_heading(t, heading), &list->text);
    rfc_text_free(t);
    buf_append_char(&list->text, '\0');
    err = buf_status(&list->text);
    if (err != DI_OK)
        return err;
    struct slice rest = {buf_bytes(&list->text) + from, list->text.len - from - 1};
    while (err == DI_OK && rest.n > 0)
        err = add_paragraph(list, q, &rest, implied);
    return err;
}

/* ---- writing --------------------------------------------------------------------------------- */

static void write_part(struct slice text, bool is_cut_at_start, bool is_cut_at_end,
                       char out[HIT_TEXT_SIZE])
{
    size_t n = is_cut_at_start ? text_sanitise(out, HIT_TEXT_SIZE, SLICE(ELLIPSIS)) : 0;
    n += text_sanitise(out + n, SENTENCE_BYTES_MAX + 1, text);
    if (is_cut_at_end)
        memcpy(out + n, ELLIPSIS, sizeof ELLIPSIS);
}

void sentence_write(const struct sentences *list, const struct sentence *s, char out[HIT_TEXT_SIZE])
{
    write_part(sentence_text(list, s), s->is_cut_at_start, s->is_cut_at_end, out);
}

void sentence_write_onwards(const struct sentences *list, const struct sentence *s,
                            char out[HIT_TEXT_SIZE])
{
    const char *start = sentence_text(list, s).p;
    const struct slice text =
        trim_breaks((struct slice){start, strcspn(start, (char[]){BREAK, 0})});
    const size_t len = fitting_len(text);
    write_part((struct slice){start, len}, s->is_cut_at_start, len < text.n, out);
}
