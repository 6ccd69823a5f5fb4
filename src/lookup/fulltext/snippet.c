/* Scores the sentences of a passage, and quotes the best. Pure. */
#include "snippet.h"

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
#define LEAD_BYTES 160          /* a longer lead-in before the first term is trimmed */
#define TITLE_TERM_WEIGHT 0.4   /* factor for a term that is also in the title or heading */
/* Factor for a term that occurs only in the following sentence, if the snippet includes it. */
#define NEXT_WEIGHT 0.5
#define MID_SENTENCE_WEIGHT                                                                        \
    0.9 /* the factor for a snippet that begins in the middle of a sentence */
/* The bonus for a sentence with a term and an amount, if the query asks for an amount. */
#define AMOUNT_BONUS 0.3
#define BREAK '\f' /* marks where a snippet must end; no line contains this character */
/* Bonus for the first sentence, often a definition, under a heading that contains all terms. */
#define FIRST_SENTENCE_BONUS 0.15

/* The next weights apply only if the query is a question. */
#define QUESTION_AMOUNT_BONUS 0.4 /* instead of AMOUNT_BONUS */
#define RULE_BONUS 0.2      /* the bonus for a sentence with a term and a key word of BCP 14 */
#define FOLLOWING_BONUS 0.4 /* the bonus for the sentence after a quoted sentence */
#define SENTENCE_WEIGHT 6.0 /* the weight of the best sentence in the score of its section */
#define QUOTED_BYTES (HIT_TEXT_SIZE - sizeof "...")
#define NUMBER_WORDS                                                                               \
    "two|three|four|five|six|seven|eight|nine|ten|eleven|twelve|thirteen|fourteen|fifteen|"        \
    "sixteen|seventeen|eighteen|nineteen|twenty|thirty|forty|fifty|sixty|seventy|eighty|ninety|"   \
    "hundred|thousand|million"
#define UNITS "bit|byte|octet|character|millisecond|second|minute|hour|day|week|month|year"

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
        const bool follows_full_stop = c == ' ' && n > 3 && p[n - 2] == '.' && p[n - 4] != '.';
        if (follows_full_stop && n < rest->n && !words_is_letter(p[n]))
            break;
    }
    *rest = (struct slice){p + n, rest->n - n};
    return (struct slice){p, n};
}

/* A position at which the snippet may begin. */
struct snippet_start {
    const char *pos;
    bool is_mid_sentence;
    unsigned terms;
    size_t sentence_len; /* 0 unless the whole sentence can be quoted for a question */
    double score;
    bool
        needs_next_sentence; /* the next sentence has further terms, or this one ends with a colon */
    bool is_quoted;
};

struct snippet_starts {
    struct snippet_start *items;
    size_t count, cap, best_index;
};

/*
 * Consumes the next sentence. A long one, such as a table, is split into parts that fit in a
 * snippet, each starting shortly before a term.
 */
static struct snippet_start next_start(const struct search_query *q, struct slice *sentence,
                                       struct slice *rest)
{
    struct snippet_start start = {.is_mid_sentence = sentence->n > 0};
    struct slice found;
    if (sentence->n == 0)
        *sentence = next_sentence(rest);
    start.pos = sentence->p;
    if (q->is_question && !start.is_mid_sentence && sentence->n <= QUOTED_BYTES)
        start.sentence_len = sentence->n;
    while (start.sentence_len > 0 && (unsigned char)start.pos[start.sentence_len - 1] <= ' ')
        start.sentence_len--;
    for (;;) {
        const struct slice before = *sentence;
        const unsigned terms = query_find_next_term(q, sentence, &found);
        if (terms == 0)
            return start;
        if (start.sentence_len == 0 && start.terms == 0 && found.p - start.pos > LEAD_BYTES) {
            const char *space = memchr(found.p - LEAD_BYTES / 4, ' ', LEAD_BYTES / 4);
            start = (struct snippet_start){.pos = space != NULL ? space + 1 : found.p,
                                           .is_mid_sentence = true};
        } else if (start.sentence_len == 0 && start.terms != 0 &&
                   sentence->p - start.pos > HIT_TEXT_SIZE - LEAD_BYTES / 4) {
            *sentence = before;
            return start;
        }
        start.terms |= terms;
    }
}

