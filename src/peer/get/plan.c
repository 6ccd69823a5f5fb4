/* Hands the RFCs of a get to the downloads. The get's thread. */
#include "job.h"

#include "p2pdi/library/companion/trust.h"

#include <stdlib.h>

void job_need_seeker(struct get_job *job, bool needs)
{
    if (job->needs_seeker != needs)
        seeker_need(job->with->seeker, needs);
    job->needs_seeker = needs;
}

/* Adds documents to those that the job waits for. The first call chooses its pool of downloaders. */
static enum di_err wait_for(struct get_job *job, const struct numbers *sorted)
{
    struct getter *g = job->with;
    struct pool *pool = job->wait.pool;
    enum di_err err = DI_OK;
    if (pool != NULL)
        return waits_extend(g->waits, &job->wait, pool, sorted);
    if (job->what.serial)
        err = downloads_serial_pool(g->downloads, &pool);
    else
        err = downloads_pool(g->downloads, &pool);
    if (err != DI_OK)
        return err;
    err = waits_extend(g->waits, &job->wait, pool, sorted);
    if (err != DI_OK && job->what.serial)
        downloads_serial_pool_end(g->downloads, pool);
    return err;
}

void job_end_waiting(struct get_job *job)
{
    waits_remove(job->with->waits, &job->wait);
    job_need_seeker(job, false);
    if (job->what.serial && job->wait.pool != NULL)
        downloads_serial_pool_end(job->with->downloads, job->wait.pool);
    job->wait.pool = NULL;
}

enum di_err job_plan_locked(struct get_job *job, const struct numbers *order,
                            const struct numbers *sorted, const struct sched_terms *terms)
{
    const enum di_err err = wait_for(job, sorted);

    if (err != DI_OK)
        return err;
    downloads_allow(job->with->downloads, order);
    return downloads_plan(job->with->downloads, job->wait.pool, order, sorted, terms);
}

static struct sched_terms terms_of(const struct get_job *job)
{
    const struct peer_get *what = &job->what;
    struct sched_terms terms = {.timeout = SCHED_NO_WAIT};

    if (job_is_queued(job))
        terms.timeout = SCHED_ENDLESS;
    else if (what->origin == GET_SCRIPT)
        terms.timeout = SCHED_SHORT;
    terms.is_single = what->count == 1 && what->ranges[0].first == what->ranges[0].last;
    if (what->has_from)
        terms.only = what->from;
    return terms;
}

/* Does each of these RFCs have a holder that may be asked? Without memory the answer is no. */
static bool is_batch_offered(const struct get_job *job, const struct numbers *sorted)
{
    struct getter *g = job->with;
    struct holding *offers = NULL;
    struct numbers offered = {0};
    size_t count = 0;

    if (select_offers(g->catalog, sorted, &offers, &count) != DI_OK)
        return false;
    count = neighbours_filter(g->neighbours, offers, count);
    for (size_t i = 0; i < count; i++)
        if (!job->what.has_from || addr_equal(&offers[i].holder, &job->what.from))
            numbers_add(&offered, offers[i].rfc);
    const bool are_all = numbers_sort(&offered) == DI_OK && offered.count == sorted->count;

    numbers_fini(&offered);
    free(offers);
    return are_all;
}

static bool are_all_offered(const struct get_job *job, const struct numbers *sorted)
{
    for (struct numbers batch = {0}; numbers_next_batch(sorted, &batch);)
        if (!is_batch_offered(job, &batch))
            return false;
    return true;
}

static enum di_err plan_known_locked(struct get_job *job, bool last)
{
    struct getter *g = job->with;
    struct sched_terms terms = terms_of(job);
    struct numbers order = {0}, sorted = {0};
    enum di_err err = select_wanted(g->catalog, &job->what, !last, &order);

    numbers_remove(&order, &job->wait.rfcs);
    if (job->what.origin == GET_UNDO) /* an undo must not restore RFCs of earlier cancels */
        downloads_leave_out_cancelled(g->downloads, &order);
    if (err == DI_OK)
        err = numbers_sorted(&order, &sorted);
    if (err == DI_OK && sorted.count > 0) {
        /* A holder may leave while the queue is saved, before the scheduler hears of its offers. */
        if (job_is_queued(job) && are_all_offered(job, &sorted))
            terms.timeout = SCHED_EVEN_UNKNOWN;
        if (job_is_queued(job))
            saved_queue_add(g, &sorted, &terms.only);
        err = job_plan_locked(job, &order, &sorted, &terms);
        /* Search for holders at once, not after the next long poll. */
        if (downloads_lack_holders(g->downloads))
            seeker_start_round(g->seeker);
        job_need_seeker(job, true);
    }
    numbers_fini(&sorted);
    numbers_fini(&order);
    return err;
}

enum di_err job_plan_known(struct get_job *job, bool last)
{
    enum di_err err = DI_OK;

    lock_acquire(&job->with->planning);
    if (job_is_called_off(job))
        job->wait.result.cancelled = job->wait.result.is_called_off = true;
    else
        err = plan_known_locked(job, last);
    lock_release(&job->with->planning);
    return err;
}

enum di_err job_plan_rest(struct get_job *job, bool last)
{
    const enum di_err err = job_plan_known(job, last);

    if (err == DI_OK && downloads_await_stored(job->with->downloads, &job->what, &job->wait.rfcs))
        return job_plan_known(job, last);
    return err;
}

/*
 * Queues the downloads whose holders are known already. It ignores errors, because the get plans
 * again later and reports them then.
 */
static void plan_at_once(struct get_job *job)
{
    struct getter *g = job->with;
    const bool lacks_list = trust_is_on() && g->list_serial == 0;

    if (catalog_is_scanned(g->catalog) && neighbours_active(g->neighbours) > 0 && !lacks_list)
        (void)job_plan_known(job, !trust_is_on() && select_is_final(g->catalog, &job->what));
}

enum di_err job_queue(struct get_job *job)
{
    struct getter *g = job->with;
    const struct peer_get *what = &job->what;

    if (job_is_restored(job)) /* resume.c has queued the RFCs */
        return catalog_wait_scanned(g->catalog);
    saved_queue_release(g);
    saved_queue_begin(job);
    const bool was_scanned = catalog_is_scanned(g->catalog);
    saved_queue_add_held(job);
    if (what->has_from)
        neighbours_add_named(g->neighbours, &what->from);
    if (what->origin == GET_SCREEN)
        plan_at_once(job);
    if (what->on_planned != NULL)
        what->on_planned(what->arg);
    const enum di_err err = catalog_wait_scanned(g->catalog);
    if (!was_scanned)
        saved_queue_add_held(job);
    return err;
}
