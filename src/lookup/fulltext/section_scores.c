/*
 * Scores the passages of some texts from the positions of the terms in the index (docs/SEARCH.md,
 * "Ranking"). Run by the thread that opened the index.
 */
#include "fulltext_impl.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#define WINDOW_WORDS 10
#define LEVELS_MAX 16          /* deeper sections are clamped to this level */
#define CITED_SECTIONS_MAX 512 /* maximum number of cited sections per RFC */
/* Above this many texts, scanning all matches is faster than looking up each text. */
#define LOOKED_UP_MAX 12

#define SCORE_SQL "SELECT 1 FROM texts WHERE texts MATCH ? AND judge(texts)"

#define FULL_SHARE 0.999 /* a share above this means all terms, allowing for rounding */

/*
 * The score of a passage is a weighted sum of signals. A *share* is the sum of the weights of some
 * terms, from 0 to 1. A signal described by a question is 0 or 1. `make bench-library` evaluates
 * the weights.
 */
// clang-format off
#define SIGNAL_MAP(X)                                                                              \
    X(ANYWHERE, 5.5)        /* share in the passage, its headings, or the title */                 \
    X(OFTEN, 3.7)           /* share in the passage, where repeated terms count more */            \
    X(WINDOW, 2.5)          /* share in its best WINDOW_WORDS words, or its heading */             \
    X(PHRASE, 1.0)          /* does it contain the whole query, in the order typed? */             \
    X(HEADING, 0.9)         /* share in the passage's heading */                                   \
    X(HEADING_NEW, 1.7)     /* share in the heading, of the terms not in the title */          \
    X(HEADING_COVERED, 2.2) /* the fraction of its heading that consists of terms */                   \
    X(HEADING_WHOLE, 2.0)   /* is its heading the query, apart from terms in the title? */         \
    X(HEADINGS, 1.2)        /* share in its heading and those above it */                          \
    X(LINKS, 1.3)           /* share in the words around the text's links to its section */        \
    X(CITED, 0.9)           /* ln(1 + n), if n texts cite its section */                           \
    X(ABSTRACT, 1.5)        /* is the passage the abstract? */                                     \
    X(ASIDE, -1.3)          /* is it in an appendix, or on security or privacy? */                 \
    X(LENGTH, -1.5)         /* the passage's length, from 0 to 1; 0.5 for 100 words */          \
    /* These are the same for all passages of a text. */                                           \
    X(TITLE, 2.7)           /* share in the title */                                               \
    X(TITLE_WHOLE, 2.0)     /* are there several terms, and all in the title? */                   \
    X(TITLE_COVERED, 2.1)   /* the fraction of the title that consists of terms */                     \
    X(TEXT, 1.6)            /* share in the whole text */                                          \
    X(TEXT_PHRASES, 1.7)    /* n / (n + 2), if the text has the whole query n times */             \
    X(NO_STANDARD, -0.7)    /* is the RFC neither on the standards track nor a BCP? */             \
    X(NUMBER, 6.0)          /* is the first term the RFC's number, and do all others occur? */
// clang-format on

enum signal {
#define X(name, weight) SIGNAL_##name,
    SIGNAL_MAP(X)
#undef X
        SIGNAL_COUNT
};

static const double signal_weights[] = {
#define X(name, weight) weight,
    SIGNAL_MAP(X)
#undef X
};

/* Where the terms occur in a passage, or in the title. */
struct term_matches {
    uint16_t in_text, in_heading, in_links, in_rest; /* bit masks of terms */
    uint16_t heading_word_count; /* how many words of the heading belong to a term */
    uint8_t occurrences[QUERY_TERMS_MAX];
    bool has_phrase;
    float window_share; /* the largest weighted share of the terms within WINDOW_WORDS words */
};

/* Iterates over the matches of one form in the text. */
struct match_cursor {
    Fts5PhraseIter iter;
    int column, word;
    const struct query_form *form;
};

/* The last match of each term in the current passage and column. */
struct recent_matches {
    unsigned terms;
    int end_positions[QUERY_TERMS_MAX]; /* the position of the word after the term's last match */
    /* For each term: the total weight of the partial query phrase that ends at its last match. */
    double phrase_weight[QUERY_TERMS_MAX];
    int matched_end; /* the position of the word after all matches so far */
};