static double score_terms(const struct snippet_request *w, unsigned terms)
{
    return sum_weights(w->weights, terms & ~w->title_terms) +
           TITLE_TERM_WEIGHT * sum_weights(w->weights, terms & w->title_terms) +
           sum_weights(w->weights, terms & w->query->quoted_terms);
}

/*
 * Is the word an amount, as in "three seconds" or "is 4096."? "The two ends" and "one of" are not
 * amounts.
 */
static bool is_amount_in_prose(const char *before, struct slice word, const char *next)
{
    if (text_is_digit(*word.p))
        return words_is_letter(*before) && strspn(word.p, "0123456789,.;") >= word.n &&
               !text_is_digit(word.p[word.n - 1]) &&
               rfc_kind_match_phrase("section|figure|table|step|version", before) == 0;
    const char *hyphen = memchr(word.p, '-', word.n); /* "sixty-four", but not "three-way" */
    const char *number = hyphen != NULL ? hyphen + 1 : word.p;
    if (rfc_kind_match_phrase("one", number) > 0)
        return rfc_kind_match_phrase(UNITS, next) > 0;
    return rfc_kind_match_phrase(NUMBER_WORDS, number) > 0 &&
           rfc_kind_match_phrase("the|these|those", before) == 0;
}

/*
 * Does the text state an amount, as in "is 255 octets"? A number after a capitalised word, as in
 * "Section 4 of", does not count.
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

/* Scores a snippet start by its terms, those of the next sentence, and any amount it states. */
static void score_start(const struct snippet_request *w, struct snippet_start *start,
                        const struct snippet_start *next, double bonus)
{
    const struct search_query *q = w->query;
    const ptrdiff_t bytes = next->pos - start->pos;
    start->score =
        score_terms(w, start->terms) * (start->is_mid_sentence ? MID_SENTENCE_WEIGHT : 1) + bonus;
    start->needs_next_sentence =
        start->sentence_len > 0 && start->pos[start->sentence_len - 1] == ':';
    if (start->terms == 0)
        return;
    if (bytes < HIT_TEXT_SIZE / 2) {
        const unsigned further_terms = next->terms & ~start->terms;
        start->score += NEXT_WEIGHT * score_terms(w, further_terms);
        if ((further_terms & ~w->title_terms) != 0)
            start->needs_next_sentence = true;
    }
    if (q->asks_amount && bytes > 0 &&
        has_amount((struct slice){start->pos, (size_t)bytes}, q->is_question))
        start->score += q->is_question ? QUESTION_AMOUNT_BONUS : AMOUNT_BONUS;
}

/*
 * Scores the positions at which the snippet may begin; there is at least one. Stops at a perfect
 * score, unless the query is a question. The text must be NUL-terminated. DI_NOMEM.
 */
static enum di_err score_starts(const struct snippet_request *w, struct slice text,
                                struct snippet_starts *out)
{
    const struct search_query *q = w->query;
    const char *const first = text.p, *const last = text.p + text.n;
    const char *key_word = q->is_question ? rfc_key_word_next(first, first).p : last;
    struct slice sentence = {0};
    struct snippet_start start = next_start(q, &sentence, &text);
    double best_score = 0;
    double bonus =
        w->heading.p != NULL ? FIRST_SENTENCE_BONUS * sum_weights(w->weights, w->title_terms) : 0;
    /* The highest score that a sentence can reach, apart from the bonus for the first sentence. */
    const double top =
        score_terms(w, (1U << q->term_count) - 1) + (q->asks_amount ? AMOUNT_BONUS : 0);
    for (;;) {
        const bool is_last = text.n + sentence.n == 0;
        struct snippet_start next = {.pos = last};
        if (!is_last)
            next = next_start(q, &sentence, &text);
        score_start(w, &start, &next, bonus);
        if (key_word < start.pos)
            key_word = rfc_key_word_next(first, start.pos).p;
        const char *end = start.sentence_len > 0 ? start.pos + start.sentence_len : next.pos;
        if (start.terms != 0 && key_word < end)
            start.score += RULE_BONUS;
        if (start.score > best_score) {
            best_score = start.score;
            out->best_index = out->count;
        }
        if (!ARRAY_ROOM(out->items, out->count, out->cap))
            return DI_NOMEM;
        out->items[out->count++] = start;
        if (is_last || (!q->is_question && best_score >= top))
            return DI_OK;
        start = next;
        bonus = 0;
    }
}

