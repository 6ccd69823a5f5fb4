/*
 * Asks all peers which documents they hold, for `ls`. Run by the thread that asks, which waits for
 * the threads "ask N".
 */
#include "survey.h"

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
#define LONG_ROWS 1000 /* reading so many rows takes about a millisecond */
/* So many peers with the same library are asked for years and statuses, since some may fail. */
#define ALIKE_ASKED_MAX 4

struct survey_peer {
    struct survey *survey;
    const struct wire_peer_row *row;
    struct offers singles; /* from the answers for single documents */
    struct offers rows;    /* of an index that is being read, or that has a wrong row */
    size_t row_count;      /* how many rows have been read, including those that do not match */
    const struct offers *index; /* the peer's whole index; NULL: it has not come */
    struct sha256 companions;   /* a digest of the field Companions that came with the index */
    bool is_spare;              /* ALIKE_ASKED_MAX peers with the same library were quicker */
    bool has_ended, has_answered;
    bool has_nothing_new; /* a server says so, while the peer is still being asked */
    enum di_err err;
};

/* ---- offers ---------------------------------------------------------------------------------- */

void offers_clear(struct offers *o)
{
    for (size_t i = 0; i < o->count; i++)
        free(o->at[i].title);
    free(o->at);
    o->at = NULL;
    o->count = o->cap = 0;
}

static bool has_offer(const struct offers *o, uint32_t rfc)
{
    for (size_t i = 0; i < o->count; i++)
        if (o->at[i].rfc == rfc)
            return true;
    return false;
}

struct offers *survey_new_offers(struct survey *s)
{
    struct offers *o = calloc(1, sizeof *o);
    if (o == NULL) {
        s->lacks_memory = true;
        return NULL;
    }
    o->next = s->offers;
    s->offers = o;
    return o;
}

/* With --trust the pattern has to fit the signed title, which is looked up later. */
bool survey_add(struct survey *s, struct offers *to, const struct rfc_entry *e)
{
    const struct slice pattern = s->question->pattern;
    if (!number_set_add(&s->offered, e->rfc) && s->offered.failed)
        s->lacks_memory = true;
    if (!s->consult->is_trusting && pattern.n > 0 && !pattern_fits(pattern, e->rfc, e->title))
        return true;
    char *title = strdup(e->title);
    if (title == NULL || !ARRAY_ROOM(to->at, to->count, to->cap))
        s->lacks_memory = true;
    if (s->lacks_memory) {
        free(title);
        return false;
    }
    to->at[to->count] = (struct offer){.rfc = e->rfc, .ttl_s = e->ttl_s, .facts = e->attrs};
    to->at[to->count++].title = title;
    return true;
}

static bool add_row(struct survey *s, struct offers *to, const struct wire_index_row *row)
{
    const struct rfc_entry e = {
        .rfc = row->rfc, .ttl_s = row->ttl_s, .attrs = row->attrs, .title = row->title};
    return survey_add(s, to, &e);
}

static void add_holder(struct survey *s, struct offers *o, const struct addr *holder)
{
    if (ARRAY_ROOM(o->holders, o->holder_count, o->holder_cap))
        o->holders[o->holder_count++] = *holder;
    else
        s->lacks_memory = true;
}

/* Moves a peer's offers into the survey's list. NULL: no memory. */
static struct offers *move_to_list(struct survey *s, struct offers *from)
{
    struct offers *o = survey_new_offers(s);
    if (o == NULL)
        return NULL;
    o->at = from->at;
    o->count = from->count;
    o->cap = from->cap;
    *from = (struct offers){0};
    return o;
}

/* ---- one peer's index ------------------------------------------------------------------------ */

static struct offers *find_index_locked(const struct survey *s, const struct sha256 *digest)
{
    struct offers *o = s->offers;
    while (o != NULL && !(o->has_digest && sha256_equal(&o->digest, digest)))
        o = o->next;
    return o;
}

static bool has_index(void *arg, const struct sha256 *digest)
{
    struct survey *s = ((struct survey_peer *)arg)->survey;
    lock_acquire(&s->lock);
    const bool has = find_index_locked(s, digest) != NULL;
    lock_release(&s->lock);
    return has;
}

static void load_base(void *arg, struct buf *table)
{
    const struct lookup *c = ((struct survey_peer *)arg)->survey->consult;
    for (size_t i = 0; i < LOOKUP_LIBRARIES && table->len == 0; i++)
        state_index_load(c->cfg.state, c->libraries[i].place.library, table);
}

