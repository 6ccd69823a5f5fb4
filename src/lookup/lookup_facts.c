/*
 * The questions that the cards answer: info, titles, briefs and notes. Other peers add what the cards
 * lack, but nothing that a signed file decides. Run by the thread that asks.
 */
#include "lookup_impl.h"

#include "p2pdi/common/base/clock.h"

#include <stdio.h>
#include <string.h>

static bool is_signed(const struct lookup *c, enum cards_part part)
{
    return c->at->from.cards != NULL && cards_are_signed(c->at->from.cards, part);
}

/* ---- info ------------------------------------------------------------------------------------ */

struct info_question {
    uint32_t rfc;
    bool reads_text;
    struct rfc_info *info;
    struct lookup_library *of_text;
};

/* Reads the local text only so that the gaps record why it cannot be used. */
static void explain_no_text(struct lookup *c, uint32_t rfc)
{
    struct buf text;
    buf_init(&text, INFO_TEXT_MAX);
    (void)lookup_read_own(c, rfc, &text);
    buf_fini(&text);
}

static enum di_err ask_info(struct lookup *c, void *arg)
{
    const struct info_question *q = arg;
    struct lookup_library *l = c->at;
    enum di_err err = lookup_open_index(c, l);
    if (err != DI_OK)
        return err;
    struct search from = l->from;
    struct rfc_card card;
    /* What peers could add to a signed card would only make it unchecked. */
    const bool is_whole = l == &c->libraries[LOOKUP_SIGNED] && !q->reads_text &&
                          l->from.cards != NULL && cards_get(l->from.cards, q->rfc, &card);
    from.others = is_whole ? NULL : lookup_others(c, lookup_index_need(l));
    from.is_trusting = c->is_trusting;
    from.skips_text = !q->reads_text;
    from.second = q->of_text != l && q->of_text->from.cards != NULL ? &q->of_text->from : NULL;
    c->lacks->has_asked_few |= from.others != NULL && c->peer_count > PEER_SAMPLE_MAX;
    rfc_info_fini(q->info);
    err = search_info(&from, q->rfc, q->info);
    /* Without an indexer, the step LOOKUP_CITERS may still build the index. */
    const bool is_early = l->indexer != NULL && from.is_partial;
    c->lacks->lacks_index |= is_early;
    if (q->info->is_cut)
        lookup_name(&c->lacks->cut, q->rfc);
    if (q->reads_text && !q->info->has_text)
        explain_no_text(c, q->rfc);
    return err == DI_NOT_FOUND && is_early ? DI_BUSY : err;
}

enum di_err lookup_find_info(struct lookup *c, uint32_t rfc, bool reads_text, struct rfc_info *out)
{
    out->card.rfc = rfc;
    c->lacks->tells_standing = true;
    struct lookup_library *of_text = lookup_turn_to_facts(c, rfc);
    return lookup_ask(c, CARDS_ALL, ask_info,
                      &(struct info_question){rfc, reads_text, out, of_text});
}

/* Asks the peers only if no library has an rfc-index.txt. */
enum rfc_absence lookup_find_absence(struct lookup *c, uint32_t rfc)
{
    struct rfc_info info = {0};
    lookup_turn_to_index(c, CARDS_INDEX);
    if (!lookup_has_index(c->at))
        (void)!lookup_find_info(c, rfc, false, &info);
    else if (lookup_ask(c, CARDS_INDEX | CARDS_TEXTS, NULL, NULL) == DI_OK &&
             c->at->from.cards != NULL)
        info.absence = cards_absence(c->at->from.cards, rfc);
    const enum rfc_absence absence = info.absence;
    rfc_info_fini(&info);
    return absence;
}

static bool copy_title(void *title, const struct card_brief *brief)
{
    (void)text_clean(title, RFC_TITLE_SIZE, slice_of(brief->title));
    return false;
}

bool lookup_find_title(struct lookup *c, uint32_t rfc, char out[RFC_TITLE_SIZE])
{
    out[0] = '\0';
    lookup_turn_to_index(c, CARDS_INDEX);
    if (c->at == &c->libraries[LOOKUP_SIGNED] && lookup_ask(c, CARDS_INDEX, NULL, NULL) == DI_OK &&
        c->at->from.cards != NULL)
        cards_each(c->at->from.cards, rfc, rfc, copy_title, out);
    if (out[0] == '\0')
        (void)!lookup_cards(c, &(struct number_set){.numbers = &rfc, .count = 1}, copy_title, out);
    return out[0] != '\0';
}

bool lookup_title(struct lookup *c, uint32_t rfc, bool asks_peers, char out[RFC_TITLE_SIZE])
{
    struct rfc_info info = {0};
    if (lookup_find_title(c, rfc, out) || !asks_peers)
        return out[0] != '\0';
    (void)!lookup_find_info(c, rfc, false, &info);
    memcpy(out, info.card.title, RFC_TITLE_SIZE);
    rfc_info_fini(&info);
    return out[0] != '\0';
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
    if (rfcs == NULL) {
        cards_each(cards, q->first, q->last, add_card, b);
        cards_updated(cards, q->first, q->last, &b->updated);
    } else if (rfcs->count > 0) {
        cards_each_of(cards, rfcs, add_card, b);
        cards_updated(cards, rfcs->numbers[0], rfcs->numbers[rfcs->count - 1], &b->updated);
    }
    b->index_date_s = cards_index_date_s(cards);
    number_set_fini(&parts);
}

