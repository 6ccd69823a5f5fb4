/*
 * The end of a download. The library publishes a document, and its thread tells when that is
 * durable and visible. The thread "seeker" gives up documents that nobody can deliver.
 */
#include "outcome.h"

#include "p2pdi/common/base/log.h"

#include <stdlib.h>
#include <utlist.h>

#define TRIED_MAX 64 /* holders that a failure names */

/*
 * Tells the callers that wait for the document from that pool (NULL: from any). count 0: nobody had
 * it. only: the one holder that was allowed to deliver it, or NULL.
 */
static void report_failed(struct downloads *d, const struct pool *pool, uint32_t rfc,
                          const struct addr *only, struct sched_tried *tried, size_t count)
{
    struct failure failure = {.nobody = count == 0};
    const char *why = NULL;
    if (failure.nobody)
        count = d->events.asked(d->events.arg, only, tried, TRIED_MAX);
    if (count > TRIED_MAX)
        count = TRIED_MAX;
    for (size_t i = 0; i < count; i++) {
        failure.mismatch = failure.mismatch || tried[i].why == SCHED_MISMATCH;
        if (tried[i].why == SCHED_LOCAL)
            why = di_err_text((enum di_err)d->env->unstored);
        else if (tried[i].why == SCHED_LOCKED)
            why = "another process has locked its file, which has not grown for 40 s";
        if (tried[i].why == SCHED_SHUNNED || (only != NULL && tried[i].why != SCHED_NOT_FOUND))
            failure.nobody = false; /* it may well have had it */
    }
    STATS_ADD(&d->env->stats, downloads_failed_total, 1);
    failure.local = why != NULL;
    if (missing_is_first_failure(d, rfc) || waits_for(d->with.waits, pool, rfc))
        emit(d->env,
             (struct peer_event){
                 .kind = PEER_EV_FAILED, .rfc = rfc, .tried = tried, .count = count, .why = why});
    downloads_tell_change(d, rfc, false);
    waits_on_failed(d->with.waits, pool, rfc, failure);
}

/* Gives up the exhausted documents. since NULL: only those that cannot be stored. */
static bool give_up(struct downloads *d, const struct plan_mark *since)
{
    for (bool any = false;; any = true) {
        struct sched_tried tried[TRIED_MAX];
        struct transfer *unused = NULL;
        struct pool *pool = NULL;
        struct addr only = {0};
        uint32_t rfc = 0;
        size_t count = 0;
        lock_acquire(&d->lock);
        bool has_new_plan = since != NULL && d->planned.count != since->count;
        if (!has_new_plan && !d->is_paused) /* by the end of a pause a holder may be back */
            DL_FOREACH (d->pools, pool) {
                only = sched_exhausted_terms(pool->sched, since == NULL).only;
                if (pool->plans == 0 &&
                    sched_pop_exhausted(pool->sched, since == NULL, &rfc, tried, TRIED_MAX, &count))
                    break;
            }
        if (pool != NULL)
            transfers_drop_locked(pool, rfc, &unused);
        lock_release(&d->lock);
        if (pool == NULL && any)
            downloads_tell_change(d, 0, true);
        if (pool == NULL)
            return !has_new_plan;
        transfers_free(d, unused);
        report_failed(d, pool, rfc, only.port != 0 ? &only : NULL, tried, count);
    }
}

void downloads_give_up_unstored(struct downloads *d)
{
    (void)give_up(d, NULL);
}

bool downloads_give_up(struct downloads *d, struct plan_mark since)
{
    char name[ADDR_TEXT_SIZE];
    struct addr lost = {0};
    lock_acquire(&d->lock);
    for (struct pool *pool = d->pools; pool != NULL && d->planned.count == since.count;
         pool = pool->next)
        if (pool->plans == 0)
            sched_apply_timeouts(pool->sched, clock_mono_us(), &lost);
    lock_release(&d->lock);
    addr_format(&lost, name);
    if (lost.port != 0)
        log_write(LOG_WARN, "the holder %s has gone; waiting %d s for it, or for another one", name,
                  (int)(SCHED_RETURN_US / CLOCK_US_PER_S));
    if (downloads_parked(d) > 0)
        waits_on_stall(d->with.waits);
    return give_up(d, &since);
}

