/*
 * See librarian.h. The screen leaves its wishes under the lock, and takes the results from there. The
 * thread "librarian" starts with the first wish.
 */
#include "p2pdi/front/dashboard/librarian.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/library/consult/notes_of.h"
#include "p2pdi/library/consult/others.h"
#include "p2pdi/peer/peer.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>

#define HITS 50
#define AGAIN_US (3 * CLOCK_US_PER_S)    /* between two looks at the cards, while documents come */
#define NOTES_US (500 * CLOCK_US_PER_MS) /* so long the screen waits for the notes of others */

struct librarian {
    struct search_place place;
    struct peer *peer;
    bool has_index;
    int wake;
    /* Only for the thread. */
    struct briefs heard;     /* from other peers */
    struct number_set asked; /* they were asked about these */

    struct lock lock; /* guards what follows */
    struct cond changed;
    struct thread thread;
    bool stop;
    struct others *others; /* that are being asked */
    bool has_query;        /* one waits: */
    struct search_query query;
    bool has_found; /* there is news: */
    struct tui_found found;
    size_t documents, looked_at; /* how many the screen has; how many it had at the last look */
    bool has_briefs;             /* new ones: */
    struct briefs briefs;
};

/* ---- the thread ------------------------------------------------------------------------------ */

static bool is_superseded(void *arg)
{
    struct librarian *l = arg;
    lock_acquire(&l->lock);
    bool is = l->stop || l->has_query;
    lock_release(&l->lock);
    return is;
}

/* Returns the other peers; NULL: there is no way to them. */
static struct others *open_others(struct librarian *l)
{
    struct others *o = NULL;
    if (l->peer == NULL || others_new(NULL, NULL, &o) != DI_OK)
        return NULL;
    peer_walk_peers(l->peer, others_add, o);
    lock_acquire(&l->lock);
    l->others = o;
    lock_release(&l->lock);
    if (is_superseded(l))
        others_cancel(o);
    return o;
}

static void close_others(struct librarian *l, struct others *o)
{
    lock_acquire(&l->lock);
    l->others = NULL;
    lock_release(&l->lock);
    others_free(o);
}

struct lacking {
    const struct briefs *known;
    const struct number_set *asked;
    struct number_set rfcs;
};

static bool see_entry(void *arg, const struct rfc_entry *e)
{
    struct lacking *lacking = arg;
    if (briefs_get(lacking->known, e->rfc).rfc == 0 && !number_set_has(lacking->asked, e->rfc))
        (void)number_set_add(&lacking->rfcs, e->rfc);
    return true;
}

/* Asks the other peers once about each document that is not known. */
static void ask_for_briefs(struct librarian *l, const struct briefs *known)
{
    struct lacking lacking = {.known = known, .asked = &l->asked};
    const struct number_set *rfcs = &lacking.rfcs;
    peer_walk_index(l->peer, see_entry, &lacking);
    struct others *o = rfcs->count > 0 ? open_others(l) : NULL;
    if (o != NULL) {
        briefs_add_others(&l->heard, o, &(struct briefs_question){.rfcs = rfcs}, OTHERS_LATE_US);
        if (!is_superseded(l))
            number_set_add_all(&l->asked, rfcs);
    }
    close_others(l, o);
    number_set_fini(&lacking.rfcs);
}

static void look_at_cards(struct librarian *l)
{
    struct briefs b = {0};
    struct cards *cards = NULL;
    if (l->place.state != NULL && cards_open(&l->place, CARDS_INDEX | CARDS_TEXTS, &cards) == DI_OK)
        briefs_add_cards(&b, cards, &(struct briefs_question){.first = 1, .last = RFC_NUMBER_MAX});
    cards_close(cards);
    if (l->peer != NULL)
        ask_for_briefs(l, cards_have_index(l->place.library) ? &b : &(struct briefs){0});
    briefs_add_all(&b, &l->heard);
    lock_acquire(&l->lock);
    l->has_briefs = !l->has_query;
    l->looked_at = l->has_query ? 0 : l->looked_at; /* a search has cut it short */
    briefs_fini(&l->briefs);
    l->briefs = b;
    lock_release(&l->lock);
}

/* Takes the hits. */
static void tell(struct librarian *l, const struct tui_found *f)
{
    lock_acquire(&l->lock);
    free(l->found.results.hits);
    l->found = *f;
    l->has_found = !l->has_query;
    lock_release(&l->lock);
    (void)eventfd_write(l->wake, 1); /* fails only if it is readable anyway */
}

static void tell_progress(void *arg, size_t done, size_t total, uint64_t bytes)
{
    struct tui_found f = {0};
    (void)bytes;
    (void)snprintf(f.note, sizeof f.note, "indexing the texts first: %zu of %zu", done, total);
    if (done % 64 == 63)
        tell(arg, &f);
}

