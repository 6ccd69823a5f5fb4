/*
 * Finds the RFCs that may rank among the best (docs/SEARCH.md, "Ranking"). A quick pass over all
 * texts counts the terms in each, and only the best of these have their sections scored. Run by the
 * thread that opened the index.
 */
#include "fulltext_impl.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#define COUNTED_MAX 16 /* the quick pass counts at most this many matches of a form in one text */
#define SCORED_MAX 50  /* texts whose sections are scored */
/* Maximum number of RFCs selected by rough score, and again by citations. */
#define LISTED_MAX 120

/*
 * Weights for the rough score. Each multiplies the weighted fraction of the terms found in the
 * corresponding part of a text.
 */
#define ROUGH_ANYWHERE 5.0
#define ROUGH_OFTEN 5.0
#define ROUGH_TITLE 3.0
#define ROUGH_HEADINGS 3.0
#define ROUGH_ABSTRACT 1.5
/* The factor for the rough score of a text whose sections were not scored. */
#define ROUGH_DISCOUNT 0.4

struct candidate {
    uint32_t rfc;
    uint16_t terms_by_column[TEXT_LINKS]; /* a bit mask of terms for each column */
    uint8_t occurrences[QUERY_TERMS_MAX];
    uint8_t exact_term_count; /* how many terms the text has exactly as they were typed */
    bool is_obsolete, has_predecessor;
    struct citation_counts citations;
    float text_score, citation_score, total_score; /* rough scores */
};

struct scoring_pass {
    struct fulltext *index;
    const struct search_query *query;
    struct scores *scores;
    size_t form_index; /* the query form that is being counted */
    bool is_form_found[QUERY_FORMS_MAX];
    struct number_set changed_rfcs; /* the RFCs that have dead rows */
    struct term_use term_uses[QUERY_TERMS_MAX];
    struct candidate *candidates;
    size_t candidate_count, candidate_cap;
    uint32_t *candidate_slots; /* maps RFCs to candidates; see candidate_slot */
};

/* Returns the RFC's slot, which holds the index of its candidate plus 1, or 0 if it has none. */
static uint32_t *candidate_slot(const struct scoring_pass *s, uint32_t rfc)
{
    return &s->candidate_slots[rfc < CITED_END ? rfc
                                               : CITED_END + number_set_lower_bound(
                                                                 &s->scores->searched_rfcs, rfc)];
}

/* Returns NULL if the RFC is not a candidate. */
static struct candidate *find_candidate(const struct scoring_pass *s, uint32_t rfc)
{
    const uint32_t place = *candidate_slot(s, rfc);
    return place != 0 && s->candidates[place - 1].rfc == rfc ? &s->candidates[place - 1] : NULL;
}

/* Returns NULL if out of memory. Adding a candidate may invalidate pointers to the others. */
static struct candidate *find_or_add_candidate(struct scoring_pass *s, uint32_t rfc)
{
    struct candidate *found = find_candidate(s, rfc);
    if (found != NULL)
        return found;
    if (!ARRAY_ROOM(s->candidates, s->candidate_count, s->candidate_cap)) {
        db_fail(&s->index->db, DI_NOMEM);
        return NULL;
    }
    s->candidates[s->candidate_count++] = (struct candidate){.rfc = rfc};
    *candidate_slot(s, rfc) = (uint32_t)s->candidate_count;
    return &s->candidates[s->candidate_count - 1];
}

static bool is_stale_row(const struct scoring_pass *s, int64_t row)
{
    return s->changed_rfcs.count > 0 && number_set_has(&s->changed_rfcs, row_rfc(row)) &&
           row_is_dead(s->index, row);
}

static unsigned terms_anywhere(const struct candidate *c)
{
    unsigned terms = 0;
    for (enum text_column column = 0; column < TEXT_LINKS; column++)
        terms |= c->terms_by_column[column];
    return terms;
}

/* ---- the quick pass -------------------------------------------------------------------------- */

