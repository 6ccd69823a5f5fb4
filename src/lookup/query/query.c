/* Parses a typed query into terms. Pure. */
#include "query_impl.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/user_text.h"
#include "p2pdi/lookup/cards/words.h"

#include <stdio.h>
#include <string.h>

#define PIECES_MAX (QUERY_BYTES_MAX / 2 + 1)
#define QUESTION_WORDS_MIN 3
#define EXCLUSIONS_SHOWN_SIZE 64
#define PREFIX_MIN 2 /* letters; a shorter prefix would match most words of the library */

/* Stop words, which carry no information about a query's subject. */
static const char stop_words[] =
    "|a|about|after|am|an|and|any|anyone|are|aren t|as|at|be|been|being|between|but|by|can|can t"
    "|could|did|difference|do|does|doesn t|don t|exactly|explain|for|from|had|happen|happens|has"
    "|have|how|i|i m|if|in|into|is|isn t|it|its|me|mean|means|my|of|on|or|our|please|really|rfc"
    "|say|says|shall|should|so|tell|than|that|the|their|them|then|there|these|they|this|those|to"
    "|versus|vs|was|we|were|what|when|where|whether|which|who|why|will|with|would|you|your|";

static const char question_words[] =
    "|are|can|do|does|how|is|may|must|should|what|when|where|which|why|will|";
static const char after_how[] = "|big|large|long|many|much|often|small|";
static const char amounts[] =
    "|default|largest|length|limit|longest|max|maximum|minimum|size|smallest|";

static bool is_in_word_list(const char *list, const char *words)
{
    char wanted[QUERY_BYTES_MAX + 3];
    (void)snprintf(wanted, sizeof wanted, "|%s|", words);
    return strstr(list, wanted) != NULL;
}

/*
 * Consumes a quoted text, or else the text up to the next space. An unclosed quote runs to the end
 * of the query.
 */
static struct query_piece next_piece(struct slice *rest)
{
    size_t len = 0;
    (void)user_text_skip(rest, USER_TEXT_SPACES);
    bool is_quoted = rest->n > 0 && user_text_peek_ascii(*rest, &len) == '"';
    if (is_quoted)
        *rest = (struct slice){rest->p + len, rest->n - len};
    struct query_piece piece = {.text = {rest->p, 0}, .is_quoted = is_quoted};
    while (rest->n > 0) {
        char c = user_text_peek_ascii(*rest, &len);
        *rest = (struct slice){rest->p + len, rest->n - len};
        if (c == (is_quoted ? '"' : ' '))
            break;
        piece.text.n += len;
    }
    return piece;
}

/* Turns "client's" into "client". */
static struct slice without_possessive(struct slice text)
{
    for (size_t at = 0, len = 0; at < text.n; at += len)
        if (user_text_peek_ascii((struct slice){text.p + at, text.n - at}, &len) == '\'' &&
            at > 0 && at + len + 1 == text.n && text.p[at + len] == 's')
            return (struct slice){text.p, at};
    return text;
}

/*
 * Is the word in capitals, and therefore not a stop word? Examples are "AS", "SHOULD", and the "A"
 * in "an A record".
 */
static bool is_all_capitals(struct slice text, bool is_first)
{
    for (size_t i = 0; i < text.n; i++)
        if (words_is_letter(text.p[i]))
            return false;
    return text.n > 1 || (*text.p == 'A' && !is_first);
}

static bool is_stop_word(const char *words, struct slice text, bool is_first)
{
    return is_in_word_list(stop_words, words) &&
           (!is_all_capitals(text, is_first) || strcmp(words, "rfc") == 0);
}

static bool is_prefix(struct slice text, const char *words)
{
    const char *space = strrchr(words, ' ');
    text = slice_trim(text);
    return text.p[text.n - 1] == '*' && strlen(space == NULL ? words : space + 1) >= PREFIX_MIN;
}

/* Does the word ask for an amount, provided that the query is a question? */
static bool asks_amount_in_question(const char *words, bool follows_how)
{
    return is_in_word_list(follows_how ? "|short|" : "|highest|lowest|shortest|", words);
}

