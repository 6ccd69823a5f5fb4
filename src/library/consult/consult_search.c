/*
 * The questions that need the full-text index, and when that is built. Run by the thread that asks.
 *
 * A few new texts are indexed at once. If the index lacks more, the other peers are asked first. The
 * index is built only if they cannot answer for these texts. While another thread or process builds
 * it, any answer that is there will do.
 */
#include "consult_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/library/fulltext/indexer.h"

#include <stdlib.h>

#define FEW_TEXTS 300 /* indexing so many takes about a second */
#define TAKE_OVER_US CLOCK_US_PER_S
#define SEARCH_PARTS (CARDS_INDEX | CARDS_TEXTS)

/* ---- the index ------------------------------------------------------------------------------- */

/* A question goes on without an index that cannot be kept, as on a full disk. */
static enum di_err go_on_without_index(struct consult *c, enum di_err err)
{
    if (err == DI_OK || err == DI_CORRUPT || err == DI_CANCELLED || err == DI_NOMEM)
        return err;
    fulltext_close(c->from.fulltext);
    c->from.fulltext = NULL;
    c->from.is_partial = c->lacks_index = false;
    c->index_err = err;
    return DI_OK;
}

static void on_progress(void *arg, size_t done, size_t total, uint64_t bytes)
{
    struct consult *c = arg;
    if (done == 0) /* the wait for another writer is over; progress tells of many texts */
        consult_step(c, total < FEW_TEXTS ? "indexing new texts" : NULL);
    if (c->cfg.progress != NULL)
        c->cfg.progress(c->cfg.arg, done, total, bytes);
}

static enum di_err build_index(struct consult *c)
{
    consult_step(c, "waiting for another process or thread, which is indexing this library");
    const enum di_err err = fulltext_update(
        c->from.fulltext, &(struct fulltext_work){.progress = on_progress, .arg = c});
    c->from.is_partial = c->lacks_index = false;
    return go_on_without_index(c, err);
}

enum di_err consult_open_index(struct consult *c)
{
    struct search *from = &c->from;
    if (c->has_tried_index || from->cards == NULL ||
        (c->cfg.indexer == NULL && !(c->cfg.may_index && cards_has_texts(from->cards))))
        return DI_OK;
    c->has_tried_index = true;
    enum di_err err =
        c->cfg.state == NULL ? DI_INVALID : fulltext_open(from->cards, &from->fulltext);
    if (err != DI_OK)
        return go_on_without_index(c, err);
    const bool is_complete = fulltext_is_complete(from->fulltext);
    const bool has_work = !is_complete || fulltext_unread(from->fulltext) > 0;
    if (c->cfg.indexer != NULL) {
        from->is_partial = !is_complete || indexer_is_behind(c->cfg.indexer);
        if (has_work || from->is_partial)
            indexer_hurry(c->cfg.indexer);
    } else if (has_work) {
        fulltext_pending(from->fulltext, &c->pending);
        from->is_partial = c->pending.count > 0;
        if (c->pending.count < FEW_TEXTS &&
            fulltext_take_over(from->fulltext, from->is_partial ? TAKE_OVER_US : 0))
            err = build_index(c);
    }
    return err;
}

enum consult_need consult_index_need(const struct consult *c)
{
    if (c->from.fulltext == NULL)
        return CONSULT_NEEDED;
    return c->from.is_partial ? CONSULT_WOULD_HELP : CONSULT_MAY_ADD;
}

/* Have the peers that were just asked answered for all texts that the index lacks? */
static bool peers_fill_in(struct consult *c, const struct others *asked)
{
    if (asked == NULL)
        return false;
    if (c->pending.count == 0) /* the indexer knows them, but has not told */
        cards_texts(c->from.cards, &c->pending);
    return c->pending.count > 0 && others_cover(asked, &c->pending);
}

/* Notes whether the answer lacks texts. Returns whether the index is to be built for them. */
static bool must_build(struct consult *c, const struct others *asked, bool has_answer)
{
    c->lacks_index = c->from.is_partial && !peers_fill_in(c, asked);
    return c->lacks_index && c->cfg.may_index &&
           !(has_answer && fulltext_is_written(c->from.fulltext));
}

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
    for (struct search_hit *hit = r->hits; hit < r->hits + r->count; hit++) {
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
    if (err == DI_OK && must_build(c, asked, s->results->has_searched) &&
        (err = build_index(c)) == DI_OK)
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
    if (err == DI_OK && must_build(c, c->from.others, true))
        err = build_index(c);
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
