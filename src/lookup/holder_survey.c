/*
 * Asks all peers which documents they hold, for `ls`. Runs on the calling thread, which waits for
 * the threads "fanout N".
 */
#include "holder_survey.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/client/doc_probe.h"
#include "p2pdi/common/net/unreached.h"
#include "p2pdi/common/state/libraries.h"
#include "p2pdi/common/wire/holds.h"
#include "p2pdi/common/wire/patch.h"
#include "p2pdi/rfc/cite/pattern.h"
#include "p2pdi/rfc/cite/rfc_set.h"
#include "p2pdi/rfc/metadata/first_page.h"

#include <stdlib.h>
#include <string.h>

#define SILENT_NAMED_MAX 8
#define PROGRESS_ROWS 1000 /* reading this many rows takes about a millisecond */
/* Maximum number of peers with identical libraries to ask for metadata, allowing for failures. */
#define ALIKE_QUERIED_MAX 4

struct survey_peer {
    struct survey *survey;
    const struct wire_peer_row *row;
    struct offer_group probed_offers; /* from the probes for single documents */
    struct offer_group
        partial_offers; /* from an index that is still being read, or has an invalid row */
    size_t row_count;   /* rows read so far, including those that do not match */
    const struct offer_group *index; /* the peer's whole index; NULL until it has arrived */
    struct sha256 companions_digest; /* of the Companions field sent with the index */
    bool is_spare;                   /* not needed: ALIKE_QUERIED_MAX identical peers were faster */
    bool is_finished, has_responded;
    bool has_nothing_new; /* a server reports that this pending peer has no further RFCs */
    enum di_err err;
};

/* ---- offers ---------------------------------------------------------------------------------- */

void offer_group_clear(struct offer_group *o)
{
    for (size_t i = 0; i < o->count; i++)
        free(o->items[i].title);
    free(o->items);
    o->items = NULL;
    o->count = o->cap = 0;
}

static bool has_offer(const struct offer_group *o, uint32_t rfc)
{
    for (size_t i = 0; i < o->count; i++)
        if (o->items[i].rfc == rfc)
            return true;
    return false;
}

struct offer_group *survey_new_group(struct survey *s)
{
    struct offer_group *o = calloc(1, sizeof *o);
    if (o == NULL) {
        s->is_out_of_memory = true;
        return NULL;
    }
    o->next = s->groups;
    s->groups = o;
    return o;
}

/* With --trust the pattern must match the signed title, which is looked up later. */
bool survey_add_offer(struct survey *s, struct offer_group *to, const struct rfc_entry *e)
{
    const struct slice pattern = s->request->pattern;
    if (!number_set_add(&s->offered_rfcs, e->rfc) && s->offered_rfcs.has_failed)
        s->is_out_of_memory = true;
    if (!s->lookup->is_trusting && pattern.n > 0 && !pattern_matches(pattern, e->rfc, e->title))
        return true;
    char *title = strdup(e->title);
    if (title == NULL || !ARRAY_ROOM(to->items, to->count, to->cap))
        s->is_out_of_memory = true;
    if (s->is_out_of_memory) {
        free(title);
        return false;
    }
    to->items[to->count] = (struct offer){.rfc = e->rfc, .ttl_s = e->ttl_s, .attrs = e->attrs};
    to->items[to->count++].title = title;
    return true;
}

static bool add_row(struct survey *s, struct offer_group *to, const struct wire_index_row *row)
{
    const struct rfc_entry e = {
        .rfc = row->rfc, .ttl_s = row->ttl_s, .attrs = row->attrs, .title = row->title};
    return survey_add_offer(s, to, &e);
}

static void add_holder(struct survey *s, struct offer_group *o, const struct addr *holder)
{
    if (ARRAY_ROOM(o->holders, o->holder_count, o->holder_cap))
        o->holders[o->holder_count++] = *holder;
    else
        s->is_out_of_memory = true;
}

