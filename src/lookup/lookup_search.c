/* Queries that need the full-text index. Runs on the calling thread. */
#include "lookup_impl.h"
#include "unsearched.h"

#include <stdio.h>
#include <stdlib.h>

#define SEARCH_PARTS (CARDS_INDEX | CARDS_TEXTS)

/* ---- searching ------------------------------------------------------------------------------- */

static bool has_unchecked_card(struct cards *cards, const struct search_hit *hit)
{
    bool has = cards_is_card_unchecked(cards, hit->rfc);
    for (size_t i = 0; i < hit->current_count; i++)
        has |= cards_is_card_unchecked(cards, hit->current_rfcs[i]);
    return has;
}

/* Returns the cards of the library that has the RFC's text, else the first cards that are open. */
static struct cards *cards_for_rfc(const struct search_sources *from, uint32_t rfc)
{
    struct cards *second = from->second_library != NULL ? from->second_library->cards : NULL;
    const bool is_in_second = second != NULL && from->cards != NULL &&
                              !cards_has_text(from->cards, rfc) && cards_has_text(second, rfc);
    return from->cards == NULL || is_in_second ? second : from->cards;
}

/*
 * Drops the hits whose local text differs from the signed list, and marks those that it cannot
 * verify.
 */
static void apply_signed_list(struct lookup *c, const struct search_sources *from,
                              struct search_results *r)
{
    size_t kept = 0;
    if (!c->is_trusting || cards_for_rfc(from, 0) == NULL)
        return;
    for (struct search_hit *hit = r->hits; hit != NULL && hit < r->hits + r->count; hit++) {
        struct cards *cards = cards_for_rfc(from, hit->rfc);
        const enum trust_result text =
            hit->is_unchecked ? TRUST_UNLISTED : cards_verify_text(cards, hit->rfc);
        hit->is_unchecked =
            text != TRUST_OK || has_unchecked_card(cards, hit) ||
            (from->peers != NULL && hit->is_obsolete && !cards_are_signed(cards, CARDS_INDEX));
        if (text == TRUST_DIFFERS)
            lookup_sample_add(&c->gap_flags->mismatched_texts, hit->rfc);
        else
            r->hits[kept++] = *hit;
    }
    r->count = kept;
}

struct search_job {
    const struct search_request *request;
    struct search_results *results;
    struct lookup_library *local_libraries[2]; /* the second may be NULL */
    struct search_sources sources;             /* the sources that the last search used */
};

/* Opens the libraries, and puts the larger one first, since it better shows how rare a word is. */
static enum di_err open_libraries(struct lookup *c, struct search_job *s)
{
    enum di_err err = DI_OK;
    for (size_t i = 0; i < (s->local_libraries[1] != NULL ? 2U : 1U) && err == DI_OK; i++) {
        err = lookup_open_cards(c, s->local_libraries[i], SEARCH_PARTS);
        if (err == DI_OK)
            err = lookup_open_index(c, s->local_libraries[i]);
    }
    if (s->local_libraries[1] != NULL &&
        cards_count_local_rfcs(s->local_libraries[1]->sources.cards) >
            cards_count_local_rfcs(s->local_libraries[0]->sources.cards)) {
        struct lookup_library *larger = s->local_libraries[1];
        s->local_libraries[1] = s->local_libraries[0];
        s->local_libraries[0] = larger;
    }
    return err;
}

static enum di_err run_search(struct lookup *c, struct search_job *s)
{
    s->sources = s->local_libraries[0]->sources;
    s->sources.second_library =
        s->local_libraries[1] != NULL ? &s->local_libraries[1]->sources : NULL;
    s->sources.peers = lookup_get_search_peers(c, lookup_need_for_peers(s->local_libraries[0]));
    s->sources.is_trusting = c->is_trusting;
    free(s->results->hits);
    return search_find(&s->sources, s->request, s->results);
}

/*
 * Asks the peers for the hits' statuses, and whether they have been updated. A hit's holder may not
 * have rfc-index.txt, and the other peers' holdings show only what is obsolete.
 */
static void add_standings(struct lookup *c, struct remote_peers *o, struct search_results *r)
{
    struct number_set unsure = {0};
    struct briefs peer_briefs = {0};
    bool has_index = false;
    for (size_t i = 0; o != NULL && i < o->count; i++)
        has_index |= o->items[i].holdings.index_date_s != 0;
    for (size_t i = 0; i < r->count && has_index; i++)
        if (!r->hits[i].has_rfc_index)
            (void)number_set_add(&unsure, r->hits[i].rfc);
    if (unsure.count > 0)
        lookup_request_briefs(c, o, &(struct briefs_query){.rfcs = &unsure}, &peer_briefs);
    for (struct search_hit *hit = r->hits; hit != NULL && hit < r->hits + r->count; hit++) {
        const struct brief brief = briefs_get(&peer_briefs, hit->rfc);
        if (brief.rfc != 0 && (brief.status != hit->status || hit->year == 0)) {
            hit->status = briefs_better_status(brief.status, hit->status);
            hit->year = brief.year != 0 ? brief.year : hit->year;
            hit->is_unchecked |= c->is_trusting;
        }
        if (briefs_standing(&peer_briefs, hit->rfc) > hit->standing) {
            hit->standing = briefs_standing(&peer_briefs, hit->rfc);
            hit->is_unchecked |= c->is_trusting;
        }
        lookup_record_standing(c, hit->standing,
                               hit->has_rfc_index || peer_briefs.index_date_s != 0);
    }
    briefs_fini(&peer_briefs);
    number_set_fini(&unsure);
}

