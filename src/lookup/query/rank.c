/* Adds up the scores of several libraries. Pure. */
#include "p2pdi/lookup/query/rank.h"

#include "p2pdi/common/base/array.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Each of these weights multiplies ln(1 + n), where n is a number of citing texts. */
#define CITED_WITH_TERM_WEIGHT 2.2
#define CITED_WITH_ALL_WEIGHT 1.8
#define CITED_WEIGHT 0.33
/*
 * A text score below this value is raised towards it; the more texts cite the RFC with all the
 * terms, the closer it gets.
 */
#define CITED_TEXT_SCORE 15.0
/* The query is an RFC's common name if at least this fraction and number of citing texts use it. */
#define NAME_SHARE 0.1
#define NAME_TEXTS_MIN 2
/*
 * If the common name is a single word, the text score is raised towards NAME_TEXT_SCORE, which is
 * about the highest score that one word can reach. NAME_TEXTS_HALF citing texts raise it halfway.
 */
#define NAME_TEXT_SCORE 22.0
#define NAME_TEXTS_HALF 5

/*
 * A definition with is_certain set, in a current RFC, gets this base score and so ranks first. The
 * weights order several such definitions.
 */
#define DEFINED_SCORE 200.0
#define DEFINED_STRENGTH_WEIGHT 0.3
#define DEFINED_CITED_WEIGHT 0.6
#define DEFINED_SEARCH_WEIGHT 0.2
#define PLAIN_WORD_WEIGHT 0.1 /* for a definition that is uncertain or in an obsolete RFC */

/* A successor ranks above an obsolete RFC if it has more than this share of that RFC's text score. */
#define SUCCESSOR_SHARE 0.8
#define FALLBACK_WEIGHT 1e-6 /* makes all terms equal if no library reports weights */
#define NAMED_SCORE 1000.0   /* for an RFC whose number was typed */

void scores_fini(struct scores *s)
{
    number_set_fini(&s->searched_rfcs);
    free(s->items);
    *s = (struct scores){0};
}

bool scores_add(struct scores *s, struct score score)
{
    if (s->count == SCORES_MAX || !ARRAY_ROOM(s->items, s->count, s->cap))
        return false;
    s->items[s->count++] = score;
    return true;
}

const struct defined *scores_find_definition(const struct scores *s, uint32_t rfc)
{
    for (size_t i = 0; i < s->definition_count; i++)
        if (s->defined[i].rfc == rfc)
            return &s->defined[i];
    return NULL;
}

static bool is_better_definition(const struct defined *d, const struct defined *old)
{
    if (d->is_certain != old->is_certain)
        return d->is_certain;
    return d->strength > old->strength;
}

void scores_add_definition(struct scores *s, struct defined d)
{
    const struct defined *old = scores_find_definition(s, d.rfc);
    if (old == NULL && s->definition_count < DEFINED_MAX)
        s->defined[s->definition_count++] = d;
    else if (old != NULL && is_better_definition(&d, old))
        s->defined[old - s->defined] = d;
}

/* ---- spelling -------------------------------------------------------------------------------- */

/* Returns the proposed spelling that occurs in the most texts; NULL if the term stays as typed. */
static const char *choose_spelling(const struct scores *libraries, size_t count, size_t term)
{
    const struct spelling *best = NULL;
    for (size_t i = 0; i < count; i++) {
        const struct spelling *s = &libraries[i].spellings[term];
        if (s->correction[0] == '\0' && s->text_count > 0)
            return NULL;
        if (s->correction[0] != '\0' && (best == NULL || s->text_count > best->text_count))
            best = s;
    }
    return best == NULL ? NULL : best->correction;
}

