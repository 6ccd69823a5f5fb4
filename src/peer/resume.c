/*
 * Takes up downloads again: the queue of the last run, or what the user has just cancelled. It
 * plans the RFCs, waits for them, and then compares copies and gets companion files (finish.h). The
 * caller's thread.
 */
#include "finish.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/peer/discover/holder_search.h"

#include <stdlib.h>

/* One call of peer_resume_queue or peer_undo. */
struct resume_job {
    struct peer *peer;
    const struct queue_file *source; /* what is resumed; read it under the saved queue's lock */
    size_t line_count;               /* lines that `source` had when the job began */
    /*
     * When the job began, `source` asked for work after the downloads: to compare local copies with
     * those of other peers, or to get companion files such as rfc-index.txt.
     */
    bool has_steps;
    struct pool *serial_pool; /* downloads one RFC at a time; NULL: use the common pool */
    struct peer_get what;
    struct get_wait get;
    struct finish finish;
    /* RFCs whose local copies are compared with those of other peers after the downloads. */
    struct numbers compared;
};

static void job_init(struct resume_job *job, struct peer *p, const struct queue_file *source)
{
    *job = (struct resume_job){
        .peer = p,
        .source = source,
        .what = {.timeout = SCHED_ENDLESS},
        .get = {.cancels = waits_cancels(p->waits)},
        .finish = {.what = &job->what, .get = &job->get, .start_us = clock_mono_us()}};
    lock_acquire(&p->saved_queue.lock);
    job->line_count = source->count;
    job->has_steps = queue_file_has_steps(source);
    job->what.all = source->compares_all;
    job->finish.wants_companions = source->wants_companions;
    for (size_t i = 0; i < source->compared.count; i++)
        numbers_add(&job->compared, source->compared.at[i]);
    lock_release(&p->saved_queue.lock);
    waits_add(p->waits, &job->get);
}

static void job_fini(struct resume_job *job)
{
    struct peer *p = job->peer;

    waits_remove(p->waits, &job->get);
    if (job->serial_pool != NULL)
        downloads_serial_pool_end(p->downloads, job->serial_pool);
    saved_queue_end(p, &job->what);
    numbers_fini(&job->get.failed);
    wait_fini(&job->get);
    numbers_fini(&job->compared);
}

/* Is the peer stopping, or has the user cancelled everything since the job began? */
static bool is_called_off(const struct resume_job *job)
{
    return stop_is_requested(&job->peer->env.stop) ||
           waits_cancels(job->peer->waits) != job->get.cancels;
}

/* ---- planning, with the lock get_jobs held --------------------------------------------------- */

/* Plans the download of RFCs, which are ascending. Returns how many of them the library lacks. */
static size_t plan(struct resume_job *job, const struct numbers *rfcs,
                   const struct sched_terms *terms)
{
    struct peer *p = job->peer;
    struct pool *pool = job->serial_pool;
    size_t count = 0;
    enum di_err err = rfcs->err;

    if (err == DI_OK && pool == NULL)
        err = downloads_pool(p->downloads, &pool);
    if (terms->only.port != 0 && terms->only_id == 0)
        neighbours_add_named(p->neighbours, &terms->only);
    downloads_allow(p->downloads, rfcs);
    if (err == DI_OK)
        err = waits_extend(p->waits, &job->get, pool, rfcs);
    if (err == DI_OK)
        err = downloads_plan(p->downloads, pool, rfcs, rfcs, terms);
    if (err != DI_OK) {
        emit_trouble(&p->env, "the downloads were not resumed", err);
        return 0;
    }
    for (size_t i = 0; i < rfcs->count; i++) {
        if (catalog_has(p->catalog, rfcs->n[i]))
            downloads_on_here(p->downloads, rfcs->n[i]);
        else
            count++;
    }
    return count;
}

/*
 * Copies the RFCs of line i of the job's queue. Returns the scheduler's options for them, which
 * name the holder that the user chose, if any.
 */
static struct sched_terms copy_line(struct resume_job *job, size_t i, struct numbers *rfcs)
{
    lock_acquire(&job->peer->saved_queue.lock);
    const struct queue_line *line = &job->source->lines[i];
    const struct sched_terms terms = {
        .timeout = SCHED_EVEN_UNKNOWN, .only = line->holder, .only_id = line->holder_id};
    for (size_t k = 0; k < line->rfcs.count; k++)
        numbers_add(rfcs, line->rfcs.at[k]);
    lock_release(&job->peer->saved_queue.lock);
    return terms;
}

/* Plans all RFCs of the job's queue. Returns how many of them the library lacks. */
static size_t plan_lines(struct resume_job *job)
{
    size_t count = 0;

    for (size_t i = 0; i < job->line_count; i++) {
        struct numbers rfcs = {0};
        const struct sched_terms terms = copy_line(job, i, &rfcs);

        numbers_remove(&rfcs, &job->get.rfcs);
        count += plan(job, &rfcs, &terms);
        /* The majority's edition must not replace a copy from a holder that the user chose. */
        if (terms.only.port == 0)
            for (size_t k = 0; k < rfcs.count; k++)
                numbers_add(&job->compared, rfcs.n[k]);
        numbers_fini(&rfcs);
    }
    return count;
}

/* ---- the last steps -------------------------------------------------------------------------- */

/*
 * Waits until another peer is known and the queue does not wait for the user. finish_run needs
 * peers, and a queue without downloads has not looked for any. Returns false after a stop or a
 * cancel.
 */