static bool on_row(void *arg, const struct wire_index_row *row)
{
    struct survey_peer *p = arg;
    if (++p->row_count % LONG_ROWS == 0)
        fanout_mark_busy(&p->survey->round.asking);
    lock_acquire(&p->survey->lock);
    const bool more = add_row(p->survey, &p->rows, row);
    lock_release(&p->survey->lock);
    return more;
}

/* Would both peers report the same years and statuses? */
static bool are_alike(const struct survey_peer *p, const struct survey_peer *q)
{
    return q->index == p->index && sha256_equal(&q->companions, &p->companions) &&
           strcmp(q->row->version, p->row->version) == 0;
}

/* Counts the peers that are like p, including p. */
static size_t count_alike_locked(const struct survey *s, const struct survey_peer *p)
{
    size_t count = 0;
    for (const struct survey_peer *q = s->peers; q < s->peers + s->consult->peer_count; q++)
        if (are_alike(p, q))
            count++;
    return count;
}

/* Returns the position of the first peer that is like p. */
static size_t find_first_alike(const struct survey *s, const struct survey_peer *p)
{
    size_t i = 0;
    while (!are_alike(p, &s->peers[i]))
        i++;
    return i;
}

static void on_index(void *arg, const struct sha256 *digest, struct slice companions)
{
    struct survey_peer *p = arg;
    struct survey *s = p->survey;
    lock_acquire(&s->lock);
    struct offers *index = find_index_locked(s, digest);
    if (index == NULL)
        index = move_to_list(s, &p->rows);
    if (index != NULL) {
        index->has_digest = true;
        index->digest = *digest;
        add_holder(s, index, &p->row->addr);
        p->index = index;
        sha256_of(companions.p != NULL ? companions.p : "", companions.n, &p->companions);
        p->is_spare = count_alike_locked(s, p) > ALIKE_ASKED_MAX;
    }
    s->index_us = clock_mono_us();
    lock_release(&s->lock);
    offers_clear(&p->rows);
}

/* ---- asking one peer ------------------------------------------------------------------------- */

/*
 * Starts the timeout for slow peers once all RFCs of `few` are found, or once some are and all
 * look-ups have ended.
 */
static void check_found_locked(struct survey *s)
{
    size_t found = 0;
    for (size_t i = 0; i < s->few_count; i++)
        if (number_set_has(&s->answered, s->few[i]))
            found++;
    if (found > 0 && (found == s->few_count || s->looked == s->consult->peer_count))
        fanout_enough(&s->round.asking);
}

static void on_document(void *arg, struct wire_index_row *row, struct slice head)
{
    struct survey_peer *p = arg;
    struct survey *s = p->survey;
    (void)title_from_head(head, row->title);
    lock_acquire(&s->lock);
    (void)number_set_add(&s->answered, row->rfc);
    (void)add_row(s, &p->singles, row);
    check_found_locked(s);
    lock_release(&s->lock);
}

static void ask_peer(struct survey_peer *p)
{
    struct survey *s = p->survey;
    struct oneshot *asker = s->round.asker;
    const struct doc_probe lookup = {.rfcs = s->few,
                                     .count = s->few_count,
                                     .head_bytes = TITLE_HEAD_BYTES,
                                     .on_found = on_document,
                                     .arg = p};
    const struct index_reader reader = {.has_digest = has_index,
                                        .visit = on_row,
                                        .end = on_index,
                                        .write_base =
                                            wire_can_send_have(p->row->version) ? load_base : NULL,
                                        .arg = p};
    enum di_err err = DI_OK;
    if (s->few_count > 0)
        err = oneshot_probe(asker, &p->row->addr, &lookup,
                            clock_mono_us() + timeout_scaled(WAIT_CALL));
    lock_acquire(&s->lock);
    s->looked++;
    check_found_locked(s);
    lock_release(&s->lock);
    const bool has_looked = s->few_count > 0 && err == DI_OK;
    /* Ask for the index even after a look-up: it also lists documents that are not plain text. */
    if (err == DI_OK || err == DI_PROTOCOL || err == DI_CLOSED)
        err = oneshot_index_once(asker, &p->row->addr, clock_mono_us() + timeout_scaled(WAIT_CALL),
                                 &reader);
    lock_acquire(&s->lock);
    p->err = err;
    p->has_answered = has_looked || err == DI_OK;
    p->has_ended = true;
    if (++s->ended == s->consult->peer_count)
        cond_signal(&s->changed);
    lock_release(&s->lock);
}

