/*
 * Chooses the library for a query, and lists the libraries' cards and texts. Runs on the calling
 * thread.
 */
#include "lookup_impl.h"

#include "p2pdi/lookup/fulltext/fulltext.h"

/* ---- choosing a library ---------------------------------------------------------------------- */

bool lookup_has_rfc_index(const struct lookup_library *l)
{
    return l->context.library_dir != NULL && cards_dir_has_rfc_index(l->context.library_dir);
}

void lookup_select_for_rfc_index(struct lookup *c, unsigned parts)
{
    struct lookup_library *all = c->libraries;
    c->current_library = &all[LOOKUP_FIRST];
    if ((all[LOOKUP_SECOND].context.library_dir == NULL &&
         all[LOOKUP_SIGNED].context.library_dir == NULL) ||
        lookup_has_rfc_index(c->current_library))
        return;
    /* Ignore errors: the caller's own lookup_run_query reports them. */
    (void)lookup_run_query(c, parts | CARDS_TEXTS, NULL, NULL);
    if (lookup_has_rfc_index(&all[LOOKUP_SECOND]))
        c->current_library = &all[LOOKUP_SECOND];
    else if (lookup_fetch_signed_metadata(c, parts))
        c->current_library = &all[LOOKUP_SIGNED];
}

static struct cards *open_all_cards(struct lookup *c, struct lookup_library *l)
{
    c->current_library = l;
    return lookup_run_query(c, CARDS_ALL, NULL, NULL) == DI_OK ? l->sources.cards : NULL;
}

/* Prefers the library with rfc-index.txt, unless the RFC is newer than that index. */
struct lookup_library *lookup_select_for_rfc(struct lookup *c, uint32_t rfc)
{
    struct lookup_library *text_library = NULL;
    struct rfc_card card;
    for (enum lookup_library_id which = LOOKUP_FIRST;
         which <= LOOKUP_SECOND && text_library == NULL; which++) {
        struct cards *cards = open_all_cards(c, &c->libraries[which]);
        text_library = cards != NULL && cards_has_text(cards, rfc) ? c->current_library : NULL;
    }
    lookup_select_for_rfc_index(c, CARDS_ALL);
    if (text_library == NULL || text_library == c->current_library)
        return c->current_library;
    struct cards *index_cards = open_all_cards(c, c->current_library);
    const bool index_knows_rfc =
        index_cards != NULL && cards_get(index_cards, rfc, &card) && card.year != 0;
    if (!index_knows_rfc)
        c->current_library = text_library;
    return text_library;
}

/* ---- cards ----------------------------------------------------------------------------------- */

struct cards_query {
    const struct number_set *rfcs;
    lookup_card_fn *visit;
    void *arg;
    uint32_t next_rfc; /* where to resume if corruption restarts the query */
    bool has_card, is_done;
};

static bool forward_card(void *arg, const struct card_brief *card)
{
    struct cards_query *q = arg;
    q->has_card = true;
    q->next_rfc = card->rfc + 1;
    q->is_done = !q->visit(q->arg, card) && q->rfcs == NULL;
    return false;
}

/* Visits the current library's cards, falling back to the other library for missing ones. */
static enum di_err query_cards(struct lookup *c, void *arg)
{
    struct cards_query *q = arg;
    struct lookup_library *other =
        &c->libraries[c->current_library == c->libraries ? LOOKUP_SECOND : LOOKUP_FIRST];
    const enum di_err err = lookup_open_cards(c, other, CARDS_INDEX | CARDS_TEXTS);
    struct cards *both[] = {c->current_library->sources.cards, other->sources.cards};
    struct number_set texts = {0};
    const struct number_set *rfcs = q->rfcs != NULL ? q->rfcs : &texts;
    for (size_t k = 0; k < 2; k++) {
        if (q->rfcs == NULL)
            cards_list_texts(both[k], &texts);
        cards_batch_reads(both[k], true);
    }
    for (size_t i = number_set_lower_bound(rfcs, q->next_rfc); i < rfcs->count && !q->is_done;
         i++) {
        q->has_card = false;
        for (size_t k = 0; k < 2 && !q->has_card; k++)
            if (both[k] != NULL)
                cards_each(both[k], rfcs->numbers[i], rfcs->numbers[i], forward_card, q);
    }
    for (size_t k = 0; k < 2; k++)
        cards_batch_reads(both[k], false);
    number_set_fini(&texts);
    return err;
}

enum di_err lookup_cards(struct lookup *c, const struct number_set *rfcs, lookup_card_fn *visit,
                         void *arg)
{
    struct lookup_library *second = &c->libraries[LOOKUP_SECOND];
    c->current_library = c->libraries;
    if (second->context.library_dir != NULL && !lookup_has_rfc_index(c->current_library))
        c->current_library = second;
    return lookup_run_query(c, CARDS_INDEX | CARDS_TEXTS, query_cards,
                            &(struct cards_query){.rfcs = rfcs, .visit = visit, .arg = arg});
}

/* ---- the first library ----------------------------------------------------------------------- */

struct inventory_query {
    bool should_update;
    struct lookup_inventory *inventory;
};

/* Opens the index without updating it, unlike lookup_open_index. */
static enum di_err open_index_as_is(struct lookup_library *l)
{
    if (l->sources.fulltext != NULL)
        return DI_OK;
    l->has_tried_fulltext = true;
    return l->context.state_dir == NULL ? DI_INVALID
                                        : fulltext_open(l->sources.cards, &l->sources.fulltext);
}

static enum di_err query_inventory(struct lookup *c, void *arg)
{
    const struct inventory_query *q = arg;
    const struct fulltext_callbacks work = {.progress = c->cfg.progress, .arg = c->cfg.arg};
    struct lookup_inventory *out = q->inventory;
    struct search_sources *from = &c->current_library->sources;
    struct number_set pending = {0};
    number_set_fini(&out->texts);
    cards_list_texts(from->cards, &out->texts);
    out->unindexed_count = out->texts.count;
    if (out->texts.count == 0 || !c->cfg.may_index)
        return DI_OK;
    enum di_err err = open_index_as_is(c->current_library);
    if (err == DI_OK && q->should_update)
        err = fulltext_update(from->fulltext, &work);
    if (err != DI_OK)
        return q->should_update ? err : DI_OK;
    fulltext_list_pending(from->fulltext, &pending);
    out->unindexed_count = 0;
    for (size_t i = 0; i < pending.count; i++) /* `pending` includes deleted texts */
        if (number_set_has(&out->texts, pending.numbers[i]))
            out->unindexed_count++;
    out->is_indexing = fulltext_has_writer(from->fulltext);
    number_set_fini(&pending);
    return DI_OK;
}

enum di_err lookup_inventory(struct lookup *c, bool should_update, struct lookup_inventory *out)
{
    const unsigned parts = should_update ? CARDS_ALL : CARDS_INDEX | CARDS_TEXTS;
    *out = (struct lookup_inventory){0};
    c->current_library = c->libraries;
    return lookup_run_query(c, parts | CARDS_FORCE_LISTING, query_inventory,
                            &(struct inventory_query){should_update, out});
}
