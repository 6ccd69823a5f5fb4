/* Adds up the scores of several libraries. Pure. */
#include "p2pdi/lookup/query/rank.h"

#include "p2pdi/common/base/array.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Each of these weights multiplies ln(1 + n), where n is a number of citing texts. */
#define CALLED_BY_TERM_WEIGHT 2.2
#define CALLED_BY_ALL_WEIGHT 1.8
#define CITED_WEIGHT 0.33
/*
 * A lower text score is raised towards this value: the further, the more texts cite the RFC with
 * all terms.
 */
#define CALLED_TEXT 15.0
/* The query is an RFC's usual name if this share and this number of the citing texts use it. */
#define NAME_SHARE 0.1
#define NAME_TEXTS_MIN 2
/*
 * If the usual name is a single word, the text score is raised towards NAME_TEXT, which is about the
 * highest score that one word can reach. NAME_TEXTS_HALF citing texts raise it halfway.
 */
#define NAME_TEXT 22.0
#define NAME_TEXTS_HALF 5

/*
 * A sure definition in an RFC in force gets this base score, and so ranks first. The weights order
 * several definitions.
 */
#define DEFINED_SCORE 200.0
#define DEFINED_STRENGTH_WEIGHT 0.3
#define DEFINED_CITED_WEIGHT 0.6
#define DEFINED_SEARCH_WEIGHT 0.2
#define PLAIN_WORD_WEIGHT 0.1 /* the weight of a definition that is unsure, or in an obsolete RFC */

/* A successor ranks above an obsolete RFC if it has more than this share of that RFC's text score. */
#define HEIR_SHARE 0.8
#define UNTOLD_WEIGHT 1e-6 /* makes all terms equal if no library tells their weights */
#define NAMED_SCORE 1000.0 /* for an RFC whose number was typed */

void scores_fini(struct scores *s)
{
    number_set_fini(&s->held);
    free(s->at);
    *s = (struct scores){0};
}

bool scores_add(struct scores *s, struct score score)
{
    if (s->count == SCORES_MAX || !ARRAY_ROOM(s->at, s->count, s->cap))
        return false;
    s->at[s->count++] = score;
    return true;
}

const struct defined *scores_definition(const struct scores *s, uint32_t rfc)
{
    for (size_t i = 0; i < s->defined_count; i++)
        if (s->defined[i].rfc == rfc)
            return &s->defined[i];
    return NULL;
}

static bool is_better_definition(const struct defined *d, const struct defined *old)
{
    if (d->is_sure != old->is_sure)
        return d->is_sure;
    return d->strength > old->strength;
}

void scores_define(struct scores *s, struct defined d)
{
    const struct defined *old = scores_definition(s, d.rfc);
    if (old == NULL && s->defined_count < DEFINED_MAX)
        s->defined[s->defined_count++] = d;
    else if (old != NULL && is_better_definition(&d, old))
        s->defined[old - s->defined] = d;
}

/* ---- spelling -------------------------------------------------------------------------------- */

/* Returns the proposed spelling that occurs in the most texts; NULL if the term stays as typed. */
static const char *agreed_spelling(const struct scores *libraries, size_t count, size_t term)
{
    const struct spelling *best = NULL;
    for (size_t i = 0; i < count; i++) {
        const struct spelling *s = &libraries[i].spellings[term];
        if (s->meant[0] == '\0' && s->texts > 0)
            return NULL;
        if (s->meant[0] != '\0' && (best == NULL || s->texts > best->texts))
            best = s;
    }
    return best == NULL ? NULL : best->meant;
}

enum respelt rank_respell(const struct scores *libraries, size_t count, struct search_query *q)
{
    const char *texts[QUERY_TERMS_MAX] = {0};
    enum respelt respelt = RESPELT_NOTHING;
    for (size_t i = 0; i < q->count; i++) {
        texts[i] = q->terms[i].is_quoted ? NULL : agreed_spelling(libraries, count, i);
        if (texts[i] != NULL && respelt != RESPELT_LETTERS)
            respelt = strcmp(texts[i], query_words(q, i)) == 0 ? RESPELT_BLANKS : RESPELT_LETTERS;
    }
    return respelt != RESPELT_NOTHING && query_replace(q, texts) ? respelt : RESPELT_NOTHING;
}

/* ---- adding up ------------------------------------------------------------------------------- */

static uint16_t sum_of(uint16_t a, uint16_t b)
{
    return a < UINT16_MAX - b ? (uint16_t)(a + b) : UINT16_MAX;
}

void rank_add_called(struct citation_counts *to, const struct citation_counts *more)
{
    to->by_all = sum_of(to->by_all, more->by_all);
    for (size_t i = 0; i < QUERY_TERMS_MAX; i++)
        to->by_term[i] = sum_of(to->by_term[i], more->by_term[i]);
}