/* Moves a peer's offers into the survey's list. Returns NULL if out of memory. */
static struct offer_group *move_to_list(struct survey *s, struct offer_group *from)
{
    struct offer_group *o = survey_new_group(s);
    if (o == NULL)
        return NULL;
    o->items = from->items;
    o->count = from->count;
    o->cap = from->cap;
    *from = (struct offer_group){0};
    return o;
}

/* ---- one peer's index ------------------------------------------------------------------------ */

static struct offer_group *find_index_locked(const struct survey *s, const struct sha256 *digest)
{
    struct offer_group *o = s->groups;
    while (o != NULL && !(o->has_digest && sha256_equal(&o->index_digest, digest)))
        o = o->next;
    return o;
}

static bool is_index_known(void *arg, const struct sha256 *digest)
{
    struct survey *s = ((struct survey_peer *)arg)->survey;
    lock_acquire(&s->lock);
    const bool has = find_index_locked(s, digest) != NULL;
    lock_release(&s->lock);
    return has;
}

static void load_base_index(void *arg, struct buf *table)
{
    const struct lookup *c = ((struct survey_peer *)arg)->survey->lookup;
    for (size_t i = 0; i < LOOKUP_LIBRARIES && table->len == 0; i++)
        state_index_load(c->cfg.state_dir, c->libraries[i].context.library_dir, table);
}

static bool on_row(void *arg, const struct wire_index_row *row)
{
    struct survey_peer *p = arg;
    if (++p->row_count % PROGRESS_ROWS == 0)
        fanout_mark_busy(&p->survey->round.fanout);
    lock_acquire(&p->survey->lock);
    const bool more = add_row(p->survey, &p->partial_offers, row);
    lock_release(&p->survey->lock);
    return more;
}

/* Would both peers report the same years and statuses? */
static bool have_same_library(const struct survey_peer *p, const struct survey_peer *q)
{
    return q->index == p->index && sha256_equal(&q->companions_digest, &p->companions_digest) &&
           strcmp(q->row->version, p->row->version) == 0;
}

/* Counts the peers with the same library as p, including p. */
static size_t count_same_library_locked(const struct survey *s, const struct survey_peer *p)
{
    size_t count = 0;
    for (const struct survey_peer *q = s->peers; q < s->peers + s->lookup->peer_count; q++)
        if (have_same_library(p, q))
            count++;
    return count;
}

/* Returns the index of the first peer with the same library as p. */
static size_t find_first_same_library(const struct survey *s, const struct survey_peer *p)
{
    size_t i = 0;
    while (!have_same_library(p, &s->peers[i]))
        i++;
    return i;
}

static void on_index(void *arg, const struct sha256 *digest, struct slice companions)
{
    struct survey_peer *p = arg;
    struct survey *s = p->survey;
    lock_acquire(&s->lock);
    struct offer_group *index = find_index_locked(s, digest);
    if (index == NULL)
        index = move_to_list(s, &p->partial_offers);
    if (index != NULL) {
        index->has_digest = true;
        index->index_digest = *digest;
        add_holder(s, index, &p->row->addr);
        p->index = index;
        sha256_of(companions.p != NULL ? companions.p : "", companions.n, &p->companions_digest);
        p->is_spare = count_same_library_locked(s, p) > ALIKE_QUERIED_MAX;
    }
    s->last_index_at_us = clock_mono_us();
    lock_release(&s->lock);
    offer_group_clear(&p->partial_offers);
}

/* ---- querying one peer ----------------------------------------------------------------------- */

/*
 * Starts the timeout for slow peers once all probe_rfcs are found, or once some are and all probes
 * have finished.
 */
static void check_probes_done_locked(struct survey *s)
{
    size_t found = 0;
    for (size_t i = 0; i < s->probe_count; i++)
        if (number_set_has(&s->probe_hits, s->probe_rfcs[i]))
            found++;
    if (found > 0 && (found == s->probe_count || s->probed_peer_count == s->lookup->peer_count))
        fanout_mark_enough(&s->round.fanout);
}

