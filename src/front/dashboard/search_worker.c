/*
 * Runs searches and looks up years and statuses for a dashboard. The dashboard posts requests and
 * collects results under the lock. The "search" thread starts with the first request.
 */
#include "p2pdi/front/dashboard/search_worker.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/peer/peer.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HITS_MAX 50
/* Minimum interval between two lookups of years and statuses. */
#define REFRESH_INTERVAL_US (3 * CLOCK_US_PER_S)

struct search_worker {
    struct search_worker_config config;
    /* Only the worker thread uses the next two fields. */
    struct briefs remote_briefs;    /* years and statuses received from other peers */
    struct number_set queried_rfcs; /* RFCs that peers were already asked about */

    struct lock lock; /* guards the fields below */
    struct cond changed;
    struct thread thread;
    bool should_stop;
    bool has_query; /* `query` is pending */
    struct search_query query;
    bool should_query_peers;
    bool has_new_status; /* `status` has not been collected yet */
    struct tui_search_status status;
    size_t document_count, document_count_at_lookup; /* now, and at the last lookup */
    bool has_new_briefs;                             /* `briefs` has not been collected yet */
    struct briefs briefs;
};

/* ---- worker thread --------------------------------------------------------------------------- */

static bool is_superseded(void *arg)
{
    struct search_worker *l = arg;
    lock_acquire(&l->lock);
    bool result = l->should_stop || l->has_query;
    lock_release(&l->lock);
    return result;
}

static bool walk_peers(void *arg, const struct lookup_peer_walk *walk)
{
    peer_walk_peers(((const struct search_worker *)arg)->config.peer, walk->visit, walk->arg);
    return true;
}

static bool walk_search_peers(void *arg, const struct lookup_peer_walk *walk)
{
    return peer_walk_search_peers(((const struct search_worker *)arg)->config.peer, walk->visit,
                                  walk->arg);
}

/* Returns the configuration that all of the dashboard's lookups share. */
static struct lookup_config make_lookup_config(struct search_worker *l)
{
    return (struct lookup_config){.library = l->config.library,
                                  .second_library = l->config.fallback_library,
                                  .state_dir = l->config.state_dir,
                                  .arg = l,
                                  .walk_peers = l->config.peer != NULL ? walk_peers : NULL};
}

struct unqueried_rfcs {
    const struct number_set *queried_rfcs;
    struct number_set rfcs;
};

static bool collect_unqueried(void *arg, const struct rfc_entry *e)
{
    struct unqueried_rfcs *unasked = arg;
    if (!number_set_has(unasked->queried_rfcs, e->rfc))
        (void)number_set_add(&unasked->rfcs, e->rfc);
    return true;
}

/*
 * Queries the peers for the year and status of each RFC, once. Unverified results are queried
 * again, since a signed index may still arrive.
 */
static void query_remote_briefs(struct search_worker *l, struct lookup *c)
{
    struct unqueried_rfcs unasked = {.queried_rfcs = &l->queried_rfcs};
    const struct briefs_query q = {.rfcs = &unasked.rfcs};
    struct lookup_gaps gaps;
    if (l->remote_briefs.is_unchecked) {
        briefs_fini(&l->remote_briefs);
        number_set_fini(&l->queried_rfcs);
    }
    peer_walk_index(l->config.peer, collect_unqueried, &unasked);
    if (unasked.rfcs.count > 0 && lookup_briefs(c, &q, &l->remote_briefs, &gaps) == DI_OK)
        number_set_add_all(&l->queried_rfcs, &unasked.rfcs);
    number_set_fini(&unasked.rfcs);
}

static void refresh_briefs(struct search_worker *l)
{
    const struct briefs_query all = {.first_rfc = 1, .last_rfc = RFC_NUMBER_MAX};
    struct lookup_config cfg = make_lookup_config(l);
    struct lookup *c = NULL;
    struct briefs b = {0};
    struct lookup_gaps gaps;
    cfg.is_cancelled = is_superseded;
    if (lookup_new(&cfg, &c) == DI_OK && lookup_briefs(c, &all, &b, &gaps) != DI_CANCELLED &&
        l->config.peer != NULL)
        query_remote_briefs(l, c);
    lookup_free(c);
    briefs_add_all(&b, &l->remote_briefs);
    lock_acquire(&l->lock);
    l->has_new_briefs = !l->has_query;
    if (l->has_query) /* a search interrupted the lookup, so repeat it later */
        l->document_count_at_lookup = 0;
    briefs_fini(&l->briefs);
    l->briefs = b;
    lock_release(&l->lock);
}

