/* Gathers what a page needs, and calls its route's write function. Runs on the threads of web.c. */
#include "renderer.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/library/store/foreign.h"
#include "p2pdi/library/store/library.h"
#include "p2pdi/lookup/fulltext/indexer.h"
#include "p2pdi/peer/catalog/catalog.h"
#include "p2pdi/peer/catalog/select.h"

#include <stdlib.h>

#define SMALL_LIBRARY_MAX 1000 /* a library up to this size can be rescanned for each page */
/*
 * After a refresh of the other peers' holdings, the next one is delayed by REFRESH_PAUSE_FACTOR
 * times its duration, clamped to these limits.
 */
#define REFRESH_PAUSE_FACTOR 40
#define REFRESH_PAUSE_MIN_US (2 * CLOCK_US_PER_S)
#define REFRESH_PAUSE_MAX_US (5 * CLOCK_US_PER_S)

static bool is_cancelled(void *arg)
{
    struct renderer *w = arg;
    return atomic_load(&w->is_stopping) || clock_mono_us() > w->deadline_us;
}

/* ---- other peers ----------------------------------------------------------------------------- */

/* Might other peers hold documents that are missing locally? */
static bool check_peers_for_missing_rfcs(struct renderer *w)
{
    struct catalog_counts n;
    lock_acquire(&w->refresh->lock);
    const int64_t began_us = clock_mono_us();
    if (began_us >= w->refresh->due_us) {
        w->refresh->result = w->host->refresh_catalog(w->host->arg);
        const int64_t now_us = clock_mono_us();
        const int64_t pause_us =
            DI_MIN((now_us - began_us) * REFRESH_PAUSE_FACTOR, REFRESH_PAUSE_MAX_US);
        w->refresh->due_us = now_us + DI_MAX(pause_us, REFRESH_PAUSE_MIN_US);
    }
    const enum refresh_result result = w->refresh->result;
    lock_release(&w->refresh->lock);
    catalog_count(w->host->catalog, &n);
    w->has_unknown_holdings =
        result == REFRESH_STRANDED ||
        (result == REFRESH_PARTIAL && n.held_count < LOOKUP_FULL_LIBRARY_TEXTS);
    return n.document_count > n.held_count || w->has_unknown_holdings;
}

static void trace_message(void *arg, bool received, const struct addr *remote, const char *bytes,
                          size_t len)
{
    client_env_trace(arg, received, remote, bytes, len, NULL, 0);
}

static bool should_query_peers(const struct renderer *w, const struct lookup_peer_walk *walk)
{
    return w->peers_have_missing_rfcs || walk->need != LOOKUP_PEERS_OPTIONAL;
}

static bool walk_peers(void *arg, const struct lookup_peer_walk *walk)
{
    const struct renderer *w = arg;
    if (should_query_peers(w, walk))
        w->host->walk_peers(w->host->arg, walk->visit, walk->arg);
    return true;
}

static bool walk_search_peers(void *arg, const struct lookup_peer_walk *walk)
{
    const struct renderer *w = arg;
    return !should_query_peers(w, walk) ||
           w->host->walk_search_peers(w->host->arg, walk->visit, walk->arg);
}

/* Lists the holders of an RFC from the catalog. The caller frees *rows. */
static enum di_err list_offers(void *arg, uint32_t rfc, struct wire_index_row **rows, size_t *count)
{
    const struct renderer *w = arg;
    struct holding *all = NULL;
    enum di_err err = select_offers(w->host->catalog,
                                    &(struct rfc_numbers){.items = &rfc, .count = 1}, &all, count);
    if (err == DI_OK && (*rows = calloc(*count + 1, sizeof **rows)) == NULL)
        err = DI_NOMEM;
    for (size_t i = 0; err == DI_OK && i < *count; i++)
        (*rows)[i] = (struct wire_index_row){.rfc = rfc,
                                             .holder = all[i].holder,
                                             .size_bytes = all[i].size_bytes,
                                             .sha256 = all[i].sha256};
    free(all);
    return err;
}

/* ---- the text -------------------------------------------------------------------------------- */

/*
 * Does reading the document fail with an I/O error? library_file_text cannot distinguish that from
 * a modified file.
 */
static bool is_unreadable(struct library *library, const struct library_doc *doc)
{
    char *bytes = NULL;
    const enum di_err err = library_read(library, doc, &bytes);
    free(bytes);
    return err == DI_IO;
}

