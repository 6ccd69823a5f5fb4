/*
 * Reads a text here, or finds its holders and has it downloaded. Run by the thread that asks, which
 * waits for the threads "ask N".
 */
#include "lookup_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/client/doc_probe.h"

#include <stdlib.h>

#define BUSY_US (30 * CLOCK_US_PER_S) /* how long a busy holder is asked again */
#define AGAIN_NAPS 10
#define TEXTS_AT_ONCE 16

struct text_request {
    struct lookup_round round;
    struct lookup *consult;
    const uint32_t *rfcs;
    size_t count;
    /* The answer can do without these texts: timeouts start at once, and busy peers are skipped. */
    bool is_optional;
    int64_t until_us;
    /* The offers, at [RFC's index * peer_count + peer's index]. A row whose rfc is 0 is no offer. */
    struct wire_index_row *rows;
    enum di_err *errs; /* the result of the look-up at each peer */
    /*
     * The next three have an element for each RFC. find_offers moves an RFC's offers to the front
     * of its rows.
     */
    size_t offer_counts[RFC_RELATIVES_MAX];
    struct buf *text;
    enum di_err text_errs[RFC_RELATIVES_MAX];
};

static bool tries_again(const struct text_request *l, enum di_err err)
{
    if (err != DI_BUSY || l->is_optional || clock_mono_us() > l->until_us)
        return false;
    for (int i = 0; i < AGAIN_NAPS; i++)
        clock_retry_sleep();
    return true;
}

struct offerer {
    const struct text_request *request;
    size_t peer;
};

static void on_found(void *arg, struct wire_index_row *row, struct slice head)
{
    const struct offerer *o = arg;
    const struct text_request *l = o->request;
    (void)head;
    for (size_t i = 0; i < l->count; i++)
        if (l->rfcs[i] == row->rfc)
            l->rows[i * l->consult->peer_count + o->peer] = *row;
}

static bool on_row(void *arg, const struct wire_index_row *row)
{
    struct wire_index_row copy = *row;
    if (row->ttl_s > 0)
        on_found(arg, &copy, SLICE(""));
    return true;
}

static void ask_for_offer(void *arg, size_t i)
{
    struct text_request *l = arg;
    const struct addr *peer = &l->consult->peers[i].addr;
    struct offerer o = {l, i};
    const struct doc_probe lookup = {
        .rfcs = l->rfcs, .count = l->count, .head_bytes = 1, .on_found = on_found, .arg = &o};
    if (l->is_optional)
        fanout_enough(&l->round.asking);
    if (i < PEER_SAMPLE_MAX && l->consult->others->at[i].state == OTHER_SILENT)
        return;
    do
        l->errs[i] = oneshot_probe(l->round.asker, peer, &lookup,
                                   clock_mono_us() + timeout_scaled(WAIT_LOOK_UP));
    while (tries_again(l, l->errs[i]));
    if (l->errs[i] == DI_PROTOCOL) /* a peer may ignore Range */
        l->errs[i] = oneshot_index(l->round.asker, peer,
                                   clock_mono_us() + timeout_scaled(WAIT_LOOK_UP), on_row, &o);
    /*
     * Only an offer starts the timeout for the other peers: the holder may still be reading its
     * library.
     */
    if (l->rows[i].rfc != 0 && lookup_allows_after_asking(l->round.asker, &l->rows[i]))
        fanout_enough(&l->round.asking);
}

static void download(void *arg, size_t i)
{
    struct text_request *l = arg;
    const bool is_for_web_page = l->consult->cfg.is_for_web_page;
    const int64_t time_us = timeout_scaled(is_for_web_page ? WAIT_PAGE_TEXT : WAIT_FILE);
    (void)i;
    do
        l->text_errs[0] = remote_text_fetch(l->round.asker, l->rows, l->offer_counts[0],
                                            clock_mono_us() + time_us, l->text);
    while (!is_for_web_page && tries_again(l, l->text_errs[0]));
}

static enum di_err run_step(struct text_request *l, size_t count, void (*ask)(void *arg, size_t i))
{
    l->until_us = clock_mono_us() + BUSY_US;
    l->round.asking = (struct fanout){.count = count, .query = ask};
    return lookup_run_round(l->consult, &l->round);
}

static bool has_waited_in_vain(enum di_err err)
{
    return err == DI_CANCELLED || err == DI_TIMEOUT || err == DI_NO_TUNNEL;
}

/* Asks all peers which of the texts they hold. A silent peer is left out of all later rounds. */
static enum di_err find_offers(struct text_request *l)
{
    struct lookup *c = l->consult;
    l->rows = calloc(l->count * c->peer_count, sizeof *l->rows);
    l->errs = calloc(c->peer_count, sizeof *l->errs);
    if (l->rows == NULL || l->errs == NULL)
        return DI_NOMEM;
    lookup_step(c, "waiting for peers that are slow or still scanning libraries");
    const enum di_err err = run_step(l, c->peer_count, ask_for_offer);
    c->lacks->starting = 0;
    for (size_t i = 0; i < c->peer_count; i++) {
        if (l->errs[i] == DI_BUSY)
            c->lacks->starting++;
        if (i < PEER_SAMPLE_MAX && has_waited_in_vain(l->errs[i]))
            remote_peers_note_result(c->others, &c->others->at[i], l->errs[i]);
        for (size_t k = 0; k < l->count; k++) {
            struct wire_index_row *offers = l->rows + k * c->peer_count;
            if (offers[i].rfc != 0)
                offers[l->offer_counts[k]++] = offers[i];
        }
    }
    return err;
}

