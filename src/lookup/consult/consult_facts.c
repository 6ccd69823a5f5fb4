/*
 * The questions that the cards answer: info, titles, briefs and notes. Other peers add what the cards
 * lack, but nothing that a signed file decides. Run by the thread that asks.
 */
#include "consult_impl.h"

#include "p2pdi/common/base/clock.h"

#include <stdio.h>
#include <string.h>

/*
 * A peer that has just started needs so long to read errata.json. The notes wait for it only after a
 * text was borrowed, since the silent peers are known by then and are not asked again.
 */
#define PATIENT_US (3 * CLOCK_US_PER_S)

static bool is_signed(const struct consult *c, enum cards_part part)
{
    return c->from.cards != NULL && cards_are_signed(c->from.cards, part);
}

static int64_t late_us(const struct consult *c)
{
    return c->cfg.late_us != 0 ? c->cfg.late_us : OTHERS_LATE_US;
}

/* ---- info ------------------------------------------------------------------------------------ */

struct info_question {
    uint32_t rfc;
    bool reads_text;
    struct rfc_info *info;
};

/* Lets the gaps tell why a text that is here was not used. */
static void explain_no_text(struct consult *c, uint32_t rfc)
{
    struct buf text;
    buf_init(&text, INFO_TEXT_MAX);
    (void)consult_read_own(c, rfc, &text);
    buf_fini(&text);
}

static enum di_err ask_info(struct consult *c, void *arg)
{
    const struct info_question *q = arg;
    enum di_err err = consult_open_index(c);
    if (err != DI_OK)
        return err;
    c->has_asked_few |=
        consult_others(c, consult_index_need(c)) != NULL && c->peer_count > OTHERS_MAX;
    struct search from = c->from;
    from.skips_text = !q->reads_text;
    rfc_info_fini(q->info);
    err = search_info(&from, q->rfc, q->info);
    if (c->cfg.indexer != NULL) /* else consult_citers may yet build the index */
        c->lacks_index = from.is_partial;
    if (q->info->is_cut)
        (void)number_set_add(&c->cut, q->rfc);
    if (q->reads_text && !q->info->has_text)
        explain_no_text(c, q->rfc);
    return err == DI_NOT_FOUND && c->lacks_index && c->cfg.indexer != NULL ? DI_BUSY : err;
}

enum di_err consult_info(struct consult *c, uint32_t rfc, bool reads_text, struct rfc_info *out)
{
    *out = (struct rfc_info){.card.rfc = rfc};
    consult_turn_to_facts(c, rfc);
    return consult_ask(c, CARDS_ALL, ask_info, &(struct info_question){rfc, reads_text, out});
}

static bool copy_title(void *arg, const struct card_brief *brief)
{
    struct rfc_card *card = arg;
    (void)text_clean(card->title, sizeof card->title, slice_of(brief->title));
    return false;
}

static enum di_err ask_title(struct consult *c, void *arg)
{
    struct rfc_card *card = arg;
    if (c->from.cards != NULL)
        cards_each(c->from.cards, card->rfc, card->rfc, copy_title, card);
    return DI_OK;
}

bool consult_title(struct consult *c, uint32_t rfc, char out[RFC_TITLE_SIZE])
{
    struct rfc_card card = {.rfc = rfc};
    consult_turn_to_facts(c, rfc);
    if (consult_ask(c, CARDS_INDEX | CARDS_TEXTS, ask_title, &card) != DI_OK ||
        card.title[0] == '\0')
        return false;
    memcpy(out, card.title, RFC_TITLE_SIZE);
    return true;
}

void consult_any_title(struct consult *c, uint32_t rfc, char out[RFC_TITLE_SIZE])
{
    struct rfc_info info;
    if (consult_title(c, rfc, out))
        return;
    (void)!consult_info(c, rfc, false, &info);
    memcpy(out, info.card.title, RFC_TITLE_SIZE);
    rfc_info_fini(&info);
}

struct carding {
    const struct number_set *rfcs;
    consult_card_fn *visit;
    void *arg;
};

