/*
 * Finds the RFCs that have a chance to be among the best (docs/SEARCH.md, "Ranking"). A quick pass
 * over all texts counts the terms in each. Only the best of these have their sections scored. Run by
 * the thread that opened the index.
 */
#include "fulltext_impl.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#define COUNTED_MAX 16 /* the quick pass counts at most this many matches of a form in one text */
#define SCORED_MAX 50  /* texts whose sections are scored */
/* How many RFCs are reported for their rough score, and how many for their citations. */
#define LISTED_MAX 120

/*
 * The weights of the rough score. Each multiplies the weighted share of the terms that are found
 * there.
 */
#define ROUGH_ANYWHERE 5.0
#define ROUGH_OFTEN 5.0
#define ROUGH_TITLE 3.0
#define ROUGH_HEADINGS 3.0
#define ROUGH_ABSTRACT 1.5
/* The factor for the rough score of a text whose sections were not scored. */
#define ROUGH_TRUSTED 0.4

struct candidate {
    uint32_t rfc;
    uint16_t terms[TEXT_LINKS]; /* the set of terms found in each column */
    uint8_t times[QUERY_TERMS_MAX];
    uint8_t as_typed; /* how many terms the text has exactly as they were typed */
    bool is_obsolete, has_replaced;
    struct citation_counts called;
    float text, by_others, total; /* rough scores: from the text, from citations, and in all */
};

struct survey {
    struct fulltext *f;
    const struct search_query *q;
    struct scores *out;
    size_t form; /* the index of the form that is being counted */
    bool is_found[QUERY_FORMS_MAX];
    struct number_set changed; /* the RFCs that have dead rows */
    struct term_use uses[QUERY_TERMS_MAX];
    struct candidate *at;
    size_t count, cap;
    uint32_t *places; /* maps RFCs to their candidates; see place_of */
};

/*
 * Returns the RFC's slot in s->places. The slot holds the candidate's index plus 1, or 0 if there
 * is no candidate.
 */
static uint32_t *place_of(const struct survey *s, uint32_t rfc)
{
    return &s->places[rfc < CITED_END ? rfc
                                      : CITED_END + number_set_lower_bound(&s->out->held, rfc)];
}

/* NULL: that RFC is no candidate. */
static struct candidate *find_candidate(const struct survey *s, uint32_t rfc)
{
    const uint32_t place = *place_of(s, rfc);
    return place != 0 && s->at[place - 1].rfc == rfc ? &s->at[place - 1] : NULL;
}

/*
 * Finds or makes the candidate of an RFC. Pointers to other candidates may become invalid. NULL:
 * there is no memory.
 */
static struct candidate *candidate_of(struct survey *s, uint32_t rfc)
{
    struct candidate *found = find_candidate(s, rfc);
    if (found != NULL)
        return found;
    if (!ARRAY_ROOM(s->at, s->count, s->cap)) {
        db_fail(&s->f->db, DI_NOMEM);
        return NULL;
    }
    s->at[s->count++] = (struct candidate){.rfc = rfc};
    *place_of(s, rfc) = (uint32_t)s->count;
    return &s->at[s->count - 1];
}

static bool is_dead(const struct survey *s, int64_t row)
{
    return s->changed.count > 0 && number_set_has(&s->changed, row_rfc(row)) &&
           row_is_dead(s->f, row);
}

static unsigned terms_anywhere(const struct candidate *c)
{
    unsigned terms = 0;
    for (enum text_column column = 0; column < TEXT_LINKS; column++)
        terms |= c->terms[column];
    return terms;
}

/* ---- the quick pass -------------------------------------------------------------------------- */

/* Counts the current form in one text. FTS5 gives the matches in the order of the columns. */
static int count_form(const Fts5ExtensionApi *api, Fts5Context *fts, void *arg)
{
    struct survey *s = arg;
    const uint16_t terms = s->q->forms[s->form].terms;
    const int64_t row = api->xRowid(fts);
    Fts5PhraseIter places;
    int column = -1, word = 0;
    unsigned times = 0;
    (void)api->xPhraseFirst(fts, 0, &places, &column, &word);
    if (column < 0 || column >= TEXT_LINKS || is_dead(s, row))
        return SQLITE_OK;
    struct candidate *c = candidate_of(s, row_rfc(row));
    if (c == NULL)
        return SQLITE_DONE;
    c->terms[column] |= terms;
    for (; column >= 0 && column < TEXT_REST && times < COUNTED_MAX; times++) {
        c->terms[column] |= terms;
        api->xPhraseNext(fts, &places, &column, &word);
    }
    for (unsigned rest = terms; rest != 0; rest &= rest - 1) {
        uint8_t *sum = &c->times[__builtin_ctz(rest)];
        *sum = (uint8_t)DI_MIN(*sum + times, (unsigned)COUNTED_MAX);
    }
    if (s->form < s->q->count)
        c->as_typed++;
    s->is_found[s->form] = true;
    return SQLITE_OK;
}