enum respell_result rank_respell(const struct scores *libraries, size_t count,
                                 struct search_query *q)
{
    const char *texts[QUERY_TERMS_MAX] = {0};
    enum respell_result respelt = RESPELL_NONE;
    for (size_t i = 0; i < q->term_count; i++) {
        texts[i] = q->terms[i].is_quoted ? NULL : choose_spelling(libraries, count, i);
        if (texts[i] != NULL && respelt != RESPELL_LETTERS)
            respelt =
                strcmp(texts[i], query_form_words(q, i)) == 0 ? RESPELL_SPACING : RESPELL_LETTERS;
    }
    return respelt != RESPELL_NONE && query_replace_terms(q, texts) ? respelt : RESPELL_NONE;
}

/* ---- combining scores ------------------------------------------------------------------------ */

static uint16_t add_saturating(uint16_t a, uint16_t b)
{
    return a < UINT16_MAX - b ? (uint16_t)(a + b) : UINT16_MAX;
}

void rank_add_citations(struct citation_counts *to, const struct citation_counts *more)
{
    to->with_all_terms = add_saturating(to->with_all_terms, more->with_all_terms);
    for (size_t i = 0; i < QUERY_TERMS_MAX; i++)
        to->with_term[i] = add_saturating(to->with_term[i], more->with_term[i]);
}

double rank_citation_score(const struct search_query *q, const double weights[QUERY_TERMS_MAX],
                           const struct citation_counts *called)
{
    double score =
        called->with_all_terms > 0 ? CITED_WITH_ALL_WEIGHT * log1p(called->with_all_terms) : 0;
    for (size_t i = 0; i < q->term_count; i++)
        if (called->with_term[i] > 0)
            score += CITED_WITH_TERM_WEIGHT * weights[i] * log1p(called->with_term[i]);
    return score;
}

bool rank_is_usual_name(const struct citation_counts *called, double cited)
{
    return called->with_all_terms >= NAME_TEXTS_MIN && called->with_all_terms >= NAME_SHARE * cited;
}

/* The parts of one RFC's score, over all libraries. */
struct score_parts {
    double text_score, cited_count;
    struct citation_counts citations;
    struct defined defined; /* all zero: the RFC has no definition */
};

struct score_totals {
    const struct scores *libraries;
    size_t library_count;
    struct number_set rfcs;
    struct score_parts *sums; /* in the order of rfcs */
    double weights[QUERY_TERMS_MAX];
};

/*
 * Returns the index of the first library that holds the RFC. Searches the indexes below `before`,
 * and returns `before` if none holds it.
 */
static size_t first_library_with_rfc(const struct scores *libraries, size_t before, uint32_t rfc)
{
    size_t i = 0;
    while (i < before && !number_set_has(&libraries[i].searched_rfcs, rfc))
        i++;
    return i;
}

/* Counts the texts in library i that are not in any earlier library. */
static size_t count_new_texts(const struct scores *libraries, size_t i)
{
    size_t count = 0, holder = i;
    for (size_t k = 0; k < libraries[i].searched_rfcs.count; k++) {
        const uint32_t rfc = libraries[i].searched_rfcs.numbers[k];
        /* Try the previous text's holder first, to avoid searching up to a thousand peers. */
        if (holder == i || !number_set_has(&libraries[holder].searched_rfcs, rfc))
            holder = first_library_with_rfc(libraries, i, rfc);
        if (holder == i)
            count++;
    }
    return count;
}

/* Adds this share of the citations to the RFC and to all its successors. */
static void add_citations(struct score_totals *t, const struct lineage *lineage,
                          const struct score *s, double share)
{
    struct number_set successors = {0};
    struct citation_counts part = {.with_all_terms =
                                       (uint16_t)lround(share * s->citations.with_all_terms)};
    for (size_t i = 0; i < QUERY_TERMS_MAX; i++)
        part.with_term[i] = (uint16_t)lround(share * s->citations.with_term[i]);
    lineage_list_transitive(lineage, s->rfc, LINEAGE_LATER, &successors);
    for (size_t i = 0; i < successors.count; i++)
        if (number_set_has(&t->rfcs, successors.numbers[i]))
            rank_add_citations(
                &t->sums[number_set_lower_bound(&t->rfcs, successors.numbers[i])].citations, &part);
    number_set_fini(&successors);
}