double rank_called(const struct search_query *q, const double weights[QUERY_TERMS_MAX],
                   const struct citation_counts *called)
{
    double score = called->by_all > 0 ? CALLED_BY_ALL_WEIGHT * log1p(called->by_all) : 0;
    for (size_t i = 0; i < q->count; i++)
        if (called->by_term[i] > 0)
            score += CALLED_BY_TERM_WEIGHT * weights[i] * log1p(called->by_term[i]);
    return score;
}

bool rank_is_usual_name(const struct citation_counts *called, double cited)
{
    return called->by_all >= NAME_TEXTS_MIN && called->by_all >= NAME_SHARE * cited;
}

/* The parts of one RFC's score, over all libraries. */
struct sum {
    double text, cited;
    struct citation_counts called;
    struct defined defined; /* all zero: the RFC has no definition */
};

struct tally {
    const struct scores *libraries;
    size_t count;
    struct number_set rfcs;
    struct sum *sums; /* in the order of rfcs */
    double weights[QUERY_TERMS_MAX];
};

/*
 * Returns the index of the first library that holds the RFC. Searches the indexes below `before`,
 * and returns `before` if none holds it.
 */
static size_t holder_of(const struct scores *libraries, size_t before, uint32_t rfc)
{
    size_t i = 0;
    while (i < before && !number_set_has(&libraries[i].held, rfc))
        i++;
    return i;
}

/* Counts the texts of a library that no earlier one holds. */
static size_t count_new(const struct scores *libraries, size_t i)
{
    size_t count = 0, holder = i;
    for (size_t k = 0; k < libraries[i].held.count; k++) {
        const uint32_t rfc = libraries[i].held.numbers[k];
        /* Trying the holder of the text before spares most searches through a thousand peers. */
        if (holder == i || !number_set_has(&libraries[holder].held, rfc))
            holder = holder_of(libraries, i, rfc);
        if (holder == i)
            count++;
    }
    return count;
}

/* Adds that share of the citations to the RFC and to all that have replaced it. */
static void add_called(struct tally *t, const struct lineage *lineage, const struct score *s,
                       double share)
{
    struct number_set heirs = {0};
    struct citation_counts part = {.by_all = (uint16_t)lround(share * s->called.by_all)};
    for (size_t i = 0; i < QUERY_TERMS_MAX; i++)
        part.by_term[i] = (uint16_t)lround(share * s->called.by_term[i]);
    lineage_follow(lineage, s->rfc, LINEAGE_LATER, &heirs);
    for (size_t i = 0; i < heirs.count; i++)
        if (number_set_has(&t->rfcs, heirs.numbers[i]))
            rank_add_called(&t->sums[number_set_lower_bound(&t->rfcs, heirs.numbers[i])].called,
                            &part);
    number_set_fini(&heirs);
}

/*
 * A text that several libraries hold must count once. So a library's citations count by the share
 * of its texts that are new. The weights of the terms are the mean over those texts.
 */
static void add_up(struct tally *t, const struct ranking *r)
{
    double sum_of_weights = 0;
    for (size_t i = 0; i < t->count; i++) {
        const struct scores *l = &t->libraries[i];
        if (l->held.count == 0)
            continue;
        double texts = (double)count_new(t->libraries, i), share = texts / (double)l->held.count;
        for (size_t k = 0; k < r->query->count; k++) {
            t->weights[k] += texts * l->weights[k] + UNTOLD_WEIGHT;
            sum_of_weights += texts * l->weights[k] + UNTOLD_WEIGHT;
        }
        for (const struct score *s = l->at; s != NULL && s < l->at + l->count; s++) {
            struct sum *sum = &t->sums[number_set_lower_bound(&t->rfcs, s->rfc)];
            if (holder_of(t->libraries, i, s->rfc) == i)
                sum->text = s->text / 1000.0;
            if (sum->defined.rfc == 0 && scores_definition(l, s->rfc) != NULL)
                sum->defined = *scores_definition(l, s->rfc);
            sum->cited += share * s->cited;
            add_called(t, r->lineage, s, share);
        }
    }
    for (size_t k = 0; k < r->query->count && sum_of_weights > 0; k++)
        t->weights[k] /= sum_of_weights;
}

static int by_score(const void *a, const void *b)
{
    const struct ranked *x = a, *y = b;
    if (x->score > y->score || x->score < y->score)
        return x->score > y->score ? -1 : 1;
    if (x->rfc != y->rfc)
        return x->rfc > y->rfc ? -1 : 1;
    return 0;
}

static bool matches(const struct search_query *q, uint32_t rfc, const struct sum *sum)
{
    if (query_names(q, rfc))
        return sum->text > 0 || query_is_place(q) || q->anchor[0] != '\0';
    /*
     * RFC 791 never says "IPv4", but other texts cite it with that word. A quoted term must be in
     * the text itself.
     */
    return !q->is_within &&
           (sum->text > 0 || sum->defined.is_sure || (sum->called.by_all > 0 && q->quoted == 0));
}

