/* See context.h. */
#include "context.h"

#include "fulltext_impl.h"

#include "p2pdi/lookup/cards/words.h"
#include "p2pdi/lookup/query/forms.h"
#include "p2pdi/rfc/extract/definitions.h"

#include <string.h>

#define PASSAGE_BYTES_MAX 65536 /* that are looked at */
#define LEAD_BYTES 160          /* of a sentence before its first term; a longer lead is cut */
#define KNOWN_WEIGHT 0.4        /* of a term that the title or the heading has */
#define NEXT_WEIGHT 0.5   /* of a term that only the next sentence has, if that is shown too */
#define INSIDE_WEIGHT 0.9 /* of a beginning in the middle of a sentence */
#define AMOUNT_WORTH 0.3  /* for a sentence with a term and an amount, if the query asks for one */
#define BREAK '\f'        /* ends a context; no line has one */
#define FIRST_WORTH                                                                                \
    0.15 /* for the first sentence, under a heading with all terms: it tends to define */

/* Returns the first line behind the heading. The text may go on in the heading's own line. */
static size_t skip_heading(const struct rfc_text *t, struct slice title)
{
    size_t first = 0, bytes = 0;
    for (; title.p != NULL && first < t->count && t->lines[first].len > 0; first++)
        bytes += (size_t)(t->lines[first].len - t->lines[first].indent);
    return first == t->count || bytes > title.n + RFC_SECTION_SIZE + 16 ? 0 : first;
}

/* Does it belong to a drawing or a table? An aside has a bar only before each line. */
static bool is_drawn(const char *line)
{
    const char *bar = strchr(line + 1, '|');
    return strstr(line, "---") != NULL || strstr(line, "+-+") != NULL ||
           strstr(line, "+==") != NULL || strstr(line, "0 1 2 3") != NULL ||
           (bar != NULL && (*line == '|' || strstr(line, "  |") != NULL));
}

/*
 * Joins the lines with single blanks. Each paragraph ends with a line feed. Drawings, tables and the
 * comments of a grammar are left out. BREAK stands in their place, and before and behind each rule.
 */
static void join_lines(const struct rfc_text *t, size_t first, struct buf *out)
{
    bool is_rule = false, is_figure = false; /* up to the next empty line */
    for (size_t i = first; i < t->count; i++) {
        const struct rfc_line *line = &t->lines[i];
        const bool begins_rule =
            rfc_rule_begun(line) > 0 && (is_rule || i == first || line[-1].len == 0);
        const bool was_shape = is_rule || is_figure;
        is_rule = line->len > 0 && (is_rule || begins_rule);
        is_figure = line->len > 0 && !is_rule && (is_figure || is_drawn(line->text + line->indent));
        if (begins_rule || was_shape != (is_rule || is_figure))
            buf_append_char(out, BREAK);
        const char *comment = is_rule ? strstr(line->text, " ;") : NULL;
        const size_t end = comment != NULL ? (size_t)(comment - line->text) : line->len;
        char *room =
            end <= line->indent || is_figure ? NULL : buf_reserve(out, (size_t)line->len + 1);
        size_t len = 0;
        if (room == NULL)
            continue;
        for (size_t k = line->indent; k < end; k++) {
            room[len] = line->text[k];
            len += line->text[k] != ' ' || line->text[k + 1] != ' ';
        }
        const bool is_last = i + 1 == t->count || line[1].len == 0;
        if (is_last || len < 2 || room[len - 1] != '-' || room[len - 2] == ' ')
            room[len++] = is_last ? '\n' : ' ';
        buf_commit(out, len);
    }
}

/* Takes a sentence, with the blank behind it. "e.g. this" goes on. */
static struct slice take_sentence(struct slice *rest)
{
    const char *p = rest->p;
    size_t n = 0;
    while (n < rest->n && p[n++] != '\n' && p[n - 1] != BREAK)
        if (p[n - 1] == ' ' && n > 3 && p[n - 2] == '.' && p[n - 4] != '.' && n < rest->n &&
            (p[n] < 'a' || p[n] > 'z'))
            break;
    *rest = (struct slice){p + n, rest->n - n};
    return (struct slice){p, n};
}

/* A place where the context may begin. */
struct start {
    const char *at;
    bool is_inside; /* of a sentence */
    unsigned terms;
};

/*
 * Takes the next sentence. A long one, such as a table, is taken in parts that fit into a context,
 * each from shortly before a term on.
 */