static enum di_err ask_cards(struct consult *c, void *arg)
{
    const struct carding *q = arg;
    if (c->from.cards != NULL)
        cards_each_of(c->from.cards, q->rfcs, q->visit, q->arg);
    return DI_OK;
}

enum di_err consult_cards(struct consult *c, const struct number_set *rfcs, consult_card_fn *visit,
                          void *arg)
{
    consult_turn_to_facts(c, 0);
    return consult_ask(c, CARDS_INDEX | CARDS_TEXTS, ask_cards,
                       &(struct carding){rfcs, visit, arg});
}

struct titles {
    consult_title_fn *visit;
    void *arg;
    struct number_set texts;
    uint32_t next; /* the question begins again if the cards were damaged */
};

static bool pass_title(void *arg, const struct card_brief *brief)
{
    struct titles *t = arg;
    t->next = brief->rfc + 1;
    return !number_set_has(&t->texts, brief->rfc) || t->visit(t->arg, brief->rfc, brief->title);
}

static enum di_err ask_titles(struct consult *c, void *arg)
{
    struct titles *t = arg;
    if (c->from.cards == NULL)
        return DI_OK;
    cards_texts(c->from.cards, &t->texts);
    cards_each(c->from.cards, t->next, RFC_NUMBER_MAX, pass_title, t);
    return DI_OK;
}

enum di_err consult_titles(struct consult *c, consult_title_fn *visit, void *arg)
{
    struct titles t = {.visit = visit, .arg = arg, .next = 1};
    consult_turn_to(c, CONSULT_FIRST);
    const enum di_err err = consult_ask(c, CARDS_INDEX | CARDS_TEXTS, ask_titles, &t);
    number_set_fini(&t.texts);
    return err;
}

/* ---- briefs ---------------------------------------------------------------------------------- */

static bool add_card(void *arg, const struct card_brief *card)
{
    briefs_add(arg, (struct brief){card->rfc, card->year, card->status});
    return true;
}

static bool is_meant(const struct briefs_question *q, uint32_t rfc)
{
    return q->rfcs != NULL ? number_set_has(q->rfcs, rfc) : rfc >= q->first && rfc <= q->last;
}

/* Adds the steps that lead from these RFCs to those that are in force. */
static void add_successors(struct briefs *b, const struct lineage *all,
                           const struct briefs_question *q)
{
    const struct lineage_step *steps = all->steps[LINEAGE_LATER];
    struct number_set reached = {0};
    for (size_t i = 0; i < all->count; i++) {
        struct number_set chain = {0};
        if (is_meant(q, steps[i].from) && !number_set_has(&reached, steps[i].from))
            lineage_follow(all, steps[i].from, LINEAGE_LATER, &chain);
        number_set_add_all(&reached, &chain);
        number_set_fini(&chain);
    }
    for (size_t i = 0; i < all->count; i++)
        if (number_set_has(&reached, steps[i].from))
            lineage_add(&b->lineage, steps[i].from, steps[i].to);
    number_set_fini(&reached);
}

static void add_cards(struct briefs *b, struct cards *cards, const struct briefs_question *q)
{
    struct number_set parts = {0};
    const struct number_set *rfcs = q->series != RFC_SERIES_NONE ? &parts : q->rfcs;
    if (q->series != RFC_SERIES_NONE)
        cards_series(cards, q->series, q->series_number, &parts);
    else
        add_successors(b, cards_lineage(cards), q);
    if (rfcs == NULL)
        cards_each(cards, q->first, q->last, add_card, b);
    else
        cards_each_of(cards, rfcs, add_card, b);
    number_set_fini(&parts);
}

struct briefing {
    const struct briefs_question *question;
    struct briefs own;
};