struct passage_scorer {
    struct fulltext *index;
    const struct search_query *query;
    const struct query_form *forms[QUERY_FORMS_MAX]; /* indexed by FTS5 phrase number */
    size_t form_count;
    const double *weights;
    bool asks_section;
    struct score *scores;
    size_t score_count;
    struct number_set rfcs; /* the RFCs in `scores` */

    /* The fields below belong to the text that is being scored. */
    struct passages passages;
    struct term_matches *matches,
        title_matches; /* the matches in each passage, and in the RFC's title */
    size_t matches_cap;
    unsigned number_terms; /* the set of terms that are the RFC's own number */
    unsigned matched_terms, phrase_count;
    struct cited_section {
        uint32_t key, text_count;
    } cited_sections[CITED_SECTIONS_MAX]; /* sorted by key */
    size_t cited_count;
};

unsigned terms_matching_rfc(const struct search_query *q, uint32_t rfc)
{
    unsigned terms = 0;
    uint32_t number = 0;
    for (size_t i = 0; i < q->term_count && rfc >= RFC_BARE_MIN; i++)
        if (text_is_digit(*query_form_words(q, i)) &&
            text_parse_u32(slice_of(query_form_words(q, i)), rfc, &number) && number == rfc)
            terms |= 1U << i;
    return terms;
}

void fulltext_load_passages(struct fulltext *f, uint32_t rfc, struct passages *out)
{
    sqlite3_stmt *row = db_query(&f->db, "SELECT packed FROM passages WHERE rfc = ?", "u", rfc);
    out->count = 0;
    while (db_next_row(&f->db, row))
        db_fail(&f->db, passages_read(db_blob(row, 0), out));
}

/* ---- term positions -------------------------------------------------------------------------- */

/*
 * Records a match in t. Returns the total weight of the consecutive query terms, in query order,
 * that end at this match.
 */
static double extend_phrase(const struct passage_scorer *ps, struct recent_matches *t,
                            const struct match_cursor *c)
{
    const unsigned terms = c->form->terms;
    const int first = __builtin_ctz(terms);
    double phrase = sum_weights(ps->weights, terms);
    if (first > 0 && (t->terms >> (first - 1) & 1) != 0 && c->word >= t->end_positions[first - 1] &&
        c->word <= t->end_positions[first - 1] + ps->query->terms[first].skipped_word_count)
        phrase += t->phrase_weight[first - 1];
    for (unsigned rest = terms; rest != 0; rest &= rest - 1) {
        t->end_positions[__builtin_ctz(rest)] = c->word + c->form->word_count;
        t->phrase_weight[__builtin_ctz(rest)] = phrase;
    }
    t->terms |= terms;
    return phrase;
}

static void record_heading_match(struct term_matches *found, struct recent_matches *t,
                                 const struct match_cursor *c)
{
    const int from = DI_MAX(c->word, t->matched_end);
    const int end = c->word + c->form->word_count;
    found->in_heading |= c->form->terms;
    if (end > from) {
        found->heading_word_count += (uint16_t)(end - from);
        t->matched_end = end;
    }
}

static void record_text_match(struct passage_scorer *ps, struct term_matches *found,
                              struct recent_matches *t, const struct match_cursor *c)
{
    const bool ends_phrase = extend_phrase(ps, t, c) > FULL_SHARE;
    double window = 0;
    for (unsigned rest = t->terms; rest != 0; rest &= rest - 1)
        if (t->end_positions[__builtin_ctz(rest)] + WINDOW_WORDS > c->word + 1)
            window += ps->weights[__builtin_ctz(rest)];
    for (unsigned rest = c->form->terms; rest != 0; rest &= rest - 1) {
        const int term = __builtin_ctz(rest);
        if (found->occurrences[term] < UINT8_MAX)
            found->occurrences[term]++;
    }
    found->in_text |= c->form->terms;
    if (window > found->window_share)
        found->window_share = (float)window;
    if (ends_phrase) {
        found->has_phrase = true;
        ps->phrase_count++;
    }
}

