/*
 * Reads a text here, or finds its holders and has it downloaded. Run by the thread that asks, which
 * waits for the threads "ask N".
 */
#include "consult_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/client/lookup.h"

#include <stdlib.h>

/* A holder that is reading its library keeps a request for five seconds before it answers 503. */
#define LOOK_US (6 * CLOCK_US_PER_S)
#define HURRIED_LOOK_US CLOCK_US_PER_S
#define BUSY_US (30 * CLOCK_US_PER_S) /* so long a holder may say "not now" */
#define LIST_US (15 * CLOCK_US_PER_S)
#define AGAIN_NAPS 10

struct looking {
    struct at_once asking;
    struct consult *consult;
    struct consult_offers offers;
    bool is_hurried;
    int64_t until_us;
    /* One of each for each peer. */
    struct wire_index_row *rows; /* rfc 0: it has no offer */
    enum di_err *errs;

    struct buf *text;
    enum di_err text_err;
};

static bool tries_again(const struct looking *l, enum di_err err)
{
    if (err != DI_BUSY || l->is_hurried || clock_mono_us() > l->until_us)
        return false;
    for (int i = 0; i < AGAIN_NAPS; i++)
        clock_nap();
    return true;
}

static void on_found(void *arg, struct wire_index_row *row, struct slice head)
{
    (void)head;
    *(struct wire_index_row *)arg = *row;
}

static void get_list(struct asker *asker, const struct addr *peer)
{
    struct buf list;
    buf_init(&list, SUMS_MAX);
    if (asker_companion(asker, peer, SUMS_FILE, clock_mono_us() + LIST_US, &list) == DI_OK)
        (void)trust_receive((struct slice){buf_bytes(&list), list.len});
    buf_fini(&list);
}

/* May that text be shown? If not, its holder may have a first or a newer signed list. */
static bool is_allowed(struct asker *asker, const struct wire_index_row *offer)
{
    if (!trust_allows(offer->rfc, &offer->sha256))
        get_list(asker, &offer->holder);
    return trust_allows(offer->rfc, &offer->sha256);
}

/* No holder of the text has a list. Any peer that has said that it lacks the text may have one. */
static void ask_for_list(void *arg, size_t i)
{
    struct looking *l = arg;
    if (trust_serial() == 0 && (l->errs[i] == DI_OK || l->errs[i] == DI_NOT_FOUND))
        get_list(l->offers.asker, &l->consult->peers[i].addr);
    if (trust_serial() != 0)
        at_once_enough(&l->asking);
}

static void ask_for_offer(void *arg, size_t i)
{
    struct looking *l = arg;
    const struct addr *peer = &l->consult->peers[i].addr;
    const struct lookup lookup = {
        .rfcs = &l->offers.rfc, .count = 1, .head_bytes = 1, .found = on_found, .arg = &l->rows[i]};
    if (i < OTHERS_MAX && l->consult->from.others->at[i].state == OTHER_SILENT)
        return;
    do
        l->errs[i] = asker_look_up(l->offers.asker, peer, &lookup,
                                   clock_mono_us() + (l->is_hurried ? HURRIED_LOOK_US : LOOK_US));
    while (tries_again(l, l->errs[i]));
    /* A "no" is no reason to hurry: the holder may still be reading its library. */
    if (l->rows[i].rfc != 0 && is_allowed(l->offers.asker, &l->rows[i]))
        at_once_enough(&l->asking);
}

static void download(void *arg, size_t i)
{
    struct looking *l = arg;
    const struct consult_config *cfg = &l->consult->cfg;
    (void)i;
    do
        l->text_err = cfg->borrow(cfg->arg, &l->offers, l->text);
    while (tries_again(l, l->text_err));
}

static void cancel_step(void *arg)
{
    asker_cancel(((struct looking *)arg)->offers.asker);
}

/* Each step has an asker of its own, since one that was cancelled stays so. */
static enum di_err run_step(struct looking *l, size_t count, void (*ask)(void *arg, size_t i))
{
    struct consult *c = l->consult;
    const enum di_err err = asker_new(c->cfg.trace, c->cfg.trace_arg, &l->offers.asker);
    if (err != DI_OK)
        return err;
    for (size_t i = 0; i < c->peer_count; i++)
        asker_note_peer(l->offers.asker, &c->peers[i]);
    l->until_us = clock_mono_us() + BUSY_US;
    l->asking = (struct at_once){.count = count,
                                 .ask = ask,
                                 .cancel = cancel_step,
                                 .late_us = OTHERS_LATE_US,
                                 .arg = l,
                                 .is_cancelled = c->place.is_cancelled,
                                 .cancelled_arg = c->place.arg};
    at_once_run(&l->asking);
    asker_free(l->offers.asker);
    return c->is_cancelled ? DI_CANCELLED : DI_OK;
}

