/*
 * Opens the full-text index for a question, and decides when to build it. Run by the thread that asks.
 *
 * A few new texts are indexed at once. If the index lacks more, the other peers are asked first. The
 * index is built only if they cannot answer for these texts. While another thread or process builds
 * it, any answer that is there will do.
 */
#include "consult_impl.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/lookup/fulltext/indexer.h"

#define FEW_TEXTS 300 /* indexing so many takes about a second */
#define TAKE_OVER_US CLOCK_US_PER_S

/* A question goes on without an index that cannot be kept, as on a full disk. */
static enum di_err go_on_without_index(struct consult *c, enum di_err err)
{
    if (err == DI_OK || err == DI_CORRUPT || err == DI_CANCELLED || err == DI_NOMEM)
        return err;
    fulltext_close(c->from.fulltext);
    c->from.fulltext = NULL;
    c->from.is_partial = c->lacks_index = false;
    c->index_err = err;
    return DI_OK;
}

static void on_progress(void *arg, size_t done, size_t total, uint64_t bytes)
{
    struct consult *c = arg;
    if (done == 0) /* the wait for another writer is over; progress tells of many texts */
        consult_step(c, total < FEW_TEXTS ? "indexing new texts" : NULL);
    if (c->cfg.progress != NULL)
        c->cfg.progress(c->cfg.arg, done, total, bytes);
}

enum di_err consult_build_index(struct consult *c)
{
    consult_step(c, "waiting for another process or thread, which is indexing this library");
    const enum di_err err = fulltext_update(
        c->from.fulltext, &(struct fulltext_work){.progress = on_progress, .arg = c});
    c->from.is_partial = c->lacks_index = false;
    return go_on_without_index(c, err);
}

enum di_err consult_open_index(struct consult *c)
{
    struct search *from = &c->from;
    if (c->has_tried_index || from->cards == NULL ||
        (c->cfg.indexer == NULL && !(c->cfg.may_index && cards_has_texts(from->cards))))
        return DI_OK;
    c->has_tried_index = true;
    enum di_err err =
        c->cfg.state == NULL ? DI_INVALID : fulltext_open(from->cards, &from->fulltext);
    if (err != DI_OK)
        return go_on_without_index(c, err);
    const bool is_complete = fulltext_is_complete(from->fulltext);
    const bool has_work = !is_complete || fulltext_unread(from->fulltext) > 0;
    if (c->cfg.indexer != NULL) {
        from->is_partial = !is_complete || indexer_is_behind(c->cfg.indexer);
        if (has_work || from->is_partial)
            indexer_hurry(c->cfg.indexer);
    } else if (has_work) {
        fulltext_pending(from->fulltext, &c->pending);
        from->is_partial = c->pending.count > 0;
        if (c->pending.count < FEW_TEXTS &&
            fulltext_take_over(from->fulltext, from->is_partial ? TAKE_OVER_US : 0))
            err = consult_build_index(c);
    }
    return err;
}

enum consult_need consult_index_need(const struct consult *c)
{
    if (c->from.fulltext == NULL)
        return CONSULT_NEEDED;
    return c->from.is_partial ? CONSULT_WOULD_HELP : CONSULT_MAY_ADD;
}

/* Have the peers that were just asked answered for all texts that the index lacks? */
static bool peers_fill_in(struct consult *c, const struct others *asked)
{
    if (asked == NULL)
        return false;
    if (c->pending.count == 0) /* the indexer knows them, but has not told */
        cards_texts(c->from.cards, &c->pending);
    return c->pending.count > 0 && others_cover(asked, &c->pending);
}

bool consult_must_build(struct consult *c, const struct others *asked, bool has_answer)
{
    c->lacks_index = c->from.is_partial && !peers_fill_in(c, asked);
    return c->lacks_index && c->cfg.may_index &&
           !(has_answer && fulltext_is_written(c->from.fulltext));
}