static void on_document(void *arg, struct wire_index_row *row, struct slice head)
{
    struct survey_peer *p = arg;
    struct survey *s = p->survey;
    (void)first_page_title(head, row->title);
    lock_acquire(&s->lock);
    (void)number_set_add(&s->probe_hits, row->rfc);
    (void)add_row(s, &p->probed_offers, row);
    check_probes_done_locked(s);
    lock_release(&s->lock);
}

static void query_peer(struct survey_peer *p)
{
    struct survey *s = p->survey;
    struct oneshot *client = s->round.client;
    const struct doc_probe probe = {.rfcs = s->probe_rfcs,
                                    .count = s->probe_count,
                                    .prefix_bytes = TITLE_HEAD_BYTES,
                                    .on_found = on_document,
                                    .arg = p};
    const struct index_reader reader = {
        .has_digest = is_index_known,
        .on_row = on_row,
        .on_end = on_index,
        .write_base = wire_can_send_have(p->row->version) ? load_base_index : NULL,
        .arg = p};
    enum di_err err = DI_OK;
    if (s->probe_count > 0)
        err = oneshot_probe(client, &p->row->addr, &probe,
                            clock_mono_us() + timeout_scaled(WAIT_CALL));
    lock_acquire(&s->lock);
    s->probed_peer_count++;
    check_probes_done_locked(s);
    lock_release(&s->lock);
    const bool has_probed = s->probe_count > 0 && err == DI_OK;
    /* Request the index even after probing: it also lists documents that are not plain text. */
    if (err == DI_OK || err == DI_PROTOCOL || err == DI_CLOSED)
        err = oneshot_get_index_dedup(client, &p->row->addr,
                                      clock_mono_us() + timeout_scaled(WAIT_CALL), &reader);
    lock_acquire(&s->lock);
    p->err = err;
    p->has_responded = has_probed || err == DI_OK;
    p->is_finished = true;
    if (++s->finished_peer_count == s->lookup->peer_count)
        cond_signal(&s->all_finished);
    lock_release(&s->lock);
}

/* ---- slow peers ------------------------------------------------------------------------------ */

/*
 * Are all RFCs in a Holds value already offered? Holds is a server's summary of a peer's RFCs
 * (PROTOCOL.md, "Firewalled peers"); it may name too many, but never too few.
 */
static bool are_holds_offered_locked(const struct survey *s, struct slice holds)
{
    struct wire_holds_cursor held = wire_holds_begin(holds);
    while (wire_holds_next_range(&held))
        for (uint32_t rfc = held.first_rfc; rfc <= held.last_rfc; rfc++)
            if (wire_holds_has_rfc(&held, rfc) && !number_set_has(&s->offered_rfcs, rfc))
                return false;
    return !held.is_malformed;
}

static void on_holds(void *arg, const struct wire_peer_row *row, struct slice holds)
{
    struct survey *s = arg;
    lock_acquire(&s->lock);
    for (struct survey_peer *p = s->peers; p < s->peers + s->lookup->peer_count; p++)
        if (!p->is_finished && !row->is_dead && addr_equal(&p->row->addr, &row->addr) &&
            p->row->tunnel.tag == row->tunnel.tag)
            p->has_nothing_new |= are_holds_offered_locked(s, holds);
    lock_release(&s->lock);
}

static bool has_match_locked(const struct survey *s)
{
    for (const struct offer_group *o = s->groups; o != NULL; o = o->next)
        if (o->count > 0)
            return true;
    return false;
}

static bool can_abandon_slow_locked(const struct survey *s)
{
    /* A server knows only about texts, so a slow peer may have the only match in another format. */
    if (!has_match_locked(s))
        return false;
    for (const struct survey_peer *p = s->peers; p < s->peers + s->lookup->peer_count; p++)
        if (!p->is_finished && !p->has_nothing_new)
            return false;
    return s->finished_peer_count < s->lookup->peer_count;
}

