/* Scores the sentences of a passage, and quotes the best. Pure. */
#include "context.h"

#include "fulltext_impl.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/lookup/cards/words.h"
#include "p2pdi/lookup/query/forms.h"
#include "p2pdi/rfc/extract/definitions.h"
#include "p2pdi/rfc/extract/requirements.h"
#include "p2pdi/rfc/text/phrase.h"

#include <stdlib.h>
#include <string.h>

#define PASSAGE_BYTES_MAX 65536 /* the rest of a longer passage is ignored */
#define LEAD_BYTES 160   /* a sentence with more bytes before its first term loses its beginning */
#define KNOWN_WEIGHT 0.4 /* the factor for a term that the title or the heading has, too */
/* The factor for a term that only the next sentence has, if that is shown. */
#define NEXT_WEIGHT 0.5
#define INSIDE_WEIGHT 0.9 /* the factor for a snippet that begins in the middle of a sentence */
/* The bonus for a sentence with a term and an amount, if the query asks for an amount. */
#define AMOUNT_WORTH 0.3
#define BREAK '\f' /* marks where a snippet must end; no line contains this character */
/* The bonus for the first sentence under a heading with all terms, which is often a definition. */
#define FIRST_WORTH 0.15

/* The next weights apply only if the query is a question. */
#define ASKED_AMOUNT_WORTH 0.4 /* in place of AMOUNT_WORTH */
#define RULE_WORTH 0.2         /* the bonus for a sentence with a term and a key word of BCP 14 */
#define FOLLOWING_WORTH 0.4    /* the bonus for the sentence after a quoted sentence */
#define SENTENCE_WEIGHT 6.0    /* the weight of the best sentence in the score of its section */
#define QUOTED_BYTES (HIT_TEXT_SIZE - sizeof "...")
#define NUMBER_WORDS                                                                               \
    "two|three|four|five|six|seven|eight|nine|ten|eleven|twelve|thirteen|fourteen|fifteen|"        \
    "sixteen|seventeen|eighteen|nineteen|twenty|thirty|forty|fifty|sixty|seventy|eighty|ninety|"   \
    "hundred|thousand|million"
#define UNITS "bit|byte|octet|character|millisecond|second|minute|hour|day|week|month|year"

/* Returns the first line behind the heading. The text may go on in the heading's own line. */
static size_t skip_heading(const struct rfc_text *t, struct slice title)
{
    size_t first = 0, bytes = 0;
    for (; title.p != NULL && first < t->count && t->lines[first].len > 0; first++)
        bytes += (size_t)(t->lines[first].len - t->lines[first].indent);
    return first == t->count || bytes > title.n + RFC_SECTION_SIZE + 16 ? 0 : first;
}

/* Does the line belong to a drawing or a table? A single leading bar only marks a side note. */
static bool is_drawn(const char *line)
{
    const char *bar = strchr(line + 1, '|');
    return strstr(line, "---") != NULL || strstr(line, "+-+") != NULL ||
           strstr(line, "+==") != NULL || strstr(line, "0 1 2 3") != NULL ||
           (bar != NULL && (*line == '|' || strstr(line, "  |") != NULL));
}

/* Is line i the row of tens in a packet diagram's bit ruler: only digits, right above a drawing? */
static bool is_ruler_top(const struct rfc_text *t, size_t i)
{
    const struct rfc_line *line = &t->lines[i];
    return strspn(line->text, " 0123456789") == line->len && i + 1 < t->count && line[1].len > 0 &&
           is_drawn(line[1].text + line[1].indent);
}

/* Appends a line up to byte `end`, with single blanks, and the blank or line feed that follows it. */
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
 * Joins the lines with single blanks. Each paragraph ends with a line feed. Drawings, tables and the
 * comments of a grammar are left out. BREAK stands in their place, and before and behind each rule.
 */
