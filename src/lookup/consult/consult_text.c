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
#define TEXT_US (60 * CLOCK_US_PER_S)
#define PAGE_TEXT_US (4 * CLOCK_US_PER_S) /* so that a peer's page can still say what it lacks */
#define AGAIN_NAPS 10

struct text_request {
    struct consult_round round;
    struct consult *consult;
    uint32_t rfc;
    bool is_hurried;
    int64_t until_us;
    /* One of each for each peer. */
    struct wire_index_row *rows; /* rfc 0: it has no offer */
    enum di_err *errs;
    size_t offer_count; /* once all are asked, the offers are at the front of rows */

    struct buf *text;
    enum di_err text_err;
};

static bool tries_again(const struct text_request *l, enum di_err err)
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

static void ask_for_offer(void *arg, size_t i)
{
    struct text_request *l = arg;
    const struct addr *peer = &l->consult->peers[i].addr;
    const struct lookup lookup = {
        .rfcs = &l->rfc, .count = 1, .head_bytes = 1, .found = on_found, .arg = &l->rows[i]};
    if (i < OTHERS_MAX && l->consult->others->at[i].state == OTHER_SILENT)
        return;
    do
        l->errs[i] = asker_look_up(l->round.asker, peer, &lookup,
                                   clock_mono_us() + (l->is_hurried ? HURRIED_LOOK_US : LOOK_US));
    while (tries_again(l, l->errs[i]));
    /* A "no" is no reason to hurry: the holder may still be reading its library. */
    if (l->rows[i].rfc != 0 && consult_allows_after_asking(l->round.asker, &l->rows[i]))
        at_once_enough(&l->round.asking);
}

static void download(void *arg, size_t i)
{
    struct text_request *l = arg;
    const int64_t time_us = l->consult->cfg.list_offers != NULL ? PAGE_TEXT_US : TEXT_US;
    (void)i;
    do
        l->text_err = borrow_text(l->round.asker, l->rows, l->offer_count,
                                  clock_mono_us() + time_us, l->text);
    while (l->consult->cfg.list_offers == NULL && tries_again(l, l->text_err));
}

static enum di_err run_step(struct text_request *l, size_t count, void (*ask)(void *arg, size_t i))
{
    l->until_us = clock_mono_us() + BUSY_US;
    l->round.asking = (struct at_once){.count = count, .ask = ask};
    return consult_run_round(l->consult, &l->round);
}

/* A peer that does not answer is not asked again, nor for anything else. */
static enum di_err find_offers(struct text_request *l)
{
    struct consult *c = l->consult;
    l->rows = calloc(c->peer_count, sizeof *l->rows);
    l->errs = calloc(c->peer_count, sizeof *l->errs);
    if (l->rows == NULL || l->errs == NULL)
        return DI_NOMEM;
    consult_step(c, "waiting for peers that are slow, or still reading their libraries");
    const enum di_err err = run_step(l, c->peer_count, ask_for_offer);
    c->lacks->starting = 0;
    for (size_t i = 0; i < c->peer_count; i++) {
        c->lacks->starting += l->errs[i] == DI_BUSY;
        if (i < OTHERS_MAX &&
            (l->errs[i] == DI_CANCELLED || (l->errs[i] == DI_TIMEOUT && !l->is_hurried)))
            c->others->at[i].state = OTHER_SILENT;
        if (l->rows[i].rfc != 0)
            l->rows[l->offer_count++] = l->rows[i];
    }
    return err == DI_OK && l->offer_count == 0 ? DI_NOT_FOUND : err;
}

static bool are_too_large(const struct text_request *l)
{
    for (size_t i = 0; i < l->offer_count; i++)
        if (l->rows[i].size_bytes <= CONSULT_BORROW_MAX)
            return false;
    return true;
}

/* A peer's page only says that no holder has sent the text. */
static enum di_err fetch_offered(struct text_request *l)
{
    const struct consult_config *cfg = &l->consult->cfg;
    enum di_err err = cfg->list_offers(cfg->arg, l->rfc, &l->rows, &l->offer_count);
    if (err == DI_OK)
        err = run_step(l, 1, download);
    if (err != DI_OK)
        return err;
    return l->text_err == DI_OK || l->text_err == DI_NOMEM ? l->text_err : DI_NOT_FOUND;
}

static enum di_err fetch_from_peers(struct text_request *l)
{
    enum di_err err = find_offers(l);
    if (err != DI_OK)
        return err;
    if (are_too_large(l))
        return DI_LIMIT;
    /* No holder of the text has a list. Any other peer may have one. */
    if (consult_listing_of(l->rfc) == CONSULT_NO_LIST)
        consult_fetch_list(l->consult, CONSULT_NEEDED);
    consult_step(l->consult, "waiting for a holder to send the text");
    err = run_step(l, 1, download);
    return err == DI_OK ? l->text_err : err;
}

enum di_err consult_fetch(struct consult *c, uint32_t rfc, bool is_hurried, struct buf *out)
{
    struct text_request l = {.consult = c, .rfc = rfc, .is_hurried = is_hurried, .text = out};
    enum di_err err = DI_NOT_FOUND;
    const bool has_peers = c->cfg.may_borrow && consult_others(c, CONSULT_NEEDED) != NULL;
    if (c->cfg.may_borrow && c->cfg.list_offers != NULL)
        err = fetch_offered(&l);
    else if (has_peers)
        err = fetch_from_peers(&l);
    free(l.errs);
    free(l.rows);
    return err;
}

/* ---- the libraries --------------------------------------------------------------------------- */

struct own_request {
    uint32_t rfc;
    struct buf *text;
};

enum di_err consult_read_own(struct consult *c, uint32_t rfc, struct buf *out)
{
    buf_clear(out);
    if (c->at->from.cards == NULL)
        return DI_NOT_FOUND;
    const enum di_err err = cards_read_text(c->at->from.cards, rfc, out);
    if (err == DI_IO || err == DI_ACCESS) {
        consult_name(&c->lacks->unread, rfc);
        return DI_IO;
    }
    if (err != DI_OK)
        return err;
    if (out->len == out->max)
        return DI_LIMIT;
    if (cards_judge_bytes(rfc, out) != TRUST_DIFFERS)
        return DI_OK;
    consult_name(&c->lacks->differing, rfc);
    return DI_NOT_FOUND;
}

static enum di_err read_own(struct consult *c, void *arg)
{
    const struct own_request *r = arg;
    return consult_read_own(c, r->rfc, r->text);
}

enum di_err consult_own_text(struct consult *c, enum consult_which first, unsigned parts,
                             uint32_t rfc, struct buf *out)
{
    enum di_err err = DI_NOT_FOUND;
    for (enum consult_which which = first;
         which <= CONSULT_SECOND && (err == DI_NOT_FOUND || err == DI_IO); which++) {
        c->at = &c->libraries[which];
        const enum di_err own_err =
            consult_ask(c, parts, read_own, &(struct own_request){rfc, out});
        err = own_err == DI_NOT_FOUND ? err : own_err;
    }
    return err;
}
