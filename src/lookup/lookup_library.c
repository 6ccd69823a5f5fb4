/*
 * Chooses the library for a question, and lists the libraries' cards and texts. Run by the thread
 * that asks.
 */
#include "lookup_impl.h"

#include "p2pdi/lookup/fulltext/fulltext.h"

/* ---- choosing -------------------------------------------------------------------------------- */

bool lookup_has_index(const struct lookup_library *l)
{
    return l->place.library != NULL && cards_have_index(l->place.library);
}

void lookup_turn_to_index(struct lookup *c, unsigned parts)
{
    struct lookup_library *all = c->libraries;
    c->at = &all[LOOKUP_FIRST];
    if ((all[LOOKUP_SECOND].place.library == NULL && all[LOOKUP_SIGNED].place.library == NULL) ||
        lookup_has_index(c->at))
        return;
    /* The caller's own lookup_ask reports a failure. */
    (void)!lookup_ask(c, parts | CARDS_TEXTS, NULL, NULL);
    if (lookup_has_index(&all[LOOKUP_SECOND]))
        c->at = &all[LOOKUP_SECOND];
    else if (lookup_fetch_signed(c, parts))
        c->at = &all[LOOKUP_SIGNED];
}

static struct cards *open_all(struct lookup *c, struct lookup_library *l)
{
    c->at = l;
    return lookup_ask(c, CARDS_ALL, NULL, NULL) == DI_OK ? l->from.cards : NULL;
}

/* Prefers the library with rfc-index.txt, unless the RFC is newer than that index. */
struct lookup_library *lookup_turn_to_facts(struct lookup *c, uint32_t rfc)
{
    struct lookup_library *of_text = NULL;
    struct rfc_card card;
    for (enum lookup_which which = LOOKUP_FIRST; which <= LOOKUP_SECOND && of_text == NULL;
         which++) {
        struct cards *cards = open_all(c, &c->libraries[which]);
        of_text = cards != NULL && cards_has_text(cards, rfc) ? c->at : NULL;
    }
    lookup_turn_to_index(c, CARDS_ALL);
    if (of_text == NULL || of_text == c->at)
        return c->at;
    struct cards *of_index = open_all(c, c->at);
    const bool index_knows_rfc =
        of_index != NULL && cards_get(of_index, rfc, &card) && card.year != 0;
    if (!index_knows_rfc)
        c->at = of_text;
    return of_text;
}

/* ---- cards ----------------------------------------------------------------------------------- */

struct cards_question {
    const struct number_set *rfcs;
    lookup_card_fn *visit;
    void *arg;
    uint32_t next; /* the RFC at which to resume if damaged cards make the question start again */
    bool has_card, is_over;
};

static bool pass_card(void *arg, const struct card_brief *card)
{
    struct cards_question *q = arg;
    q->has_card = true;
    q->next = card->rfc + 1;
    q->is_over = !q->visit(q->arg, card) && q->rfcs == NULL;
    return false;
}

/* Visits the cards of c->at, and takes each missing card from the other library. */
static enum di_err ask_cards(struct lookup *c, void *arg)
{
    struct cards_question *q = arg;
    struct lookup_library *other =
        &c->libraries[c->at == c->libraries ? LOOKUP_SECOND : LOOKUP_FIRST];
    const enum di_err err = lookup_open_cards(c, other, CARDS_INDEX | CARDS_TEXTS);
    struct cards *both[] = {c->at->from.cards, other->from.cards};
    struct number_set texts = {0};
    const struct number_set *rfcs = q->rfcs != NULL ? q->rfcs : &texts;
    for (size_t k = 0; k < 2; k++) {
        if (q->rfcs == NULL)
            cards_texts(both[k], &texts);
        cards_hold(both[k], true);
    }
    for (size_t i = number_set_lower_bound(rfcs, q->next); i < rfcs->count && !q->is_over; i++) {
        q->has_card = false;
        for (size_t k = 0; k < 2 && !q->has_card; k++)
            if (both[k] != NULL)
                cards_each(both[k], rfcs->numbers[i], rfcs->numbers[i], pass_card, q);
    }
    for (size_t k = 0; k < 2; k++)
        cards_hold(both[k], false);
    number_set_fini(&texts);
    return err;
}

enum di_err lookup_cards(struct lookup *c, const struct number_set *rfcs, lookup_card_fn *visit,
                         void *arg)
{
    struct lookup_library *second = &c->libraries[LOOKUP_SECOND];
    c->at = c->libraries;
    if (second->place.library != NULL && !lookup_has_index(c->at))
        c->at = second;
    return lookup_ask(c, CARDS_INDEX | CARDS_TEXTS, ask_cards,
                      &(struct cards_question){.rfcs = rfcs, .visit = visit, .arg = arg});
}

/* ---- the first library ----------------------------------------------------------------------- */

struct stock_question {
    bool prepares;
    struct lookup_inventory *stock;
};

/* Unlike lookup_open_index, it indexes nothing. */
static enum di_err open_index(struct lookup_library *l)
{
    if (l->from.fulltext != NULL)
        return DI_OK;
    l->has_tried_index = true;
    return l->place.state == NULL ? DI_INVALID : fulltext_open(l->from.cards, &l->from.fulltext);
}

static enum di_err ask_stock(struct lookup *c, void *arg)
{
    const struct stock_question *q = arg;
    const struct fulltext_work work = {.progress = c->cfg.progress, .arg = c->cfg.arg};
    struct lookup_inventory *out = q->stock;
    struct search *from = &c->at->from;
    struct number_set pending = {0};
    number_set_fini(&out->texts);
    cards_texts(from->cards, &out->texts);
    out->unindexed = out->texts.count;
    if (out->texts.count == 0 || !c->cfg.may_index)
        return DI_OK;
    enum di_err err = open_index(c->at);
    if (err == DI_OK && q->prepares)
        err = fulltext_update(from->fulltext, &work);
    if (err != DI_OK)
        return q->prepares ? err : DI_OK;
    fulltext_pending(from->fulltext, &pending);
    out->unindexed = 0;
    for (size_t i = 0; i < pending.count; i++) /* `pending` includes deleted texts */
        if (number_set_has(&out->texts, pending.numbers[i]))
            out->unindexed++;
    out->is_indexing = fulltext_is_written(from->fulltext);
    number_set_fini(&pending);
    return DI_OK;
}

enum di_err lookup_inventory(struct lookup *c, bool prepares, struct lookup_inventory *out)
{
    const unsigned parts = prepares ? CARDS_ALL : CARDS_INDEX | CARDS_TEXTS;
    *out = (struct lookup_inventory){0};
    c->at = c->libraries;
    return lookup_ask(c, parts | CARDS_LIST_ANEW, ask_stock,
                      &(struct stock_question){prepares, out});
}