static enum di_err ask_briefs(struct consult *c, void *arg)
{
    struct briefing *b = arg;
    briefs_fini(&b->own);
    if (c->from.cards == NULL)
        return DI_OK;
    add_cards(&b->own, c->from.cards, b->question);
    /* Without the signed index, each card is checked by its text. That is too much for a long list. */
    c->is_unchecked =
        trust_is_on() && b->own.count > SEARCH_LIMIT_MAX && !is_signed(c, CARDS_INDEX);
    for (size_t i = 0; i < b->own.count && !c->is_unchecked; i++)
        c->is_unchecked = cards_is_unchecked(c->from.cards, b->own.at[i].rfc);
    for (size_t i = 0; i < b->own.lineage.count && !c->is_unchecked; i++)
        c->is_unchecked =
            cards_is_unchecked(c->from.cards, b->own.lineage.steps[LINEAGE_LATER][i].to);
    return DI_OK;
}

static void append_briefs_path(struct buf *out, const struct briefs_question *q)
{
    buf_append_str(out, "/cards.json?");
    if (q->series != RFC_SERIES_NONE) {
        buf_printf(out, "series=%s%u", rfc_series_text(q->series), q->series_number);
    } else if (q->rfcs->count <= SEARCH_LIMIT_MAX) {
        buf_append_str(out, "rfcs=");
        number_set_format(q->rfcs, out);
    } else {
        buf_printf(out, "from=%u&to=%u", q->rfcs->at[0], q->rfcs->at[q->rfcs->count - 1]);
    }
}

static void add_peers_briefs(struct consult *c, const struct briefs_question *q, struct briefs *to)
{
    struct others *o = consult_others(c, CONSULT_NEEDED);
    struct briefs heard = {0};
    struct buf path;
    if (o == NULL)
        return;
    buf_init(&path, WIRE_HEAD_MAX);
    append_briefs_path(&path, q);
    others_ask_all(o, false, (struct slice){buf_bytes(&path), path.len}, late_us(c));
    buf_fini(&path);
    for (struct other *p = o->at; p < o->at + o->count; p++)
        if (p->state == OTHER_ANSWERED && !search_json_read_briefs(other_answer(p), &heard))
            p->state = OTHER_SILENT;
    if (!is_signed(c, CARDS_INDEX))
        lineage_add_all(&to->lineage, &heard.lineage);
    for (const struct brief *b = heard.at; b != NULL && b < heard.at + heard.count; b++)
        if (q->rfcs == NULL || number_set_has(q->rfcs, b->rfc)) {
            briefs_add(to, *b);
            c->is_unchecked = trust_is_on();
        }
    briefs_fini(&heard);
}

enum di_err consult_briefs(struct consult *c, const struct briefs_question *q, struct briefs *to)
{
    consult_turn_to_facts(c, 0);
    const bool has_index = c->cfg.library != NULL && cards_have_index(c->cfg.library);
    /* A text does not name its successors. So without an index the peers are asked about each RFC. */
    const bool is_for_peers = !has_index && q->rfcs != NULL && c->cfg.walk_peers != NULL;
    struct briefing b = {.question = q};
    struct number_set lacking = {0};
    c->is_unchecked = false;
    enum di_err err = is_for_peers && c->cfg.skips_listing
                          ? DI_OK
                          : consult_ask(c, CARDS_INDEX | CARDS_TEXTS, ask_briefs, &b);
    briefs_add_all(to, &b.own);
    for (size_t i = 0; q->rfcs != NULL && i < q->rfcs->count; i++)
        if (is_for_peers || briefs_get(&b.own, q->rfcs->at[i]).rfc == 0)
            (void)number_set_add(&lacking, q->rfcs->at[i]);
    if (err != DI_CANCELLED && lacking.count > 0)
        add_peers_briefs(c, &(struct briefs_question){.rfcs = &lacking}, to);
    else if (err == DI_OK && q->series != RFC_SERIES_NONE && b.own.count == 0)
        add_peers_briefs(c, q, to);
    to->is_unchecked |= c->is_unchecked;
    to->doubts_peers = trust_is_on();
    number_set_fini(&lacking);
    briefs_fini(&b.own);
    return c->is_cancelled ? DI_CANCELLED : err;
}

/* ---- notes ----------------------------------------------------------------------------------- */

struct noting {
    uint32_t rfc;
    struct rfc_notes *notes;
};