/* Publishes the search status to the dashboard. Takes ownership of the hits in `f`. */
static void publish_status(struct search_worker *l, const struct tui_search_status *f)
{
    lock_acquire(&l->lock);
    free(l->status.results.hits);
    l->status = *f;
    l->has_new_status = !l->has_query;
    lock_release(&l->lock);
    wake_fd_signal(l->config.wake);
}

static void on_index_progress(void *arg, size_t done, size_t total, uint64_t bytes)
{
    struct tui_search_status f = {0};
    (void)bytes;
    (void)snprintf(f.note, sizeof f.note, "building the search index: %zu of %zu", done, total);
    if (done % 64 == 63)
        publish_status(arg, &f);
}

static void on_waiting(void *arg, const char *sentence)
{
    struct tui_search_status f = {0};
    (void)snprintf(f.note, sizeof f.note, "%s", sentence);
    publish_status(arg, &f);
}

static void format_search_note(const struct lookup_gaps *gaps, struct tui_search_status *f)
{
    const char *note = gaps->has_asked_peers ? "" : "local library only";
    if (!f->results.has_searched && gaps->warning_count == 0)
        note = "no RFCs are indexed";
    if (gaps->old_index_date[0] != '\0')
        (void)snprintf(f->note, sizeof f->note, "status as of %s", gaps->old_index_date);
    else if (gaps->is_standing_unknown)
        (void)snprintf(f->note, sizeof f->note, "%s%sresults " RFC_UNKNOWN_BRIEF, note,
                       *note != '\0' ? "; " : "");
    else
        (void)snprintf(f->note, sizeof f->note, "%s", note);
}

/* Copies the warnings that fit, except the one about an old index, which the note covers. */
static void format_search_warnings(const struct lookup_gaps *gaps, struct tui_search_status *f)
{
    f->warnings[0] = '\0';
    for (size_t i = 0;
         i < gaps->warning_count && strlen(f->warnings) + LOOKUP_SENTENCE_SIZE < sizeof f->warnings;
         i++)
        if (gaps->old_index_date[0] == '\0' || i != gaps->old_index_warning_at)
            text_append(f->warnings, sizeof f->warnings, "%s\n", gaps->warnings[i]);
}

/*
 * Turns the last query word into a prefix search ("retr" becomes "retr*"). Returns false if that is
 * not possible.
 */
static bool make_last_word_prefix(struct search_query *q)
{
    char typed[QUERY_BYTES_MAX + 2];
    const int n = snprintf(typed, sizeof typed, "%s*", q->typed_text);
    return n > 1 && isalpha((unsigned char)typed[n - 2]) &&
           query_parse(slice_of(typed), q) == DI_OK;
}

static void run_full_text_search(struct search_worker *l, const struct search_query *q,
                                 bool should_query_peers)
{
    struct search_request request = {.query = *q, .limit = HITS_MAX};
    struct tui_search_status f = {.is_done = true};
    struct lookup_config cfg = make_lookup_config(l);
    struct lookup *c = NULL;
    struct lookup_gaps gaps;
    cfg.may_index = l->config.has_search_index;
    if (!should_query_peers)
        cfg.walk_peers = NULL;
    cfg.walk_search_peers = cfg.walk_peers != NULL ? walk_search_peers : NULL;
    cfg.is_cancelled = is_superseded;
    cfg.on_waiting = on_waiting;
    cfg.progress = on_index_progress;
    enum di_err err = lookup_new(&cfg, &c);
    if (err == DI_OK)
        err = lookup_search(c, &request, &f.results, &gaps);
    if (err == DI_OK && f.results.count == 0 && make_last_word_prefix(&request.query)) {
        free(f.results.hits);
        f.results = (struct search_results){0};
        err = lookup_search(c, &request, &f.results, &gaps);
    }
    if (err == DI_OK) {
        format_search_note(&gaps, &f);
        format_search_warnings(&gaps, &f);
    } else {
        (void)snprintf(f.note, sizeof f.note, "the search failed: %s", di_err_text(err));
    }
    lookup_free(c);
    publish_status(l, &f);
}

