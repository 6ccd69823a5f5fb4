/*
 * Records which downloads the user of a screen has asked for, and which were last cancelled. A dashboard
 * also writes this queue to a file, so that the next dashboard can resume it. Any thread.
 */
#include "job.h"

#include "p2pdi/common/base/log.h"
#include "p2pdi/common/net/keys.h"
#include "p2pdi/common/state/state.h"

#include <utlist.h>

#define FILE_NAME "queue"
#define SAVE_EVERY_US CLOCK_US_PER_S /* least time between writes while downloads keep ending */

static void save_locked(struct getter *g)
{
    struct saved_queue *c = &g->saved_queue;

    if (!c->is_kept)
        return;
    const char *dir = g->env->cfg.state->path;

    net_keys_newest(c->queue.key);
    const enum di_err err = queue_file_save(dir, FILE_NAME, &c->queue);
    if (err != DI_OK && err != c->told)
        log_write(LOG_WARN, "cannot save the download queue in %s: %s", dir, di_err_text(err));
    c->told = err;
    c->saved_us = clock_mono_us();
}

void saved_queue_add(struct getter *g, const struct numbers *rfcs, const struct addr *from)
{
    struct saved_queue *c = &g->saved_queue;
    struct holding only = {.holder = *from};

    (void)neighbours_filter(g->neighbours, &only, 1); /* fills in the holder's peer id */
    lock_acquire(&c->lock);
    for (size_t i = 0; i < rfcs->count; i++) {
        queue_file_remove(&c->queue, rfcs->n[i], rfcs->n[i]);
        queue_file_add(&c->queue, rfcs->n[i], &only.holder, only.holder_id);
    }
    save_locked(g);
    lock_release(&c->lock);
}

void saved_queue_remove(struct getter *g, const struct rfc_range *ranges, size_t count,
                        bool is_last)
{
    struct saved_queue *c = &g->saved_queue;

    lock_acquire(&c->lock);
    for (size_t i = 0; i < count; i++)
        queue_file_remove(&c->queue, ranges[i].first, ranges[i].last);
    if (is_last || clock_mono_us() - c->saved_us >= SAVE_EVERY_US)
        save_locked(g);
    lock_release(&c->lock);
}

void saved_queue_release(struct getter *g)
{
    if (!atomic_exchange(&g->saved_queue.awaits_user, false))
        return;
    downloads_pause(g->downloads, false);
    seeker_finish(g->seeker);
}

/* ---- the last steps -------------------------------------------------------------------------- */

void saved_queue_begin(struct get_job *job)
{
    struct getter *g = job->with;
    const struct peer_get *what = &job->what;
    struct saved_queue *c = &g->saved_queue;

    if (!job_is_queued(job))
        return;
    lock_acquire(&c->lock);
    if (!job_is_restored(job)) /* restoring the queue has counted a restored job already */
        c->gets++;
    if (what->all) {
        LL_PREPEND(c->gets_of_all, job);
        c->queue.wants_companions = c->queue.is_changed = true;
        if (!what->has_from)
            c->queue.compares_all = true;
    }
    save_locked(g);
    lock_release(&c->lock);
}

void saved_queue_add_held(const struct get_job *job)
{
    struct getter *g = job->with;
    const struct peer_get *what = &job->what;
    struct saved_queue *c = &g->saved_queue;
    struct numbers held = {0};
    const bool compares_some = job_is_queued(job) && !what->all && !what->has_from;

    if (!compares_some || job_is_called_off(job))
        return;
    select_held(g->catalog, what, &held);
    lock_acquire(&c->lock);
    for (size_t i = 0; i < held.count; i++)
        if (number_set_add(&c->queue.compared, held.n[i]))
            c->queue.is_changed = true;
    save_locked(g);
    lock_release(&c->lock);
    numbers_fini(&held);
}

static void drop_steps_locked(struct getter *g)
{
    struct queue_file *q = &g->saved_queue.queue;

    if (queue_file_has_steps(q))
        q->is_changed = true;
    q->wants_companions = q->compares_all = false;
    q->compared.count = 0;
    save_locked(g);
}

void saved_queue_end(const struct get_job *job)
{
    struct getter *g = job->with;

    if (!job_is_queued(job))
        return;
    lock_acquire(&g->saved_queue.lock);
    if (g->saved_queue.gets_of_all != NULL)
        LL_DELETE(g->saved_queue.gets_of_all, job);
    if (!stop_is_requested(&g->env->stop) && --g->saved_queue.gets == 0)
        drop_steps_locked(g);
    lock_release(&g->saved_queue.lock);
}

/* ---- cancel and undo ------------------------------------------------------------------------- */

