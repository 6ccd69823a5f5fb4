/*
 * Finds out which peer holds which documents, for `ls`. Run by the thread that asks, which waits
 * for the threads "ask N".
 */
#include "consult_impl.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/client/lookup.h"
#include "p2pdi/common/net/unreached.h"
#include "p2pdi/library/store/library.h"
#include "p2pdi/rfc/cite/pattern.h"
#include "p2pdi/rfc/cite/rfc_set.h"
#include "p2pdi/rfc/metadata/head.h"

#include <stdlib.h>
#include <string.h>

/*
 * Up to this many documents are looked up one by one, because an index may take minutes on a slow
 * line.
 */
#define FEW 32
#define SILENT_NAMED_MAX 8

struct offers {
    struct offer {
        struct rfc_entry entry;
        char *title; /* owned */
    } * at;
    size_t count, cap;
};

struct survey {
    struct consult_round round;
    struct consult *consult;
    struct slice pattern;
    uint32_t few[FEW];
    size_t few_count; /* 0: the pattern names more than FEW RFCs, or is no list of numbers */
    struct asked {
        enum di_err err;
        bool has_answered;
    } * asked; /* for each peer; set by the thread that asks it */
    bool has_own;
    struct number_set of_author;

    struct lock lock;          /* guards all below */
    struct offers all, single; /* from indexes, and from answers for single documents */
    struct number_set offered; /* all offered RFCs, including those that do not match the pattern */
    size_t found;              /* how many RFCs of `few` have an offer */
    size_t looked; /* how many peers have answered the look-up of `few`, or have failed */
    bool lacks_memory;
};

static bool fits(const struct survey *s, const struct rfc_entry *e)
{
    return s->pattern.n == 0 || pattern_fits(s->pattern, e->rfc, e->title);
}

/* With --trust the pattern has to fit the signed title, which is looked up later. */
static bool add_offer(struct survey *s, struct offers *to, const struct rfc_entry *e)
{
    if (!number_set_add(&s->offered, e->rfc) && s->offered.failed)
        s->lacks_memory = true;
    if (!s->consult->is_trusting && !fits(s, e))
        return true;
    char *title = strdup(e->title);
    if (title == NULL || !ARRAY_ROOM(to->at, to->count, to->cap))
        s->lacks_memory = true;
    if (s->lacks_memory) {
        free(title);
        return false;
    }
    to->at[to->count] = (struct offer){*e, title};
    to->at[to->count++].entry.title = title;
    return true;
}

static bool add_row(struct survey *s, struct offers *to, const struct wire_index_row *row)
{
    return add_offer(s, to,
                     &(struct rfc_entry){.rfc = row->rfc,
                                         .ttl_s = row->ttl_s,
                                         .holder = row->holder,
                                         .facts = row->facts,
                                         .title = row->title});
}

static bool has_offer(const struct offers *o, uint32_t rfc, const struct addr *holder)
{
    for (size_t i = 0; i < o->count; i++)
        if (o->at[i].entry.rfc == rfc &&
            (holder == NULL || addr_equal(&o->at[i].entry.holder, holder)))
            return true;
    return false;
}

static void offers_fini(struct offers *o)
{
    for (size_t i = 0; i < o->count; i++)
        free(o->at[i].title);
    free(o->at);
}

/* ---- the peers ------------------------------------------------------------------------------- */

static size_t list_few(struct slice pattern, uint32_t out[FEW])
{
    enum rfc_set_part part = RFC_SET_END;
    struct rfc_range range;
    struct slice word;
    size_t count = 0;
    while ((part = rfc_set_next(&pattern, WIRE_RFC_MAX, &range, &word)) == RFC_SET_RANGE) {
        if (range.last - range.first >= FEW - count)
            return 0;
        for (uint32_t n = range.first; n <= range.last; n++)
            out[count++] = n;
    }
    return part == RFC_SET_END ? count : 0;
}

static bool on_row(void *arg, const struct wire_index_row *row)
{
    struct survey *s = arg;
    lock_acquire(&s->lock);
    const bool more = add_row(s, &s->all, row);
    lock_release(&s->lock);
    return more;
}

/*
 * Starts the timeout for slow peers once all RFCs of `few` are found, or once some are and all
 * look-ups have ended.
 */
static void check_found_locked(struct survey *s)
{
    if (s->found > 0 && (s->found == s->few_count || s->looked == s->consult->peer_count))
        at_once_enough(&s->round.asking);
}