/* Returns how much the text score is raised because other texts cite the RFC with the query. */
static double citation_bonus(const struct search_query *q, const struct sum *sum)
{
    const double by_all = sum->called.by_all;
    const double bonus = fmax(CALLED_TEXT - sum->text, 0) * by_all / (by_all + 1);
    /* Citations match words in any order, so they are reliable only for a single word. */
    const bool is_word = q->count == 1 && q->forms[0].length == 1;
    if (!is_word || !query_may_be_subject(q) || !rank_is_usual_name(&sum->called, sum->cited))
        return bonus;
    return fmax(bonus, (NAME_TEXT - sum->text) * by_all / (by_all + NAME_TEXTS_HALF));
}

static double score_of(const struct tally *t, const struct ranking *r, size_t i)
{
    const struct sum *sum = &t->sums[i];
    if (query_is_place(r->query) && query_names(r->query, t->rfcs.numbers[i]))
        return NAMED_SCORE - log(t->rfcs.numbers[i]); /* the lowest number comes first */
    const double lift = citation_bonus(r->query, sum);
    const bool is_obsolete = lineage_is_obsolete(r->lineage, t->rfcs.numbers[i]);
    const double score = sum->text + lift + rank_called(r->query, t->weights, &sum->called) +
                         CITED_WEIGHT * log1p(sum->cited) - (is_obsolete ? RANK_OBSOLETE_COST : 0);
    if (!sum->defined.is_sure || is_obsolete)
        return score + PLAIN_WORD_WEIGHT * sum->defined.strength;
    return DEFINED_SCORE + DEFINED_STRENGTH_WEIGHT * sum->defined.strength +
           DEFINED_CITED_WEIGHT * log1p(sum->cited) + DEFINED_SEARCH_WEIGHT * score;
}

/* Lifts the successors that match about as well just above an obsolete RFC that was not named. */
static void lift_heirs(struct ranking *r, const struct ranked *old)
{
    struct rfc_relatives heirs = {0};
    char number[16];
    (void)snprintf(number, sizeof number, "%u", old->rfc);
    if (!query_names(r->query, old->rfc) && strstr(r->query->typed, number) == NULL)
        lineage_list_current(r->lineage, old->rfc, &heirs);
    for (struct ranked *h = r->best; heirs.count > 0 && h < r->best + r->count; h++)
        if (h->text > HEIR_SHARE * old->text && rfc_relatives_has(&heirs, h->rfc))
            h->score = fmax(h->score, old->score + h->score / NAMED_SCORE);
}

static void choose(const struct tally *t, struct ranking *r)
{
    for (size_t i = 0; i < t->rfcs.count; i++) {
        uint32_t rfc = t->rfcs.numbers[i];
        const struct sum *sum = &t->sums[i];
        size_t holder = holder_of(t->libraries, t->count, rfc);
        if (holder < t->count && matches(r->query, rfc, sum) &&
            !(r->only_current && lineage_is_obsolete(r->lineage, rfc)))
            r->best[r->count++] = (struct ranked){
                .rfc = rfc,
                .score = score_of(t, r, i),
                .text = sum->text,
                .library = holder,
                .is_definition = sum->defined.is_sure,
                .is_usual_name = rank_is_usual_name(&sum->called, sum->cited),
            };
    }
    for (size_t i = 0; i < r->count; i++)
        lift_heirs(r, &r->best[i]);
    qsort(r->best, r->count, sizeof *r->best, by_score);
    /* For "404", the definition of the status code ranks above RFC 404. */
    if (r->count > 1 && r->best[1].is_definition && query_is_place(r->query) &&
        query_names(r->query, r->best[0].rfc) && !r->names_standard) {
        const struct ranked named = r->best[0];
        r->best[0] = r->best[1];
        r->best[1] = named;
    }
}

enum di_err rank(const struct scores *libraries, size_t count, struct ranking *r)
{
    struct tally t = {.libraries = libraries, .count = count};
    r->count = 0;
    r->has_all_words = false;
    for (size_t i = 0; i < r->query->rfc_count; i++)
        (void)number_set_add(&t.rfcs, r->query->rfcs[i]);
    for (size_t i = 0; i < count; i++) {
        r->has_all_words |= libraries[i].has_all_words;
        for (size_t k = 0; k < libraries[i].count; k++) {
            struct number_set heirs = {0};
            lineage_follow(r->lineage, libraries[i].at[k].rfc, LINEAGE_LATER, &heirs);
            number_set_add_all(&t.rfcs, &heirs);
            number_set_fini(&heirs);
        }
    }
    t.sums = calloc(t.rfcs.count + 1, sizeof *t.sums);
    r->best = calloc(t.rfcs.count + 1, sizeof *r->best);
    bool has_room = t.sums != NULL && r->best != NULL && !t.rfcs.failed;
    if (has_room) {
        add_up(&t, r);
        choose(&t, r);
    }
    free(t.sums);
    number_set_fini(&t.rfcs);
    return has_room ? DI_OK : DI_NOMEM;
}
