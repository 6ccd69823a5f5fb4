/* See writer.h. The threads of web.c. */
#include "writer.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/library/store/library.h"
#include "p2pdi/lookup/fulltext/indexer.h"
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
}

void writer_cancel(struct writer *w)
{
    atomic_store(&w->stop, true);
}

static bool is_over(void *arg)
{
    struct writer *w = arg;
    return atomic_load(&w->stop) || clock_mono_us() > w->deadline_us;
}

/* ---- other peers ----------------------------------------------------------------------------- */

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
    return n.documents > n.owned;
}

static void trace(void *sink, bool received, const struct addr *remote, const char *bytes,
                  size_t len)
{
    sink_trace(sink, received, remote, bytes, len, NULL, 0);
}

static void walk_peers(void *arg, enum consult_need need, consult_peer_fn *visit, void *visit_arg)
{
    const struct writer *w = arg;
    if (w->others_have_more || need != CONSULT_MAY_ADD)
        w->with->walk_peers(w->with->arg, visit, visit_arg);
}

/* The catalog knows the holders. */
static enum di_err borrow(void *arg, const struct consult_offers *wanted, struct buf *out)
{
    const struct writer *w = arg;
    uint32_t rfc = wanted->rfc;
    struct holding *offers = NULL;
    size_t count = 0;
    enum di_err err =
        select_offers(w->with->catalog, &(struct numbers){.n = &rfc, .count = 1}, &offers, &count);
    if (err == DI_OK)
        err = borrow_text(wanted->asker, offers, count, clock_mono_us() + BORROW_US, out);
    free(offers);
    return err == DI_OK || err == DI_NOMEM ? err : DI_NOT_FOUND;
}

/* ---- the text -------------------------------------------------------------------------------- */

struct text {
    struct library_file *file;
    void *owned;
    struct buf borrowed;
};

/* Leaves from->text empty if no holder sends it. */
static enum di_err borrow_if_offered(uint32_t rfc, struct text *t, struct page_source *from)
{
    const enum di_err err = consult_borrow(from->consult, rfc, &t->borrowed);
    from->is_borrowed = err == DI_OK;
    if (from->is_borrowed)
        from->text = (struct slice){buf_bytes(&t->borrowed), t->borrowed.len};
    return err == DI_NOT_FOUND ? DI_OK : err;
}

static enum di_err find_text(uint32_t rfc, struct text *t, struct page_source *from,
                             struct written *out)
{
    bool is_scanned = catalog_is_scanned(from->catalog); /* before the look */
    const struct library_doc *doc = library_get(from->library, rfc, LIBRARY_TXT);
    const void *bytes = NULL;
    if (doc == NULL)
        return is_scanned ? borrow_if_offered(rfc, t, from) : DI_BUSY;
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

/* The indexer lists the texts. A small library need not wait for that. */
static bool lists_texts(const struct writer *w, const struct visit *v)
{
    const bool is_listed = w->with->indexer != NULL && !indexer_is_behind(w->with->indexer);
    return (v->route->needs & NEEDS_ONLY_CARDS) && !is_listed && w->with->env->library != NULL &&
           library_count(w->with->env->library) <= FEW_TEXTS;
}

/* Each page has a struct consult of its own: another process may have replaced the files. */
static enum di_err begin_page(struct writer *w, const struct visit *v, struct consult **out)
{
    struct peer_env *env = w->with->env;
    struct consult_config cfg = {.library = env->cfg.search_state != NULL ? env->cfg.library : NULL,
                                 .state = env->cfg.search_state,
                                 .arg = w,
                                 .indexer = w->with->indexer,
                                 .skips_listing = !lists_texts(w, v),
                                 /* Other peers do not ask for cards again, so these must be new. */
                                 .takes_earlier = !(v->route->needs & NEEDS_ONLY_CARDS),
                                 .trace = env->cfg.trace != NULL ? trace : NULL,
                                 .trace_arg = &env->sink,
                                 .is_cancelled = is_over};
    if (is_over(w))
        return DI_CANCELLED;
    if (env->library == NULL)
        return DI_BUSY;
    if (w->asks_others) {
        w->others_have_more = others_have_more(w);
        cfg.walk_peers = walk_peers;
        cfg.may_send_words = true;
        cfg.borrow = borrow;
        cfg.knows_holders = true;
    }
    return consult_new(&cfg, out);
}

enum di_err writer_write(struct writer *w, const struct visit *v, int64_t deadline_us,
                         struct written *out)
{
    struct page_source from = {
        .cancel = {is_over, w}, .library = w->with->env->library, .catalog = w->with->catalog};
    struct text text = {0};
    w->deadline_us = deadline_us;
    buf_init(&text.borrowed, BORROW_MAX);
    enum di_err err = begin_page(w, v, &from.consult);
    if (err == DI_OK && (v->route->needs & NEEDS_TEXT))
        err = find_text(v->rfc, &text, &from, out);
    if (err == DI_OK)
        err = v->route->write(v, &from, &out->page);
    consult_free(from.consult);
    library_file_release(text.file);
    free(text.owned);
    buf_fini(&text.borrowed);
    return buf_status(&out->page) != DI_OK ? buf_status(&out->page) : err;
}