static void record_match(struct passage_scorer *ps, struct term_matches *found,
                         struct recent_matches *t, const struct match_cursor *c)
{
    if (c->column == TEXT_LINKS)
        found->in_links |= c->form->terms;
    else if (c->column == TEXT_REST)
        found->in_rest |= c->form->terms;
    else if (c->column == TEXT_TITLE || c->column == TEXT_HEADINGS)
        record_heading_match(found, t, c);
    else
        record_text_match(ps, found, t, c);
    ps->matched_terms |= found->in_heading | found->in_text;
}

static struct match_cursor *first_cursor(struct match_cursor *cursors, size_t count)
{
    struct match_cursor *first = cursors;
    for (struct match_cursor *c = cursors + 1; c < cursors + count; c++)
        if (c->column < first->column || (c->column == first->column && c->word < first->word))
            first = c;
    return first;
}

/*
 * Is the match just the section number in a heading? The number precedes the heading's title, which
 * ends at word `end`.
 */
static bool is_own_section_number(const struct passage_scorer *ps, const struct match_cursor *c,
                                  const struct passage *p, int64_t end)
{
    return c->column == TEXT_HEADINGS && !ps->asks_section && ps->number_terms == 0 &&
           p->section_key != 0 && c->word < end - p->word_counts[TEXT_TITLE] &&
           text_is_digit(ps->query->word_pool[c->form->pool_offset]);
}

/*
 * Assigns the matches of all forms to their passages. Matches come sorted by column, then by
 * position.
 */
static void read_matches(struct passage_scorer *ps, const Fts5ExtensionApi *api, Fts5Context *fts)
{
    struct match_cursor cursors[QUERY_FORMS_MAX];
    struct recent_matches trail = {0};
    size_t count = 0, next = 0;
    int column = TEXT_TITLE;
    int64_t end = INT64_MAX; /* where the current passage (next - 1) ends in `column` */
    for (size_t i = 0; i < ps->form_count; i++) {
        struct match_cursor *c = &cursors[count];
        c->form = ps->forms[i];
        c->column = -1;
        (void)api->xPhraseFirst(fts, (int)i, &c->iter, &c->column, &c->word);
        if (c->column >= 0 && (c->form->terms & ps->number_terms) == 0)
            count++;
    }
    while (count > 0) {
        struct match_cursor *c = first_cursor(cursors, count);
        if (c->column >= TEXT_COLUMNS || c->word < 0 || c->word > INT32_MAX / 2)
            return; /* the file is damaged */
        if (c->column != column) {
            column = c->column;
            end = 0;
            next = 0;
        }
        for (; c->word >= end && next < ps->passages.count; next++) {
            end += ps->passages.items[next].word_counts[column];
            trail.terms = 0;
            trail.matched_end = 0;
        }
        if (next == 0)
            record_match(ps, &ps->title_matches, &trail, c);
        else if (!is_own_section_number(ps, c, &ps->passages.items[next - 1], end))
            record_match(ps, &ps->matches[next - 1], &trail, c);
        api->xPhraseNext(fts, &c->iter, &c->column, &c->word);
        if (c->column < 0)
            *c = cursors[--count];
    }
}

static void read_cited_sections(struct passage_scorer *ps, uint32_t rfc)
{
    sqlite3_stmt *rows = db_query(
        &ps->index->db, "SELECT section, count FROM cited WHERE rfc = ? AND section > 0 LIMIT ?",
        "uu", rfc, CITED_SECTIONS_MAX);
    for (ps->cited_count = 0; db_next_row(&ps->index->db, rows); ps->cited_count++)
        ps->cited_sections[ps->cited_count] =
            (struct cited_section){db_u32(rows, 0), db_u32(rows, 1)};
}

static int compare_key(const void *key, const void *cited)
{
    const uint32_t a = *(const uint32_t *)key, b = ((const struct cited_section *)cited)->key;
    if (a != b)
        return a < b ? -1 : 1;
    return 0;
}

/* ---- scoring --------------------------------------------------------------------------------- */

static double heading_coverage(const struct term_matches *found, uint32_t words)
{
    if (found->heading_word_count == 0)
        return 0;
    if (found->heading_word_count >= words)
        return 1;
    return (double)found->heading_word_count / words;
}

static bool set_status_signal(void *signals, const struct card_brief *brief)
{
    ((double *)signals)[SIGNAL_NO_STANDARD] = !status_is_standard(brief->status);
    return false;
}

