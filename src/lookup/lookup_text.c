/*
 * Reads a text locally, or finds its holders and downloads it. Runs on the calling thread, which
 * waits for the threads "fanout N".
 */
#include "lookup_impl.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/client/doc_probe.h"

#include <stdlib.h>

#define BUSY_RETRY_US (30 * CLOCK_US_PER_S) /* how long to keep retrying a busy holder */
#define RETRY_NAPS 10
#define PARALLEL_TEXTS 8
#define BATCH_TEXTS 64                        /* expected texts that are downloaded together */
#define STORED_BYTES_MAX ((uint64_t)32 << 20) /* total size of the texts downloaded ahead */

struct text_request {
    struct lookup_round round;
    struct lookup *lookup;
    const uint32_t *rfcs;
    size_t rfc_count;
    bool is_batch;    /* the texts are downloaded ahead of their use, so busy peers are skipped */
    bool is_optional; /* timeouts start immediately */
    int64_t retry_until_us;
    _Atomic(size_t) begun_count; /* texts of the batch whose download has begun */
    /* The offers, indexed by [RFC index * peer_count + peer index]. A row with rfc 0 is empty. */
    struct wire_index_row *offers;
    enum di_err *peer_errs; /* the result of probing each peer */
    /*
     * The next three arrays have an element for each RFC. find_offers moves an RFC's offers to the
     * front of its slice of `offers`.
     */
    size_t offer_counts[RFC_RELATIVES_MAX];
    struct buf *texts;
    enum di_err text_errs[RFC_RELATIVES_MAX];
};

static bool wait_to_retry(const struct text_request *l, enum di_err err)
{
    if (err != DI_BUSY || l->is_batch || clock_mono_us() > l->retry_until_us)
        return false;
    for (int i = 0; i < RETRY_NAPS; i++)
        clock_retry_sleep();
    return true;
}

struct offer_context {
    const struct text_request *request;
    size_t peer_index;
};

static void on_offer(void *arg, struct wire_index_row *row, struct slice head)
{
    const struct offer_context *o = arg;
    const struct text_request *l = o->request;
    (void)head;
    for (size_t i = 0; i < l->rfc_count; i++)
        if (l->rfcs[i] == row->rfc)
            l->offers[i * l->lookup->peer_count + o->peer_index] = *row;
}

static bool on_index_row(void *arg, const struct wire_index_row *row)
{
    struct wire_index_row copy = *row;
    if (row->ttl_s > 0)
        on_offer(arg, &copy, SLICE(""));
    return true;
}

static void request_offers(void *arg, size_t i)
{
    struct text_request *l = arg;
    const struct addr *peer = &l->lookup->peers[i].addr;
    struct offer_context o = {l, i};
    const struct doc_probe probe = {
        .rfcs = l->rfcs, .count = l->rfc_count, .prefix_bytes = 1, .on_found = on_offer, .arg = &o};
    if (l->is_optional)
        fanout_mark_enough(&l->round.fanout);
    if (i < PEER_SAMPLE_MAX && l->lookup->remote->items[i].state == REMOTE_SILENT)
        return;
    do
        l->peer_errs[i] = oneshot_probe(l->round.client, peer, &probe,
                                        clock_mono_us() + timeout_scaled(WAIT_LOOK_UP));
    while (wait_to_retry(l, l->peer_errs[i]));
    if (l->peer_errs[i] == DI_PROTOCOL) /* the peer may not support Range; use its index */
        l->peer_errs[i] =
            oneshot_get_index(l->round.client, peer, clock_mono_us() + timeout_scaled(WAIT_LOOK_UP),
                              on_index_row, &o);
    /*
     * Start the timeout for the other peers only after an offer, since the only holder may still be
     * scanning its library.
     */
    if (l->offers[i].rfc != 0 && lookup_allows_after_refresh(l->round.client, &l->offers[i]))
        fanout_mark_enough(&l->round.fanout);
}