static enum di_err query_search(struct lookup *c, void *arg)
{
    struct search_job *s = arg;
    enum di_err err = open_libraries(c, s);
    if (err == DI_OK)
        err = run_search(c, s);
    c->gap_flags->is_index_incomplete = false;
    for (size_t i = 0; i < 2 && s->local_libraries[i] != NULL && err == DI_OK; i++) {
        if (lookup_has_unsearched_texts(s->local_libraries[i], s->sources.peers) &&
            lookup_may_build_index(c, s->local_libraries[i], s->results->has_searched)) {
            err = lookup_build_index(c, s->local_libraries[i]);
            if (err == DI_OK)
                err = run_search(c, s);
        }
        c->gap_flags->is_index_incomplete |=
            lookup_has_unsearched_texts(s->local_libraries[i], s->sources.peers);
    }
    if (err != DI_OK)
        return err;
    c->gap_flags->has_searched_index = true;
    c->gap_flags->has_skipped_peers |= s->sources.peers != NULL && c->peer_count > PEER_SAMPLE_MAX;
    if (s->sources.peers != NULL)
        unsearched_record(c);
    apply_signed_list(c, &s->sources, s->results);
    add_standings(c, s->sources.peers, s->results);
    return s->results->has_searched ? DI_OK : s->local_libraries[0]->index_err;
}

/* Replaces the name of a series with its RFCs, if this library or a peer knows them. */
static enum di_err expand_series(struct lookup *c, struct search_query *q)
{
    const struct briefs_query question = {.series = q->series, .series_number = q->series_number};
    struct briefs parts = {0};
    uint32_t rfcs[QUERY_RFCS_MAX];
    size_t count = 0;
    const enum di_err err = lookup_find_briefs(c, &question, &parts);
    for (; count < parts.count && count < QUERY_RFCS_MAX; count++)
        rfcs[count] = parts.items[count].rfc;
    (void)query_expand_series(q, rfcs, count);
    briefs_fini(&parts);
    return err;
}

/* Explains why the named RFC could not be searched, if it has no text at all. */
static void explain_absence(struct lookup *c, struct search_results *r)
{
    const enum rfc_absence absence =
        r->unsearched_rfc != 0 ? lookup_find_absence(c, r->unsearched_rfc) : RFC_NOT_ABSENT;
    if (absence != RFC_NOT_ABSENT)
        (void)snprintf(r->remark, sizeof r->remark, "RFC %u %s", r->unsearched_rfc,
                       rfc_absence_text(absence));
    r->absence = absence;
}

static enum di_err search_all(struct lookup *c, const struct search_request *request,
                              struct search_results *out)
{
    struct search_job s = {.request = request, .results = out, .local_libraries = {c->libraries}};
    if (c->libraries[LOOKUP_SECOND].context.library_dir != NULL) {
        s.local_libraries[1] = &c->libraries[LOOKUP_SECOND];
    } else {
        lookup_select_for_rfc_index(c, SEARCH_PARTS);
        s.local_libraries[1] = c->current_library != c->libraries ? c->current_library : NULL;
    }
    c->current_library = c->libraries;
    return lookup_run_query(c, SEARCH_PARTS, query_search, &s);
}

/* Appends a hit for the section `place`, unless the previous hit is in the same RFC. */
static enum di_err add_section_hit(struct lookup *c, struct search_request request,
                                   const struct rfc_finding *place, struct search_results *out)
{
    struct search_results found = {0};
    char typed[QUERY_BYTES_MAX], name[RFC_ID_SIZE];
    if (out->count == request.limit ||
        (out->count > 0 && out->hits[out->count - 1].rfc == place->rfc))
        return DI_OK;
    rfc_anchor_from_title(place->title, name);
    (void)snprintf(typed, sizeof typed, "rfc%u#%s", place->rfc,
                   place->section[0] != '\0' ? place->section : name);
    enum di_err err = query_parse(slice_of(typed), &request.query);
    if (err == DI_OK)
        err = search_all(c, &request, &found);
    if (err == DI_OK && found.count > 0 && found.hits[0].rfc == place->rfc)
        out->hits[out->count++] = found.hits[0];
    free(found.hits);
    return err;
}

/*
 * Handles a "what changed" query by returning the sections that list the changes. `later` is the
 * newer RFC, or 0 if the query names only the old one.
 */