static void set_text_signals(const struct passage_scorer *ps, uint32_t rfc, uint32_t title_words,
                             double signals[SIGNAL_COUNT])
{
    signals[SIGNAL_TITLE] = sum_weights(ps->weights, ps->title_matches.in_heading);
    signals[SIGNAL_TITLE_WHOLE] = ps->query->term_count > 1 && signals[SIGNAL_TITLE] > FULL_SHARE;
    signals[SIGNAL_TITLE_COVERED] = heading_coverage(&ps->title_matches, title_words);
    signals[SIGNAL_TEXT] = sum_weights(ps->weights, ps->matched_terms);
    signals[SIGNAL_TEXT_PHRASES] = ps->phrase_count / (ps->phrase_count + 2.0);
    signals[SIGNAL_NUMBER] = (ps->number_terms & 1) != 0 && signals[SIGNAL_TEXT] > FULL_SHARE;
    cards_each(ps->index->cards, rfc, rfc, set_status_signal, signals);
}

/*
 * Sets the signals of passage i. `heading` has the matches in the first passage of its section, and
 * `above` the terms in the parent headings.
 */
static void set_passage_signals(const struct passage_scorer *ps, size_t i,
                                const struct term_matches *heading, unsigned above,
                                double signals[SIGNAL_COUNT])
{
    const struct passage *p = &ps->passages.items[i];
    const struct term_matches *found = &ps->matches[i];
    const unsigned title = ps->title_matches.in_heading, headings = heading->in_heading | above;
    const double words = p->word_counts[TEXT_BODY] + p->word_counts[TEXT_ABSTRACT];
    const struct cited_section *cited =
        bsearch(&p->section_key, ps->cited_sections, ps->cited_count, sizeof *ps->cited_sections,
                compare_key);
    signals[SIGNAL_OFTEN] = 0;
    for (unsigned rest = found->in_text; rest != 0; rest &= rest - 1) {
        const double times = found->occurrences[__builtin_ctz(rest)];
        signals[SIGNAL_OFTEN] +=
            ps->weights[__builtin_ctz(rest)] * times / (times + 0.5 + words / 400);
    }
    signals[SIGNAL_ANYWHERE] = sum_weights(ps->weights, found->in_text | headings | title);
    signals[SIGNAL_WINDOW] = fmax(found->window_share, sum_weights(ps->weights, found->in_heading));
    signals[SIGNAL_PHRASE] = found->has_phrase;
    signals[SIGNAL_HEADING_NEW] = sum_weights(ps->weights, heading->in_heading & ~title);
    signals[SIGNAL_HEADING_COVERED] = heading_coverage(heading, p->word_counts[TEXT_TITLE]);
    signals[SIGNAL_HEADING_WHOLE] =
        ps->query->term_count > 1 && heading->heading_word_count > 1 &&
        signals[SIGNAL_HEADING_COVERED] > FULL_SHARE &&
        sum_weights(ps->weights, heading->in_heading | title) > FULL_SHARE;
    signals[SIGNAL_HEADINGS] = sum_weights(ps->weights, headings);
    signals[SIGNAL_HEADING] = sum_weights(ps->weights, heading->in_heading);
    signals[SIGNAL_ABSTRACT] = p->word_counts[TEXT_ABSTRACT] > 0;
    signals[SIGNAL_CITED] = cited == NULL ? 0 : log1p(cited->text_count);
    signals[SIGNAL_LINKS] = sum_weights(ps->weights, heading->in_links);
    signals[SIGNAL_ASIDE] = p->is_side_section;
    signals[SIGNAL_LENGTH] = words / (words + 100);
}

static double weighted_score(const double signals[SIGNAL_COUNT])
{
    double sum = 0;
    for (enum signal s = 0; s < SIGNAL_COUNT; s++)
        sum += signal_weights[s] * signals[s];
    return sum;
}

/* The best passages so far. */
struct top_passages {
    struct {
        double weighted_score;
        uint16_t passage;
    } items[QUESTION_PASSAGES_MAX + 1];
    size_t count;
    bool is_for_question; /* if not, there are fewer, each from a different section */
};