static void add_steps(struct queue_file *to, const struct queue_file *from)
{
    to->wants_companions = to->wants_companions || from->wants_companions;
    to->compares_all = to->compares_all || from->compares_all;
    number_set_add_all(&to->compared, &from->compared);
    if (queue_file_has_steps(from))
        to->is_changed = true;
}

/* Adds an RFC to the queue `to`, with the holder that the queue `from` names for that RFC, if any. */
static void add_with_holder(struct queue_file *to, const struct queue_file *from, uint32_t rfc)
{
    struct queue_line line = {0};

    for (size_t i = 0; i < from->count; i++)
        if (number_set_has(&from->lines[i].rfcs, rfc))
            line = from->lines[i];
    queue_file_remove(to, rfc, rfc);
    queue_file_add(to, rfc, &line.holder, line.holder_id);
}

/* Are all of these RFCs wanted only by gets with `serial`? Each of those gets has a pool of its own. */
static bool are_serial(struct getter *g, const struct numbers *rfcs)
{
    struct pool *common = NULL;

    if (rfcs->count == 0 || downloads_pool(g->downloads, &common) != DI_OK)
        return false;
    for (size_t i = 0; i < rfcs->count; i++)
        if (!waits_for(g->waits, NULL, rfcs->n[i]) || waits_for(g->waits, common, rfcs->n[i]))
            return false;
    return true;
}

/*
 * Empties the list of running `get all` jobs, and notes in `what` the one that an undo repeats. A
 * get from all peers is preferred, since it includes any get from a single peer.
 */
static void drop_gets_of_all_locked(struct saved_queue *c, struct peer_get *what)
{
    for (const struct get_job *job = c->gets_of_all; job != NULL; job = job->next) {
        what->all = true;
        what->has_from = job->what.has_from;
        what->from = job->what.from;
        if (!what->has_from)
            break;
    }
    c->gets_of_all = NULL;
}

bool saved_queue_cancel(struct getter *g, const struct numbers *rfcs, bool is_all)
{
    struct saved_queue *c = &g->saved_queue;
    struct dropped dropped = {.what.serial = are_serial(g, rfcs)};

    lock_acquire(&c->lock);
    for (size_t i = 0; i < rfcs->count; i++)
        add_with_holder(&dropped.queue, &c->queue, rfcs->n[i]);
    if (is_all) {
        drop_gets_of_all_locked(c, &dropped.what);
        add_steps(&dropped.queue, &c->queue);
        drop_steps_locked(g);
    }
    if (rfcs->count > 0 || queue_file_has_steps(&dropped.queue)) {
        queue_file_fini(&c->dropped.queue);
        c->dropped = dropped;
    }
    lock_release(&c->lock);
    return dropped.what.all;
}

struct dropped saved_queue_restore(struct getter *g)
{
    struct saved_queue *c = &g->saved_queue;

    lock_acquire(&c->lock);
    const struct dropped dropped = c->dropped;

    c->dropped = (struct dropped){0};
    c->gets++;
    add_steps(&c->queue, &dropped.queue);
    for (size_t i = 0; i < dropped.queue.count; i++) {
        const struct number_set *rfcs = &dropped.queue.lines[i].rfcs;

        for (size_t k = 0; k < rfcs->count; k++)
            add_with_holder(&c->queue, &dropped.queue, rfcs->at[k]);
    }
    save_locked(g);
    lock_release(&c->lock);
    return dropped;
}

/* ---- the next start -------------------------------------------------------------------------- */

/* Was the queue saved with a key that this peer has, or do both have no key? */
static bool is_of_this_network(const struct queue_file *q)
{
    if (q->key[0] == '\0')
        return !net_keys_are_used();
    return net_keys_have(slice_of(q->key));
}

void saved_queue_keep(struct getter *g)
{
    struct queue_file q = {0};
    const char *dir = g->env->cfg.state->path;
    const enum di_err err = queue_file_load(dir, FILE_NAME, &q);

    if (err != DI_OK)
        log_write(LOG_WARN,
                  "cannot restore the previous run's download queue: %s/" FILE_NAME ": %s", dir,
                  di_err_text(err));
    else if (!is_of_this_network(&q))
        queue_file_fini(&q); /* the file stays until the user asks for another download */
    /*
     * A file of version 1 does not say what to do after the downloads. So compare all copies, and
     * get the companion files.
     */
    if (!q.is_version_2 && q.count > 0)
        q.wants_companions = q.compares_all = true;
    q.is_version_2 = true;

    lock_acquire(&g->saved_queue.lock);
    queue_file_fini(&g->saved_queue.queue);
    g->saved_queue.queue = q;
    g->saved_queue.gets++; /* peer_resume_queue counts as a get */
    g->saved_queue.is_kept = true;
    lock_release(&g->saved_queue.lock);
}