static void on_document(void *arg, struct wire_index_row *row, struct slice head)
{
    struct survey *s = arg;
    (void)title_from_head(head, row->title);
    lock_acquire(&s->lock);
    if (!has_offer(&s->single, row->rfc, NULL))
        for (size_t i = 0; i < s->few_count; i++)
            if (s->few[i] == row->rfc)
                s->found++;
    (void)add_row(s, &s->single, row);
    check_found_locked(s);
    lock_release(&s->lock);
}

static void ask_peer(void *arg, size_t i)
{
    struct survey *s = arg;
    const struct addr *peer = &s->consult->peers[i].addr;
    const struct lookup lookup = {.rfcs = s->few,
                                  .count = s->few_count,
                                  .head_bytes = TITLE_HEAD_BYTES,
                                  .found = on_document,
                                  .arg = s};
    enum di_err err = DI_OK;
    if (s->few_count > 0)
        err = asker_look_up(s->round.asker, peer, &lookup, clock_mono_us() + timeout_of(WAIT_CALL));
    lock_acquire(&s->lock);
    s->looked++;
    check_found_locked(s);
    lock_release(&s->lock);
    const bool has_looked = s->few_count > 0 && err == DI_OK;
    /* Ask for the index even after a look-up: it also lists documents that are not plain text. */
    if (err == DI_OK || err == DI_PROTOCOL || err == DI_CLOSED)
        err = asker_index(s->round.asker, peer, clock_mono_us() + timeout_of(WAIT_CALL), on_row, s);
    s->asked[i] = (struct asked){err, has_looked || err == DI_OK};
}

static enum di_err ask_peers(struct survey *s)
{
    struct consult *c = s->consult;
    s->round.asking = (struct at_once){.count = c->peer_count, .ask = ask_peer};
    lock_init(&s->lock);
    const enum di_err err = consult_run_round(c, &s->round);
    lock_fini(&s->lock);
    for (const struct offer *o = s->single.at; o != NULL && o < s->single.at + s->single.count; o++)
        if (!has_offer(&s->all, o->entry.rfc, &o->entry.holder))
            (void)add_offer(s, &s->all, &o->entry);
    /* Only the peers that have answered are asked for years and statuses. */
    for (size_t i = 0; i < c->others->count; i++)
        if (!s->asked[i].has_answered) {
            c->others->at[i].state = OTHER_UNABLE;
            c->others->at[i].has_ignored_ls = true;
        }
    return err;
}

static void name_silent(const struct survey *s, struct consult_holders *h)
{
    char name[ADDR_TEXT_SIZE];
    for (size_t i = 0; i < s->consult->peer_count; i++) {
        enum di_err err = s->asked[i].err;
        if (err == DI_CANCELLED && !s->asked[i].has_answered)
            err = DI_TIMEOUT;
        const struct unreached why = unreached_why(&s->consult->peers[i], err);
        if (err == DI_TIMEOUT && why.cause == UNREACHED_TUNNEL_LIMIT)
            err = DI_NO_TUNNEL;
        const struct others *o = s->consult->others;
        const bool has_accepted = o != NULL && i < o->count && o->has_accepted[i];
        addr_format(&s->consult->peers[i].addr, name);
        if (err != DI_OK && err != DI_CANCELLED && h->silent++ < SILENT_NAMED_MAX)
            consult_say(&h->gaps, "%s does not tell what it has: %s%s", name, di_err_text(err),
                        why.needs_tunnel && !has_accepted ? "; " DI_TUNNEL_HINT : "");
    }
    if (h->silent > SILENT_NAMED_MAX)
        consult_say(&h->gaps, "%zu more peers do not tell what they have",
                    h->silent - SILENT_NAMED_MAX);
}

/* ---- the libraries --------------------------------------------------------------------------- */

static bool on_own(void *arg, const struct rfc_entry *e)
{
    struct survey *s = arg;
    s->has_own = true;
    return number_set_has(&s->offered, e->rfc) || add_offer(s, &s->all, e);
}

struct lack_question {
    const struct survey *survey;
    bool has_more;
};

static void note_text(void *arg, uint32_t rfc, const char *name)
{
    struct lack_question *q = arg;
    const struct survey *s = q->survey;
    bool is_asked = s->few_count == 0;
    (void)name;
    for (size_t i = 0; i < s->few_count; i++)
        is_asked |= s->few[i] == rfc;
    q->has_more |= is_asked && !number_set_has(&s->offered, rfc);
}

/*
 * Adds a library's documents. If there are peers, it is read only if it has a text that no peer
 * offers.
 */