/*
 * The SQL function survey(texts). For a single word it counts all texts at once by xQueryPhrase,
 * which takes half the time, and returns 1. For a phrase or prefix it counts only this row, because
 * xQueryPhrase would repeat the look-up.
 */
static void survey_row(const Fts5ExtensionApi *api, Fts5Context *fts, sqlite3_context *result,
                       int argc, sqlite3_value **argv)
{
    struct survey *s = match_arg(api, fts);
    const struct query_form *form = &s->q->forms[s->form];
    const bool is_word = form->length == 1 && !form->is_prefix;
    const int rc = is_word ? api->xQueryPhrase(fts, 0, s, count_form) : count_form(api, fts, s);
    (void)argc, (void)argv;
    if (rc == SQLITE_OK || rc == SQLITE_DONE)
        sqlite3_result_int(result, is_word);
    else
        sqlite3_result_error_code(result, rc);
}

static void survey_form(struct survey *s)
{
    bool only[QUERY_FORMS_MAX] = {0};
    struct buf match;
    only[s->form] = true;
    buf_init(&match, MATCH_MAX);
    match_any(&match, s->q, only);
    (void)db_run(&s->f->db, "SELECT 1 FROM texts WHERE texts MATCH ? AND survey(texts)", "s",
                 match_end(s->f, &match));
    buf_fini(&match);
}

/* Counts the terms in all texts, and keeps the candidates that the query allows. */
static void survey_texts(struct survey *s)
{
    const struct search_query *q = s->q;
    struct db *db = &s->f->db;
    size_t kept = 0;
    db_collect_numbers(db, db_query(db, "SELECT row % ? FROM dead", "u", 1U << ROW_RFC_BITS),
                       &s->changed);
    match_define(s->f, "survey", survey_row, s);
    for (s->form = 0; s->form < q->form_count && db_can_continue(db); s->form++)
        survey_form(s);
    for (size_t k = 0; k < s->count; k++) {
        const struct candidate *c = &s->at[k];
        const unsigned terms = terms_anywhere(c);
        for (size_t i = 0; i < q->count; i++) {
            s->uses[i].texts += terms >> i & 1;
            s->uses[i].times += c->times[i];
        }
        *place_of(s, c->rfc) = 0;
        if ((q->quoted & ~terms) != 0 || (q->is_within && !query_names(q, c->rfc)))
            continue;
        s->out->has_all_words |= c->as_typed == q->count;
        s->at[kept++] = *c;
        *place_of(s, c->rfc) = (uint32_t)kept;
    }
    s->count = kept;
}

/* Gives rarer terms more weight. Very rare terms all weigh about the same. */
static void weigh_terms(struct survey *s)
{
    const double texts = (double)s->out->held.count + 1;
    double sum = 0, *weights = s->out->weights;
    for (size_t i = 0; i < s->q->count; i++) {
        weights[i] = log1p(COUNTED_MAX * texts / (s->uses[i].times + texts / 1000 + 1));
        sum += weights[i];
    }
    for (size_t i = 0; i < s->q->count; i++)
        weights[i] /= sum;
}

static const uint16_t *columns_of(void *survey, uint32_t rfc)
{
    static const uint16_t none[TEXT_LINKS];
    const struct candidate *c = find_candidate(survey, rfc);
    return c != NULL ? c->terms : none;
}

static void find_definitions(struct survey *s)
{
    struct term_places places = {.columns = columns_of, .arg = s};
    /* count_form notes TEXT_REST only if no other column has the form. */
    for (size_t k = 0; k < s->count; k++)
        for (unsigned rest = s->at[k].terms[TEXT_REST]; rest != 0; rest &= rest - 1)
            places.only_outside[__builtin_ctz(rest)]++;
    for (size_t i = 0; i < s->q->count; i++)
        places.only_outside[i] /= fmax(s->uses[i].texts, 1);
    defined_find(s->f, s->q, &places, s->out);
}

/* ---- what others call an RFC ----------------------------------------------------------------- */