/* ---- slow peers ------------------------------------------------------------------------------ */

/*
 * Is each RFC in the ranges of a Holds value offered (PROTOCOL.md, "Firewalled peers")? The ranges
 * may name too many numbers, but never too few.
 */
static bool are_offered_locked(const struct survey *s, struct slice holds)
{
    struct wire_holds held = wire_holds_begin(holds);
    while (wire_holds_next(&held))
        for (uint32_t rfc = held.first; rfc <= held.last; rfc++)
            if (wire_holds_has(&held, rfc) && !number_set_has(&s->offered, rfc))
                return false;
    return !held.is_malformed;
}

static void on_holds(void *arg, const struct wire_peer_row *row, struct slice holds)
{
    struct survey *s = arg;
    lock_acquire(&s->lock);
    for (struct survey_peer *p = s->peers; p < s->peers + s->consult->peer_count; p++)
        if (!p->has_ended && !row->dead && addr_equal(&p->row->addr, &row->addr) &&
            p->row->tunnel.tag == row->tunnel.tag)
            p->has_nothing_new |= are_offered_locked(s, holds);
    lock_release(&s->lock);
}

static bool has_match_locked(const struct survey *s)
{
    for (const struct offers *o = s->offers; o != NULL; o = o->next)
        if (o->count > 0)
            return true;
    return false;
}

static bool may_leave_slow_locked(const struct survey *s)
{
    /* A server knows only of texts, so a slow peer may have the only match in another format. */
    if (!has_match_locked(s))
        return false;
    for (const struct survey_peer *p = s->peers; p < s->peers + s->consult->peer_count; p++)
        if (!p->has_ended && !p->has_nothing_new)
            return false;
    return s->ended < s->consult->peer_count;
}

/*
 * Gives up the peers that are still being asked long after the last index has come, if a server says
 * that they have nothing new. That word has no hashes and may lag, so these peers are named.
 */
static void watch_slow_peers(struct survey *s)
{
    const struct lookup_holders *h = s->question;
    int64_t asked_us = 0;
    lock_acquire(&s->lock);
    while (s->ended < s->consult->peer_count && !s->has_left_slow) {
        const bool is_due =
            s->index_us > asked_us && clock_mono_us() >= s->index_us + timeout_scaled(WAIT_VERDICT);
        if (is_due) {
            asked_us = s->index_us;
            lock_release(&s->lock);
            for (size_t i = 0; i < h->server_count; i++) /* after a failure the peers are awaited */
                (void)!oneshot_holds(s->round.asker, &h->servers[i],
                                     clock_mono_us() + timeout_scaled(WAIT_VERDICT), on_holds, s);
            lock_acquire(&s->lock);
        } else {
            (void)timeout_wait(&s->changed, &s->lock, INT64_MAX);
        }
        s->has_left_slow = may_leave_slow_locked(s);
    }
    if (s->has_left_slow)
        fanout_enough(&s->round.asking);
    lock_release(&s->lock);
}

/* ---- all peers ------------------------------------------------------------------------------- */

static void ask(void *arg, size_t i)
{
    struct survey *s = arg;
    if (i < s->consult->peer_count)
        ask_peer(&s->peers[i]);
    else if (!s->consult->is_trusting) /* nobody has signed what a server says */
        watch_slow_peers(s);
}

static size_t list_few(struct slice pattern, uint32_t out[SURVEY_FEW])
{
    enum rfc_set_part part = RFC_SET_END;
    struct rfc_range range;
    struct slice word;
    size_t count = 0;
    while ((part = rfc_set_next(&pattern, WIRE_RFC_MAX, &range, &word)) == RFC_SET_RANGE) {
        if (range.last - range.first >= SURVEY_FEW - count)
            return 0;
        for (uint32_t n = range.first; n <= range.last; n++)
            out[count++] = n;
    }
    return part == RFC_SET_END ? count : 0;
}