/* Parses the text from the local library. Leaves *text NULL if the library does not have it. */
static enum di_err read_local_text(const struct render_context *source, uint32_t rfc,
                                   struct rfc_text **text, struct rendered_page *out)
{
    /* Check this before library_get, because the scan may finish between the two calls. */
    bool is_scanned = catalog_is_scanned(source->catalog);
    const struct library_doc *doc = library_get(source->library, rfc, LIBRARY_TXT);
    struct library_file *file = NULL;
    const void *bytes = NULL;
    void *owned = NULL;
    if (doc == NULL)
        return is_scanned ? DI_OK : DI_BUSY;
    enum di_err err = library_file_open(source->library, doc, &file);
    if (err == DI_OK)
        err = library_file_text(file, &bytes, &owned);
    if (err == DI_OK)
        err = rfc_text_new_cancellable(rfc, (struct slice){bytes, (size_t)doc->size_bytes},
                                       source->cancel, text);
    if (err == DI_IN_USE && is_unreadable(source->library, doc))
        err = DI_IO;
    out->has_local_text = true;
    out->text_digest = doc->sha256;
    library_file_release(file);
    free(owned);
    library_doc_unref(doc);
    return err == DI_IN_USE ? DI_BUSY : err;
}

/* Loads the text from the library or from another peer. Leaves it NULL if no peer holds it. */
static enum di_err find_text(const struct render_context *source, struct rendered_page *out)
{
    struct lookup_rfc *doc = source->doc;
    const enum di_err err = read_local_text(source, doc->rfc, &doc->text, out);
    doc->shown_text = doc->text;
    return err != DI_OK || doc->text != NULL ? err : lookup_open(source->lookup, LOOKUP_TEXT, doc);
}

/* ---- the page -------------------------------------------------------------------------------- */

/*
 * Should this request scan the library for new RFCs? Usually the indexer does that, but a small
 * library is quick enough to scan without waiting for it. A guard hides a text that has changed since
 * the last scan, so without an indexer, every page needs one. The cards then limit how often a
 * large library is scanned.
 */
static bool should_scan_for_texts(const struct renderer *w, const struct page_request *v)
{
    const struct peer_env *env = w->host->env;
    if (env->library == NULL || (w->indexer != NULL && !indexer_has_pending_work(w->indexer)))
        return false;
    if (w->indexer == NULL && foreign_guard_of(env->cfg.library) == GUARD_ALL)
        return true;
    return (v->route->needs & NEEDS_ONLY_CARDS) && library_count(env->library) <= SMALL_LIBRARY_MAX;
}

/*
 * Each page gets its own struct lookup, because another process may have replaced the files that it
 * opens.
 */
static enum di_err new_page_lookup(struct renderer *w, const struct page_request *v,
                                   struct lookup **out)
{
    struct peer_env *env = w->host->env;
    struct lookup_config cfg = {.library =
                                    env->cfg.search_state_dir != NULL ? env->cfg.library : NULL,
                                .second_library = env->cfg.second_library,
                                .state_dir = env->cfg.search_state_dir,
                                .arg = w,
                                .may_index = w->indexer != NULL,
                                .indexer = w->indexer,
                                .skips_library_scan = !should_scan_for_texts(w, v),
                                /* Peers request cards only once, so they must not be stale. */
                                .accepts_stale_cards = !(v->route->needs & NEEDS_ONLY_CARDS),
                                .trace = env->cfg.trace != NULL ? trace_message : NULL,
                                .trace_arg = &env->client_env,
                                .is_for_web_page = true,
                                .list_offers = list_offers,
                                .is_cancelled = is_cancelled};
    if (is_cancelled(w))
        return DI_CANCELLED;
    if (env->library == NULL)
        return DI_BUSY;
    if (w->queries_peers) {
        w->peers_have_missing_rfcs = check_peers_for_missing_rfcs(w);
        cfg.walk_peers = walk_peers;
        cfg.walk_search_peers = walk_search_peers;
        cfg.may_fetch_text = true;
        /* A sharing peer downloads the signed companions into its library instead. */
        cfg.may_cache_signed_metadata = env->cfg.is_download_only;
    }
    return lookup_new(&cfg, out);
}

enum di_err renderer_render_page(struct renderer *w, const struct page_request *v,
                                 int64_t deadline_us, struct rendered_page *out)
{
    struct lookup_rfc doc = {.rfc = v->rfc};
    struct render_context source = {.doc = &doc,
                                    .has_second_library = w->host->env->cfg.second_library != NULL,
                                    .cancel = {is_cancelled, w},
                                    .library = w->host->env->library,
                                    .catalog = w->host->catalog};
    w->deadline_us = deadline_us;
    enum di_err err = new_page_lookup(w, v, &source.lookup);
    source.has_unknown_holdings = w->has_unknown_holdings;
    if (err == DI_OK && (v->route->needs & NEEDS_TEXT))
        err = find_text(&source, out);
    if (err == DI_OK)
        err = v->route->write(v, &source, &out->page);
    lookup_free(source.lookup);
    lookup_close(&doc);
    return buf_status(&out->page) != DI_OK ? buf_status(&out->page) : err;
}
