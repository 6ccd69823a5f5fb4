/*
 * Runs searches and looks up years and statuses for a dashboard. The screen leaves its requests
 * under the lock, and takes the results from there. The thread "search" starts with the first
 * request.
 */
#include "p2pdi/front/dashboard/search_worker.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/peer/peer.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

#define HITS 50
/* The least pause between two look-ups of years and statuses. */
#define AGAIN_US (3 * CLOCK_US_PER_S)

struct search_worker {
    struct search_worker_config with;
    /* Only the worker thread uses these two. */
    struct briefs heard;     /* the years and statuses that other peers have sent */
    struct number_set asked; /* the RFCs about which other peers were asked already */

    struct lock lock; /* guards what follows */
    struct cond changed;
    struct thread thread;
    bool stop;
    bool has_query; /* `query` waits to be searched */
    struct search_query query;
    bool asks_peers;
    bool has_found; /* `found` has results that the screen has not taken yet */
    struct tui_found found;
    size_t documents, looked_at; /* the screen's count of documents: now, and at the last look-up */
    bool has_briefs;             /* `briefs` has results that the screen has not taken yet */
    struct briefs briefs;
};

/* ---- the thread ------------------------------------------------------------------------------ */

static bool is_superseded(void *arg)
{
    struct search_worker *l = arg;
    lock_acquire(&l->lock);
    bool is = l->stop || l->has_query;
    lock_release(&l->lock);
    return is;
}

static bool walk_peers(void *arg, const struct lookup_walk *walk)
{
    peer_walk_peers(((const struct search_worker *)arg)->with.peer, walk->visit, walk->arg);
    return true;
}

static bool walk_search_peers(void *arg, const struct lookup_walk *walk)
{
    return peer_walk_search_peers(((const struct search_worker *)arg)->with.peer, walk->visit,
                                  walk->arg);
}

/* Returns the configuration that all look-ups of the dashboard share. */
static struct lookup_config config_of(struct search_worker *l)
{
    return (struct lookup_config){.library = l->with.library,
                                  .second = l->with.second,
                                  .state = l->with.state,
                                  .arg = l,
                                  .walk_peers = l->with.peer != NULL ? walk_peers : NULL};
}

struct unasked {
    const struct number_set *asked;
    struct number_set rfcs;
};

static bool see_entry(void *arg, const struct rfc_entry *e)
{
    struct unasked *unasked = arg;
    if (!number_set_has(unasked->asked, e->rfc))
        (void)number_set_add(&unasked->rfcs, e->rfc);
    return true;
}

/*
 * Asks the peers once for each RFC's year and status. Asks again after unchecked answers, since a
 * signed index may yet come.
 */
static void ask_for_briefs(struct search_worker *l, struct lookup *c)
{
    struct unasked unasked = {.asked = &l->asked};
    const struct briefs_question q = {.rfcs = &unasked.rfcs};
    struct lookup_gaps gaps;
    if (l->heard.is_unchecked) {
        briefs_fini(&l->heard);
        number_set_fini(&l->asked);
    }
    peer_walk_index(l->with.peer, see_entry, &unasked);
    if (unasked.rfcs.count > 0 && lookup_briefs(c, &q, &l->heard, &gaps) == DI_OK)
        number_set_add_all(&l->asked, &unasked.rfcs);
    number_set_fini(&unasked.rfcs);
}

static void look_at_cards(struct search_worker *l)
{
    const struct briefs_question all = {.first = 1, .last = RFC_NUMBER_MAX};
    struct lookup_config cfg = config_of(l);
    struct lookup *c = NULL;
    struct briefs b = {0};
    struct lookup_gaps gaps;
    cfg.is_cancelled = is_superseded;
    if (lookup_new(&cfg, &c) == DI_OK && lookup_briefs(c, &all, &b, &gaps) != DI_CANCELLED &&
        l->with.peer != NULL)
        ask_for_briefs(l, c);
    lookup_free(c);
    briefs_add_all(&b, &l->heard);
    lock_acquire(&l->lock);
    l->has_briefs = !l->has_query;
    if (l->has_query) /* a search has interrupted the look-up, so it is repeated later */
        l->looked_at = 0;
    briefs_fini(&l->briefs);
    l->briefs = b;
    lock_release(&l->lock);
}