/* Counts the current form in one text. FTS5 gives the matches in the order of the columns. */
static int count_form(const Fts5ExtensionApi *api, Fts5Context *fts, void *arg)
{
    struct scoring_pass *s = arg;
    const uint16_t terms = s->query->forms[s->form_index].terms;
    const int64_t row = api->xRowid(fts);
    Fts5PhraseIter places;
    int column = -1, word = 0;
    unsigned times = 0;
    (void)api->xPhraseFirst(fts, 0, &places, &column, &word);
    if (column < 0 || column >= TEXT_LINKS || is_stale_row(s, row))
        return SQLITE_OK;
    struct candidate *c = find_or_add_candidate(s, row_rfc(row));
    if (c == NULL)
        return SQLITE_DONE;
    c->terms_by_column[column] |= terms;
    for (; column >= 0 && column < TEXT_REST && times < COUNTED_MAX; times++) {
        c->terms_by_column[column] |= terms;
        api->xPhraseNext(fts, &places, &column, &word);
    }
    for (unsigned rest = terms; rest != 0; rest &= rest - 1) {
        uint8_t *sum = &c->occurrences[__builtin_ctz(rest)];
        *sum = (uint8_t)DI_MIN(*sum + times, (unsigned)COUNTED_MAX);
    }
    if (s->form_index < s->query->term_count)
        c->exact_term_count++;
    s->is_form_found[s->form_index] = true;
    return SQLITE_OK;
}

/*
 * Implements the SQL function survey(texts). For a single word it counts all texts at once with
 * xQueryPhrase, which takes half the time, and returns 1. For a phrase or prefix it counts only
 * this row, because xQueryPhrase would repeat the lookup.
 */
static void fts_count_row(const Fts5ExtensionApi *api, Fts5Context *fts, sqlite3_context *result,
                          int argc, sqlite3_value **argv)
{
    struct scoring_pass *s = match_arg(api, fts);
    const struct query_form *form = &s->query->forms[s->form_index];
    const bool is_word = form->word_count == 1 && !form->is_prefix;
    const int rc = is_word ? api->xQueryPhrase(fts, 0, s, count_form) : count_form(api, fts, s);
    (void)argc, (void)argv;
    if (rc == SQLITE_OK || rc == SQLITE_DONE)
        sqlite3_result_int(result, is_word);
    else
        sqlite3_result_error_code(result, rc);
}

static void count_form_in_texts(struct scoring_pass *s)
{
    bool only[QUERY_FORMS_MAX] = {0};
    struct buf match;
    only[s->form_index] = true;
    buf_init(&match, MATCH_MAX);
    match_append_any_form(&match, s->query, only);
    (void)db_run(&s->index->db, "SELECT 1 FROM texts WHERE texts MATCH ? AND survey(texts)", "s",
                 match_finish(s->index, &match));
    buf_fini(&match);
}

/* Counts the terms in all texts, and keeps the candidates that the query allows. */
static void count_all_terms(struct scoring_pass *s)
{
    const struct search_query *q = s->query;
    struct db *db = &s->index->db;
    size_t kept = 0;
    db_collect_numbers(db, db_query(db, "SELECT row % ? FROM dead", "u", 1U << ROW_RFC_BITS),
                       &s->changed_rfcs);
    match_register_function(s->index, "survey", fts_count_row, s);
    for (s->form_index = 0; s->form_index < q->form_count && db_can_continue(db); s->form_index++)
        count_form_in_texts(s);
    for (size_t k = 0; k < s->candidate_count; k++) {
        const struct candidate *c = &s->candidates[k];
        const unsigned terms = terms_anywhere(c);
        for (size_t i = 0; i < q->term_count; i++) {
            s->term_uses[i].text_count += terms >> i & 1;
            s->term_uses[i].occurrence_count += c->occurrences[i];
        }
        *candidate_slot(s, c->rfc) = 0;
        if ((q->quoted_terms & ~terms) != 0 || (q->is_within_rfcs && !query_names_rfc(q, c->rfc)))
            continue;
        s->scores->has_all_words |= c->exact_term_count == q->term_count;
        s->candidates[kept++] = *c;
        *candidate_slot(s, c->rfc) = (uint32_t)kept;
    }
    s->candidate_count = kept;
}

