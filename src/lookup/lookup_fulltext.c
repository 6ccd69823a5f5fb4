/*
 * Opens the full-text index for a query, and decides when to build it. Runs on the calling thread.
 *
 * A few new texts are indexed immediately. If more are missing, the other peers are queried first,
 * and the index is built only if they do not cover those texts. While another thread or process is
 * building it, any available result is accepted.
 */
#include "lookup_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/lookup/fulltext/indexer.h"

#define FEW_TEXTS 300 /* indexing this many takes about a second */

/* Closes an index that cannot be stored, as on a full disk, so that the query runs without it. */
static enum di_err continue_without_index(struct lookup_library *l, enum di_err err)
{
    if (err == DI_OK || err == DI_CORRUPT || err == DI_CANCELLED || err == DI_NOMEM)
        return err;
    fulltext_close(l->sources.fulltext);
    l->sources.fulltext = NULL;
    l->sources.is_index_partial = false;
    l->index_err = err;
    return DI_OK;
}

static void on_progress(void *arg, size_t done, size_t total, uint64_t bytes)
{
    struct lookup *c = arg;
    /* Indexing has begun, so replace the waiting message. Large jobs are shown by cfg.progress. */
    if (done == 0)
        lookup_begin_step(c, total < FEW_TEXTS ? "indexing new RFCs" : NULL);
    if (c->cfg.progress != NULL)
        c->cfg.progress(c->cfg.arg, done, total, bytes);
}

enum di_err lookup_build_index(struct lookup *c, struct lookup_library *l)
{
    lookup_begin_step(c, "waiting for another process or thread to finish indexing this library");
    const enum di_err err = fulltext_update(
        l->sources.fulltext, &(struct fulltext_callbacks){.progress = on_progress, .arg = c});
    l->sources.is_index_partial = false;
    return continue_without_index(l, err);
}

enum di_err lookup_open_index(struct lookup *c, struct lookup_library *l)
{
    struct search_sources *from = &l->sources;
    if (l->has_tried_fulltext || from->cards == NULL ||
        (l->indexer == NULL && !(c->cfg.may_index && cards_has_texts(from->cards))))
        return DI_OK;
    l->has_tried_fulltext = true;
    enum di_err err =
        c->cfg.state_dir == NULL ? DI_INVALID : fulltext_open(from->cards, &from->fulltext);
    if (err != DI_OK)
        return continue_without_index(l, err);
    const bool is_complete = fulltext_is_complete(from->fulltext);
    const bool has_work = !is_complete || fulltext_unreadable_count(from->fulltext) > 0;
    if (l->indexer != NULL && !fulltext_is_read_only(from->fulltext)) {
        from->is_index_partial = !is_complete || indexer_has_pending_work(l->indexer);
        if (has_work || from->is_index_partial)
            indexer_run_now(l->indexer);
    } else if (has_work) {
        fulltext_list_pending(from->fulltext, &l->unindexed_rfcs);
        from->is_index_partial = l->unindexed_rfcs.count > 0;
        /* An update would remove the withheld texts from their owner's searches too. */
        const struct number_set *withheld = cards_withheld(from->cards);
        if (l->unindexed_rfcs.count < FEW_TEXTS && !fulltext_is_read_only(from->fulltext) &&
            (withheld == NULL || withheld->count == 0) &&
            fulltext_preempt_writer(from->fulltext,
                                    from->is_index_partial ? timeout_scaled(WAIT_PROMPT) : 0))
            err = lookup_build_index(c, l);
    }
    if (from->fulltext != NULL)
        fulltext_hide_withheld(from->fulltext);
    return err;
}

enum lookup_need lookup_need_for_peers(const struct lookup_library *l)
{
    if (l->sources.fulltext == NULL)
        return LOOKUP_PEERS_REQUIRED;
    return l->sources.is_index_partial ? LOOKUP_PEERS_HELPFUL : LOOKUP_PEERS_OPTIONAL;
}

/* Do the responses of the peers just queried cover all the texts that are not indexed? */
static bool peers_cover_pending(struct lookup_library *l, const struct remote_peers *asked)
{
    if (asked == NULL)
        return false;
    if (l->unindexed_rfcs.count ==
        0) /* with an indexer the pending texts are unknown, so assume all */
        cards_list_texts(l->sources.cards, &l->unindexed_rfcs);
    return l->unindexed_rfcs.count > 0 && remote_peers_cover_rfcs(asked, &l->unindexed_rfcs);
}

bool lookup_has_unsearched_texts(struct lookup_library *l, const struct remote_peers *asked)
{
    return l->sources.is_index_partial && !peers_cover_pending(l, asked);
}

bool lookup_may_build_index(const struct lookup *c, const struct lookup_library *l, bool has_result)
{
    return c->cfg.may_index && c->cfg.indexer == NULL &&
           !fulltext_is_read_only(l->sources.fulltext) &&
           !(has_result && fulltext_has_writer(l->sources.fulltext));
}