static void download_text(void *arg, size_t i)
{
    struct text_request *l = arg;
    const bool is_for_web_page = l->lookup->cfg.is_for_web_page;
    const int64_t time_us = timeout_scaled(is_for_web_page ? WAIT_PAGE_TEXT : WAIT_FILE);
    (void)i;
    do
        l->text_errs[0] =
            remote_text_fetch(l->round.client, l->lookup->cache, l->offers, l->offer_counts[0],
                              clock_mono_us() + time_us, l->texts);
    while (!is_for_web_page && wait_to_retry(l, l->text_errs[0]));
}

static enum di_err run_fanout(struct text_request *l, size_t count,
                              void (*ask)(void *arg, size_t i))
{
    l->retry_until_us = clock_mono_us() + BUSY_RETRY_US;
    l->round.fanout = (struct fanout){.count = count, .query = ask};
    return lookup_run_round(l->lookup, &l->round);
}

static bool is_no_response(enum di_err err)
{
    return err == DI_CANCELLED || err == DI_TIMEOUT || err == DI_NO_TUNNEL;
}

/* Asks all peers which of the texts they hold. A silent peer is left out of all later rounds. */
static enum di_err find_offers(struct text_request *l)
{
    struct lookup *c = l->lookup;
    l->offers = calloc(l->rfc_count * c->peer_count, sizeof *l->offers);
    l->peer_errs = calloc(c->peer_count, sizeof *l->peer_errs);
    if (l->offers == NULL || l->peer_errs == NULL)
        return DI_NOMEM;
    lookup_begin_step(c, "waiting for peers that are slow or still scanning libraries");
    const enum di_err err = run_fanout(l, c->peer_count, request_offers);
    c->gap_flags->starting_peer_count = 0;
    for (size_t i = 0; i < c->peer_count; i++) {
        if (l->peer_errs[i] == DI_BUSY)
            c->gap_flags->starting_peer_count++;
        if (i < PEER_SAMPLE_MAX && is_no_response(l->peer_errs[i]))
            remote_peers_record_result(c->remote, &c->remote->items[i], l->peer_errs[i]);
        for (size_t k = 0; k < l->rfc_count; k++) {
            struct wire_index_row *offers = l->offers + k * c->peer_count;
            if (offers[i].rfc != 0)
                offers[l->offer_counts[k]++] = offers[i];
        }
    }
    return err;
}

static bool are_all_offers_too_large(const struct text_request *l)
{
    for (size_t i = 0; i < l->offer_counts[0]; i++)
        if (l->offers[i].size_bytes <= LOOKUP_BORROW_MAX)
            return false;
    return true;
}

/*
 * Downloads a text from the holders returned by list_offers. Download errors are mapped to
 * DI_NOT_FOUND, since a web page shows no details.
 */
static enum di_err fetch_offered(struct text_request *l)
{
    const struct lookup_config *cfg = &l->lookup->cfg;
    enum di_err err = cfg->list_offers(cfg->arg, l->rfcs[0], &l->offers, &l->offer_counts[0]);
    if (err == DI_OK)
        err = run_fanout(l, 1, download_text);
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
    if (are_all_offers_too_large(l))
        return DI_LIMIT;
    /* None of the holders sent a signed list, so try the other peers. */
    if (lookup_signed_status(l->rfcs[0]) == LOOKUP_NO_LIST)
        lookup_fetch_signed_list(l->lookup, LOOKUP_PEERS_REQUIRED);
    lookup_begin_step(l->lookup, "waiting for a peer to send the RFC");
    err = run_fanout(l, 1, download_text);
    return err == DI_OK ? l->text_errs[0] : err;
}

/* ---- downloading ahead ----------------------------------------------------------------------- */

static const struct buf *find_stored_text(const struct lookup *c, uint32_t rfc)
{
    for (size_t i = 0; i < c->text_count; i++)
        if (c->texts[i].rfc == rfc)
            return &c->texts[i].bytes;
    return NULL;
}