/* Counts the texts that cite an RFC with these terms, in any order. */
static void count_called(struct survey *s, unsigned terms)
{
    const bool is_all = terms == (1U << s->q->count) - 1, is_one = (terms & (terms - 1)) == 0;
    struct db *db = &s->f->db;
    struct buf match;
    buf_init(&match, MATCH_MAX);
    match_called(&match, s->q, s->is_found, terms);
    sqlite3_stmt *rows =
        db_query(db, "SELECT rowid FROM called WHERE called MATCH ?", "s", match_end(s->f, &match));
    while (db_next(db, rows)) {
        const int64_t row = sqlite3_column_int64(rows, 0);
        struct candidate *c =
            is_dead(s, row >> CITED_BITS) ? NULL : candidate_of(s, (uint32_t)row % CITED_END);
        if (c == NULL)
            continue;
        uint16_t *by_term = &c->called.by_term[__builtin_ctz(terms)];
        if (is_all && c->called.by_all < UINT16_MAX)
            c->called.by_all++;
        if (is_one && *by_term < UINT16_MAX)
            ++*by_term;
    }
    buf_fini(&match);
}

/*
 * Adds up the citations with words of the query, for the candidate and all RFCs that it has
 * replaced.
 */
static struct citation_counts inherited(const struct survey *s, const struct candidate *c)
{
    struct number_set replaced = {0};
    struct citation_counts sum = {0};
    if (!c->has_replaced)
        return c->called;
    lineage_follow(cards_lineage(s->f->cards), c->rfc, LINEAGE_EARLIER, &replaced);
    for (size_t i = 0; i < replaced.count; i++)
        if (replaced.numbers[i] < CITED_END && s->places[replaced.numbers[i]] != 0)
            rank_add_called(&sum, &s->at[s->places[replaced.numbers[i]] - 1].called);
    number_set_fini(&replaced);
    return sum;
}

static uint32_t count_cited(struct fulltext *f, uint32_t rfc)
{
    struct number_set replaced = {0};
    int64_t count = 0;
    lineage_follow(cards_lineage(f->cards), rfc, LINEAGE_EARLIER, &replaced);
    for (size_t i = 0; i < replaced.count; i++)
        count += db_run(&f->db, "SELECT count FROM cited WHERE rfc = ? AND section = 0", "u",
                        replaced.numbers[i]);
    number_set_fini(&replaced);
    return (uint32_t)count;
}

/* ---- choosing -------------------------------------------------------------------------------- */

static double rough_text(const struct survey *s, const struct candidate *c)
{
    const double *weights = s->out->weights;
    const unsigned title = c->terms[TEXT_TITLE] | terms_of_number(s->q, c->rfc);
    double score = ROUGH_TITLE * share_of(weights, title) +
                   ROUGH_HEADINGS * share_of(weights, c->terms[TEXT_HEADINGS]) +
                   ROUGH_ABSTRACT * share_of(weights, c->terms[TEXT_ABSTRACT]);
    for (size_t i = 0; i < s->q->count; i++)
        if (c->times[i] > 0 || (title >> i & 1) != 0)
            score +=
                weights[i] * (ROUGH_ANYWHERE + ROUGH_OFTEN * c->times[i] / (c->times[i] + 3.0));
    return terms_anywhere(c) == 0 ? 0 : score + 0.1 * share_of(weights, terms_anywhere(c));
}

static void score_roughly(struct survey *s)
{
    const struct lineage *lineage = cards_lineage(s->f->cards);
    /*
     * Loop over the lineage: it has fewer steps than there are candidates, and this saves a search
     * for each.
     */
    for (size_t i = 0; i < lineage->count; i++) {
        struct candidate *earlier = find_candidate(s, lineage->steps[LINEAGE_LATER][i].from);
        struct candidate *later = find_candidate(s, lineage->steps[LINEAGE_LATER][i].to);
        if (earlier != NULL)
            earlier->is_obsolete = true;
        if (later != NULL)
            later->has_replaced = true;
    }
    for (struct candidate *c = s->at; c != NULL && c < s->at + s->count; c++) {
        const struct citation_counts called = inherited(s, c);
        c->text = (float)rough_text(s, c);
        c->by_others = (float)rank_called(s->q, s->out->weights, &called);
        c->total = c->text + c->by_others;
        if (c->is_obsolete)
            c->total -= (float)RANK_OBSOLETE_COST;
    }
}

/* The best candidates so far, the best first. Of two that are equal, the later RFC is better. */
struct best {
    struct {
        const struct candidate *candidate;
        float score;
    } at[LISTED_MAX + 1];
    size_t count;
};

static bool ranks_above(const struct best *b, size_t i, uint32_t rfc, float score)
{
    if (score > b->at[i].score)
        return true;
    return score >= b->at[i].score && rfc > b->at[i].candidate->rfc;
}