static void join_lines(const struct rfc_text *t, size_t first, struct buf *out)
{
    /* A grammar rule or figure lasts to the next empty line. */
    bool is_rule = false, is_figure = false;
    for (size_t i = first; i < t->count; i++) {
        const struct rfc_line *line = &t->lines[i];
        const bool begins_rule =
            rfc_rule_begun(line) > 0 && (is_rule || i == first || line[-1].len == 0);
        const bool was_shape = is_rule || is_figure;
        is_rule = line->len > 0 && (is_rule || begins_rule);
        is_figure = line->len > 0 && !is_rule &&
                    (is_figure || is_drawn(line->text + line->indent) || is_ruler_top(t, i));
        if (begins_rule || was_shape != (is_rule || is_figure))
            buf_append_char(out, BREAK);
        const char *comment = is_rule ? strstr(line->text, " ;") : NULL;
        const size_t end = comment != NULL ? (size_t)(comment - line->text) : line->len;
        const bool ends_paragraph = i + 1 == t->count || line[1].len == 0;
        if (end > line->indent && !is_figure)
            append_line(out, line, end, ends_paragraph);
    }
}

/* Takes a sentence and the blank after it. An abbreviation such as "e.g." does not end a sentence. */
static struct slice take_sentence(struct slice *rest)
{
    const char *p = rest->p;
    size_t n = 0;
    while (n < rest->n) {
        const char c = p[n++];
        if (c == '\n' || c == BREAK)
            break;
        const bool follows_full_stop = c == ' ' && n > 3 && p[n - 2] == '.' && p[n - 4] != '.';
        if (follows_full_stop && n < rest->n && !words_is_letter(p[n]))
            break;
    }
    *rest = (struct slice){p + n, rest->n - n};
    return (struct slice){p, n};
}

/* A place where the snippet may begin. */
struct start {
    const char *at;
    bool is_inside; /* the place is in the middle of a sentence */
    unsigned terms;
    size_t len; /* the sentence's bytes; 0 if it is empty, or cannot be quoted as a whole */
    double score;
    bool needs_next; /* the next sentence has further terms, or this one ends with a colon */
    bool is_quoted;
};

struct starts {
    struct start *at;
    size_t count, cap, best;
};

/*
 * Takes the next sentence. A long one, such as a table, is taken in parts that fit into a snippet,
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
    if (q->is_question && !start.is_inside && sentence->n <= QUOTED_BYTES)
        start.len = sentence->n;
    while (start.len > 0 && (unsigned char)start.at[start.len - 1] <= ' ')
        start.len--;
    for (;;) {
        const struct slice before = *sentence;
        const unsigned terms = query_find(q, sentence, &found);
        if (terms == 0)
            return start;
        if (start.len == 0 && start.terms == 0 && found.p - start.at > LEAD_BYTES) {
            const char *blank = memchr(found.p - LEAD_BYTES / 4, ' ', LEAD_BYTES / 4);
            start = (struct start){.at = blank != NULL ? blank + 1 : found.p, .is_inside = true};
        } else if (start.len == 0 && start.terms != 0 &&
                   sentence->p - start.at > HIT_TEXT_SIZE - LEAD_BYTES / 4) {
            *sentence = before;
            return start;
        }
        start.terms |= terms;
    }
}

static double worth(const struct context_request *w, unsigned terms)
{
    return share_of(w->weights, terms & ~w->known) +
           KNOWN_WEIGHT * share_of(w->weights, terms & w->known) +
           share_of(w->weights, terms & w->query->quoted);
}

/*
 * Is the word an amount, as in "three seconds" or "is 4096."? "The two ends" and "one of" are no
 * amounts.
 */
static bool is_amount_in_prose(const char *before, struct slice word, const char *next)
{
    if (text_is_digit(*word.p))
        return words_is_letter(*before) && strspn(word.p, "0123456789,.;") >= word.n &&
               !text_is_digit(word.p[word.n - 1]) &&
               rfc_kind_phrase("section|figure|table|step|version", before) == 0;
    const char *hyphen = memchr(word.p, '-', word.n); /* "sixty-four", but not "three-way" */
    const char *number = hyphen != NULL ? hyphen + 1 : word.p;
    if (rfc_kind_phrase("one", number) > 0)
        return rfc_kind_phrase(UNITS, next) > 0;
    return rfc_kind_phrase(NUMBER_WORDS, number) > 0 &&
           rfc_kind_phrase("the|these|those", before) == 0;
}

