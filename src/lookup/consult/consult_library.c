/*
 * The questions about a library as a whole, and the choice between two libraries. Run by the thread
 * that asks.
 */
#include "consult_impl.h"

#include "p2pdi/lookup/fulltext/fulltext.h"

/* ---- two libraries --------------------------------------------------------------------------- */

static enum di_err list_texts(struct consult *c, void *arg)
{
    number_set_fini(arg);
    if (c->from.cards != NULL)
        cards_texts(c->from.cards, arg);
    return DI_OK;
}

static bool has_text(struct consult *c, enum consult_which which, uint32_t rfc)
{
    struct consult_library *l = &c->libraries[which];
    if (rfc != 0 && !l->is_listed) {
        consult_turn_to(c, which);
        l->is_listed = true;
        (void)!consult_ask(c, CARDS_ALL, list_texts, &l->texts); /* the question tells a failure */
    }
    return number_set_has(&l->texts, rfc);
}

/* The text counts more than the index, since it has the sections and the references. */
void consult_turn_to_facts(struct consult *c, uint32_t rfc)
{
    enum consult_which best = CONSULT_FIRST;
    if (c->libraries[CONSULT_SECOND].path == NULL)
        return;
    const bool is_in_first = has_text(c, CONSULT_FIRST, rfc);
    const bool has_index = cards_have_index(c->libraries[CONSULT_FIRST].path);
    if (!is_in_first || !has_index) {
        const bool is_in_second = has_text(c, CONSULT_SECOND, rfc);
        if (is_in_second != is_in_first
                ? is_in_second
                : !has_index && cards_have_index(c->libraries[CONSULT_SECOND].path))
            best = CONSULT_SECOND;
    }
    consult_turn_to(c, best);
}

/* ---- the whole library ----------------------------------------------------------------------- */

/* Unlike consult_open_index, it indexes nothing. */
static enum di_err open_index(struct consult *c)
{
    if (c->from.fulltext != NULL)
        return DI_OK;
    c->has_tried_index = true;
    return c->cfg.state == NULL ? DI_INVALID : fulltext_open(c->from.cards, &c->from.fulltext);
}

static enum di_err ask_stock(struct consult *c, void *arg)
{
    struct consult_stock *out = arg;
    struct number_set pending = {0};
    (void)list_texts(c, &out->texts);
    out->unindexed = out->texts.count;
    if (out->texts.count == 0 || !c->cfg.may_index || open_index(c) != DI_OK)
        return DI_OK;
    fulltext_pending(c->from.fulltext, &pending);
    out->unindexed = 0;
    for (size_t i = 0; i < pending.count; i++) /* the others are gone */
        out->unindexed += number_set_has(&out->texts, pending.at[i]);
    out->is_indexing = fulltext_is_written(c->from.fulltext);
    number_set_fini(&pending);
    return DI_OK;
}

enum di_err consult_stock(struct consult *c, struct consult_stock *out)
{
    *out = (struct consult_stock){0};
    consult_turn_to(c, CONSULT_FIRST);
    return consult_ask(c, CARDS_INDEX | CARDS_TEXTS | CARDS_LIST_ANEW, ask_stock, out);
}

static enum di_err build(struct consult *c, void *arg)
{
    (void)arg;
    if (c->from.cards == NULL || !cards_has_texts(c->from.cards))
        return DI_OK;
    const enum di_err err = open_index(c);
    const struct fulltext_work work = {.progress = c->cfg.progress, .arg = c->cfg.arg};
    return err == DI_OK ? fulltext_update(c->from.fulltext, &work) : err;
}

enum di_err consult_prepare(struct consult *c)
{
    consult_turn_to(c, CONSULT_FIRST);
    return consult_ask(c, CARDS_ALL | CARDS_LIST_ANEW, build, NULL);
}