static enum di_err ask_notes(struct consult *c, void *arg)
{
    struct noting *n = arg;
    struct rfc_notes *out = n->notes;
    struct cards *cards = c->from.cards;
    struct rfc_card card;
    rfc_notes_fini(out);
    *out = (struct rfc_notes){0};
    if (cards == NULL)
        return DI_OK;
    if (cards_get(cards, n->rfc, &card)) {
        out->year = card.year;
        out->status = card.status;
        out->updated_by = card.relatives[RFC_UPDATED_BY];
    }
    c->is_unchecked = cards_is_unchecked(cards, n->rfc);
    lineage_list_current(cards_lineage(cards), n->rfc, &out->current);
    for (size_t i = 0; i < out->current.count; i++)
        c->is_unchecked |= cards_is_unchecked(cards, out->current.rfcs[i]);
    out->has_index = out->year != 0 && cards_have_index(cards_place(cards)->library) &&
                     cards_trouble(cards, CARDS_INDEX) == NULL;
    out->has_errata = cards_errata(cards, n->rfc, rfc_notes_add_erratum, out) &&
                      cards_trouble(cards, CARDS_ERRATA) == NULL;
    c->is_unchecked |= trust_is_on() && out->errata_count > 0 && !is_signed(c, CARDS_ERRATA);
    return DI_OK;
}

/* Takes from what peers have said the parts that are lacking. Returns whether there were any. */
static bool merge_notes(const struct consult *c, struct rfc_notes *own,
                        const struct rfc_notes *heard)
{
    const struct rfc_notes before = *own;
    own->has_index |= heard->has_index;
    own->has_errata |= heard->has_errata;
    if (own->year == 0 || !is_signed(c, CARDS_INDEX)) {
        own->year = own->year != 0 ? own->year : heard->year;
        own->status = briefs_better_status(own->status, heard->status);
        if (heard->current.count > own->current.count)
            own->current = heard->current;
        if (heard->updated_by.count > own->updated_by.count)
            own->updated_by = heard->updated_by;
    }
    if (before.errata_count == 0 && !is_signed(c, CARDS_ERRATA))
        for (size_t i = 0; i < heard->errata_count; i++)
            (void)rfc_notes_add_erratum(own, &heard->errata[i]);
    return own->year != before.year || own->status != before.status ||
           own->has_index != before.has_index || own->has_errata != before.has_errata ||
           own->current.count != before.current.count ||
           own->updated_by.count != before.updated_by.count ||
           own->errata_count != before.errata_count;
}

bool consult_is_unlisted(uint32_t rfc)
{
    return trust_judge(rfc, NULL) != TRUST_RIGHT;
}

enum di_err consult_notes(struct consult *c, uint32_t rfc, struct rfc_notes *out)
{
    struct noting n = {.rfc = rfc, .notes = out};
    struct rfc_notes heard = {0};
    char path[32];
    c->is_unchecked = false;
    c->unlisted = consult_is_unlisted(rfc) ? rfc : 0;
    consult_turn_to_facts(c, rfc);
    const enum di_err err = consult_ask(c, CARDS_ALL, ask_notes, &n);
    struct others *o = (out->has_index && out->has_errata) || err == DI_CANCELLED
                           ? NULL
                           : consult_others(c, CONSULT_MAY_ADD);
    if (o == NULL)
        return err;
    (void)snprintf(path, sizeof path, "/notes/%u.json", rfc);
    others_ask_all(o, true, slice_of(path), c->has_borrowed ? PATIENT_US : late_us(c));
    for (struct other *p = o->at; p < o->at + o->count; p++) {
        if (p->state == OTHER_ANSWERED && !search_json_read_notes(other_answer(p), rfc, &heard))
            p->state = OTHER_SILENT;
        /* Version 1.0.0 never tells of its index. Only a first page says "Standards Track". */
        if (p->state == OTHER_ANSWERED && p->has_errata) {
            heard.has_errata = true;
            heard.has_index |= heard.year != 0 && heard.status != RFC_STATUS_STANDARDS_TRACK;
        }
    }
    if (merge_notes(c, out, &heard))
        c->is_unchecked = trust_is_on();
    rfc_notes_fini(&heard);
    return c->is_cancelled ? DI_CANCELLED : err;
}