/*
 * Abandons the peers that are still pending long after the last index arrived, if a server reports
 * that they have nothing new. That report has no hashes and may be out of date, so the user is
 * warned about these peers.
 */
static void watch_slow_peers(struct survey *s)
{
    const struct lookup_holders *h = s->request;
    int64_t asked_us = 0;
    lock_acquire(&s->lock);
    while (s->finished_peer_count < s->lookup->peer_count && !s->has_abandoned_slow) {
        const bool is_due = s->last_index_at_us > asked_us &&
                            clock_mono_us() >= s->last_index_at_us + timeout_scaled(WAIT_VERDICT);
        if (is_due) {
            asked_us = s->last_index_at_us;
            lock_release(&s->lock);
            /* Errors are ignored: the survey then simply keeps waiting for the peers. */
            for (size_t i = 0; i < h->server_count; i++)
                (void)!oneshot_get_holds(s->round.client, &h->servers[i],
                                         clock_mono_us() + timeout_scaled(WAIT_VERDICT), on_holds,
                                         s);
            lock_acquire(&s->lock);
        } else {
            (void)timeout_cond_wait(&s->all_finished, &s->lock, INT64_MAX);
        }
        s->has_abandoned_slow = can_abandon_slow_locked(s);
    }
    if (s->has_abandoned_slow)
        fanout_mark_enough(&s->round.fanout);
    lock_release(&s->lock);
}

/* ---- all peers ------------------------------------------------------------------------------- */

static void run_survey_task(void *arg, size_t i)
{
    struct survey *s = arg;
    if (i < s->lookup->peer_count)
        query_peer(&s->peers[i]);
    else if (!s->lookup->is_trusting) /* a server's report is not signed */
        watch_slow_peers(s);
}

static size_t list_probe_rfcs(struct slice pattern, uint32_t out[SURVEY_PROBES_MAX])
{
    enum rfc_set_part part = RFC_SET_END;
    struct rfc_range range;
    struct slice word;
    size_t count = 0;
    while ((part = rfc_set_next(&pattern, WIRE_RFC_MAX, &range, &word)) == RFC_SET_RANGE) {
        if (range.last - range.first >= SURVEY_PROBES_MAX - count)
            return 0;
        for (uint32_t n = range.first; n <= range.last; n++)
            out[count++] = n;
    }
    return part == RFC_SET_END ? count : 0;
}

/* Keeps the rows of a partly read index, and any probe results that the index does not include. */
static void collect_remaining_offers(struct survey *s, struct survey_peer *p)
{
    for (struct offer *o = p->probed_offers.items;
         o != NULL && o < p->probed_offers.items + p->probed_offers.count; o++) {
        const struct rfc_entry e = {
            .rfc = o->rfc, .ttl_s = o->ttl_s, .attrs = o->attrs, .title = o->title};
        if (!has_offer(&p->partial_offers, o->rfc) &&
            (p->index == NULL || !has_offer(p->index, o->rfc)))
            (void)survey_add_offer(s, &p->partial_offers, &e);
    }
    struct offer_group *rest =
        p->partial_offers.count > 0 ? move_to_list(s, &p->partial_offers) : NULL;
    if (rest != NULL)
        add_holder(s, rest, &p->row->addr);
    offer_group_clear(&p->partial_offers);
    offer_group_clear(&p->probed_offers);
}

static int compare_addresses(const void *a, const void *b)
{
    return addr_compare(a, b);
}