static void parse_terms(struct search_query *q, const struct query_piece *pieces, size_t count,
                        bool with_fillers)
{
    unsigned gap = 0, prefixes = 0;
    for (const struct query_piece *p = pieces; p < pieces + count; p++) {
        char words[QUERY_BYTES_MAX + 1];
        uint32_t length = 0;
        struct slice text = p->is_quoted ? p->text : without_possessive(p->text);
        size_t len = words_fold(text, words, &length);
        if (len == 0 || p->is_reference)
            continue;
        words[len - 1] = '\0';
        bool has_star = is_prefix(text, words);
        const bool is_first = p == pieces;
        const bool follows_how = !is_first && user_text_equals(p[-1].text, "how");
        const bool is_how_much = follows_how && is_in_word_list(after_how, words);
        if (is_how_much || is_in_word_list(amounts, words))
            q->asks_amount = true;
        if (is_first && count >= QUESTION_WORDS_MIN && !p->is_quoted)
            q->is_question = is_in_word_list(question_words, words) && !is_all_capitals(text, true);
        else if (q->is_question && asks_amount_in_question(words, follows_how))
            q->asks_amount = true;

        const bool may_skip = !with_fillers && !p->is_quoted && !has_star;
        if (may_skip && (is_how_much || is_stop_word(words, text, is_first))) {
            gap += length;
            continue;
        }
        if (q->term_count == QUERY_TERMS_MAX) {
            q->is_truncated = true;
            break;
        }
        if (has_star && prefixes == QUERY_PREFIXES_MAX) {
            q->is_truncated = true;
            has_star = false;
        }
        if (has_star)
            prefixes++;

        query_add_form(q, words, 1U << q->term_count, has_star);
        if (p->is_quoted)
            q->quoted_terms |= 1U << q->term_count;
        const struct query_span typed = {(uint16_t)(text.p - q->typed_text), (uint16_t)text.n};
        q->terms[q->term_count++] = (struct query_term){typed, (uint8_t)gap, p->is_quoted};
        gap = 0;
    }
}

static size_t split_pieces(const char *typed, struct query_piece pieces[PIECES_MAX])
{
    size_t count = 0;
    for (struct slice rest = slice_of(typed); rest.n > 0 && count < PIECES_MAX;) {
        pieces[count] = next_piece(&rest);
        if (pieces[count].text.n > 0)
            count++;
    }
    return count;
}

enum di_err query_parse(struct slice typed, struct search_query *out)
{
    return query_parse_within(typed, 0, out);
}

enum di_err query_parse_within(struct slice typed, uint32_t rfc, struct search_query *out)
{
    char clean[3 * QUERY_BYTES_MAX + 1];
    struct query_piece pieces[PIECES_MAX];
    memset(out, 0, sizeof *out);
    if (typed.n > QUERY_BYTES_MAX || text_sanitise(clean, sizeof clean, typed) > QUERY_BYTES_MAX)
        return DI_LIMIT;
    user_text_split_ligatures(clean); /* text copied from a PDF has them */
    memcpy(out->typed_text, clean, strlen(clean));
    out->restricted_rfc = rfc;
    const size_t count = split_pieces(out->typed_text, pieces);
    query_parse_references(out, pieces, count);
    parse_terms(out, pieces, count, false);
    if (out->term_count == 0 && (out->rfc_count == 0 || rfc != 0))
        parse_terms(out, pieces, count, true);
    query_add_variants(out);
    return DI_OK;
}

bool query_is_empty(const struct search_query *q)
{
    return q->term_count == 0 && q->rfc_count == 0;
}

bool query_may_be_subject(const struct search_query *q)
{
    return q->term_count > 0 && !q->is_question && q->quoted_terms == 0 && !q->is_within_rfcs &&
           !text_is_digit(*query_form_words(q, 0)) && strchr(q->typed_text, '_') == NULL;
}

static bool is_piece_in_list(const char *list, const struct query_piece *p)
{
    char words[QUERY_BYTES_MAX + 1];
    const size_t len = words_fold(p->text, words, &(uint32_t){0});
    words[len > 0 ? len - 1 : 0] = '\0';
    return !p->is_quoted && is_in_word_list(list, words);
}

/* Returns the index of the piece after "what is", or 0 unless only a name follows those words. */
static size_t skip_what_is(const struct search_query *q, const struct query_piece *pieces)
{
    if (!q->is_question || q->asks_amount)
        return 0;
    /* A word such as "of" or "for" between the terms asks for a detail: "the port of SSH". */
    for (size_t i = 1; i < q->term_count; i++)
        if (q->terms[i].skipped_word_count > 0)
            return 0;
    if (is_piece_in_list("|what s|", &pieces[0]))
        return 1;
    return is_piece_in_list("|what|", &pieces[0]) && is_piece_in_list("|is|are|", &pieces[1]) ? 2
                                                                                              : 0;
}