/* Hands the state of the search to the screen. Takes the hits of f. */
static void tell(struct search_worker *l, const struct tui_found *f)
{
    lock_acquire(&l->lock);
    free(l->found.results.hits);
    l->found = *f;
    l->has_found = !l->has_query;
    lock_release(&l->lock);
    wake_fd_signal(l->with.wake);
}

static void tell_progress(void *arg, size_t done, size_t total, uint64_t bytes)
{
    struct tui_found f = {0};
    (void)bytes;
    (void)snprintf(f.note, sizeof f.note, "building the search index: %zu of %zu", done, total);
    if (done % 64 == 63)
        tell(arg, &f);
}

static void tell_waiting(void *arg, const char *sentence)
{
    struct tui_found f = {0};
    (void)snprintf(f.note, sizeof f.note, "%s", sentence);
    tell(arg, &f);
}

static void write_note(const struct lookup_gaps *gaps, struct tui_found *f)
{
    const char *note = gaps->has_asked_peers ? "" : "local library only";
    if (gaps->count > 0)
        note = gaps->sentences[0];
    else if (!f->results.has_searched)
        note = "no RFCs are indexed";
    (void)snprintf(f->note, sizeof f->note, "%s", note);
    if (gaps->count == 1 && gaps->old_index[0] != '\0')
        (void)snprintf(f->note, sizeof f->note, "status as of %s", gaps->old_index);
    else if (gaps->count == 0 && gaps->lacks_standing)
        (void)snprintf(f->note, sizeof f->note, "%.64s%sresults " RFC_UNKNOWN_BRIEF, note,
                       *note != '\0' ? "; " : "");
}

/* Makes the last word of the query a prefix: "retr" becomes "retr*". false: that is impossible. */
static bool extend_word(struct search_query *q)
{
    char typed[QUERY_BYTES_MAX + 2];
    const int n = snprintf(typed, sizeof typed, "%s*", q->typed);
    return n > 1 && isalpha((unsigned char)typed[n - 2]) &&
           query_parse(slice_of(typed), q) == DI_OK;
}

static void search_texts(struct search_worker *l, const struct search_query *q, bool asks_peers)
{
    struct search_request request = {.query = *q, .limit = HITS};
    struct tui_found f = {.is_over = true};
    struct lookup_config cfg = config_of(l);
    struct lookup *c = NULL;
    struct lookup_gaps gaps;
    cfg.may_index = l->with.has_index;
    if (!asks_peers)
        cfg.walk_peers = NULL;
    cfg.walk_search_peers = cfg.walk_peers != NULL ? walk_search_peers : NULL;
    cfg.is_cancelled = is_superseded;
    cfg.waiting = tell_waiting;
    cfg.progress = tell_progress;
    enum di_err err = lookup_new(&cfg, &c);
    if (err == DI_OK)
        err = lookup_search(c, &request, &f.results, &gaps);
    if (err == DI_OK && f.results.count == 0 && extend_word(&request.query)) {
        free(f.results.hits);
        f.results = (struct search_results){0};
        err = lookup_search(c, &request, &f.results, &gaps);
    }
    if (err == DI_OK)
        write_note(&gaps, &f);
    else
        (void)snprintf(f.note, sizeof f.note, "the search failed: %s", di_err_text(err));
    lookup_free(c);
    tell(l, &f);
}