/*
 * Does the text state an amount, as in "is 255 octets"? A number after a capitalized word, as in
 * "Section 4 of", is none.
 */
static bool has_amount(struct slice text, bool is_question)
{
    const char *before = "";
    text = slice_split(text, '\n', &(struct slice){0});
    for (struct slice rest = text; rest.n > 0;) {
        const struct slice word = slice_split(rest, ' ', &rest);
        const char *next = rest.n > 0 ? rest.p : "";
        if (word.n == 0)
            continue;
        const bool is_number = text_is_digit(*word.p) && text_is_digit(word.p[word.n - 1]);
        if (is_number && words_is_letter(*before) && words_is_letter(*next))
            return true;
        if (is_question && is_amount_in_prose(before, word, next))
            return true;
        before = word.p;
    }
    return false;
}

/* Scores a start by its terms, the terms of the next start, and an amount that it states. */
static void score_start(const struct context_request *w, struct start *start,
                        const struct start *next, double bonus)
{
    const struct search_query *q = w->query;
    const ptrdiff_t bytes = next->at - start->at;
    start->score = worth(w, start->terms) * (start->is_inside ? INSIDE_WEIGHT : 1) + bonus;
    start->needs_next = start->len > 0 && start->at[start->len - 1] == ':';
    if (start->terms == 0)
        return;
    if (bytes < HIT_TEXT_SIZE / 2) {
        const unsigned further_terms = next->terms & ~start->terms;
        start->score += NEXT_WEIGHT * worth(w, further_terms);
        if ((further_terms & ~w->known) != 0)
            start->needs_next = true;
    }
    if (q->asks_amount && bytes > 0 &&
        has_amount((struct slice){start->at, (size_t)bytes}, q->is_question))
        start->score += q->is_question ? ASKED_AMOUNT_WORTH : AMOUNT_WORTH;
}

/*
 * Scores the places where the snippet may begin, at least one. Stops at a perfect score, unless the
 * query is a question. The text ends with a NUL. DI_NOMEM.
 */
static enum di_err score_starts(const struct context_request *w, struct slice text,
                                struct starts *out)
{
    const struct search_query *q = w->query;
    const char *const first = text.p, *const last = text.p + text.n;
    const char *key_word = q->is_question ? rfc_key_word_next(first, first).p : last;
    struct slice sentence = {0};
    struct start start = take_start(q, &sentence, &text);
    double most = 0;
    double bonus = w->heading.p != NULL ? FIRST_WORTH * share_of(w->weights, w->known) : 0;
    /* The highest score that a sentence can reach, apart from the bonus for the first sentence. */
    const double top = worth(w, (1U << q->count) - 1) + (q->asks_amount ? AMOUNT_WORTH : 0);
    for (;;) {
        const bool is_last = text.n + sentence.n == 0;
        struct start next = {.at = last};
        if (!is_last)
            next = take_start(q, &sentence, &text);
        score_start(w, &start, &next, bonus);
        if (key_word < start.at)
            key_word = rfc_key_word_next(first, start.at).p;
        const char *end = start.len > 0 ? start.at + start.len : next.at;
        if (start.terms != 0 && key_word < end)
            start.score += RULE_WORTH;
        if (start.score > most) {
            most = start.score;
            out->best = out->count;
        }
        if (!ARRAY_ROOM(out->at, out->count, out->cap))
            return DI_NOMEM;
        out->at[out->count++] = start;
        if (is_last || (!q->is_question && most >= top))
            return DI_OK;
        start = next;
        bonus = 0;
    }
}