enum di_err survey_run(struct survey *s)
{
    struct lookup *c = s->lookup;
    s->probe_count = list_probe_rfcs(s->request->pattern, s->probe_rfcs);
    if (lookup_get_peers(c, LOOKUP_PEERS_REQUIRED) == NULL)
        return c->peer_count == 0 ? DI_OK : DI_NOMEM;
    s->peers = calloc(c->peer_count, sizeof *s->peers);
    if (s->peers == NULL)
        return DI_NOMEM;
    for (size_t i = 0; i < c->peer_count; i++)
        s->peers[i] = (struct survey_peer){.survey = s, .row = &c->peers[i]};
    s->round.fanout = (struct fanout){.count = c->peer_count + 1, .query = run_survey_task};
    lock_init(&s->lock);
    cond_init(&s->all_finished);
    const enum di_err err = lookup_run_round(c, &s->round);
    cond_fini(&s->all_finished);
    lock_fini(&s->lock);
    for (size_t i = 0; i < c->peer_count; i++)
        collect_remaining_offers(s, &s->peers[i]);
    for (struct offer_group *o = s->groups; o != NULL; o = o->next)
        if (o->holder_count > 1)
            qsort(o->holders, o->holder_count, sizeof *o->holders, compare_addresses);
    /* Only the peers that responded are asked for years and statuses. */
    for (size_t i = 0; i < c->remote->count; i++) {
        c->remote->items[i].is_spare = s->peers[i].is_spare;
        c->remote->items[i].group_index = find_first_same_library(s, &s->peers[i]);
        if (!s->peers[i].has_responded) {
            c->remote->items[i].state = REMOTE_INCAPABLE;
            c->remote->items[i].has_missed_listing = true;
        }
    }
    return err;
}

/* Returns the first of probe_rfcs that no peer offers, or 0. */
static uint32_t find_unoffered(const struct survey *s)
{
    for (size_t i = 0; i < s->probe_count; i++)
        if (!number_set_has(&s->offered_rfcs, s->probe_rfcs[i]))
            return s->probe_rfcs[i];
    return 0;
}

void survey_report_silent(const struct survey *s, struct lookup_holders *h)
{
    const struct remote_peers *o = s->lookup->remote;
    char name[ADDR_TEXT_SIZE];
    uint32_t unoffered = find_unoffered(s);
    for (size_t i = 0; s->peers != NULL && i < s->lookup->peer_count; i++) {
        const struct survey_peer *p = &s->peers[i];
        enum di_err err = p->err;
        if (err == DI_CANCELLED && (!p->has_responded || s->has_abandoned_slow))
            err = DI_TIMEOUT;
        const struct unreached_diagnosis why = unreached_diagnose(p->row, err);
        if (err == DI_TIMEOUT && why.cause == UNREACHED_TUNNEL_LIMIT)
            err = DI_NO_TUNNEL;
        const bool has_accepted = i < o->count && o->has_accepted[i];
        addr_format(&p->row->addr, name);
        if (err != DI_OK && err != DI_CANCELLED && h->silent_count++ < SILENT_NAMED_MAX)
            lookup_warn(&h->gaps, "cannot fetch the list of RFCs from %s: %s%s", name,
                        di_err_text(err),
                        why.needs_tunnel && !has_accepted ? "; " DI_TUNNEL_HINT : "");
        if (err == DI_CANCELLED && unoffered != 0) { /* probes do not find other formats */
            lookup_warn(&h->gaps,
                        "%s is slow to respond but may have RFC %u in another format; to check, "
                        "query just that RFC",
                        name, unoffered);
            unoffered = 0;
        }
    }
    if (h->silent_count > SILENT_NAMED_MAX)
        lookup_warn(&h->gaps, "%zu more peers did not send their lists of RFCs",
                    h->silent_count - SILENT_NAMED_MAX);
}

void survey_fini(struct survey *s)
{
    while (s->groups != NULL) {
        struct offer_group *o = s->groups;
        s->groups = o->next;
        offer_group_clear(o);
        free(o->holders);
        free(o);
    }
    number_set_fini(&s->probe_hits);
    number_set_fini(&s->offered_rfcs);
    free(s->peers);
}