/* Gives rarer terms more weight. Very rare terms all weigh about the same. */
static void weigh_terms(struct scoring_pass *s)
{
    const double texts = (double)s->scores->searched_rfcs.count + 1;
    double sum = 0, *weights = s->scores->weights;
    for (size_t i = 0; i < s->query->term_count; i++) {
        weights[i] =
            log1p(COUNTED_MAX * texts / (s->term_uses[i].occurrence_count + texts / 1000 + 1));
        sum += weights[i];
    }
    for (size_t i = 0; i < s->query->term_count; i++)
        weights[i] /= sum;
}

static const uint16_t *terms_by_column(void *survey, uint32_t rfc)
{
    static const uint16_t none[TEXT_LINKS];
    const struct candidate *c = find_candidate(survey, rfc);
    return c != NULL ? c->terms_by_column : none;
}

static void find_definitions(struct scoring_pass *s)
{
    struct term_locations places = {.terms_by_column = terms_by_column, .arg = s};
    /* count_form records TEXT_REST only if no other column has the form. */
    for (size_t k = 0; k < s->candidate_count; k++)
        for (unsigned rest = s->candidates[k].terms_by_column[TEXT_REST]; rest != 0;
             rest &= rest - 1)
            places.outside_body_share[__builtin_ctz(rest)]++;
    for (size_t i = 0; i < s->query->term_count; i++)
        places.outside_body_share[i] /= fmax(s->term_uses[i].text_count, 1);
    definitions_find(s->index, s->query, &places, s->scores);
}

/* ---- words next to citations ----------------------------------------------------------------- */

/* For each RFC, counts the texts that have these terms, in any order, next to a citation of it. */
static void count_citations(struct scoring_pass *s, unsigned terms)
{
    const bool is_all = terms == (1U << s->query->term_count) - 1,
               is_one = (terms & (terms - 1)) == 0;
    struct db *db = &s->index->db;
    struct buf match;
    buf_init(&match, MATCH_MAX);
    match_append_citations(&match, s->query, s->is_form_found, terms);
    sqlite3_stmt *rows = db_query(db, "SELECT rowid FROM called WHERE called MATCH ?", "s",
                                  match_finish(s->index, &match));
    while (db_next_row(db, rows)) {
        const int64_t row = sqlite3_column_int64(rows, 0);
        struct candidate *c = is_stale_row(s, row >> CITED_BITS)
                                  ? NULL
                                  : find_or_add_candidate(s, (uint32_t)row % CITED_END);
        if (c == NULL)
            continue;
        uint16_t *by_term = &c->citations.with_term[__builtin_ctz(terms)];
        if (is_all && c->citations.with_all_terms < UINT16_MAX)
            c->citations.with_all_terms++;
        if (is_one && *by_term < UINT16_MAX)
            ++*by_term;
    }
    buf_fini(&match);
}

/* Sums the matching citations of the candidate and of all RFCs that it has replaced. */
static struct citation_counts inherited_citations(const struct scoring_pass *s,
                                                  const struct candidate *c)
{
    struct number_set replaced = {0};
    struct citation_counts sum = {0};
    if (!c->has_predecessor)
        return c->citations;
    lineage_list_transitive(cards_lineage(s->index->cards), c->rfc, LINEAGE_EARLIER, &replaced);
    for (size_t i = 0; i < replaced.count; i++)
        if (replaced.numbers[i] < CITED_END && s->candidate_slots[replaced.numbers[i]] != 0)
            rank_add_citations(
                &sum, &s->candidates[s->candidate_slots[replaced.numbers[i]] - 1].citations);
    number_set_fini(&replaced);
    return sum;
}

static uint32_t count_citing_texts(struct fulltext *f, uint32_t rfc)
{
    struct number_set replaced = {0};
    int64_t count = 0;
    lineage_list_transitive(cards_lineage(f->cards), rfc, LINEAGE_EARLIER, &replaced);
    for (size_t i = 0; i < replaced.count; i++)
        count += db_run(&f->db, "SELECT count FROM cited WHERE rfc = ? AND section = 0", "u",
                        replaced.numbers[i]);
    number_set_fini(&replaced);
    return (uint32_t)count;
}