/* Writes the snippet from `start` on. If it is too long, cuts it after a word and adds "...". */
static void cut_line(struct slice text, struct start start, char out[HIT_TEXT_SIZE])
{
    struct slice shown = {start.at, (size_t)(text.p + text.n - start.at)};
    while (shown.n > 0 && *shown.p == BREAK)
        shown = (struct slice){shown.p + 1, shown.n - 1};
    shown = slice_split(shown, BREAK, &text);
    if (shown.n > 0 && shown.p[shown.n - 1] == '\n')
        shown.n--;
    size_t lead = start.is_inside ? text_clean(out, HIT_TEXT_SIZE, SLICE("...")) : 0;
    shown = slice_trim(shown);
    size_t len = text_clean(out + lead, HIT_TEXT_SIZE - lead - 3, shown);
    char *blank = strrchr(out, ' ');
    if (len < shown.n)
        memcpy(blank != NULL ? blank : out + lead + len, "...", 4);
}

/*
 * Marks the best sentence that still fits as quoted, and subtracts its size from *room. false: none
 * fits.
 */
static bool quote_another(struct starts *all, size_t *room)
{
    struct start *best = NULL;
    double most = 0;
    size_t taken = 0;
    for (struct start *s = all->at; s < all->at + all->count; s++) {
        const bool follows = s > all->at && s[-1].is_quoted;
        const size_t bytes = s->len + strlen(follows ? " " : RFC_PHRASE_GAP);
        double score = s->score;
        if (follows)
            score += FOLLOWING_WORTH + (s[-1].needs_next ? s[-1].score : 0);
        if (!s->is_quoted && s->len > 0 && bytes <= *room && score > most) {
            best = s;
            most = score;
            taken = bytes;
        }
    }
    if (best != NULL)
        best->is_quoted = true;
    *room -= taken;
    return best != NULL;
}

/* Writes the best whole sentences in the order of the text. false: the very best does not fit. */
static bool quote_sentences(struct starts *all, struct hit_section *out)
{
    struct start *best = &all->at[all->best];
    const struct start *last = best->needs_next && all->best + 1 < all->count ? best + 1 : best;
    size_t room = QUOTED_BYTES - best->len, n = 0;
    if (best->len == 0 || (last != best && (last->len == 0 || last->len >= room)))
        return false;
    best->is_quoted = true;
    while (quote_another(all, &room))
        continue;
    for (const struct start *s = all->at; s < all->at + all->count; s++) {
        if (!s->is_quoted)
            continue;
        if (n > 0)
            n += text_clean(out->text + n, HIT_TEXT_SIZE - n,
                            slice_of(s[-1].is_quoted ? " " : RFC_PHRASE_GAP));
        if (s == best)
            out->best.from = (uint16_t)n;
        n += text_clean(out->text + n, HIT_TEXT_SIZE - n, (struct slice){s->at, s->len});
        if (s == best || s == last)
            out->best.len = (uint16_t)(n - out->best.from);
    }
    return true;
}

enum di_err context_write(const struct context_request *request, struct slice passage,
                          struct hit_section *out)
{
    struct rfc_text *t = NULL;
    struct context_request stemmed = *request;
    struct search_query stems;
    struct buf joined;
    struct starts all = {0};
    passage.n = DI_MIN(passage.n, (size_t)PASSAGE_BYTES_MAX);
    enum di_err err = rfc_text_new_lines(passage, &t);
    if (err != DI_OK)
        return err;
    buf_init(&joined, SIZE_MAX / 2);
    join_lines(t, skip_heading(t, request->heading), &joined);
    buf_append_char(&joined, '\0');
    err = buf_status(&joined);
    const struct slice text = {buf_bytes(&joined), joined.len - 1};
    stems = *request->query;
    query_stem(&stems);
    stemmed.query = &stems;
    if (err == DI_OK)
        err = score_starts(&stemmed, text, &all);
    if (err == DI_OK) {
        if (stems.is_question)
            out->score += SENTENCE_WEIGHT * all.at[all.best].score;
        if (!quote_sentences(&all, out))
            cut_line(text, all.at[all.best], out->text);
    }
    free(all.at);
    buf_fini(&joined);
    rfc_text_free(t);
    return err;
}
