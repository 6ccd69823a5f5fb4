/* The questions that need the full-text index. Run by the thread that asks. */
#include "consult_impl.h"

#include <stdio.h>
#include <stdlib.h>

#define SEARCH_PARTS (CARDS_INDEX | CARDS_TEXTS)

/* ---- searching ------------------------------------------------------------------------------- */

static bool has_unchecked_card(struct cards *cards, const struct search_hit *hit)
{
    bool has = cards_is_unchecked(cards, hit->rfc);
    for (size_t i = 0; i < hit->current_count; i++)
        has |= cards_is_unchecked(cards, hit->current[i]);
    return has;
}

/* Returns the cards of the library that has the text, else those that know of it. */
static struct cards *cards_of(const struct search *from, uint32_t rfc)
{
    struct cards *second = from->second != NULL ? from->second->cards : NULL;
    const bool is_in_second = second != NULL && from->cards != NULL &&
                              !cards_has_text(from->cards, rfc) && cards_has_text(second, rfc);
    return from->cards == NULL || is_in_second ? second : from->cards;
}

/* Leaves out the texts here that differ from the signed list, and marks what it does not name. */
static void apply_list(struct consult *c, const struct search *from, struct search_results *r)
{
    size_t kept = 0;
    if (!c->is_trusting || cards_of(from, 0) == NULL)
        return;
    for (struct search_hit *hit = r->hits; hit != NULL && hit < r->hits + r->count; hit++) {
        struct cards *cards = cards_of(from, hit->rfc);
        const enum trust_verdict text =
            hit->is_unchecked ? TRUST_UNLISTED : cards_judge_text(cards, hit->rfc);
        hit->is_unchecked =
            text != TRUST_RIGHT || has_unchecked_card(cards, hit) ||
            (from->others != NULL && hit->is_obsolete && !cards_are_signed(cards, CARDS_INDEX));
        if (text == TRUST_DIFFERS)
            consult_name(&c->lacks->differing, hit->rfc);
        else
            r->hits[kept++] = *hit;
    }
    r->count = kept;
}

struct search_question {
    const struct search_request *request;
    struct search_results *results;
    struct consult_library *own[2]; /* the second may be NULL */
    struct search from;             /* of the last try */
};

static size_t count_texts(const struct consult_library *l)
{
    struct number_set texts = {0};
    if (l->from.cards != NULL)
        cards_texts(l->from.cards, &texts);
    const size_t count = texts.count;
    number_set_fini(&texts);
    return count;
}

/* The larger library comes first: a few texts tell little of how rare a word is. */
static enum di_err open_libraries(struct consult *c, struct search_question *s)
{
    enum di_err err = DI_OK;
    for (size_t i = 0; i < 2 && s->own[i] != NULL && err == DI_OK; i++) {
        err = consult_open_cards(c, s->own[i], SEARCH_PARTS);
        if (err == DI_OK)
            err = consult_open_index(c, s->own[i]);
    }
    if (s->own[1] != NULL && count_texts(s->own[1]) > count_texts(s->own[0])) {
        struct consult_library *larger = s->own[1];
        s->own[1] = s->own[0];
        s->own[0] = larger;
    }
    return err;
}

static enum di_err find(struct consult *c, struct search_question *s)
{
    s->from = s->own[0]->from;
    s->from.second = s->own[1] != NULL ? &s->own[1]->from : NULL;
    s->from.others = consult_hearers(c, consult_index_need(s->own[0]));
    s->from.is_trusting = c->is_trusting;
    free(s->results->hits);
    return search_find(&s->from, s->request, s->results);
}

static enum di_err ask_search(struct consult *c, void *arg)
{
    struct search_question *s = arg;
    enum di_err err = open_libraries(c, s);
    if (err == DI_OK)
        err = find(c, s);
    c->lacks->lacks_index = false;
    for (size_t i = 0; i < 2 && s->own[i] != NULL && err == DI_OK; i++) {
        if (consult_lacks_index(s->own[i], s->from.others) &&
            consult_may_build(c, s->own[i], s->results->has_searched) &&
            (err = consult_build_index(c, s->own[i])) == DI_OK)
            err = find(c, s);
        c->lacks->lacks_index |= consult_lacks_index(s->own[i], s->from.others);
    }
    if (err != DI_OK)
        return err;
    c->lacks->has_searched = true;
    c->lacks->has_asked_few |= s->from.others != NULL && c->peer_count > OTHERS_MAX;
    apply_list(c, &s->from, s->results);
    return s->results->has_searched ? DI_OK : s->own[0]->index_err;
}