void downloads_fail(struct downloads *d, struct pool *pool, const struct numbers *rfcs)
{
    emit_unstored(d->env, DI_NOT_FOUND);
    for (size_t i = 0; i < rfcs->count; i++) {
        if (!waits_for(d->with.waits, pool, rfcs->n[i]))
            continue;
        downloads_drop(d, rfcs->n[i]);
        report_failed(d, NULL, rfcs->n[i], NULL, &(struct sched_tried){d->env->addr, SCHED_LOCAL},
                      1);
    }
    downloads_tell_change(d, 0, true);
}

/* Runs in the library's thread: the document is durable and visible, or it could not be stored. */
static void on_published(void *arg, enum di_err err, const char *kept)
{
    struct publishing *p = arg;
    struct downloads *d = p->owner;
    const struct numbers one = {.n = &p->rfc, .count = 1};
    /*
     * This comes first. A get that still finds the document being published is told below. A later
     * one finds it in the library.
     */
    lock_acquire(&d->lock);
    if (hash_was_added(p))
        HASH_DEL(d->publishing, p);
    if (err == DI_OK)
        missing_forget_locked(d, &one);
    cond_broadcast(&d->published);
    const bool is_last = d->publishing == NULL;
    struct pool *again = outlasts(p->terms.timeout, err) ? d->common : NULL;
    if (is_last)
        cond_broadcast(&d->needs);
    lock_release(&d->lock);
    if (err == DI_OK) {
        d->env->told_unstored = false;
        STATS_ADD(&d->env->stats, downloads_done_total, 1);
        STATS_ADD(&d->env->stats, download_bytes_total, (int64_t)p->done.bytes);
        emit(d->env, p->done);
        if (kept != NULL) /* a file that the library did not offer */
            emit(d->env,
                 (struct peer_event){
                     .kind = PEER_EV_REPLACED, .rfc = p->rfc, .addr = p->done.addr, .what = kept});
        downloads_drop(d, p->rfc);
        waits_on_done(d->with.waits, p->rfc, p->done.bytes);
    } else if (again == NULL || pool_want(d, again, &one, &one, &p->terms) != DI_OK) {
        struct sched_tried tried[TRIED_MAX] = {{.holder = p->done.addr, .why = SCHED_LOCAL}};
        emit_unstored(d->env, err);
        report_failed(d, NULL, p->rfc, NULL, tried, 1);
    }
    downloads_tell_change(d, err == DI_OK ? p->rfc : 0, is_last);
    free(p);
}

bool outcome_publish(struct pool *pool, uint32_t link, struct transfer *t)
{
    struct downloads *d = pool->owner;
    int64_t now_us = clock_mono_us();
    char title[RFC_TITLE_SIZE];
    struct publishing *p = calloc(1, sizeof(*p));
    if (p == NULL)
        return false;
    *p = (struct publishing){
        .owner = d,
        .rfc = t->request.rfc,
        .done = {.kind = PEER_EV_DONE,
                 .rfc = t->request.rfc,
                 .addr = t->holder,
                 .tunnel = t->is_tunnelled,
                 .bytes = t->request.size_bytes,
                 .sha256 = t->request.edition},
    };
    lock_acquire(&d->lock);
    while (is_publishing_locked(d, p->rfc)) /* another pool's, for example */
        cond_wait(&d->published, &d->lock);
    HASH_ADD(hh, d->publishing, rfc, sizeof(p->rfc), p);
    p->terms = sched_terms(pool->sched, p->rfc);
    if (sched_on_done(pool->sched, link, t->request.id, now_us))
        pool_wake_locked(pool);
    DL_DELETE(pool->transfers, t);
    struct peer_transfer finished = transfer_snapshot_locked(d, t, now_us, true);
    p->done.us = finished.us;
    p->done.own_us = finished.own_us;
    p->done.wire_bytes = missing_look_locked(d, p->rfc)->wire_bytes + t->wire_bytes;
    d->finished[d->finished_count++ % TRANSFERS_KEPT] = finished;
    lock_release(&d->lock);
    catalog_title(d->with.catalog, p->rfc, title);
    library_publish(d->env->library, t->part, title, on_published, p);
    transfer_free(d, t);
    return true;
}