static enum di_err add_library(struct survey *s, const struct consult_library *l)
{
    struct lack_question q = {s, s->consult->peer_count == 0};
    bool are_offered = s->few_count > 0;
    for (size_t i = 0; i < s->few_count; i++)
        are_offered &= number_set_has(&s->offered, s->few[i]);
    if (l->place.library == NULL || are_offered)
        return DI_OK;
    if (!q.has_more)
        (void)!library_texts(l->place.library, note_text, NULL, &q);
    return q.has_more ? consult_list_own(s->consult, l, on_own, s) : DI_OK;
}

/* ---- the answer ------------------------------------------------------------------------------ */

/*
 * Visits the matching offers. With --trust, local titles replace the peers' titles. Returns whether
 * some title is unchecked.
 */
static bool visit_all(struct survey *s, struct consult_holders *h, struct number_set *visited)
{
    struct consult *c = s->consult;
    bool has_loose_title = false;
    for (size_t i = 0; i < s->all.count && !s->lacks_memory; i++) {
        struct rfc_entry e = s->all.at[i].entry;
        char title[RFC_TITLE_SIZE];
        if ((h->author != NULL && !number_set_has(&s->of_author, e.rfc)) ||
            briefs_get(&h->briefs, e.rfc).year < h->since)
            continue;
        const bool is_known = c->is_trusting && consult_find_title(c, e.rfc, title);
        if (is_known)
            e.title = title;
        if (!fits(s, &e))
            continue;
        has_loose_title |= c->is_trusting && !is_known && (!e.own || !cards_is_listed(e.rfc));
        (void)number_set_add(visited, e.rfc);
        s->lacks_memory = !h->visit(h->arg, &e);
    }
    return has_loose_title;
}

/* --since needs the years before the offers are visited. */
static enum di_err find_years(struct survey *s, struct consult_holders *h)
{
    struct number_set rfcs = {0};
    enum di_err err = DI_OK;
    for (size_t i = 0; i < s->all.count; i++)
        (void)number_set_add(&rfcs, s->all.at[i].entry.rfc);
    if (rfcs.count > 0)
        err = consult_find_briefs(s->consult, &(struct briefs_question){.rfcs = &rfcs}, &h->briefs);
    for (size_t i = 0; i < rfcs.count; i++)
        if (briefs_get(&h->briefs, rfcs.at[i]).year == 0)
            s->consult->lacks->undated++;
    s->lacks_memory |= rfcs.failed;
    number_set_fini(&rfcs);
    return err;
}

enum di_err consult_holders(struct consult *c, struct consult_holders *h)
{
    struct survey s = {.consult = c, .pattern = h->pattern};
    struct number_set rfcs = {0};
    const bool skips_listing = c->cfg.skips_listing;
    s.few_count = list_few(h->pattern, s.few);
    /* If no rfc-index.txt has an RFC, only its first page tells the authors and the year. */
    if (h->author != NULL || h->since != 0)
        c->cfg.skips_listing = false;
    consult_begin(c, &h->gaps);
    const bool has_peers = consult_others(c, CONSULT_NEEDED) != NULL;
    s.asked = calloc(c->peer_count + 1, sizeof *s.asked);
    if (s.asked == NULL)
        return consult_end(c, &h->gaps, DI_NOMEM);
    enum di_err err = has_peers ? ask_peers(&s) : DI_OK;
    for (enum consult_which which = CONSULT_FIRST; which <= CONSULT_SECOND && err == DI_OK; which++)
        err = add_library(&s, &c->libraries[which]);
    if (err == DI_OK && h->author != NULL)
        err = consult_find_author(c, h->author, &s.of_author);
    if (err == DI_OK && h->since != 0)
        err = find_years(&s, h);
    c->cfg.skips_listing = skips_listing;
    const bool has_loose_title = err == DI_OK && visit_all(&s, h, &rfcs);
    if (rfcs.count > 0 && h->since == 0) /* a failure only leaves out years and statuses */
        (void)!consult_find_briefs(c, &(struct briefs_question){.rfcs = &rfcs}, &h->briefs);
    consult_judge_list(c, &rfcs, &h->briefs);
    err = consult_end(c, &h->gaps, s.lacks_memory ? DI_NOMEM : err);
    if (has_loose_title && !h->briefs.is_unchecked)
        consult_say(&h->gaps, "titles are unchecked: the signed list does not vouch for them");
    h->briefs.is_unchecked |= has_loose_title;
    h->has_own = s.has_own;
    name_silent(&s, h);
    number_set_fini(&rfcs);
    number_set_fini(&s.of_author);
    number_set_fini(&s.offered);
    offers_fini(&s.all);
    offers_fini(&s.single);
    free(s.asked);
    return err;
}