/* Puts the RFCs of a series in place of its name, if this library or a peer knows them. */
static enum di_err name_series(struct consult *c, struct search_query *q)
{
    const struct briefs_question question = {.series = q->series,
                                             .series_number = q->series_number};
    struct briefs parts = {0};
    uint32_t rfcs[QUERY_RFCS_MAX];
    size_t count = 0;
    const enum di_err err = consult_find_briefs(c, &question, &parts);
    for (; count < parts.count && count < QUERY_RFCS_MAX; count++)
        rfcs[count] = parts.at[count].rfc;
    (void)query_name_rfcs(q, rfcs, count);
    briefs_fini(&parts);
    return err;
}

/* Says why the RFC that was named could not be searched, if there is no text of it anywhere. */
static void tell_absence(struct consult *c, struct search_results *r)
{
    const enum rfc_absence absence =
        r->unsearched != 0 ? consult_find_absence(c, r->unsearched) : RFC_NOT_ABSENT;
    if (absence != RFC_NOT_ABSENT)
        (void)snprintf(r->remark, sizeof r->remark, "RFC %u %s", r->unsearched,
                       rfc_absence_text(absence));
    r->absence = absence;
}

enum di_err consult_search(struct consult *c, const struct search_request *request,
                           struct search_results *out, struct consult_gaps *gaps)
{
    struct search_request named = *request;
    struct search_question s = {.request = &named, .results = out, .own = {c->libraries}};
    *out = (struct search_results){0};
    *gaps = (struct consult_gaps){0};
    consult_begin(c, gaps);
    enum di_err err = named.query.series == RFC_SERIES_NONE ? DI_OK : name_series(c, &named.query);
    if (c->libraries[CONSULT_SECOND].place.library != NULL) {
        s.own[1] = &c->libraries[CONSULT_SECOND];
    } else {
        consult_turn_to_index(c, SEARCH_PARTS);
        s.own[1] = c->at != c->libraries ? c->at : NULL;
    }
    c->at = c->libraries;
    if (err == DI_OK)
        err = consult_ask(c, SEARCH_PARTS, ask_search, &s);
    if (err == DI_OK)
        tell_absence(c, out);
    return consult_end(c, gaps, err);
}

/* ---- for other peers ------------------------------------------------------------------------- */

struct peer_question {
    const struct search_query *query;
    const struct number_set *rfcs;
    bool takes_proposals;
    /* The answer goes into the one that is not NULL. */
    struct holdings *holdings;
    struct scores *scores;
    struct search_results *results;
};

static enum di_err answer_peer(struct consult *c, void *arg)
{
    const struct peer_question *q = arg;
    const struct search *from = &c->at->from;
    enum di_err err = consult_open_index(c, c->at);
    if (err != DI_OK)
        return err;
    if (from->fulltext == NULL)
        return c->at->index_err != DI_OK ? c->at->index_err : DI_NOT_FOUND;
    if (q->holdings != NULL) {
        holdings_fini(q->holdings);
        fulltext_held(from->fulltext, &q->holdings->rfcs);
        lineage_add_all(&q->holdings->lineage, cards_lineage(from->cards));
        q->holdings->is_indexing = from->is_partial;
    } else if (q->scores != NULL) {
        scores_fini(q->scores);
        err = search_scores(from, q->query, q->takes_proposals, q->scores);
    } else {
        free(q->results->hits);
        err = search_describe(from, q->query, q->rfcs, q->results);
        apply_list(c, from, q->results);
    }
    return err;
}

static enum di_err ask_for_peer(struct consult *c, struct peer_question q)
{
    c->at = c->libraries;
    return consult_ask(c, SEARCH_PARTS, answer_peer, &q);
}

enum di_err consult_holdings(struct consult *c, struct holdings *out)
{
    return ask_for_peer(c, (struct peer_question){.holdings = out});
}

enum di_err consult_scores(struct consult *c, const struct search_query *q, bool takes_proposals,
                           struct scores *out)
{
    return ask_for_peer(
        c, (struct peer_question){.query = q, .takes_proposals = takes_proposals, .scores = out});
}

enum di_err consult_describe(struct consult *c, const struct search_query *q,
                             const struct number_set *rfcs, struct search_results *out,
                             struct consult_gaps *gaps)
{
    *out = (struct search_results){0};
    *gaps = (struct consult_gaps){0};
    consult_begin(c, gaps);
    return consult_end(
        c, gaps, ask_for_peer(c, (struct peer_question){.query = q, .rfcs = rfcs, .results = out}));
}