/* Keeps the rows before a wrong one, and the answers for single documents that no row repeats. */
static void keep_the_rest(struct survey *s, struct survey_peer *p)
{
    for (struct offer *o = p->singles.at; o != NULL && o < p->singles.at + p->singles.count; o++) {
        const struct rfc_entry e = {
            .rfc = o->rfc, .ttl_s = o->ttl_s, .attrs = o->facts, .title = o->title};
        if (!has_offer(&p->rows, o->rfc) && (p->index == NULL || !has_offer(p->index, o->rfc)))
            (void)survey_add(s, &p->rows, &e);
    }
    struct offers *rest = p->rows.count > 0 ? move_to_list(s, &p->rows) : NULL;
    if (rest != NULL)
        add_holder(s, rest, &p->row->addr);
    offers_clear(&p->rows);
    offers_clear(&p->singles);
}

static int by_address(const void *a, const void *b)
{
    return addr_compare(a, b);
}

enum di_err survey_run(struct survey *s)
{
    struct lookup *c = s->consult;
    s->few_count = list_few(s->question->pattern, s->few);
    if (lookup_others(c, LOOKUP_NEEDED) == NULL)
        return c->peer_count == 0 ? DI_OK : DI_NOMEM;
    s->peers = calloc(c->peer_count, sizeof *s->peers);
    if (s->peers == NULL)
        return DI_NOMEM;
    for (size_t i = 0; i < c->peer_count; i++)
        s->peers[i] = (struct survey_peer){.survey = s, .row = &c->peers[i]};
    s->round.asking = (struct fanout){.count = c->peer_count + 1, .query = ask};
    lock_init(&s->lock);
    cond_init(&s->changed);
    const enum di_err err = lookup_run_round(c, &s->round);
    cond_fini(&s->changed);
    lock_fini(&s->lock);
    for (size_t i = 0; i < c->peer_count; i++)
        keep_the_rest(s, &s->peers[i]);
    for (struct offers *o = s->offers; o != NULL; o = o->next)
        if (o->holder_count > 1)
            qsort(o->holders, o->holder_count, sizeof *o->holders, by_address);
    /* Only the peers that have answered are asked for years and statuses. */
    for (size_t i = 0; i < c->others->count; i++) {
        c->others->at[i].is_spare = s->peers[i].is_spare;
        c->others->at[i].group = find_first_alike(s, &s->peers[i]);
        if (!s->peers[i].has_answered) {
            c->others->at[i].state = OTHER_UNABLE;
            c->others->at[i].has_ignored_ls = true;
        }
    }
    return err;
}

/* Returns the first number of `few` that nobody offers, or 0. */
static uint32_t find_lacking(const struct survey *s)
{
    for (size_t i = 0; i < s->few_count; i++)
        if (!number_set_has(&s->offered, s->few[i]))
            return s->few[i];
    return 0;
}

void survey_name_silent(const struct survey *s, struct lookup_holders *h)
{
    const struct remote_peers *o = s->consult->others;
    char name[ADDR_TEXT_SIZE];
    uint32_t lacking = find_lacking(s);
    for (size_t i = 0; s->peers != NULL && i < s->consult->peer_count; i++) {
        const struct survey_peer *p = &s->peers[i];
        enum di_err err = p->err;
        if (err == DI_CANCELLED && (!p->has_answered || s->has_left_slow))
            err = DI_TIMEOUT;
        const struct unreached why = unreached_diagnose(p->row, err);
        if (err == DI_TIMEOUT && why.cause == UNREACHED_TUNNEL_LIMIT)
            err = DI_NO_TUNNEL;
        const bool has_accepted = i < o->count && o->has_accepted[i];
        addr_format(&p->row->addr, name);
        if (err != DI_OK && err != DI_CANCELLED && h->silent++ < SILENT_NAMED_MAX)
            lookup_say(&h->gaps, "cannot fetch the list of RFCs from %s: %s%s", name,
                       di_err_text(err),
                       why.needs_tunnel && !has_accepted ? "; " DI_TUNNEL_HINT : "");
        if (err == DI_CANCELLED && lacking != 0) { /* only its index tells of other formats */
            lookup_say(&h->gaps,
                       "%s is slow to respond but may have RFC %u in another format; to check, "
                       "query just that RFC",
                       name, lacking);
            lacking = 0;
        }
    }
    if (h->silent > SILENT_NAMED_MAX)
        lookup_say(&h->gaps, "%zu more peers did not send their lists of RFCs",
                   h->silent - SILENT_NAMED_MAX);
}

void survey_fini(struct survey *s)
{
    while (s->offers != NULL) {
        struct offers *o = s->offers;
        s->offers = o->next;
        offers_clear(o);
        free(o->holders);
        free(o);
    }
    number_set_fini(&s->answered);
    number_set_fini(&s->offered);
    free(s->peers);
}