/*
 * Writes the snippet that begins at `start`. If too long, truncates it after a word and adds "...".
 */
static void write_truncated(struct slice text, struct snippet_start start, char out[HIT_TEXT_SIZE])
{
    struct slice shown = {start.pos, (size_t)(text.p + text.n - start.pos)};
    while (shown.n > 0 && *shown.p == BREAK)
        shown = (struct slice){shown.p + 1, shown.n - 1};
    shown = slice_split(shown, BREAK, &text);
    if (shown.n > 0 && shown.p[shown.n - 1] == '\n')
        shown.n--;
    size_t lead = start.is_mid_sentence ? text_sanitise(out, HIT_TEXT_SIZE, SLICE("...")) : 0;
    shown = slice_trim(shown);
    size_t len = text_sanitise(out + lead, HIT_TEXT_SIZE - lead - 3, shown);
    char *space = strrchr(out, ' ');
    if (len < shown.n)
        memcpy(space != NULL ? space : out + lead + len, "...", 4);
}

/*
 * Marks the best sentence that still fits as quoted, and subtracts its size from *room. Returns
 * false if none fits.
 */
static bool quote_another_sentence(struct snippet_starts *all, size_t *room)
{
    struct snippet_start *best = NULL;
    double best_score = 0;
    size_t taken = 0;
    for (struct snippet_start *s = all->items; s < all->items + all->count; s++) {
        const bool follows = s > all->items && s[-1].is_quoted;
        const size_t bytes = s->sentence_len + strlen(follows ? " " : RFC_PHRASE_GAP);
        double score = s->score;
        if (follows)
            score += FOLLOWING_BONUS + (s[-1].needs_next_sentence ? s[-1].score : 0);
        if (!s->is_quoted && s->sentence_len > 0 && bytes <= *room && score > best_score) {
            best = s;
            best_score = score;
            taken = bytes;
        }
    }
    if (best != NULL)
        best->is_quoted = true;
    *room -= taken;
    return best != NULL;
}

/* Writes the best complete sentences in text order. Returns false if the best one does not fit. */
static bool quote_sentences(struct snippet_starts *all, struct hit_section *out)
{
    struct snippet_start *best = &all->items[all->best_index];
    const struct snippet_start *last =
        best->needs_next_sentence && all->best_index + 1 < all->count ? best + 1 : best;
    size_t room = QUOTED_BYTES - best->sentence_len, n = 0;
    if (best->sentence_len == 0 ||
        (last != best && (last->sentence_len == 0 || last->sentence_len >= room)))
        return false;
    best->is_quoted = true;
    while (quote_another_sentence(all, &room))
        continue;
    for (const struct snippet_start *s = all->items; s < all->items + all->count; s++) {
        if (!s->is_quoted)
            continue;
        if (n > 0)
            n += text_sanitise(out->snippet + n, HIT_TEXT_SIZE - n,
                               slice_of(s[-1].is_quoted ? " " : RFC_PHRASE_GAP));
        if (s == best)
            out->best_sentence.offset = (uint16_t)n;
        n += text_sanitise(out->snippet + n, HIT_TEXT_SIZE - n,
                           (struct slice){s->pos, s->sentence_len});
        if (s == best || s == last)
            out->best_sentence.len = (uint16_t)(n - out->best_sentence.offset);
    }
    return true;
}

enum di_err snippet_write(const struct snippet_request *request, struct slice passage,
                          struct hit_section *out)
{
    struct rfc_text *t = NULL;
    struct snippet_request stemmed = *request;
    struct search_query stems;
    struct buf joined;
    struct snippet_starts all = {0};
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
            out->score += SENTENCE_WEIGHT * all.items[all.best_index].score;
        if (!quote_sentences(&all, out))
            write_truncated(text, all.items[all.best_index], out->snippet);
    }
    free(all.items);
    buf_fini(&joined);
    rfc_text_free(t);
    return err;
}