/* Shortens the batch to STORED_BYTES_MAX, and drops the stored texts if it needs their room. */
static void make_room(struct text_request *l)
{
    struct lookup *c = l->lookup;
    uint64_t total = 0;
    for (size_t i = 0; i < l->rfc_count; i++) {
        uint64_t size = 0;
        for (size_t k = 0; k < l->offer_counts[i]; k++)
            size = DI_MAX(size, l->offers[i * c->peer_count + k].size_bytes);
        size = DI_MIN(size, LOOKUP_BORROW_MAX);
        if (total + size > STORED_BYTES_MAX)
            l->rfc_count = i;
        else
            total += size;
    }
    for (size_t i = 0; i < c->text_count; i++)
        total += c->texts[i].bytes.len;
    if (total > STORED_BYTES_MAX)
        lookup_drop_texts(c);
}

/* Downloads the texts of a batch that no other thread has begun. */
static void download_next_texts(void *arg, size_t unused)
{
    struct text_request *l = arg;
    const struct lookup *c = l->lookup;
    (void)unused;
    if (l->is_optional)
        fanout_mark_enough(&l->round.fanout);
    for (size_t i = l->begun_count++; i < l->rfc_count; i = l->begun_count++) {
        l->text_errs[i] = remote_text_fetch(
            l->round.client, c->cache, l->offers + i * c->peer_count, l->offer_counts[i],
            clock_mono_us() + timeout_scaled(WAIT_PAGE_TEXT), &l->texts[i]);
        /* Wait for a stalled holder only once. Optional texts have a common deadline instead. */
        if (l->text_errs[i] == DI_TIMEOUT && !l->is_optional)
            return;
    }
}

/* Downloads and stores the first texts of l, and sets l->rfc_count to the number that it tried. */
static enum di_err download_batch(struct text_request *l)
{
    struct lookup *c = l->lookup;
    struct buf texts[RFC_RELATIVES_MAX];
    l->is_batch = true;
    l->texts = texts;
    for (size_t i = 0; i < l->rfc_count; i++) {
        buf_init(&texts[i], LOOKUP_BORROW_MAX);
        l->text_errs[i] = DI_NOT_FOUND;
    }
    enum di_err err = find_offers(l);
    if (err == DI_OK) {
        make_room(l);
        lookup_begin_step(c, "waiting for peers to send the RFCs");
        l->round.fanout = (struct fanout){.count = DI_MIN(l->rfc_count, (size_t)PARALLEL_TEXTS),
                                          .query = download_next_texts,
                                          .urgency = URGENCY_CORRECTNESS};
        err = lookup_run_round(c, &l->round);
    }
    for (size_t i = 0; i < l->rfc_count; i++)
        if (l->text_errs[i] == DI_OK && ARRAY_ROOM(c->texts, c->text_count, c->text_cap))
            c->texts[c->text_count++] = (struct stored_text){l->rfcs[i], texts[i]};
        else
            buf_fini(&texts[i]);
    l->texts = NULL;
    free(l->peer_errs);
    free(l->offers);
    return err;
}

enum di_err lookup_prefetch_texts(struct lookup *c, const struct rfc_relatives *rfcs,
                                  struct rfc_relatives *missing)
{
    struct text_request l = {
        .lookup = c, .rfcs = rfcs->rfcs, .rfc_count = rfcs->count, .is_optional = true};
    if (l.rfc_count == 0 || !c->cfg.may_fetch_text ||
        lookup_get_peers(c, LOOKUP_PEERS_OPTIONAL) == NULL) {
        *missing = *rfcs;
        return DI_OK;
    }
    const enum di_err err = download_batch(&l);
    for (size_t i = 0; i < l.rfc_count; i++) {
        if (l.text_errs[i] != DI_OK)
            missing->rfcs[missing->count++] = l.rfcs[i];
        if (l.text_errs[i] != DI_OK && l.text_errs[i] != DI_NOT_FOUND)
            lookup_sample_add(&c->gap_flags->uncompared_rfcs, l.rfcs[i]);
    }
    return err;
}