static bool are_too_large(const struct text_request *l)
{
    for (size_t i = 0; i < l->offer_counts[0]; i++)
        if (l->rows[i].size_bytes <= LOOKUP_BORROW_MAX)
            return false;
    return true;
}

/*
 * Downloads a text from the holders that list_offers names. A holder's failure becomes
 * DI_NOT_FOUND, since a web page gives no details.
 */
static enum di_err fetch_offered(struct text_request *l)
{
    const struct lookup_config *cfg = &l->consult->cfg;
    enum di_err err = cfg->list_offers(cfg->arg, l->rfcs[0], &l->rows, &l->offer_counts[0]);
    if (err == DI_OK)
        err = run_step(l, 1, download);
    if (err != DI_OK)
        return err;
    return l->text_errs[0] == DI_OK || l->text_errs[0] == DI_NOMEM ? l->text_errs[0] : DI_NOT_FOUND;
}

static enum di_err fetch_from_peers(struct text_request *l)
{
    enum di_err err = find_offers(l);
    if (err != DI_OK)
        return err;
    if (l->offer_counts[0] == 0)
        return DI_NOT_FOUND;
    if (are_too_large(l))
        return DI_LIMIT;
    /* No holder of the text has sent a signed list. Another peer may have one. */
    if (lookup_listing_of(l->rfcs[0]) == LOOKUP_NO_LIST)
        lookup_fetch_list(l->consult, LOOKUP_NEEDED);
    lookup_step(l->consult, "waiting for a peer to send the RFC");
    err = run_step(l, 1, download);
    return err == DI_OK ? l->text_errs[0] : err;
}

enum di_err lookup_fetch(struct lookup *c, uint32_t rfc, struct buf *out)
{
    struct text_request l = {.consult = c, .rfcs = &rfc, .count = 1, .text = out};
    enum di_err err = DI_NOT_FOUND;
    const bool has_peers = c->cfg.may_borrow && lookup_others(c, LOOKUP_NEEDED) != NULL;
    if (c->cfg.may_borrow && c->cfg.list_offers != NULL)
        err = fetch_offered(&l);
    else if (has_peers)
        err = fetch_from_peers(&l);
    free(l.errs);
    free(l.rows);
    return err;
}

static void download_share(void *arg, size_t first)
{
    struct text_request *l = arg;
    fanout_enough(&l->round.asking);
    for (size_t i = first; i < l->count; i += TEXTS_AT_ONCE)
        l->text_errs[i] = remote_text_fetch(
            l->round.asker, l->rows + i * l->consult->peer_count, l->offer_counts[i],
            clock_mono_us() + timeout_scaled(WAIT_PAGE_TEXT), &l->text[i]);
}

enum di_err lookup_fetch_many(struct lookup *c, const struct rfc_relatives *rfcs, struct buf *out)
{
    struct text_request l = {
        .consult = c, .rfcs = rfcs->rfcs, .count = rfcs->count, .is_optional = true, .text = out};
    for (size_t i = 0; i < l.count; i++)
        buf_clear(&out[i]);
    if (l.count == 0 || !c->cfg.may_borrow || lookup_others(c, LOOKUP_MAY_ADD) == NULL)
        return DI_OK;
    enum di_err err = find_offers(&l);
    l.round.asking = (struct fanout){
        .count = TEXTS_AT_ONCE, .query = download_share, .urgency = URGENCY_CORRECTNESS};
    if (err == DI_OK)
        err = lookup_run_round(c, &l.round);
    for (size_t i = 0; i < l.count; i++)
        if (l.text_errs[i] != DI_OK && l.text_errs[i] != DI_NOT_FOUND)
            lookup_name(&c->lacks->uncompared, l.rfcs[i]);
    free(l.errs);
    free(l.rows);
    return err;
}

/* ---- the libraries --------------------------------------------------------------------------- */

struct own_request {
    uint32_t rfc;
    struct buf *text;
};

enum di_err lookup_read_own(struct lookup *c, uint32_t rfc, struct buf *out)
{
    buf_clear(out);
    if (c->at->from.cards == NULL)
        return DI_NOT_FOUND;
    const enum di_err err = cards_read_text(c->at->from.cards, rfc, out);
    if (err == DI_IO || err == DI_ACCESS) {
        lookup_name(&c->lacks->unread, rfc);
        return DI_IO;
    }
    if (err != DI_OK)
        return err;
    if (out->len == out->max)
        return DI_LIMIT;
    if (cards_judge_bytes(rfc, out) != TRUST_DIFFERS)
        return DI_OK;
    lookup_name(&c->lacks->differing, rfc);
    return DI_NOT_FOUND;
}

static enum di_err read_own(struct lookup *c, void *arg)
{
    const struct own_request *r = arg;
    return lookup_read_own(c, r->rfc, r->text);
}

enum di_err lookup_own_text(struct lookup *c, enum lookup_which first, unsigned parts, uint32_t rfc,
                            struct buf *out)
{
    enum di_err err = DI_NOT_FOUND;
    for (enum lookup_which which = first;
         which <= LOOKUP_SECOND && (err == DI_NOT_FOUND || err == DI_IO); which++) {
        c->at = &c->libraries[which];
        const enum di_err own_err = lookup_ask(c, parts, read_own, &(struct own_request){rfc, out});
        if (own_err != DI_NOT_FOUND)
            err = own_err;
    }
    return err;
}