static void run(void *arg)
{
    struct search_worker *l = arg;
    int64_t again_us = 0;
    lock_acquire(&l->lock);
    while (!l->stop) {
        if (l->has_query) {
            const struct search_query q = l->query;
            const bool asks_peers = l->asks_peers;
            l->has_query = false;
            lock_release(&l->lock);
            search_texts(l, &q, asks_peers);
            lock_acquire(&l->lock);
        } else if (l->documents == l->looked_at) {
            cond_wait(&l->changed, &l->lock);
        } else if (clock_mono_us() < again_us) {
            (void)cond_wait_until(&l->changed, &l->lock, again_us);
        } else {
            l->looked_at = l->documents;
            lock_release(&l->lock);
            look_at_cards(l);
            wake_fd_signal(l->with.wake);
            again_us = clock_mono_us() + AGAIN_US;
            lock_acquire(&l->lock);
        }
    }
    lock_release(&l->lock);
}

/* ---- for the screen -------------------------------------------------------------------------- */

static bool wake_locked(struct search_worker *l)
{
    cond_signal(&l->changed);
    return l->stop || l->thread.started || thread_start(&l->thread, "search", run, l) == DI_OK;
}

static void on_find(void *arg, const struct search_query *q, bool asks_peers)
{
    struct search_worker *l = arg;
    lock_acquire(&l->lock);
    l->query = *q;
    l->asks_peers = asks_peers;
    l->has_query = true;
    l->has_found = !wake_locked(l);
    if (l->has_found)
        l->found = (struct tui_found){.is_over = true, .note = "cannot start a thread"};
    lock_release(&l->lock);
}

static bool on_found(void *arg, struct tui_found *out)
{
    struct search_worker *l = arg;
    lock_acquire(&l->lock);
    bool is_new = l->has_found;
    if (is_new) {
        free(out->results.hits);
        *out = l->found;
        l->found.results.hits = NULL;
    }
    l->has_found = false;
    lock_release(&l->lock);
    return is_new;
}

static bool on_briefs(void *arg, size_t documents, struct briefs *out)
{
    struct search_worker *l = arg;
    lock_acquire(&l->lock);
    if (documents != l->documents) {
        l->documents = documents;
        (void)wake_locked(l); /* without a thread the columns stay empty */
    }
    bool is_new = l->has_briefs;
    if (is_new) {
        briefs_fini(out);
        *out = l->briefs;
        l->briefs = (struct briefs){0};
    }
    l->has_briefs = false;
    lock_release(&l->lock);
    return is_new;
}

/* Looks up the notes of an RFC. The screen waits, so this takes the old errata while new ones load. */
static void on_look_up(void *arg, unsigned parts, struct lookup_rfc *doc)
{
    struct lookup_config cfg = config_of(arg);
    struct lookup *c = NULL;
    cfg.takes_earlier = true;
    cfg.stake = URGENCY_HINT;
    if (doc->shown == NULL) /* the download that follows asks the peers, and can be cancelled */
        cfg.walk_peers = NULL;
    if (lookup_new(&cfg, &c) == DI_OK)
        (void)!lookup_open(c, parts, doc); /* the text is shown in any case */
    lookup_free(c);
}

struct search_worker *search_worker_new(const struct search_worker_config *with,
                                        struct tui_config *cfg)
{
    struct search_worker *l = calloc(1, sizeof *l);
    if (l == NULL)
        return NULL;
    l->with = *with;
    lock_init(&l->lock);
    cond_init(&l->changed);
    cfg->library = l;
    cfg->look_up = on_look_up;
    cfg->briefs = on_briefs;
    cfg->find = on_find;
    cfg->found = on_found;
    return l;
}

void search_worker_free(struct search_worker *l)
{
    if (l == NULL)
        return;
    lock_acquire(&l->lock);
    l->stop = true;
    (void)wake_locked(l);
    lock_release(&l->lock);
    thread_join(&l->thread);
    free(l->found.results.hits);
    briefs_fini(&l->briefs);
    briefs_fini(&l->heard);
    number_set_fini(&l->asked);
    cond_fini(&l->changed);
    lock_fini(&l->lock);
    free(l);
}