static void search_texts(struct librarian *l, const struct search_query *q)
{
    const struct search_request request = {.query = *q, .limit = HITS};
    struct tui_found f = {.is_over = true};
    struct search s = {0};
    enum di_err err = DI_OK;
    if (l->place.state != NULL)
        err = cards_open(&l->place, CARDS_INDEX | CARDS_TEXTS, &s.cards);
    if (s.cards != NULL && l->has_index && cards_has_texts(s.cards))
        err = fulltext_open(s.cards, &s.fulltext);
    if (s.fulltext != NULL)
        err = fulltext_update(s.fulltext,
                              &(struct fulltext_work){.progress = tell_progress, .arg = l});
    /* A peer that only downloads has not agreed to its server, so its words stay here. */
    if (err == DI_OK && l->peer != NULL && peer_is_registered(l->peer))
        s.others = open_others(l);
    if (err == DI_OK)
        err = search_find(&s, &request, &f.results);
    struct others_report r = s.others != NULL ? others_report(s.others) : (struct others_report){0};
    (void)snprintf(f.note, sizeof f.note, "%s%s", err != DI_OK ? "the search failed: " : "",
                   err != DI_OK              ? di_err_text(err)
                   : r.indexing > 0          ? "some peers are still indexing"
                   : r.silent + r.busy > 0   ? "some peers did not answer"
                   : !f.results.has_searched ? "no texts are indexed"
                   : s.others == NULL        ? "only this library"
                                             : "");
    close_others(l, s.others);
    fulltext_close(s.fulltext);
    cards_close(s.cards);
    tell(l, &f);
}

static void run(void *arg)
{
    struct librarian *l = arg;
    int64_t again_us = 0;
    lock_acquire(&l->lock);
    while (!l->stop) {
        if (l->has_query) {
            const struct search_query q = l->query;
            l->has_query = false;
            lock_release(&l->lock);
            search_texts(l, &q);
            lock_acquire(&l->lock);
        } else if (l->documents == l->looked_at) {
            cond_wait(&l->changed, &l->lock);
        } else if (clock_mono_us() < again_us) {
            (void)cond_wait_until(&l->changed, &l->lock, again_us);
        } else {
            l->looked_at = l->documents;
            lock_release(&l->lock);
            look_at_cards(l);
            (void)eventfd_write(l->wake, 1);
            again_us = clock_mono_us() + AGAIN_US;
            lock_acquire(&l->lock);
        }
    }
    lock_release(&l->lock);
}

/* ---- for the screen -------------------------------------------------------------------------- */

static bool wake_locked(struct librarian *l)
{
    if ((l->stop || l->has_query) && l->others != NULL)
        others_cancel(l->others);
    cond_signal(&l->changed);
    return l->stop || l->thread.started || thread_start(&l->thread, "librarian", run, l) == DI_OK;
}

static void on_find(void *arg, const struct search_query *q)
{
    struct librarian *l = arg;
    lock_acquire(&l->lock);
    l->query = *q;
    l->has_query = true;
    l->has_found = !wake_locked(l);
    if (l->has_found)
        l->found = (struct tui_found){.is_over = true, .note = "no thread could be started"};
    lock_release(&l->lock);
}

static bool on_found(void *arg, struct tui_found *out)
{
    struct librarian *l = arg;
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
    struct librarian *l = arg;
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

/* Opens the cards for that moment, and asks the other peers for what they lack. */
static void on_notes(void *arg, uint32_t rfc, struct rfc_notes *out)
{
    const struct librarian *l = arg;
    const struct search_place place = {.state = l->place.state, .library = l->place.library};
    struct cards *cards = NULL;
    struct others *o = NULL;
    bool is_known = place.state != NULL && cards_open(&place, CARDS_ALL, &cards) == DI_OK &&
                    notes_of_cards(cards, rfc, out);
    cards_close(cards);
    if (is_known || l->peer == NULL || others_new(NULL, NULL, &o) != DI_OK)
        return;
    peer_walk_peers(l->peer, others_add, o);
    notes_of_others(o, rfc, NOTES_US, out);
    others_free(o);
}

struct librarian *librarian_new(const struct librarian_config *with, struct tui_config *cfg)
{
    struct librarian *l = calloc(1, sizeof *l);
    if (l == NULL)
        return NULL;
    l->place = (struct search_place){with->state, with->library, is_superseded, l};
    l->peer = with->peer;
    l->has_index = with->has_index;
    l->wake = with->wake_fd;
    lock_init(&l->lock);
    cond_init(&l->changed);
    cfg->library = l;
    cfg->notes = on_notes;
    cfg->briefs = on_briefs;
    cfg->find = on_find;
    cfg->found = on_found;
    return l;
}

void librarian_free(struct librarian *l)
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