bool lookup_can_prefetch_text(struct lookup *c, uint32_t rfc)
{
    for (const struct lookup_library *l = c->libraries; l <= c->libraries + LOOKUP_SECOND; l++)
        if (l->sources.cards != NULL && cards_has_text(l->sources.cards, rfc))
            return false;
    return c->cfg.may_fetch_text && c->cfg.list_offers == NULL && find_stored_text(c, rfc) == NULL;
}

/* If `rfc` is expected, downloads it together with the next expected texts. */
static enum di_err download_expected(struct lookup *c, uint32_t rfc)
{
    uint32_t rfcs[BATCH_TEXTS];
    const size_t taken = lookup_take_expected(c, LOOKUP_EXPECT_TEXT, rfc, rfcs, BATCH_TEXTS);
    size_t count = 0;
    for (size_t i = 0; i < taken; i++)
        if (lookup_can_prefetch_text(c, rfcs[i]))
            rfcs[count++] = rfcs[i];
    if (count == 0)
        return DI_OK;
    struct text_request l = {.lookup = c, .rfcs = rfcs, .rfc_count = count};
    const enum di_err err = download_batch(&l);
    lookup_expect(c, LOOKUP_EXPECT_TEXT, rfcs + l.rfc_count, count - l.rfc_count);
    return err;
}

/* A text that has failed in a batch is requested again on its own, with longer timeouts. */
enum di_err lookup_fetch_text(struct lookup *c, uint32_t rfc, struct buf *out)
{
    struct text_request l = {.lookup = c, .rfcs = &rfc, .rfc_count = 1, .texts = out};
    enum di_err err = DI_NOT_FOUND;
    const bool has_peers =
        c->cfg.may_fetch_text && lookup_get_peers(c, LOOKUP_PEERS_REQUIRED) != NULL;
    if (has_peers && find_stored_text(c, rfc) == NULL && download_expected(c, rfc) == DI_CANCELLED)
        return DI_CANCELLED;
    const struct buf *stored = find_stored_text(c, rfc);
    if (stored != NULL) {
        buf_append(out, buf_bytes(stored), stored->len);
        return buf_status(out);
    }
    if (c->cfg.may_fetch_text && c->cfg.list_offers != NULL)
        err = fetch_offered(&l);
    else if (has_peers)
        err = fetch_from_peers(&l);
    free(l.peer_errs);
    free(l.offers);
    return err;
}

/* ---- the libraries --------------------------------------------------------------------------- */

struct local_text_request {
    uint32_t rfc;
    struct buf *text;
};

enum di_err lookup_read_current_text(struct lookup *c, uint32_t rfc, struct buf *out)
{
    buf_clear(out);
    if (c->current_library->sources.cards == NULL)
        return DI_NOT_FOUND;
    const enum di_err err = cards_read_text(c->current_library->sources.cards, rfc, out);
    if (err == DI_IO || err == DI_ACCESS) {
        lookup_sample_add(&c->gap_flags->unreadable_texts, rfc);
        return DI_IO;
    }
    if (err != DI_OK)
        return err;
    if (out->len == out->max)
        return DI_LIMIT;
    if (cards_verify_bytes(rfc, out) != TRUST_DIFFERS)
        return DI_OK;
    lookup_sample_add(&c->gap_flags->mismatched_texts, rfc);
    return DI_NOT_FOUND;
}

static enum di_err read_local(struct lookup *c, void *arg)
{
    const struct local_text_request *r = arg;
    return lookup_read_current_text(c, r->rfc, r->text);
}

enum di_err lookup_read_local_text(struct lookup *c, enum lookup_library_id first, unsigned parts,
                                   uint32_t rfc, struct buf *out)
{
    enum di_err err = DI_NOT_FOUND;
    for (enum lookup_library_id which = first;
         which <= LOOKUP_SECOND && (err == DI_NOT_FOUND || err == DI_IO); which++) {
        c->current_library = &c->libraries[which];
        const enum di_err own_err =
            lookup_run_query(c, parts, read_local, &(struct local_text_request){rfc, out});
        if (own_err != DI_NOT_FOUND)
            err = own_err;
    }
    return err;
}