/* A peer that does not answer is not asked again, nor for anything else. */
static enum di_err find_offers(struct looking *l)
{
    struct consult *c = l->consult;
    l->offers.rows = l->rows = calloc(c->peer_count, sizeof *l->rows);
    l->errs = calloc(c->peer_count, sizeof *l->errs);
    if (l->rows == NULL || l->errs == NULL)
        return DI_NOMEM;
    consult_step(c, "waiting for peers that are slow, or still reading their libraries");
    const enum di_err err = run_step(l, c->peer_count, ask_for_offer);
    c->starting = 0;
    for (size_t i = 0; i < c->peer_count; i++) {
        c->starting += l->errs[i] == DI_BUSY;
        if (i < OTHERS_MAX &&
            (l->errs[i] == DI_CANCELLED || (l->errs[i] == DI_TIMEOUT && !l->is_hurried)))
            c->from.others->at[i].state = OTHER_SILENT;
        if (l->rows[i].rfc != 0)
            l->rows[l->offers.count++] = l->rows[i];
    }
    return err == DI_OK && l->offers.count == 0 ? DI_NOT_FOUND : err;
}

enum di_err consult_fetch(struct consult *c, uint32_t rfc, bool is_hurried, struct buf *out)
{
    struct looking l = {.consult = c, .offers.rfc = rfc, .is_hurried = is_hurried, .text = out};
    if (c->cfg.borrow == NULL ||
        (consult_others(c, CONSULT_NEEDED) == NULL && !c->cfg.knows_holders))
        return DI_NOT_FOUND;
    enum di_err err = c->cfg.knows_holders ? DI_OK : find_offers(&l);
    if (err == DI_OK && l.errs != NULL && trust_is_on() && trust_serial() == 0)
        err = run_step(&l, c->peer_count, ask_for_list);
    consult_step(c, "waiting for a holder to send the text");
    if (err == DI_OK)
        err = run_step(&l, 1, download);
    if (err == DI_OK)
        err = l.text_err;
    c->has_borrowed = err == DI_OK;
    free(l.errs);
    free(l.rows);
    return err;
}

enum di_err consult_borrow(struct consult *c, uint32_t rfc, struct buf *out)
{
    return consult_fetch(c, rfc, false, out);
}

/* ---- this library ---------------------------------------------------------------------------- */

struct reading {
    uint32_t rfc;
    struct buf *text;
};

enum di_err consult_read_own(struct consult *c, uint32_t rfc, struct buf *out)
{
    buf_clear(out);
    if (c->from.cards == NULL)
        return DI_NOT_FOUND;
    const enum di_err err = cards_read_text(c->from.cards, rfc, out);
    if (err == DI_IO || err == DI_ACCESS) {
        (void)number_set_add(&c->unread, rfc);
        return DI_IO;
    }
    if (err != DI_OK)
        return err;
    if (out->len == out->max)
        return DI_LIMIT;
    if (cards_judge_bytes(rfc, out) != TRUST_DIFFERS)
        return DI_OK;
    (void)number_set_add(&c->differing, rfc);
    return DI_NOT_FOUND;
}

static enum di_err read_own(struct consult *c, void *arg)
{
    const struct reading *r = arg;
    return consult_read_own(c, r->rfc, r->text);
}

enum di_err consult_own_text(struct consult *c, uint32_t rfc, struct buf *out)
{
    struct reading r = {rfc, out};
    consult_turn_to(c, CONSULT_FIRST);
    /* The notes are asked for next, so the errata are opened at once. */
    enum di_err own_err = consult_ask(c, CARDS_ALL, read_own, &r);
    if (own_err == DI_NOT_FOUND && c->libraries[CONSULT_SECOND].path != NULL) {
        consult_turn_to(c, CONSULT_SECOND);
        if (consult_ask(c, CARDS_ALL, read_own, &r) == DI_OK)
            return DI_OK;
        consult_turn_to(c, CONSULT_FIRST); /* the gaps tell of that one */
        own_err = consult_ask(c, CARDS_ALL, read_own, &r);
    }
    return own_err;
}

enum di_err consult_text(struct consult *c, uint32_t rfc, struct buf *out)
{
    c->has_borrowed = false;
    const enum di_err own_err = consult_own_text(c, rfc, out);
    if (own_err != DI_NOT_FOUND && own_err != DI_IO)
        return own_err;
    buf_clear(out);
    const enum di_err err = consult_borrow(c, rfc, out);
    return err == DI_NOT_FOUND ? own_err : err;
}