/*
 * Sums the scores of all libraries. A text that several libraries hold must count only once, so
 * each library's citations are scaled by the fraction of its texts that no earlier library holds.
 * The term weights are averaged over those texts.
 */
static void sum_library_scores(struct score_totals *t, const struct ranking *r)
{
    double sum_of_weights = 0;
    for (size_t i = 0; i < t->library_count; i++) {
        const struct scores *l = &t->libraries[i];
        if (l->searched_rfcs.count == 0)
            continue;
        double texts = (double)count_new_texts(t->libraries, i),
               share = texts / (double)l->searched_rfcs.count;
        for (size_t k = 0; k < r->query->term_count; k++) {
            t->weights[k] += texts * l->weights[k] + FALLBACK_WEIGHT;
            sum_of_weights += texts * l->weights[k] + FALLBACK_WEIGHT;
        }
        for (const struct score *s = l->items; s != NULL && s < l->items + l->count; s++) {
            struct score_parts *sum = &t->sums[number_set_lower_bound(&t->rfcs, s->rfc)];
            if (first_library_with_rfc(t->libraries, i, s->rfc) == i)
                sum->text_score = s->text_score / 1000.0;
            if (sum->defined.rfc == 0 && scores_find_definition(l, s->rfc) != NULL)
                sum->defined = *scores_find_definition(l, s->rfc);
            sum->cited_count += share * s->cited_count;
            add_citations(t, r->lineage, s, share);
        }
    }
    for (size_t k = 0; k < r->query->term_count && sum_of_weights > 0; k++)
        t->weights[k] /= sum_of_weights;
}

static int compare_scores(const void *a, const void *b)
{
    const struct ranked_rfc *x = a, *y = b;
    if (x->score > y->score || x->score < y->score)
        return x->score > y->score ? -1 : 1;
    if (x->rfc != y->rfc)
        return x->rfc > y->rfc ? -1 : 1;
    return 0;
}

static bool is_match(const struct search_query *q, uint32_t rfc, const struct score_parts *sum)
{
    if (query_names_rfc(q, rfc))
        return sum->text_score > 0 || query_is_location(q) || q->anchor[0] != '\0';
    /*
     * Citations alone can make a match: RFC 791 does not contain "IPv4", but is cited with that
     * word. A quoted term must be in the text itself.
     */
    return !q->is_within_rfcs && (sum->text_score > 0 || sum->defined.is_certain ||
                                  (sum->citations.with_all_terms > 0 && q->quoted_terms == 0));
}

/* Returns the text score bonus for citations of the RFC that appear next to all query terms. */
static double citation_bonus(const struct search_query *q, const struct score_parts *sum)
{
    const double by_all = sum->citations.with_all_terms;
    const double bonus = fmax(CITED_TEXT_SCORE - sum->text_score, 0) * by_all / (by_all + 1);
    /* Citations match words in any order, so they are reliable only for a single word. */
    const bool is_word = q->term_count == 1 && q->forms[0].word_count == 1;
    if (!is_word || !query_may_be_subject(q) ||
        !rank_is_usual_name(&sum->citations, sum->cited_count))
        return bonus;
    return fmax(bonus, (NAME_TEXT_SCORE - sum->text_score) * by_all / (by_all + NAME_TEXTS_HALF));
}

static double total_score(const struct score_totals *t, const struct ranking *r, size_t i)
{
    const struct score_parts *sum = &t->sums[i];
    if (query_is_location(r->query) && query_names_rfc(r->query, t->rfcs.numbers[i]))
        return NAMED_SCORE - log(t->rfcs.numbers[i]); /* the lowest number comes first */
    const double lift = citation_bonus(r->query, sum);
    const bool is_obsolete = lineage_is_obsolete(r->lineage, t->rfcs.numbers[i]);
    const double score =
        sum->text_score + lift + rank_citation_score(r->query, t->weights, &sum->citations) +
        CITED_WEIGHT * log1p(sum->cited_count) - (is_obsolete ? RANK_OBSOLETE_COST : 0);
    if (!sum->defined.is_certain || is_obsolete)
        return score + PLAIN_WORD_WEIGHT * sum->defined.strength;
    return DEFINED_SCORE + DEFINED_STRENGTH_WEIGHT * sum->defined.strength +
           DEFINED_CITED_WEIGHT * log1p(sum->cited_count) + DEFINED_SEARCH_WEIGHT * score;
}