static bool await_peers(const struct resume_job *job)
{
    struct peer *p = job->peer;
    bool has_asked = false;

    while (!is_called_off(job)) {
        const uint64_t seen = neighbours_news(p->neighbours);

        if (!p->saved_queue.awaits_user && neighbours_active(p->neighbours) > 0)
            return true;
        if (p->saved_queue.awaits_user || has_asked) {
            neighbours_wait_news(p->neighbours, seen, clock_mono_us() + CLOCK_US_PER_S);
        } else {
            (void)purpose_ask_servers(&p->queries, LIST_FOR_MORE);
            has_asked = true;
        }
    }
    return false;
}

/* Waits for the planned RFCs, and then calls finish_run. Returns whether both have succeeded. */
static bool finish_job(struct resume_job *job)
{
    struct rfc_range *ranges = calloc(job->compared.count + 1, sizeof(*ranges));
    bool has_run = false;

    job->what.ranges = ranges;
    if (ranges != NULL && numbers_sort(&job->compared) == DI_OK)
        job->what.count = numbers_ranges(&job->compared, ranges, job->compared.count);
    if (finish_await(job->peer, &job->finish) == DI_OK && await_peers(job))
        has_run = finish_run(job->peer, &job->finish) == DI_OK;
    job->what.ranges = NULL;
    job->what.count = 0;
    free(ranges);
    return has_run;
}

/* ---- the queue of the last run --------------------------------------------------------------- */

void peer_resume_queue(struct peer *p, bool awaits_user, peer_resumed_fn *on_planned, void *arg)
{
    struct resume_job job;
    size_t count = 0;

    job_init(&job, p, &p->saved_queue.queue);
    job.finish.needs_indexes = true;
    bool has_work = job.has_steps;
    if ((has_work || job.line_count > 0) && catalog_wait_scanned(p->catalog) == DI_OK) {
        lock_acquire(&p->get_jobs);
        count = plan_lines(&job);
        has_work = has_work || count > 0;
        if (has_work && awaits_user) {
            p->saved_queue.awaits_user = true;
            downloads_pause(p->downloads, true);
        } else if (has_work) {
            seeker_finish(p->seeker);
        }
        lock_release(&p->get_jobs);
    }
    on_planned(arg, has_work, count);
    if (has_work)
        (void)finish_job(&job);
    job_fini(&job);
}

/* ---- undo ------------------------------------------------------------------------------------ */

/* Plans the RFCs that a search has found, except those that the user cancelled earlier. arg: the job. */
static enum di_err plan_found(void *arg, bool grows)
{
    struct resume_job *job = arg;
    struct peer *p = job->peer;
    struct numbers found = {0};

    waits_set_growing(p->waits, &job->get, grows);
    lock_acquire(&p->get_jobs);
    const enum di_err err = select_wanted(p->catalog, &job->what, true, &found);
    numbers_remove(&found, &job->get.rfcs);
    downloads_leave_out_refused(p->downloads, &found);
    if (numbers_sort(&found) == DI_OK && found.count > 0 && !is_called_off(job)) {
        saved_queue_add(p, &found, NULL);
        (void)plan(job, &found, &(struct sched_terms){.timeout = SCHED_ENDLESS});
        seeker_finish(p->seeker);
    }
    lock_release(&p->get_jobs);
    numbers_fini(&found);
    return err;
}

/* Repeats the search of a `get all` that was cancelled before all indexes had come. */
static void search_again(struct resume_job *job)
{
    struct peer *p = job->peer;
    const struct get_search search = {.what = &job->what, .on_news = plan_found, .arg = job};

    if (catalog_wait_scanned(p->catalog) != DI_OK || !await_peers(job))
        return;
    const enum di_err err = holder_search_for_get(&p->queries, &search);

    if (err != DI_OK && err != DI_CANCELLED)
        emit_trouble(&p->env, "the downloads were not planned", err);
    (void)plan_found(job, false);
}

static void report_complete(const struct resume_job *job, bool has_finished)
{
    struct peer *p = job->peer;
    const struct peer_result r = waits_result(p->waits, &job->get);

    emit(&p->env, (struct peer_event){.kind = PEER_EV_COMPLETE,
                                      .ok = has_finished && !r.cancelled && r.failed == 0 &&
                                            r.companions == 0,
                                      .files = r.done,
                                      .what = p->env.cfg.library,
                                      .bytes = r.bytes,
                                      .us = clock_mono_us() - job->finish.start_us,
                                      .voted = r.voted,
                                      .differing = r.differing,
                                      .replaced = r.replaced});
}

bool peer_undo(struct peer *p, void (*on_planned)(void *arg), void *arg)
{
    struct resume_job job;

    lock_acquire(&p->get_jobs);
    struct dropped dropped = saved_queue_restore(p);
    job_init(&job, p, &dropped.queue);
    job.finish.needs_indexes = job.what.all || job.compared.count > 0;
    if (dropped.is_serial && downloads_serial_pool(p->downloads, &job.serial_pool) != DI_OK)
        job.serial_pool = NULL;
    (void)plan_lines(&job);
    lock_release(&p->get_jobs);

    const bool has_work = job.has_steps || job.line_count > 0;
    if (has_work) {
        saved_queue_release(p);
        seeker_finish(p->seeker);
        on_planned(arg);
        if (dropped.was_searching && job.what.all)
            search_again(&job);
        planned_add(p, &job.get.rfcs);
        const bool has_finished = finish_job(&job);
        report_complete(&job, has_finished);
    }
    job_fini(&job);
    queue_file_fini(&dropped.queue);
    return has_work;
}