/* ---- choosing -------------------------------------------------------------------------------- */

static double rough_text_score(const struct scoring_pass *s, const struct candidate *c)
{
    const double *weights = s->scores->weights;
    const unsigned title = c->terms_by_column[TEXT_TITLE] | terms_matching_rfc(s->query, c->rfc);
    double score = ROUGH_TITLE * sum_weights(weights, title) +
                   ROUGH_HEADINGS * sum_weights(weights, c->terms_by_column[TEXT_HEADINGS]) +
                   ROUGH_ABSTRACT * sum_weights(weights, c->terms_by_column[TEXT_ABSTRACT]);
    for (size_t i = 0; i < s->query->term_count; i++)
        if (c->occurrences[i] > 0 || (title >> i & 1) != 0)
            score += weights[i] *
                     (ROUGH_ANYWHERE + ROUGH_OFTEN * c->occurrences[i] / (c->occurrences[i] + 3.0));
    return terms_anywhere(c) == 0 ? 0 : score + 0.1 * sum_weights(weights, terms_anywhere(c));
}

static void score_roughly(struct scoring_pass *s)
{
    const struct lineage *lineage = cards_lineage(s->index->cards);
    /*
     * Iterate over the lineage rather than the candidates: it is shorter, and saves a search for
     * each candidate.
     */
    for (size_t i = 0; i < lineage->count; i++) {
        struct candidate *earlier = find_candidate(s, lineage->steps[LINEAGE_LATER][i].from);
        struct candidate *later = find_candidate(s, lineage->steps[LINEAGE_LATER][i].to);
        if (earlier != NULL)
            earlier->is_obsolete = true;
        if (later != NULL)
            later->has_predecessor = true;
    }
    for (struct candidate *c = s->candidates; c != NULL && c < s->candidates + s->candidate_count;
         c++) {
        const struct citation_counts called = inherited_citations(s, c);
        c->text_score = (float)rough_text_score(s, c);
        c->citation_score = (float)rank_citation_score(s->query, s->scores->weights, &called);
        c->total_score = c->text_score + c->citation_score;
        if (c->is_obsolete)
            c->total_score -= (float)RANK_OBSOLETE_COST;
    }
}

/* The best candidates so far, best first. The later RFC wins a tie. */
struct top_candidates {
    struct {
        const struct candidate *candidate;
        float score;
    } items[LISTED_MAX + 1];
    size_t count;
};

static bool ranks_above(const struct top_candidates *b, size_t i, uint32_t rfc, float score)
{
    if (score > b->items[i].score)
        return true;
    return score >= b->items[i].score && rfc > b->items[i].candidate->rfc;
}

static void top_insert(struct top_candidates *b, const struct candidate *c, float score)
{
    size_t i = b->count;
    for (; i > 0 && ranks_above(b, i - 1, c->rfc, score); i--)
        b->items[i] = b->items[i - 1];
    b->items[i].candidate = c;
    b->items[i].score = score;
    if (b->count < LISTED_MAX)
        b->count++;
}

static void add_scores(struct scoring_pass *s, const struct top_candidates *b,
                       struct number_set *reported)
{
    for (size_t i = 0; i < b->count; i++) {
        const struct candidate *c = b->items[i].candidate;
        if (!number_set_add(reported, c->rfc))
            continue;
        const struct score score = {.rfc = c->rfc,
                                    .text_score =
                                        (uint32_t)ceil(1000 * ROUGH_DISCOUNT * c->text_score),
                                    .citations = c->citations};
        if (!scores_add(s->scores, score))
            db_fail(&s->index->db, DI_NOMEM);
    }
    db_fail(&s->index->db, reported->has_failed ? DI_NOMEM : DI_OK);
}

