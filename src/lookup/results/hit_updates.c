/*
 * Lists the RFCs that update a hit, and may rank them above it. An updating RFC has few citations,
 * so the ranking puts it too low; this file compares the two RFCs by their texts alone. Pure.
 */
#include "p2pdi/lookup/results/hit_updates.h"

#include "p2pdi/common/base/minmax.h"

#include <stdio.h>

#define RULE_TERMS_MIN 3 /* shorter queries, such as "CDS record", are not about a rule */
/* Minimum query terms in an updating RFC's title; a single one may be just the protocol's name. */
#define TITLE_TERMS_MIN 2
#define NEAR_SHARE 0.8 /* list an updating RFC that reaches this fraction of the hit's text score */
/* Minimum lead in text score for promoting an RFC that changes the hit's section. */
#define CHANGE_LEAD (-1.0)
#define TITLE_LEAD 0.5 /* minimum lead if the updating RFC only has a better title */

/* Returns the RFC's index in s->updates, or s->update_count if it is not there. */
static size_t find_update(const struct hit_section *s, uint32_t rfc)
{
    size_t at = 0;
    while (at < s->update_count && s->updates[at].rfc != rfc)
        at++;
    return at;
}

/*
 * Inserts the RFC at index `at` of the section's updates, or moves it up to that index. Never moves
 * it down.
 */
static void move_update_up(struct hit_section *s, uint32_t rfc, size_t at)
{
    struct hit_update update = {.rfc = rfc};
    size_t old_index = find_update(s, rfc);
    if (old_index < s->update_count) {
        if (old_index <= at)
            return;
        update = s->updates[old_index];
        for (s->update_count--; old_index < s->update_count; old_index++)
            s->updates[old_index] = s->updates[old_index + 1];
    }
    hit_insert_update(s, at, update);
}

/*
 * Adds the updating RFCs that match the query to a hit. The best match comes first; the others go
 * after the updates that change the section.
 */
static void add_matching_updates(struct search_results *r, const struct ranking *ranking,
                                 size_t hit_index)
{
    struct hit_section *s = &r->hits[hit_index].sections[0];
    const struct ranked_rfc *best = NULL;
    size_t at = 0;
    while (at < s->update_count && s->updates[at].is_change)
        at++;
    for (const struct ranked_rfc *u = ranking->ranked; u < ranking->ranked + ranking->count; u++) {
        const bool is_near = r->query.term_count >= RULE_TERMS_MIN &&
                             u->text_score >= NEAR_SHARE * ranking->ranked[hit_index].text_score;
        if (!is_near || !rfc_relatives_has(&r->hits[hit_index].updaters, u->rfc))
            continue;
        if (best == NULL || u->text_score > best->text_score)
            best = u;
        if (find_update(s, u->rfc) >= at)
            move_update_up(s, u->rfc, at++);
    }
    if (best != NULL)
        move_update_up(s, best->rfc, 0);
}

static int count_terms(const struct search_query *q, const char *title)
{
    return __builtin_popcount(query_find_terms(q, slice_of(title)));
}

/*
 * Does `later` change the rule that the query found in `hit`? `lead` is the text score of `later`
 * minus that of `hit`.
 */
static bool changes_rule(const struct search_query *q, const struct search_hit *later,
                         const struct search_hit *hit, double lead)
{
    const struct hit_section *s = &hit->sections[hit->ranked_section];
    const size_t at = find_update(s, later->rfc);
    if (later->is_obsolete || !rfc_relatives_has(&hit->updaters, later->rfc))
        return false;
    const int terms = count_terms(q, later->title), more = terms - count_terms(q, hit->title);
    if (at < s->update_count && s->updates[at].is_change && more >= 0)
        return lead >= CHANGE_LEAD;
    return terms >= TITLE_TERMS_MIN && more > 0 && lead >= TITLE_LEAD;
}

/*
 * Moves each RFC that changes a hit's rule above that hit. Its score becomes the hit's score plus
 * its own lead in text score.
 */
static void promote_updating_rfcs(struct search_results *r, const struct ranked_rfc *ranked)
{
    const size_t count = DI_MIN(r->count, (size_t)HIT_UPDATES_WINDOW);
    double scores[HIT_UPDATES_WINDOW];
    for (size_t i = 0; i < count; i++) {
        scores[i] = ranked[i].score;
        for (size_t k = 0; k < i; k++) {
            const double lead = ranked[i].text_score - ranked[k].text_score;
            const double score = ranked[k].score + DI_MAX(lead, 0.0) + 0.001;
            if (score > scores[i] && changes_rule(&r->query, &r->hits[i], &r->hits[k], lead))
                scores[i] = score;
        }
    }
    for (size_t i = 1; i < count; i++) {
        const struct search_hit hit = r->hits[i];
        const double score = scores[i];
        size_t at = i;
        for (; at > 0 && scores[at - 1] < score; at--) {
            r->hits[at] = r->hits[at - 1];
            scores[at] = scores[at - 1];
        }
        r->hits[at] = hit;
        scores[at] = score;
    }
}

void hit_updates_apply(struct search_results *r, const struct ranking *ranking)
{
    if (r->count == 0 || query_is_location(&r->query))
        return;
    for (size_t i = 0; i < r->count; i++)
        add_matching_updates(r, ranking, i);
    const bool is_name = ranking->ranked[0].is_definition || ranking->ranked[0].is_usual_name;
    if (r->query.term_count >= RULE_TERMS_MIN && !is_name)
        promote_updating_rfcs(r, ranking->ranked);
}

bool hit_updates_describe(const struct hit_section *s, bool is_change, char out[HIT_UPDATES_SIZE])
{
    const char *lead = is_change ? "This section may be updated by RFC " : "See also RFC ";
    int count = 0;
    out[0] = '\0';
    for (const struct hit_update *u = s->updates; u < s->updates + s->update_count; u++) {
        if (u->is_change != is_change)
            continue;
        const char *before = count == 0 ? lead : ", ";
        const char *hash = u->section[0] != '\0' ? "#" : "";
        text_append(out, HIT_UPDATES_SIZE, "%s%u%s%s", before, u->rfc, hash, u->section);
        count++;
    }
    const char *why = count == 1 ? ", which updates this RFC" : ", which update this RFC";
    if (count > 0)
        text_append(out, HIT_UPDATES_SIZE, "%s", is_change ? " (found by p2pdi)" : why);
    return count > 0;
}