struct briefs_request {
    const struct briefs_question *question;
    struct briefs own;
};

/*
 * Does the signed list fail to vouch for some brief? Without the signed index, each card's text
 * must be hashed. That is too slow for a long list, which so counts as unchecked.
 */
static bool are_unchecked(struct lookup *c, const struct briefs *b)
{
    struct cards *cards = c->at->from.cards;
    if (c->is_trusting && b->count > SEARCH_LIMIT_MAX && !is_signed(c, CARDS_INDEX))
        return true;
    for (size_t i = 0; i < b->count; i++)
        if (cards_is_unchecked(cards, b->at[i].rfc))
            return true;
    for (size_t i = 0; i < b->lineage.count; i++)
        if (cards_is_unchecked(cards, b->lineage.steps[LINEAGE_LATER][i].to))
            return true;
    return false;
}

static enum di_err ask_briefs(struct lookup *c, void *arg)
{
    struct briefs_request *b = arg;
    briefs_fini(&b->own);
    if (c->at->from.cards == NULL)
        return DI_OK;
    add_cards(&b->own, c->at->from.cards, b->question);
    b->own.is_unchecked = are_unchecked(c, &b->own);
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
        buf_printf(out, "from=%u&to=%u", q->rfcs->numbers[0], q->rfcs->numbers[q->rfcs->count - 1]);
    }
}

void lookup_ask_briefs(struct lookup *c, struct remote_peers *o, const struct briefs_question *q,
                       struct briefs *to)
{
    struct briefs heard = {0};
    struct buf path;
    if (o == NULL)
        return;
    buf_init(&path, WIRE_HEAD_MAX);
    append_briefs_path(&path, q);
    remote_peers_ask_all(o, false, buf_slice(&path), c->cfg.stake);
    buf_fini(&path);
    for (struct remote_peer *p = o->at; p < o->at + o->count; p++)
        if (p->state == OTHER_ANSWERED && !search_json_read_briefs(buf_slice(&p->answer), &heard))
            p->state = OTHER_SILENT;
    if (!is_signed(c, CARDS_INDEX))
        briefs_add_standings(to, &heard);
    if (heard.index_date_s > c->lacks->told_date_s)
        c->lacks->told_date_s = heard.index_date_s;
    for (const struct brief *b = heard.at; b != NULL && b < heard.at + heard.count; b++)
        if (q->rfcs == NULL || number_set_has(q->rfcs, b->rfc)) {
            briefs_add(to, *b);
            to->is_unchecked |= c->is_trusting;
        }
    briefs_fini(&heard);
}

enum di_err lookup_find_briefs(struct lookup *c, const struct briefs_question *q, struct briefs *to)
{
    lookup_turn_to_index(c, CARDS_INDEX);
    /* A text does not name its successors. So without an index the peers are asked about each RFC. */
    const bool is_for_peers =
        !lookup_has_index(c->at) && q->rfcs != NULL && c->cfg.walk_peers != NULL;
    struct briefs_request b = {.question = q};
    struct number_set lacking = {0};
    enum di_err err = DI_OK;
    if (!is_for_peers || !c->cfg.skips_listing)
        err = lookup_ask(c, CARDS_INDEX | CARDS_TEXTS, ask_briefs, &b);
    briefs_add_all(to, &b.own);
    for (size_t i = 0; q->rfcs != NULL && i < q->rfcs->count; i++)
        if (is_for_peers || briefs_get(&b.own, q->rfcs->numbers[i]).rfc == 0)
            (void)number_set_add(&lacking, q->rfcs->numbers[i]);
    if (err != DI_CANCELLED && lacking.count > 0)
        lookup_ask_briefs(c, lookup_others(c, LOOKUP_NEEDED),
                          &(struct briefs_question){.rfcs = &lacking}, to);
    else if (err == DI_OK && q->series != RFC_SERIES_NONE && b.own.count == 0)
        lookup_ask_briefs(c, lookup_others(c, LOOKUP_NEEDED), q, to);
    to->is_unchecked |= b.own.is_unchecked;
    c->lacks->has_loose_facts |= to->is_unchecked;
    to->doubts_peers = c->is_trusting;
    number_set_fini(&lacking);
    briefs_fini(&b.own);
    return c->is_cancelled ? DI_CANCELLED : err;
}

/*
 * Takes no years and statuses from first pages: they would add columns to the list, and break
 * scripts.
 */