static void select_best(struct scoring_pass *s, unsigned parts)
{
    struct top_candidates by_total = {0}, by_citations = {0}, by_definition = {0};
    struct number_set reported = {0};
    const struct defined *defined = s->scores->defined,
                         *end = defined + s->scores->definition_count;
    for (const struct defined *d = defined; d < end; d++)
        /* Add it even without a matching term: RFC 3463 has "X.7.1" for "550 5.7.1". */
        (void)find_or_add_candidate(s, d->rfc);
    for (const struct defined *d = defined; d < end && db_can_continue(&s->index->db); d++) {
        const struct candidate *c = find_candidate(s, d->rfc);
        if (d->is_certain && c != NULL)
            top_insert(&by_definition, c, c->total_score + (float)d->strength);
    }
    add_scores(s, &by_definition, &reported);
    for (size_t i = s->candidate_count; i-- > 0;) {
        const struct candidate *c = &s->candidates[i];
        if (c->text_score > 0)
            top_insert(&by_total, c, c->total_score);
        if (c->citation_score > 0)
            top_insert(&by_citations, c, c->citation_score);
    }
    add_scores(s, &by_total, &reported);
    const size_t scored = DI_MIN(s->scores->count, (size_t)SCORED_MAX);
    add_scores(s, &by_citations, &reported);
    uint32_t cited[3 * LISTED_MAX] = {0};
    /* Query in ascending RFC order, so that each database page is read only once. */
    for (size_t i = 0; i < reported.count; i++)
        cited[i] = count_citing_texts(s->index, reported.numbers[i]);
    for (size_t i = 0; i < s->scores->count; i++) {
        struct score *score = &s->scores->items[i];
        const struct citation_counts called = inherited_citations(s, find_candidate(s, score->rfc));
        score->cited_count = cited[number_set_lower_bound(&reported, score->rfc)];
        score->is_subject = rank_is_usual_name(&called, score->cited_count);
    }
    s->scores->has_passages = (parts & SCORES_SECTIONS) != 0;
    if (s->scores->has_passages)
        sections_score(s->index, s->query, s->is_form_found, s->scores->weights, s->scores->items,
                       match_is_expensive(s->query) ? s->scores->count : scored);
    number_set_fini(&reported);
}

static void score(struct scoring_pass *s, unsigned parts)
{
    const size_t count = s->query->term_count;
    for (size_t i = 0; i < count && !s->query->is_within_rfcs; i++)
        count_citations(s, 1U << i);
    if (count > 1 && !s->query->is_within_rfcs)
        count_citations(s, (1U << count) - 1);
    score_roughly(s);
    select_best(s, parts);
}

void fulltext_scores(struct fulltext *f, const struct search_query *q, unsigned parts,
                     struct scores *out)
{
    struct scoring_pass s = {.index = f, .query = q, .scores = out};
    db_batch_reads(&f->db, true);
    cards_batch_reads(f->cards, true);
    fulltext_indexed_rfcs(f, &out->searched_rfcs);
    s.candidate_slots = calloc(CITED_END + out->searched_rfcs.count + 1, sizeof *s.candidate_slots);
    db_fail(&f->db, s.candidate_slots == NULL ? DI_NOMEM : DI_OK);
    /* Preallocate for every searched RFC: growing the array would touch twice as much memory. */
    s.candidates = malloc((out->searched_rfcs.count + 1) * sizeof *s.candidates);
    s.candidate_cap = s.candidates == NULL ? 0 : out->searched_rfcs.count + 1;
    out->has_all_words = q->term_count == 0;
    if (q->term_count > 0 && s.candidate_slots != NULL) {
        count_all_terms(&s);
        weigh_terms(&s);
        for (size_t i = 0; i < q->term_count && (parts & SCORES_SPELLINGS) != 0; i++)
            spelling_check(f, q, i, s.term_uses[i], out);
        find_definitions(&s);
        if ((parts & SCORES_CANDIDATES) != 0)
            score(&s, parts);
    }
    cards_batch_reads(f->cards, false);
    db_batch_reads(&f->db, false);
    number_set_fini(&s.changed_rfcs);
    free(s.candidate_slots);
    free(s.candidates);
}
