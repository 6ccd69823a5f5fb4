/* See writer.h. The threads of web.c. */
#include "writer.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/client/ask.h"
#include "p2pdi/library/consult/others.h"
#include "p2pdi/library/fulltext/indexer.h"
#include "p2pdi/library/store/library.h"
#include "p2pdi/peer/catalog/catalog.h"
#include "p2pdi/peer/download/borrow.h"

#include <stdlib.h>

#define FEW_TEXTS 1000 /* their first pages are read in a moment */
#define BORROW_US (4 * CLOCK_US_PER_S)
/* A look at the others is repeated after 40 times as long as it took, within these limits. */
#define LOOK_SHARE 40
#define LOOK_MIN_US (2 * CLOCK_US_PER_S)
#define LOOK_MAX_US (30 * CLOCK_US_PER_S)

void writer_init(struct writer *w, const struct web_parts *with, bool asks_others)
{
    *w = (struct writer){.with = with, .asks_others = asks_others};
    lock_init(&w->lock);
}

void writer_fini(struct writer *w)
{
    lock_fini(&w->lock);
}

static bool is_over(void *arg)
{
    struct writer *w = arg;
    return atomic_load(&w->stop) || clock_mono_us() > w->deadline_us;
}

/* ---- other peers ----------------------------------------------------------------------------- */

void writer_cancel(struct writer *w)
{
    lock_acquire(&w->lock);
    atomic_store(&w->stop, true);
    if (w->others != NULL)
        others_cancel(w->others);
    if (w->asker != NULL)
        asker_cancel(w->asker);
    lock_release(&w->lock);
}

/* Do other peers hold documents that this one lacks? */
static bool others_have_more(struct writer *w)
{
    struct catalog_counts n;
    int64_t began_us = clock_mono_us();
    if (began_us >= w->next_look_us) {
        w->with->look_around(w->with->arg);
        int64_t now_us = clock_mono_us(), rest_us = (now_us - began_us) * LOOK_SHARE;
        rest_us = rest_us < LOOK_MAX_US ? rest_us : LOOK_MAX_US;
        w->next_look_us = now_us + (rest_us > LOOK_MIN_US ? rest_us : LOOK_MIN_US);
    }
    catalog_count(w->with->catalog, &n);
    /* Without an index it finds its own texts only through others that hold them, too. */
    return n.documents > n.owned || w->with->indexer == NULL;
}

static void trace(void *sink, bool received, const struct addr *remote, const char *bytes,
                  size_t len)
{
    sink_trace(sink, received, remote, bytes, len, NULL, 0);
}

static enum di_err begin_asking(struct writer *w)
{
    struct peer_env *env = w->with->env;
    peer_trace_fn *tracer = env->cfg.trace != NULL ? trace : NULL;
    lock_acquire(&w->lock);
    enum di_err err = is_over(w) ? DI_CANCELLED : others_new(tracer, &env->sink, &w->others);
    if (err == DI_OK)
        err = asker_new(tracer, &env->sink, &w->asker);
    lock_release(&w->lock);
    if (err == DI_OK)
        w->with->walk_peers(w->with->arg, others_add, w->others);
    return err;
}

static void end_asking(struct writer *w)
{
    lock_acquire(&w->lock);
    others_free(w->others);
    asker_free(w->asker);
    w->others = NULL;
    w->asker = NULL;
    lock_release(&w->lock);
}

/* ---- the text -------------------------------------------------------------------------------- */

struct text {
    struct library_file *file;
    void *owned;
};

/* Leaves from->text empty if no holder sends it. */
static enum di_err borrow(struct writer *w, uint32_t rfc, struct text *t, struct page_source *from)
{
    struct holding *offers = NULL;
    struct borrowed got = {0};
    size_t count = 0;
    enum di_err err =
        select_offers(from->catalog, &(struct numbers){.n = &rfc, .count = 1}, &offers, &count);
    if (err == DI_OK &&
        borrow_text(w->asker, offers, count, clock_mono_us() + BORROW_US, &got) == DI_OK) {
        t->owned = got.bytes;
        from->text = (struct slice){got.bytes, got.len};
        from->is_borrowed = true;
    }
    free(offers);
    return err;
}