void lookup_judge_list(struct lookup *c, const struct number_set *rfcs, struct briefs *to)
{
    const struct briefs_question question = {.rfcs = rfcs};
    struct briefs_request b = {.question = &question};
    c->cfg.skips_listing = false;
    for (size_t i = 0; i <= LOOKUP_SECOND && to->index_date_s == 0 && rfcs->count > 0; i++) {
        c->at = &c->libraries[i];
        lookup_close_files(c->at);
        if (lookup_ask(c, CARDS_INDEX | CARDS_TEXTS, ask_briefs, &b) == DI_OK &&
            !b.own.is_unchecked)
            briefs_add_standings(to, &b.own);
    }
    for (size_t i = 0; i < rfcs->count; i++)
        lookup_note_standing(c, briefs_standing(to, rfcs->numbers[i]), to->index_date_s != 0);
    briefs_fini(&b.own);
}

enum di_err lookup_briefs(struct lookup *c, const struct briefs_question *q, struct briefs *to,
                          struct lookup_gaps *gaps)
{
    *gaps = (struct lookup_gaps){0};
    lookup_begin(c, gaps);
    const enum di_err err = lookup_find_briefs(c, q, to);
    c->lacks->tells_standing = q->series == RFC_SERIES_NONE && to->count > 0;
    c->lacks->lacks_standing = c->lacks->tells_standing && to->index_date_s == 0;
    return lookup_end(c, gaps, err);
}

/* ---- notes ----------------------------------------------------------------------------------- */

struct notes_request {
    uint32_t rfc;
    struct rfc_notes *notes;
    bool is_unchecked;
};

static enum di_err ask_notes(struct lookup *c, void *arg)
{
    struct notes_request *n = arg;
    struct rfc_notes *out = n->notes;
    struct cards *cards = c->at->from.cards;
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
    n->is_unchecked = cards_is_unchecked(cards, n->rfc);
    lineage_list_current(cards_lineage(cards), n->rfc, &out->current);
    for (size_t i = 0; i < out->current.count; i++)
        n->is_unchecked |= cards_is_unchecked(cards, out->current.rfcs[i]);
    out->index_date_s = cards_index_date_s(cards);
    out->has_index = out->year != 0 && out->index_date_s != 0;
    out->has_errata = cards_errata(cards, n->rfc, rfc_notes_add_erratum, out);
    n->is_unchecked |= c->is_trusting && out->errata_count > 0 && !is_signed(c, CARDS_ERRATA);
    return DI_OK;
}

/* Adds to `own` what it lacks from the peers' notes. Returns whether anything was added. */
static bool merge_notes(const struct lookup *c, struct rfc_notes *own,
                        const struct rfc_notes *heard)
{
    const struct rfc_notes before = *own;
    own->has_index |= heard->has_index;
    own->has_errata |= heard->has_errata;
    if (own->year == 0 || !is_signed(c, CARDS_INDEX)) {
        if (own->year == 0)
            own->year = heard->year;
        own->status = briefs_better_status(own->status, heard->status);
        if (heard->current.count > own->current.count)
            own->current = heard->current;
        if (heard->updated_by.count > own->updated_by.count)
            own->updated_by = heard->updated_by;
    }
    if ((before.errata_count == 0 || !before.has_errata) && !is_signed(c, CARDS_ERRATA))
        for (size_t i = 0; i < heard->errata_count; i++)
            (void)rfc_notes_add_erratum(own, &heard->errata[i]);
    return own->year != before.year || own->status != before.status ||
           own->has_index != before.has_index || own->has_errata != before.has_errata ||
           own->current.count != before.current.count ||
           own->updated_by.count != before.updated_by.count ||
           own->errata_count != before.errata_count;
}

enum di_err lookup_find_notes(struct lookup *c, uint32_t rfc, bool is_patient,
                              struct rfc_notes *out)
{
    struct notes_request n = {.rfc = rfc, .notes = out};
    struct rfc_notes heard = {0};
    char path[32];
    (void)lookup_turn_to_facts(c, rfc);
    const enum di_err err = lookup_ask(c, CARDS_ALL, ask_notes, &n);
    c->lacks->has_loose_facts |= n.is_unchecked;
    if ((out->has_index && out->has_errata) || err == DI_CANCELLED)
        return err;
    struct remote_peers *o = lookup_others(c, LOOKUP_MAY_ADD);
    if (o == NULL)
        return err;
    (void)snprintf(path, sizeof path, "/notes/%u.json", rfc);
    /* A peer that has just started needs seconds to read errata.json. */
    remote_peers_ask_all(o, true, slice_of(path), is_patient ? URGENCY_CORRECTNESS : c->cfg.stake);
    for (struct remote_peer *p = o->at; p < o->at + o->count; p++) {
        if (p->state == OTHER_ANSWERED &&
            !search_json_read_notes(buf_slice(&p->answer), rfc, &heard))
            p->state = OTHER_SILENT;
        /*
         * Version 1.0.0 does not say whether it has rfc-index.txt. The status "Standards Track"
         * shows that it has only read a first page.
         */
        if (p->state == OTHER_ANSWERED && p->has_errata) {
            heard.has_errata = true;
            heard.has_index |= heard.year != 0 && heard.status != RFC_STATUS_STANDARDS_TRACK;
        }
    }
    c->lacks->told_date_s = heard.index_date_s;
    if (merge_notes(c, out, &heard))
        c->lacks->has_loose_facts |= c->is_trusting;
    rfc_notes_fini(&heard);
    return c->is_cancelled ? DI_CANCELLED : err;
}