static void top_insert(struct top_passages *best, const struct passages *passages, size_t passage,
                       double weighted_score)
{
    const size_t count_max = best->is_for_question ? QUESTION_PASSAGES_MAX : HIT_SECTIONS_MAX;
    size_t i = best->is_for_question ? best->count : 0;
    while (i < best->count &&
           passages->items[best->items[i].passage].section != passages->items[passage].section)
        i++;
    if (i < best->count && best->items[i].weighted_score >= weighted_score)
        return;
    if (i == best->count && best->count < count_max)
        best->count++;
    for (; i > 0 && best->items[i - 1].weighted_score < weighted_score; i--)
        best->items[i] = best->items[i - 1];
    best->items[i].weighted_score = weighted_score;
    best->items[i].passage = (uint16_t)passage;
}

/*
 * Does the heading of passage i's section consist of the query and nothing else? The heading may
 * omit the terms in `implied`, but must have at least one other.
 */
static bool heading_matches_query(const struct passage_scorer *ps, size_t i, unsigned implied)
{
    while (i > 0 && ps->passages.items[i].level == 0)
        i--;
    const unsigned terms = ps->matches[i].in_heading;
    return heading_coverage(&ps->matches[i], ps->passages.items[i].word_counts[TEXT_TITLE]) >
               FULL_SHARE &&
           (terms & ~implied) != 0 && sum_weights(ps->weights, terms | implied) > FULL_SHARE;
}

/*
 * Moves a section to the top if its heading and the RFC's title together match the query: for "json
 * arrays", the section "Arrays" of an RFC with "JSON" in its title. The passages' scores are not
 * moved, since only questions use them.
 */
static void promote_topic_section(const struct passage_scorer *ps, struct score *out)
{
    size_t i = 0;
    while (i < out->passage_count &&
           !heading_matches_query(ps, out->passages[i], ps->title_matches.in_heading))
        i++;
    for (; i > 0 && i < out->passage_count; i--) {
        const uint16_t topic = out->passages[i];
        out->passages[i] = out->passages[i - 1];
        out->passages[i - 1] = topic;
    }
}

static void score_passages(const struct passage_scorer *ps, double signals[SIGNAL_COUNT],
                           struct score *out)
{
    const double text_score = weighted_score(signals);
    const unsigned wanted = ps->query->quoted_terms != 0 ? ps->query->quoted_terms : ~0U;
    const struct term_matches *heading = ps->matches;
    struct top_passages best = {.is_for_question = ps->query->is_question}, best_in_rest = {0};
    /* above[n] has the terms of the enclosing headings down to level n. */
    unsigned above[LEVELS_MAX + 1] = {0}, level = 1;
    for (size_t i = 0; i < ps->passages.count; i++) {
        const struct term_matches *found = &ps->matches[i];
        if (ps->passages.items[i].level > 0) {
            heading = found;
            level = ps->passages.items[i].level;
            if (level > LEVELS_MAX)
                level = LEVELS_MAX;
            for (unsigned deeper = level; deeper <= LEVELS_MAX; deeper++)
                above[deeper] = above[level - 1] | found->in_heading;
        }
        const unsigned terms = found->in_text | found->in_heading;
        /* If the query has quoted terms, only passages that contain one are eligible. */
        if ((terms & wanted) != 0) {
            set_passage_signals(ps, i, heading, above[level - 1], signals);
            top_insert(&best, &ps->passages, i, weighted_score(signals));
        } else if ((found->in_rest & wanted) != 0) {
            top_insert(&best_in_rest, &ps->passages, i, sum_weights(ps->weights, found->in_rest));
        }
    }
    const double text = best.count > 0 ? best.items[0].weighted_score : text_score;
    const bool is_in_title = signals[SIGNAL_TITLE] > FULL_SHARE;
    const unsigned implied = is_in_title ? 0 : ps->title_matches.in_heading;
    /* The query is the subject if the title has all terms, unless it heads the best section. */
    if (best.count > 0 && heading_matches_query(ps, best.items[0].passage, implied))
        out->is_subject = false;
    else if (is_in_title)
        out->is_subject = true;
    if (best.count == 0 && ps->title_matches.in_heading == 0)
        best = best_in_rest;
    out->text_score = (uint32_t)fmin(1 + 1000 * fmax(text, 0), SCORE_TEXT_MAX);
    out->passage_count = (uint16_t)best.count;
    for (size_t i = 0; i < best.count; i++) {
        out->passages[i] = best.items[i].passage;
        out->passage_scores[i] = (float)best.items[i].weighted_score;
    }
    if (ps->title_matches.in_heading != 0 && query_may_be_subject(ps->query))
        promote_topic_section(ps, out);
}