bool query_asks_what_is(const struct search_query *q, struct search_query *subject)
{
    struct query_piece pieces[PIECES_MAX];
    const size_t count = split_pieces(q->typed_text, pieces);
    size_t first = skip_what_is(q, pieces);
    if (first == 0 || q->quoted_terms != 0 || q->is_within_rfcs)
        return false;
    /* "The dove colour" and "are grey doves" ask for a detail or a list, rather than a subject. */
    if (q->term_count > 1 && (is_piece_in_list("|are|", &pieces[first - 1]) ||
                              is_piece_in_list("|the|", &pieces[first])))
        return false;
    if (first + 1 < count && is_piece_in_list("|a|an|the|", &pieces[first]))
        first++;
    struct slice name = slice_of(pieces[first].text.p);
    while (name.n > 0 && (name.p[name.n - 1] == '?' || name.p[name.n - 1] == ' '))
        name.n--;
    return query_parse(name, subject) == DI_OK && query_may_be_subject(subject);
}

bool query_asks_for_definition(const struct search_query *q)
{
    struct query_piece pieces[PIECES_MAX];
    (void)split_pieces(q->typed_text, pieces);
    const size_t first = skip_what_is(q, pieces);
    return first > 0 && !is_piece_in_list("|the|", &pieces[first]);
}

bool query_is_location(const struct search_query *q)
{
    return q->rfc_count > 0 && (q->term_count == 0 || !q->is_within_rfcs);
}

/* ---- rewriting queries ----------------------------------------------------------------------- */

/*
 * Replaces each span by its text, unless that is NULL, and parses the query again. The spans are in
 * ascending order.
 */
static bool replace_spans(struct search_query *q, const struct query_span *spans,
                          const char *const *texts, size_t count)
{
    char typed[QUERY_BYTES_MAX + 1] = "";
    size_t from = 0;
    for (size_t i = 0; i < count; i++)
        if (texts[i] != NULL) {
            if (!text_append(typed, sizeof typed, "%.*s%s", (int)(spans[i].offset - from),
                             q->typed_text + from, texts[i]))
                return false;
            from = spans[i].offset + spans[i].len;
        }
    return text_append(typed, sizeof typed, "%s", q->typed_text + from) &&
           query_parse_within(slice_of(typed), q->restricted_rfc, q) == DI_OK;
}

bool query_expand_series(struct search_query *q, const uint32_t *rfcs, size_t count)
{
    char names[QUERY_RFCS_MAX * sizeof " rfc99999999"] = "";
    if (count == 0 || count > QUERY_RFCS_MAX)
        return false;
    for (size_t i = 0; i < count; i++)
        text_append(names, sizeof names, " rfc%u", rfcs[i]);
    return replace_spans(q, &q->series_span, (const char *[]){names + 1}, 1);
}

bool query_replace_terms(struct search_query *q, const char *const texts[QUERY_TERMS_MAX])
{
    struct query_span spans[QUERY_TERMS_MAX];
    for (size_t i = 0; i < q->term_count; i++)
        spans[i] = q->terms[i].typed_span;
    return replace_spans(q, spans, texts, q->term_count);
}

static bool is_lower_case_word(struct slice text)
{
    for (size_t i = 0; i < text.n; i++)
        if (text_lower(text.p[i]) != text.p[i])
            return false;
    return text.n > 0 && words_is_letter(*text.p);
}

static bool is_operator(const struct query_piece *p, const char *name)
{
    return !p->is_quoted && slice_equal(p->text, slice_of(name));
}

/* Is a NOT after this piece part of a sentence, as in "SHOULD NOT retry" or "do NOT fragment"? */
static bool can_be_negated(const struct query_piece *p)
{
    static const char *const verbs[] = {"are", "can",  "do",    "does",   "is",
                                        "may", "must", "shall", "should", "will"};
    for (size_t i = 0; i < ARRAY_COUNT(verbs); i++)
        if (slice_equal_nocase(p->text, slice_of(verbs[i])))
            return true;
    return !p->is_quoted && !text_is_digit(*p->text.p) && is_all_capitals(p->text, false);
}

/*
 * Returns how many pieces from the i-th on are an exclusion. "pop3 -ERR", "404 NOT FOUND" and
 * "can a server NOT reply" contain none.
 */
static size_t count_excluding_pieces(const struct query_piece *pieces, size_t i, size_t count,
                                     bool is_question)
{
    const struct query_piece *p = &pieces[i];
    struct slice word = p->text;
    if (i + 1 < count && is_operator(p, "NOT") && !is_question &&
        (i == 0 || !can_be_negated(&pieces[i - 1])))
        return !p[1].is_quoted && is_lower_case_word(p[1].text) ? 2 : 0;
    if (i == 0 || word.p[-1] != ' ' || !slice_strip_prefix(&word, SLICE("-")))
        return 0;
    if (!slice_strip_prefix(&word, SLICE("\"")))
        return is_lower_case_word(word) ? 1 : 0;
    size_t used = 1; /* the pieces of -"a phrase" */
    while (memchr(word.p, '"', word.n) == NULL && i + used < count && !pieces[i + used].is_quoted)
        word = pieces[i + used++].text;
    return used;
}