static void offer(struct best *b, const struct candidate *c, float score)
{
    size_t i = b->count;
    for (; i > 0 && ranks_above(b, i - 1, c->rfc, score); i--)
        b->at[i] = b->at[i - 1];
    b->at[i].candidate = c;
    b->at[i].score = score;
    if (b->count < LISTED_MAX)
        b->count++;
}

static void add_scores(struct survey *s, const struct best *b, struct number_set *told)
{
    for (size_t i = 0; i < b->count; i++) {
        const struct candidate *c = b->at[i].candidate;
        if (!number_set_add(told, c->rfc))
            continue;
        const struct score score = {.rfc = c->rfc,
                                    .text = (uint32_t)ceil(1000 * ROUGH_TRUSTED * c->text),
                                    .called = c->called};
        if (!scores_add(s->out, score))
            db_fail(&s->f->db, DI_NOMEM);
    }
    db_fail(&s->f->db, told->failed ? DI_NOMEM : DI_OK);
}

static void choose(struct survey *s, unsigned parts)
{
    struct best by_total = {0}, by_others = {0}, by_definition = {0};
    struct number_set told = {0};
    const struct defined *defined = s->out->defined, *end = defined + s->out->defined_count;
    for (const struct defined *d = defined; d < end; d++)
        /* A defining text may contain no term: RFC 3463 has "X.7.1" for "550 5.7.1". */
        (void)candidate_of(s, d->rfc);
    for (const struct defined *d = defined; d < end && db_can_continue(&s->f->db); d++) {
        const struct candidate *c = find_candidate(s, d->rfc);
        if (d->is_sure && c != NULL)
            offer(&by_definition, c, c->total + (float)d->strength);
    }
    add_scores(s, &by_definition, &told);
    for (size_t i = s->count; i-- > 0;) {
        const struct candidate *c = &s->at[i];
        if (c->text > 0)
            offer(&by_total, c, c->total);
        if (c->by_others > 0)
            offer(&by_others, c, c->by_others);
    }
    add_scores(s, &by_total, &told);
    const size_t scored = DI_MIN(s->out->count, (size_t)SCORED_MAX);
    add_scores(s, &by_others, &told);
    uint32_t cited[3 * LISTED_MAX] = {0};
    /* In ascending order, each database page is read once. */
    for (size_t i = 0; i < told.count; i++)
        cited[i] = count_cited(s->f, told.numbers[i]);
    for (size_t i = 0; i < s->out->count; i++) {
        struct score *score = &s->out->at[i];
        const struct citation_counts called = inherited(s, find_candidate(s, score->rfc));
        score->cited = cited[number_set_lower_bound(&told, score->rfc)];
        score->is_subject = rank_is_usual_name(&called, score->cited);
    }
    s->out->has_passages = (parts & SCORES_SECTIONS) != 0;
    if (s->out->has_passages)
        sections_score(s->f, s->q, s->is_found, s->out->weights, s->out->at,
                       match_is_heavy(s->q) ? s->out->count : scored);
    number_set_fini(&told);
}

static void score(struct survey *s, unsigned parts)
{
    const size_t count = s->q->count;
    for (size_t i = 0; i < count && !s->q->is_within; i++)
        count_called(s, 1U << i);
    if (count > 1 && !s->q->is_within)
        count_called(s, (1U << count) - 1);
    score_roughly(s);
    choose(s, parts);
}

void fulltext_scores(struct fulltext *f, const struct search_query *q, unsigned parts,
                     struct scores *out)
{
    struct survey s = {.f = f, .q = q, .out = out};
    db_script(&f->db, "BEGIN");
    cards_batch_reads(f->cards, true);
    fulltext_held(f, &out->held);
    s.places = calloc(CITED_END + out->held.count + 1, sizeof *s.places);
    db_fail(&f->db, s.places == NULL ? DI_NOMEM : DI_OK);
    /* Room for all at once: a growing array would touch twice the memory. */
    s.at = malloc((out->held.count + 1) * sizeof *s.at);
    s.cap = s.at == NULL ? 0 : out->held.count + 1;
    out->has_all_words = q->count == 0;
    if (q->count > 0 && s.places != NULL) {
        survey_texts(&s);
        weigh_terms(&s);
        for (size_t i = 0; i < q->count && (parts & SCORES_SPELLINGS) != 0; i++)
            spelling_check(f, q, i, s.uses[i], out);
        find_definitions(&s);
        if ((parts & SCORES_CANDIDATES) != 0)
            score(&s, parts);
    }
    cards_batch_reads(f->cards, false);
    db_end(&f->db);
    number_set_fini(&s.changed);
    free(s.places);
    free(s.at);
}