static void worker_main(void *arg)
{
    struct search_worker *l = arg;
    int64_t next_refresh_us = 0;
    lock_acquire(&l->lock);
    while (!l->should_stop) {
        if (l->has_query) {
            const struct search_query q = l->query;
            const bool should_query_peers = l->should_query_peers;
            l->has_query = false;
            lock_release(&l->lock);
            run_full_text_search(l, &q, should_query_peers);
            lock_acquire(&l->lock);
        } else if (l->document_count == l->document_count_at_lookup) {
            cond_wait(&l->changed, &l->lock);
        } else if (clock_mono_us() < next_refresh_us) {
            (void)cond_wait_until(&l->changed, &l->lock, next_refresh_us);
        } else {
            l->document_count_at_lookup = l->document_count;
            lock_release(&l->lock);
            refresh_briefs(l);
            wake_fd_signal(l->config.wake);
            next_refresh_us = clock_mono_us() + REFRESH_INTERVAL_US;
            lock_acquire(&l->lock);
        }
    }
    lock_release(&l->lock);
}

/* ---- called by the dashboard ----------------------------------------------------------------- */

static bool wake_locked(struct search_worker *l)
{
    cond_signal(&l->changed);
    return l->should_stop || l->thread.is_started ||
           thread_start(&l->thread, "search", worker_main, l) == DI_OK;
}

static void on_start_search(void *arg, const struct search_query *q, bool should_query_peers)
{
    struct search_worker *l = arg;
    lock_acquire(&l->lock);
    l->query = *q;
    l->should_query_peers = should_query_peers;
    l->has_query = true;
    l->has_new_status = !wake_locked(l);
    if (l->has_new_status)
        l->status = (struct tui_search_status){.is_done = true, .note = "cannot start a thread"};
    lock_release(&l->lock);
}

static bool on_poll_search(void *arg, struct tui_search_status *out)
{
    struct search_worker *l = arg;
    lock_acquire(&l->lock);
    bool is_new = l->has_new_status;
    if (is_new) {
        free(out->results.hits);
        *out = l->status;
        l->status.results.hits = NULL;
    }
    l->has_new_status = false;
    lock_release(&l->lock);
    return is_new;
}

static bool on_poll_briefs(void *arg, size_t documents, struct briefs *out)
{
    struct search_worker *l = arg;
    lock_acquire(&l->lock);
    if (documents != l->document_count) {
        l->document_count = documents;
        (void)wake_locked(l); /* on failure, year and status stay empty */
    }
    bool is_new = l->has_new_briefs;
    if (is_new) {
        briefs_fini(out);
        *out = l->briefs;
        l->briefs = (struct briefs){0};
    }
    l->has_new_briefs = false;
    lock_release(&l->lock);
    return is_new;
}

/*
 * Looks up the notes of an RFC. This call blocks the dashboard, so it accepts stale errata rather
 * than wait for new ones.
 */
static void on_look_up_notes(void *arg, unsigned parts, struct lookup_rfc *doc)
{
    struct lookup_config cfg = make_lookup_config(arg);
    struct lookup *c = NULL;
    cfg.accepts_stale_cards = true;
    cfg.urgency = URGENCY_HINT;
    if (doc->shown_text == NULL) /* leave peer queries to the cancellable download */
        cfg.walk_peers = NULL;
    if (lookup_new(&cfg, &c) == DI_OK)
        (void)lookup_open(c, parts, doc); /* on failure, the RFC is shown without notes */
    lookup_free(c);
}

struct search_worker *search_worker_new(const struct search_worker_config *config,
                                        struct tui_config *cfg)
{
    struct search_worker *l = calloc(1, sizeof *l);
    if (l == NULL)
        return NULL;
    l->config = *config;
    lock_init(&l->lock);
    cond_init(&l->changed);
    cfg->lookup_ctx = l;
    cfg->look_up_notes = on_look_up_notes;
    cfg->poll_briefs = on_poll_briefs;
    cfg->start_search = on_start_search;
    cfg->poll_search = on_poll_search;
    return l;
}

void search_worker_free(struct search_worker *l)
{
    if (l == NULL)
        return;
    lock_acquire(&l->lock);
    l->should_stop = true;
    (void)wake_locked(l);
    lock_release(&l->lock);
    thread_join(&l->thread);
    free(l->status.results.hits);
    briefs_fini(&l->briefs);
    briefs_fini(&l->remote_briefs);
    number_set_fini(&l->queried_rfcs);
    cond_fini(&l->changed);
    lock_fini(&l->lock);
    free(l);
}