static struct start take_start(const struct search_query *q, struct slice *sentence,
                               struct slice *rest)
{
    struct start start = {.is_inside = sentence->n > 0};
    struct slice found;
    if (sentence->n == 0)
        *sentence = take_sentence(rest);
    start.at = sentence->p;
    for (;;) {
        const struct slice before = *sentence;
        const unsigned terms = query_find(q, sentence, &found);
        if (terms == 0)
            return start;
        if (start.terms == 0 && found.p - start.at > LEAD_BYTES) {
            const char *blank = memchr(found.p - LEAD_BYTES / 4, ' ', LEAD_BYTES / 4);
            start = (struct start){blank != NULL ? blank + 1 : found.p, true, 0};
        } else if (start.terms != 0 && sentence->p - start.at > HIT_TEXT_SIZE - LEAD_BYTES / 4) {
            *sentence = before;
            return start;
        }
        start.terms |= terms;
    }
}

static double worth(const struct context_wish *w, unsigned terms)
{
    return share_of(w->weights, terms & ~w->known) +
           KNOWN_WEIGHT * share_of(w->weights, terms & w->known) +
           share_of(w->weights, terms & w->query->quoted);
}

/* Has it a number before a small word, as "255 octets" has? Behind a capital, it is "Section 4 of". */
static bool has_amount(struct slice text)
{
    char before = 'A';
    for (struct slice rest = text; rest.n > 0;) {
        const struct slice word = slice_split(rest, ' ', &rest);
        if (word.n == 0)
            continue;
        if (text_is_digit(*word.p) && text_is_digit(word.p[word.n - 1]) &&
            words_is_letter(before) && rest.n > 0 && words_is_letter(*rest.p))
            return true;
        before = *word.p;
    }
    return false;
}

static struct start best_start(const struct context_wish *w, struct slice text)
{
    const char *const last = text.p + text.n;
    struct slice sentence = {0};
    struct start best = {.at = text.p}, start = take_start(w->query, &sentence, &text);
    double most = 0,
           bonus = w->heading.p != NULL ? FIRST_WORTH * share_of(w->weights, w->known) : 0;
    /* No sentence can score more, but for the bonus of the first. */
    const double top =
        worth(w, (1U << w->query->count) - 1) + (w->query->asks_amount ? AMOUNT_WORTH : 0);
    for (bool is_last = false; !is_last && (most < top || bonus > 0);) {
        is_last = text.n + sentence.n == 0;
        struct start next = {.at = last};
        if (!is_last)
            next = take_start(w->query, &sentence, &text);
        double score = worth(w, start.terms) * (start.is_inside ? INSIDE_WEIGHT : 1) + bonus;
        if (start.terms != 0 && !is_last && next.at - start.at < HIT_TEXT_SIZE / 2)
            score += NEXT_WEIGHT * worth(w, next.terms & ~start.terms);
        if (start.terms != 0 && w->query->asks_amount && next.at > start.at &&
            has_amount((struct slice){start.at, (size_t)(next.at - start.at)}))
            score += AMOUNT_WORTH;
        if (score > most) {
            most = score;
            best = start;
        }
        start = next;
        bonus = 0;
    }
    return best;
}

/* Ends with a word. */
static void cut_line(struct slice text, struct start start, char out[HIT_TEXT_SIZE])
{
    struct slice shown = {start.at, (size_t)(text.p + text.n - start.at)};
    while (shown.n > 0 && *shown.p == BREAK)
        shown = (struct slice){shown.p + 1, shown.n - 1};
    shown = slice_split(shown, BREAK, &text);
    shown.n -= shown.n > 0 && shown.p[shown.n - 1] == '\n';
    size_t lead = start.is_inside ? text_clean(out, HIT_TEXT_SIZE, SLICE("...")) : 0;
    shown = slice_trim(shown);
    size_t len = text_clean(out + lead, HIT_TEXT_SIZE - lead - 3, shown);
    char *blank = strrchr(out, ' ');
    if (len < shown.n)
        memcpy(blank != NULL ? blank : out + lead + len, "...", 4);
}

enum di_err context_write(const struct context_wish *wish, struct slice passage,
                          char out[HIT_TEXT_SIZE])
{
    struct rfc_text *t = NULL;
    struct context_wish stemmed = *wish;
    struct search_query stems;
    struct buf joined;
    passage.n = passage.n < PASSAGE_BYTES_MAX ? passage.n : PASSAGE_BYTES_MAX;
    enum di_err err = rfc_text_new_lines(passage, &t);
    if (err != DI_OK)
        return err;
    buf_init(&joined, SIZE_MAX / 2);
    join_lines(t, skip_heading(t, wish->heading), &joined);
    const struct slice text = {buf_bytes(&joined), joined.len};
    stems = *wish->query;
    query_stem(&stems);
    stemmed.query = &stems;
    cut_line(text, best_start(&stemmed, text), out);
    err = buf_status(&joined);
    buf_fini(&joined);
    rfc_text_free(t);
    return err;
}