/*
 * Ranks an obsolete RFC's successors just above it if they match about as well, unless the query
 * names that RFC.
 */
static void promote_successors(struct ranking *r, const struct ranked_rfc *old)
{
    struct rfc_relatives successors = {0};
    char number[16];
    (void)snprintf(number, sizeof number, "%u", old->rfc);
    if (!query_names_rfc(r->query, old->rfc) && strstr(r->query->typed_text, number) == NULL)
        lineage_list_current(r->lineage, old->rfc, &successors);
    for (struct ranked_rfc *h = r->ranked; successors.count > 0 && h < r->ranked + r->count; h++)
        if (h->text_score > SUCCESSOR_SHARE * old->text_score &&
            rfc_relatives_has(&successors, h->rfc))
            h->score = fmax(h->score, old->score + h->score / NAMED_SCORE);
}

static void rank_matches(const struct score_totals *t, struct ranking *r)
{
    for (size_t i = 0; i < t->rfcs.count; i++) {
        uint32_t rfc = t->rfcs.numbers[i];
        const struct score_parts *sum = &t->sums[i];
        size_t holder = first_library_with_rfc(t->libraries, t->library_count, rfc);
        if (holder < t->library_count && is_match(r->query, rfc, sum) &&
            !(r->only_current && lineage_is_obsolete(r->lineage, rfc)))
            r->ranked[r->count++] = (struct ranked_rfc){
                .rfc = rfc,
                .score = total_score(t, r, i),
                .text_score = sum->text_score,
                .library_index = holder,
                .is_definition = sum->defined.is_certain,
                .is_usual_name = rank_is_usual_name(&sum->citations, sum->cited_count),
            };
    }
    for (size_t i = 0; i < r->count; i++)
        promote_successors(r, &r->ranked[i]);
    qsort(r->ranked, r->count, sizeof *r->ranked, compare_scores);
    /* For "404", the definition of the status code ranks above RFC 404. */
    if (r->count > 1 && r->ranked[1].is_definition && query_is_location(r->query) &&
        query_names_rfc(r->query, r->ranked[0].rfc) && !r->names_standard) {
        const struct ranked_rfc named = r->ranked[0];
        r->ranked[0] = r->ranked[1];
        r->ranked[1] = named;
    }
}

enum di_err rank_rfcs(const struct scores *libraries, size_t count, struct ranking *r)
{
    struct score_totals t = {.libraries = libraries, .library_count = count};
    r->count = 0;
    r->has_all_words = false;
    for (size_t i = 0; i < r->query->rfc_count; i++)
        (void)number_set_add(&t.rfcs, r->query->rfcs[i]);
    for (size_t i = 0; i < count; i++) {
        r->has_all_words |= libraries[i].has_all_words;
        for (size_t k = 0; k < libraries[i].count; k++) {
            struct number_set successors = {0};
            lineage_list_transitive(r->lineage, libraries[i].items[k].rfc, LINEAGE_LATER,
                                    &successors);
            number_set_add_all(&t.rfcs, &successors);
            number_set_fini(&successors);
        }
    }
    t.sums = calloc(t.rfcs.count + 1, sizeof *t.sums);
    r->ranked = calloc(t.rfcs.count + 1, sizeof *r->ranked);
    bool has_room = t.sums != NULL && r->ranked != NULL && !t.rfcs.has_failed;
    if (has_room) {
        sum_library_scores(&t, r);
        rank_matches(&t, r);
    }
    free(t.sums);
    number_set_fini(&t.rfcs);
    return has_room ? DI_OK : DI_NOMEM;
}
