/* Adds up the scores of several libraries. Pure. */
#include "p2pdi/library/fulltext/rank.h"

#include "p2pdi/common/base/array.h"

#include <math.h>
#include <stdlib.h>

#define CALLED_WEIGHT 0.75
#define CITED_WEIGHT 0.08
#define OBSOLETE_COST 1.0
#define NUMBER_SCORE 1000.0 /* for the RFC whose number was typed */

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

/* The parts of one RFC's score, over all libraries. */
struct sum {
    double text, called, cited;
};

struct tally {
    const struct scores *libraries;
    size_t count;
    struct number_set rfcs;
    struct sum *sums; /* in the order of rfcs */
};

/* Returns the number of the first library that holds it; `before` if none below that does. */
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
    size_t count = 0;
    for (size_t k = 0; k < libraries[i].held.count; k++)
        count += holder_of(libraries, i, libraries[i].held.at[k]) == i;
    return count;
}

/* Adds citations to the RFC and to all that have replaced it. */
static void add_called(struct tally *t, const struct lineage *lineage, uint32_t rfc, double called)
{
    struct number_set heirs = {0};
    lineage_follow(lineage, rfc, LINEAGE_LATER, &heirs);
    for (size_t i = 0; i < heirs.count; i++)
        if (number_set_has(&t->rfcs, heirs.at[i]))
            t->sums[number_set_place(&t->rfcs, heirs.at[i])].called += called;
    number_set_fini(&heirs);
}

/*
 * A text that several libraries hold must count once. So a library's citations count by the share
 * of its texts that are new.
 */
static void add_up(struct tally *t, const struct ranking *r)
{
    for (size_t i = 0; i < t->count; i++) {
        const struct scores *l = &t->libraries[i];
        if (l->held.count == 0)
            continue;
        double share = (double)count_new(t->libraries, i) / (double)l->held.count;
        for (size_t k = 0; k < l->count; k++) {
            const struct score *s = &l->at[k];
            struct sum *sum = &t->sums[number_set_place(&t->rfcs, s->rfc)];
            if (l->has_all_words == r->has_all_words && holder_of(t->libraries, i, s->rfc) == i)
                sum->text = s->text / 1000.0;
            sum->cited += share * s->cited;
            if (s->called > 0)
                add_called(t, r->lineage, s->rfc, share * s->called);
        }
    }
}

static int by_score(const void *a, const void *b)
{
    const struct ranked *x = a, *y = b;
    if (x->score > y->score || x->score < y->score)
        return x->score > y->score ? -1 : 1;
    return (x->rfc < y->rfc) - (x->rfc > y->rfc);
}

static void choose(const struct tally *t, struct ranking *r)
{
    for (size_t i = 0; i < t->rfcs.count; i++) {
        const struct sum *sum = &t->sums[i];
        uint32_t rfc = t->rfcs.at[i];
        size_t holder = holder_of(t->libraries, t->count, rfc);
        bool is_obsolete = lineage_is_obsolete(r->lineage, rfc);
        /* RFC 791 never says "IPv4", but others call it so. What is quoted must be in the text. */
        bool matches =
            sum->text > 0 || (sum->called > 0 && !r->query->has_quotes) || rfc == r->query->rfc;
        if (!matches || holder == t->count || (is_obsolete && r->only_current))
            continue;
        double score = sum->text + CALLED_WEIGHT * log1p(sum->called) +
                       CITED_WEIGHT * log1p(sum->cited) - (is_obsolete ? OBSOLETE_COST : 0);
        r->best[r->count++] =
            (struct ranked){rfc, rfc == r->query->rfc ? NUMBER_SCORE : score, holder};
    }
    qsort(r->best, r->count, sizeof *r->best, by_score);
    if (r->count > r->limit)
        r->count = r->limit;
}

enum di_err rank(const struct scores *libraries, size_t count, struct ranking *r)
{
    struct tally t = {.libraries = libraries, .count = count};
    r->count = 0;
    r->has_all_words = false;
    (void)number_set_add(&t.rfcs, r->query->rfc);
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
