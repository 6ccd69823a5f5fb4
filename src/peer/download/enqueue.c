/* Hands the documents that a job or sync wants to a pool, with their known offers. Any thread. */
#include "download_state.h"

#include <stdlib.h>

enum di_err downloads_enqueue_job(struct downloads *d, struct pool *pool,
                                  const struct rfc_numbers *order, const struct rfc_numbers *sorted,
                                  const struct sched_options *options)
{
    lock_acquire(&d->lock);
    d->last_enqueue_us = clock_mono_us();
    d->has_seen_busy_or_redirect = false;
    lock_release(&d->lock);
    return pool_enqueue(d, pool, order, sorted, options);
}

int64_t downloads_last_enqueue_us(struct downloads *d)
{
    lock_acquire(&d->lock);
    const int64_t planned_us = d->last_enqueue_us;
    lock_release(&d->lock);
    return planned_us;
}

/* ---- sync, which wants every offered document ------------------------------------------------ */

void downloads_set_sync(struct downloads *d, bool on)
{
    d->is_sync_on = on;
}

bool downloads_is_sync_on(const struct downloads *d)
{
    return d->is_sync_on;
}

/* Makes the common pool download the offered documents that are missing from the library. */
static enum di_err enqueue_offered_docs(struct downloads *d, struct holding *offers, size_t count,
                                        bool is_retry)
{
    struct rfc_numbers numbers = {0};
    struct pool *pool = NULL;
    enum di_err err = downloads_get_common_pool(d, &pool);
    if (err != DI_OK)
        return err;
    for (size_t i = 0; i < count; i++)
        if (!catalog_is_held(d->deps.catalog, offers[i].rfc) &&
            failures_should_request(d, &offers[i], is_retry))
            numbers_add(&numbers, offers[i].rfc);
    downloads_remove_cancelled(d, &numbers);
    err = pool_enqueue_begin(pool, &numbers, &(struct sched_options){0});
    pools_add_offers(d, offers, count);
    pool_enqueue_end(pool);
    if (err == DI_OK)
        err = numbers.err;
    numbers_fini(&numbers);
    return err;
}

enum di_err downloads_enqueue_sync(struct downloads *d, const struct rfc_numbers *rfcs)
{
    enum di_err err = DI_OK;
    for (struct rfc_numbers batch = {0}; err == DI_OK && numbers_next_batch(rfcs, &batch);) {
        struct holding *offers = NULL;
        size_t count = 0;
        err = select_offers(d->deps.catalog, &batch, &offers, &count);
        if (err == DI_OK)
            err = enqueue_offered_docs(d, offers, count, true);
        free(offers);
    }
    return err;
}

void downloads_on_offers(struct downloads *d, struct holding *offers, size_t count)
{
    if (!d->is_sync_on) {
        pools_add_offers(d, offers, count);
        return;
    }
    enum di_err err = enqueue_offered_docs(d, offers, count, false);
    if (err != DI_OK)
        emit_local_error(d->env, "cannot schedule downloads of the new RFCs", err);
}

void downloads_resubmit_offers(struct downloads *d, const struct rfc_numbers *rfcs,
                               bool (*is_chosen)(void *arg, const struct addr *holder), void *arg)
{
    for (struct rfc_numbers batch = {0}; numbers_next_batch(rfcs, &batch);) {
        struct holding *offers = NULL;
        size_t count = 0, kept = 0;
        if (select_offers(d->deps.catalog, &batch, &offers, &count) != DI_OK)
            return;
        for (size_t i = 0; i < count; i++)
            if (is_chosen(arg, &offers[i].holder))
                offers[kept++] = offers[i];
        if (kept > 0)
            downloads_on_offers(d, offers, kept);
        free(offers);
    }
}