static bool begin_text(struct passage_scorer *ps, uint32_t rfc)
{
    fulltext_load_passages(ps->index, rfc, &ps->passages);
    read_cited_sections(ps, rfc);
    while (ps->matches_cap <= ps->passages.count)
        if (!ARRAY_ROOM(ps->matches, ps->matches_cap, ps->matches_cap)) {
            db_fail(&ps->index->db, DI_NOMEM);
            return false;
        }
    memset(ps->matches, 0, ps->passages.count * sizeof *ps->matches);
    ps->matched_terms = ps->number_terms = terms_matching_rfc(ps->query, rfc);
    ps->title_matches = (struct term_matches){.in_heading = (uint16_t)ps->number_terms};
    ps->phrase_count = 0;
    return ps->index->db.err == DI_OK;
}

/*
 * Implements the SQL function judge(texts), which scores one text. It returns NULL, so that a
 * single sqlite3_step visits all rows.
 */
static void fts_score_row(const Fts5ExtensionApi *api, Fts5Context *fts, sqlite3_context *result,
                          int argc, sqlite3_value **argv)
{
    struct passage_scorer *ps = match_arg(api, fts);
    const int64_t row = api->xRowid(fts);
    const uint32_t rfc = row_rfc(row);
    (void)result, (void)argc, (void)argv;
    if (!number_set_has(&ps->rfcs, rfc) || row_is_dead(ps->index, row))
        return;
    double signals[SIGNAL_COUNT] = {0};
    int title_words = 0;
    for (struct score *s = ps->scores; s != NULL && s < ps->scores + ps->score_count; s++)
        if (s->rfc == rfc && begin_text(ps, rfc)) {
            read_matches(ps, api, fts);
            if (ps->title_matches.in_heading != 0)
                (void)api->xColumnSize(fts, TEXT_TITLE, &title_words);
            set_text_signals(ps, rfc, (uint32_t)title_words, signals);
            score_passages(ps, signals, s);
        }
}

void sections_score(struct fulltext *f, const struct search_query *q, const bool *forms,
                    const double weights[QUERY_TERMS_MAX], struct score *scores, size_t count)
{
    struct passage_scorer ps = {
        .index = f, .query = q, .weights = weights, .scores = scores, .score_count = count};
    struct buf match;
    bool scans_all = count > LOOKED_UP_MAX;
    for (size_t i = 0; i < q->form_count; i++)
        if (forms == NULL || forms[i]) {
            ps.forms[ps.form_count++] = &q->forms[i];
            /* Scan for a prefix, since FTS5 would expand it again for each lookup. */
            scans_all |= q->forms[i].is_prefix;
        }
    if (count == 0 || ps.form_count == 0)
        return;
    ps.asks_section = q->is_within_rfcs || strcasestr(q->typed_text, "section") != NULL ||
                      strchr(q->typed_text, '#') != NULL || strstr(q->typed_text, "§") != NULL;
    buf_init(&match, MATCH_MAX);
    match_append_any_form(&match, q, forms);
    const char *expression = match_finish(f, &match);
    for (size_t i = 0; i < count; i++)
        (void)number_set_add(&ps.rfcs, scores[i].rfc);
    db_fail(&f->db, ps.rfcs.has_failed ? DI_NOMEM : DI_OK);
    match_register_function(f, "judge", fts_score_row, &ps);
    if (scans_all)
        (void)db_run(&f->db, SCORE_SQL, "s", expression);
    for (size_t i = 0; i < ps.rfcs.count && !scans_all; i++) {
        const int64_t row =
            db_run(&f->db, "SELECT row FROM doc WHERE rfc = ?", "u", ps.rfcs.numbers[i]);
        (void)db_run(&f->db, SCORE_SQL " AND rowid = ?", "si", expression, row);
    }
    number_set_fini(&ps.rfcs);
    buf_fini(&match);
    passages_fini(&ps.passages);
    free(ps.matches);
}