/*
 * Might the user mean to exclude the i-th piece, as in "-TCP" and "NOT TCP"? That is unlikely for a
 * number, an option such as "-L", and RFC 2119's "NOT RECOMMENDED".
 */
static bool resembles_exclusion(const struct query_piece *pieces, size_t i, bool is_question)
{
    const struct query_piece *p = &pieces[i];
    if (i > 1 && is_operator(p - 1, "NOT") && !is_question && !is_operator(p, "RECOMMENDED"))
        return !can_be_negated(p - 2) && !text_is_digit(*p[-2].text.p);
    return !p->is_quoted && p->text.n > 2 && *p->text.p == '-' &&
           words_is_letter(text_lower(p->text.p[1]));
}

bool query_drop_exclusions(struct search_query *q, char remark[QUERY_REMARK_SIZE])
{
    struct query_piece pieces[PIECES_MAX];
    struct query_span spans[PIECES_MAX];
    const char *texts[PIECES_MAX];
    char dropped[QUERY_BYTES_MAX + 1] = "", shown[EXCLUSIONS_SHOWN_SIZE];
    char searched[EXCLUSIONS_SHOWN_SIZE + 32] = "";
    const size_t count = split_pieces(q->typed_text, pieces);
    size_t span_count = 0, kept = 0;
    remark[0] = '\0';
    for (size_t i = 0, used; i < count; i += DI_MAX(used, (size_t)1)) {
        used = count_excluding_pieces(pieces, i, count, q->is_question);
        if (used == 0 && i > 0 && i + 1 < count && is_operator(&pieces[i], "OR"))
            (void)snprintf(remark, QUERY_REMARK_SIZE, "OR is not supported, and counts as a word");
        if (used == 0 && count > 1 && resembles_exclusion(pieces, i, q->is_question)) {
            (void)text_sanitise(shown, sizeof shown, pieces[i].text);
            (void)snprintf(searched, sizeof searched, "; searched for '%s' as typed", shown);
            (void)snprintf(remark, QUERY_REMARK_SIZE, "cannot exclude words%s", searched);
        }
        if (used == 0) {
            kept++;
            continue;
        }
        const char *first = pieces[i].text.p;
        if (i > 0 && first[-1] == ' ')
            first--;
        const struct slice last = pieces[i + used - 1].text;
        const int n = (int)(last.p + last.n - first);
        text_append(dropped, sizeof dropped, "%.*s", n, first);
        texts[span_count] = "";
        spans[span_count++] = (struct query_span){(uint16_t)(first - q->typed_text), (uint16_t)n};
    }
    if (span_count == 0 || kept == 0)
        return false;
    (void)text_sanitise(shown, sizeof shown, slice_trim(slice_of(dropped)));
    (void)snprintf(remark, QUERY_REMARK_SIZE,
                   "cannot exclude words; left out '%s' (use quotes to search for it)%s", shown,
                   searched);
    return replace_spans(q, spans, texts, span_count);
}

bool query_drop_word_ok(struct search_query *q)
{
    for (size_t i = 0; i < q->term_count && q->is_question && q->term_count > 1; i++) {
        struct query_span word = q->terms[i].typed_span;
        const char *ok = q->typed_text + word.offset;
        if (word.offset < 3 || ok[-1] != ' ' ||
            !is_in_word_list("|ok|okay|", query_form_words(q, i)))
            continue;
        word = (struct query_span){(uint16_t)(word.offset - 1), (uint16_t)(word.len + 1)};
        /* Keep the word in "200 ok" and "an OK", where it is the name of a response. */
        if (!text_is_digit(ok[-2]) && (ok[1] == 'k' || strncmp(ok - 3, "it ", 3) == 0))
            return replace_spans(q, &word, (const char *[]){""}, 1);
    }
    return false;
}

bool query_split_multiword_terms(struct search_query *q)
{
    const char *texts[QUERY_TERMS_MAX] = {0};
    bool has_joined = false;
    for (size_t i = 0; i < q->term_count; i++)
        if (q->forms[i].word_count > 1 && !q->terms[i].is_quoted) {
            texts[i] = query_form_words(q, i);
            has_joined = true;
        }
    return has_joined && query_replace_terms(q, texts);
}