static enum di_err find_text(struct writer *w, uint32_t rfc, struct text *t,
                             struct page_source *from, struct written *out)
{
    bool is_scanned = catalog_is_scanned(from->catalog); /* before the look */
    const struct library_doc *doc = library_get(from->library, rfc, LIBRARY_TXT);
    const void *bytes = NULL;
    if (doc == NULL)
        return !is_scanned ? DI_BUSY : w->asker != NULL ? borrow(w, rfc, t, from) : DI_OK;
    enum di_err err = library_file_open(from->library, doc, &t->file);
    if (err == DI_OK)
        err = library_file_text(t->file, &bytes, &t->owned);
    from->text = (struct slice){bytes, (size_t)doc->size_bytes};
    out->is_of_own_text = true;
    out->text = doc->sha256;
    library_doc_unref(doc);
    return err == DI_IN_USE ? DI_BUSY : err;
}

/* ---- the page -------------------------------------------------------------------------------- */

/* Errata are for the page of one RFC. A small library need not wait for the indexer to list it. */
static unsigned parts_for(const struct writer *w, const struct visit *v,
                          const struct page_source *from)
{
    bool is_listed = w->with->indexer != NULL && !indexer_is_behind(w->with->indexer);
    return CARDS_INDEX | (v->rfc != 0 ? (unsigned)CARDS_ERRATA : 0U) |
           (!is_listed && library_count(from->library) <= FEW_TEXTS ? (unsigned)CARDS_TEXTS : 0U);
}

/* Opens the files anew for each page: another process may have replaced them, and a peer rests. */
static enum di_err open_files(struct writer *w, const struct visit *v, struct page_source *from)
{
    const struct peer_config *cfg = &w->with->env->cfg;
    const struct search_place place = {cfg->search_state, cfg->library, is_over, w};
    if (place.state == NULL)
        return DI_OK;
    if (v->route->needs & NEEDS_ONLY_CARDS)
        return cards_open(&place, parts_for(w, v, from), &from->search.cards);
    enum di_err err =
        cards_open(&place, CARDS_INDEX | CARDS_ERRATA | CARDS_NO_WAIT | CARDS_EARLIER_WILL_DO,
                   &from->search.cards);
    if (err == DI_CANCELLED) /* the indexer has no deadline for reading a new list */
        indexer_hurry(w->with->indexer);
    if (err != DI_OK || w->with->indexer == NULL)
        return err;
    err = fulltext_open(from->search.cards, &from->search.fulltext);
    from->is_indexing = err == DI_OK && (indexer_is_behind(w->with->indexer) ||
                                         !fulltext_is_complete(from->search.fulltext));
    return err;
}

enum di_err writer_write(struct writer *w, const struct visit *v, int64_t deadline_us,
                         struct written *out)
{
    struct page_source from = {.library = w->with->env->library, .catalog = w->with->catalog};
    struct text text = {0};
    bool has_text = v->route->needs & NEEDS_TEXT;
    w->deadline_us = deadline_us;
    enum di_err err = is_over(w) ? DI_CANCELLED : from.library == NULL ? DI_BUSY : DI_OK;
    if (err == DI_OK && w->asks_others && others_have_more(w))
        err = begin_asking(w);
    from.search.others = w->others;
    if (err == DI_OK && has_text)
        err = find_text(w, v->rfc, &text, &from, out);
    if (err == DI_OK)
        err = open_files(w, v, &from);
    if (err == DI_OK)
        err = v->route->write(v, &from, &out->page);
    if (from.is_indexing || err == DI_CORRUPT)
        indexer_hurry(w->with->indexer);
    fulltext_close(from.search.fulltext);
    cards_close(from.search.cards);
    end_asking(w);
    library_file_release(text.file);
    free(text.owned);
    if (err == DI_NOT_FOUND && from.is_indexing && !has_text)
        return DI_BUSY;
    return buf_status(&out->page) != DI_OK ? buf_status(&out->page) : err;
}