static enum di_err search_changes(struct lookup *c, const struct search_request *request,
                                  uint32_t old, uint32_t later, struct search_results *out)
{
    struct rfc_info info = {0};
    enum di_err err = lookup_find_info(c, old, true, &info);
    if (err == DI_OK && later != 0)
        err = lookup_find_changes(c, old, later, &info);
    /* For an indirect successor, fall back on the changes that the direct successors list. */
    const bool is_indirect = number_set_has(&info.related_rfcs[INFO_CURRENT], later) &&
                             !number_set_has(&info.related_rfcs[INFO_OBSOLETED_BY], later);
    if (err == DI_OK && info.changes.count == 0 && (later == 0 || is_indirect))
        err = lookup_add_changes(c, &info);
    if ((out->hits = calloc(info.changes.count + 1, sizeof *out->hits)) == NULL)
        err = DI_NOMEM;
    for (size_t i = 0; i < info.changes.count && err == DI_OK; i++)
        err = add_section_hit(c, *request, &info.changes.items[i], out);
    if (out->count > 0) {
        out->query = request->query;
        out->has_searched = out->has_all_words = true;
    }
    rfc_info_fini(&info);
    return err == DI_NOT_FOUND || err == DI_BUSY ? DI_OK : err;
}

static void prepend_remark(struct search_results *r, const char *remark)
{
    char both[QUERY_REMARK_SIZE + sizeof r->remark + 2];
    const bool has_both = remark[0] != '\0' && r->remark[0] != '\0';
    (void)snprintf(both, sizeof both, "%s%s%s", remark, has_both ? "; " : "", r->remark);
    (void)text_sanitise(r->remark, sizeof r->remark, slice_of(both));
}

enum di_err lookup_search(struct lookup *c, const struct search_request *request,
                          struct search_results *out, struct lookup_gaps *gaps)
{
    struct search_request named = *request;
    uint32_t old = 0, later = 0;
    char remark[QUERY_REMARK_SIZE];
    const bool has_dropped_words = query_drop_exclusions(&named.query, remark);
    *out = (struct search_results){0};
    *gaps = (struct lookup_gaps){0};
    lookup_begin_gaps(c, gaps);
    enum di_err err =
        named.query.series == RFC_SERIES_NONE ? DI_OK : expand_series(c, &named.query);
    if (err == DI_OK && query_asks_for_changes(&named.query, &old, &later))
        err = search_changes(c, &named, old, later, out);
    if (err == DI_OK && out->count == 0)
        err = search_all(c, &named, out);
    if (err == DI_OK)
        explain_absence(c, out);
    out->is_corrected |= has_dropped_words;
    prepend_remark(out, remark);
    return lookup_end_gaps(c, gaps, err);
}

/* ---- for other peers ------------------------------------------------------------------------- */

struct peer_request {
    const struct search_query *query;
    const struct number_set *rfcs;
    bool accepts_proposals;
    /* Exactly one of these three is non-NULL, and receives the result. */
    struct holdings *holdings;
    struct scores *scores;
    struct search_results *results;
};

static enum di_err serve_peer_request(struct lookup *c, void *arg)
{
    const struct peer_request *q = arg;
    const struct search_sources *from = &c->current_library->sources;
    enum di_err err = lookup_open_index(c, c->current_library);
    if (err != DI_OK)
        return err;
    if (from->fulltext == NULL)
        return c->current_library->index_err != DI_OK ? c->current_library->index_err
                                                      : DI_NOT_FOUND;
    if (q->holdings != NULL) {
        holdings_fini(q->holdings);
        fulltext_indexed_rfcs(from->fulltext, &q->holdings->rfcs);
        lineage_add_all(&q->holdings->lineage, cards_lineage(from->cards));
        q->holdings->is_indexing = from->is_index_partial;
        q->holdings->index_date_s = cards_index_date_s(from->cards);
    } else if (q->scores != NULL) {
        scores_fini(q->scores);
        err = search_scores(from, q->query, q->accepts_proposals, q->scores);
    } else {
        free(q->results->hits);
        err = search_describe_hits(from, q->query, q->rfcs, q->results);
        apply_signed_list(c, from, q->results);
    }
    return err;
}

static enum di_err run_peer_request(struct lookup *c, struct peer_request q)
{
    c->current_library = c->libraries;
    return lookup_run_query(c, SEARCH_PARTS, serve_peer_request, &q);
}

enum di_err lookup_holdings(struct lookup *c, struct holdings *out)
{
    return run_peer_request(c, (struct peer_request){.holdings = out});
}

enum di_err lookup_scores(struct lookup *c, const struct search_query *q, bool accepts_proposals,
                          struct scores *out)
{
    return run_peer_request(
        c,
        (struct peer_request){.query = q, .accepts_proposals = accepts_proposals, .scores = out});
}

enum di_err lookup_describe_hits(struct lookup *c, const struct search_query *q,
                                 const struct number_set *rfcs, struct search_results *out,
                                 struct lookup_gaps *gaps)
{
    *out = (struct search_results){0};
    *gaps = (struct lookup_gaps){0};
    lookup_begin_gaps(c, gaps);
    return lookup_end_gaps(
        c, gaps,
        run_peer_request(c, (struct peer_request){.query = q, .rfcs = rfcs, .results = out}));
}
