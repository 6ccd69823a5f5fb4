/*
 * Opens the full-text index for a question, and decides when to build it. Run by the thread that asks.
 *
 * A few new texts are indexed at once. If the index lacks more, the other peers are asked first. The
 * index is built only if they cannot answer for these texts. While another thread or process builds
 * it, any answer that is there will do.
 */
#include "lookup_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/lookup/fulltext/indexer.h"

#define FEW_TEXTS 300 /* indexing so many takes about a second */

/* A question goes on without an index that cannot be kept, as on a full disk. */
static enum di_err go_on_without_index(struct lookup_library *l, enum di_err err)
{
    if (err == DI_OK || err == DI_CORRUPT || err == DI_CANCELLED || err == DI_NOMEM)
        return err;
    fulltext_close(l->from.fulltext);
    l->from.fulltext = NULL;
    l->from.is_partial = false;
    l->index_err = err;
    return DI_OK;
}

static void on_progress(void *arg, size_t done, size_t total, uint64_t bytes)
{
    struct lookup *c = arg;
    /* The wait for another writer is over. With many texts, cfg.progress informs the user. */
    if (done == 0)
        lookup_step(c, total < FEW_TEXTS ? "indexing new RFCs" : NULL);
    if (c->cfg.progress != NULL)
        c->cfg.progress(c->cfg.arg, done, total, bytes);
}

enum di_err lookup_build_index(struct lookup *c, struct lookup_library *l)
{
    lookup_step(c, "waiting for another process or thread to finish indexing this library");
    const enum di_err err = fulltext_update(
        l->from.fulltext, &(struct fulltext_work){.progress = on_progress, .arg = c});
    l->from.is_partial = false;
    return go_on_without_index(l, err);
}

enum di_err lookup_open_index(struct lookup *c, struct lookup_library *l)
{
    struct search *from = &l->from;
    if (l->has_tried_index || from->cards == NULL ||
        (l->indexer == NULL && !(c->cfg.may_index && cards_has_texts(from->cards))))
        return DI_OK;
    l->has_tried_index = true;
    enum di_err err =
        c->cfg.state == NULL ? DI_INVALID : fulltext_open(from->cards, &from->fulltext);
    if (err != DI_OK)
        return go_on_without_index(l, err);
    const bool is_complete = fulltext_is_complete(from->fulltext);
    const bool has_work = !is_complete || fulltext_unread(from->fulltext) > 0;
    if (l->indexer != NULL && !fulltext_is_read_only(from->fulltext)) {
        from->is_partial = !is_complete || indexer_is_behind(l->indexer);
        if (has_work || from->is_partial)
            indexer_hurry(l->indexer);
    } else if (has_work) {
        fulltext_pending(from->fulltext, &l->pending);
        from->is_partial = l->pending.count > 0;
        if (l->pending.count < FEW_TEXTS && !fulltext_is_read_only(from->fulltext) &&
            fulltext_take_over(from->fulltext, from->is_partial ? timeout_scaled(WAIT_PROMPT) : 0))
            err = lookup_build_index(c, l);
    }
    return err;
}

enum lookup_need lookup_index_need(const struct lookup_library *l)
{
    if (l->from.fulltext == NULL)
        return LOOKUP_NEEDED;
    return l->from.is_partial ? LOOKUP_WOULD_HELP : LOOKUP_MAY_ADD;
}

/* Have the peers that were just asked answered for all texts that the index lacks? */
static bool peers_fill_in(struct lookup_library *l, const struct remote_peers *asked)
{
    if (asked == NULL)
        return false;
    if (l->pending.count == 0) /* with an indexer the pending texts are unknown, so assume all */
        cards_texts(l->from.cards, &l->pending);
    return l->pending.count > 0 && remote_peers_cover(asked, &l->pending);
}

bool lookup_lacks_index(struct lookup_library *l, const struct remote_peers *asked)
{
    return l->from.is_partial && !peers_fill_in(l, asked);
}

bool lookup_may_build(const struct lookup *c, const struct lookup_library *l, bool has_answer)
{
    return c->cfg.may_index && c->cfg.indexer == NULL && !fulltext_is_read_only(l->from.fulltext) &&
           !(has_answer && fulltext_is_written(l->from.fulltext));
}
