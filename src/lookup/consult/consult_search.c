/* The questions that need the full-text index. Run by the thread that asks. */
#include "consult_impl.h"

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

/* Leaves out the texts here that differ from the signed list, and marks what it does not name. */
static void apply_list(struct consult *c, struct search_results *r, bool has_asked)
{
    struct cards *cards = c->from.cards;
    size_t kept = 0;
    if (!trust_is_on() || cards == NULL)
        return;
    const bool peers_tell_successors = has_asked && !cards_are_signed(cards, CARDS_INDEX);
    for (struct search_hit *hit = r->hits; hit != NULL && hit < r->hits + r->count; hit++) {
        const enum trust_verdict text =
            hit->is_unchecked ? TRUST_UNLISTED : cards_judge_text(cards, hit->rfc);
        hit->is_unchecked = text != TRUST_RIGHT || has_unchecked_card(cards, hit) ||
                            (peers_tell_successors && hit->is_obsolete);
        if (text == TRUST_DIFFERS)
            (void)number_set_add(&c->differing, hit->rfc);
        else
            r->hits[kept++] = *hit;
    }
    r->count = kept;
}

struct searching {
    const struct search_request *request;
    struct search_results *results;
};

static enum di_err find(struct consult *c, const struct searching *s, struct others **asked)
{
    *asked = c->cfg.may_send_words ? consult_others(c, consult_index_need(c)) : NULL;
    struct search from = c->from;
    from.others = *asked;
    free(s->results->hits);
    return search_find(&from, s->request, s->results);
}

static enum di_err ask_search(struct consult *c, void *arg)
{
    const struct searching *s = arg;
    struct others *asked = NULL;
    enum di_err err = consult_open_index(c);
    if (err == DI_OK)
        err = find(c, s, &asked);
    if (err == DI_OK && consult_must_build(c, asked, s->results->has_searched) &&
        (err = consult_build_index(c)) == DI_OK)
        err = find(c, s, &asked);
    if (err != DI_OK)
        return err;
    c->has_searched = true;
    c->has_asked_few |= asked != NULL && c->peer_count > OTHERS_MAX;
    apply_list(c, s->results, asked != NULL);
    return s->results->has_searched ? DI_OK : c->index_err;
}

/* Puts the RFCs of a series in place of its name, if this library or a peer knows them. */
static enum di_err name_series(struct consult *c, struct search_query *q)
{
    const struct briefs_question question = {.series = q->series,
                                             .series_number = q->series_number};
    struct briefs parts = {0};
    uint32_t rfcs[QUERY_RFCS_MAX];
    size_t count = 0;
    const enum di_err err = consult_briefs(c, &question, &parts);
    for (; count < parts.count && count < QUERY_RFCS_MAX; count++)
        rfcs[count] = parts.at[count].rfc;
    (void)query_name_rfcs(q, rfcs, count);
    briefs_fini(&parts);
    return err;
}

enum di_err consult_search(struct consult *c, const struct search_request *request,
                           struct search_results *out)
{
    *out = (struct search_results){0};
    struct search_request named = *request;
    const enum di_err err =
        named.query.series == RFC_SERIES_NONE ? DI_OK : name_series(c, &named.query);
    if (err != DI_OK)
        return err;
    consult_turn_to(c, CONSULT_FIRST);
    return consult_ask(c, SEARCH_PARTS, ask_search, &(struct searching){&named, out});
}

static enum di_err ask_citers(struct consult *c, void *arg)
{
    struct rfc_info *info = arg;
    enum di_err err = consult_open_index(c);
    /* The other facts are an answer, so nobody waits for another writer. */
    if (err == DI_OK && consult_must_build(c, c->from.others, true))
        err = consult_build_index(c);
    if (err == DI_OK && c->from.fulltext != NULL)
        fulltext_citers(c->from.fulltext, info->card.rfc, &info->lists[INFO_CITED_BY]);
    return err;
}

enum di_err consult_citers(struct consult *c, struct rfc_info *info)
{
    consult_turn_to_facts(c, info->card.rfc);
    return consult_ask(c, CARDS_ALL, ask_citers, info);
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
    enum di_err err = consult_open_index(c);
    if (err != DI_OK)
        return err;
    if (c->from.fulltext == NULL)
        return c->index_err != DI_OK ? c->index_err : DI_NOT_FOUND;
    if (q->holdings != NULL) {
        holdings_fini(q->holdings);
        fulltext_held(c->from.fulltext, &q->holdings->rfcs);
        lineage_add_all(&q->holdings->lineage, cards_lineage(c->from.cards));
        q->holdings->is_indexing = c->from.is_partial;
    } else if (q->scores != NULL) {
        scores_fini(q->scores);
        err = search_scores(&c->from, q->query, q->takes_proposals, q->scores);
    } else {
        free(q->results->hits);
        err = search_describe(&c->from, q->query, q->rfcs, q->results);
        apply_list(c, q->results, false);
    }
    return err;
}

enum di_err consult_holdings(struct consult *c, struct holdings *out)
{
    return consult_ask(c, SEARCH_PARTS, answer_peer, &(struct peer_question){.holdings = out});
}

enum di_err consult_scores(struct consult *c, const struct search_query *q, bool takes_proposals,
                           struct scores *out)
{
    return consult_ask(
        c, SEARCH_PARTS, answer_peer,
        &(struct peer_question){.query = q, .takes_proposals = takes_proposals, .scores = out});
}

enum di_err consult_describe(struct consult *c, const struct search_query *q,
                             const struct number_set *rfcs, struct search_results *out)
{
    *out = (struct search_results){0};
    return consult_ask(c, SEARCH_PARTS, answer_peer,
                       &(struct peer_question){.query = q, .rfcs = rfcs, .results = out});
}
