/* Keeps what the user of a dashboard has chosen, so that the next dashboard goes on. Any thread. */
#include "finish.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/common/net/keys.h"

#include <stdlib.h>

#define FILE_NAME "queue"
#define SAVE_EVERY_US CLOCK_US_PER_S /* while one download ends after the other */

static void save_locked(struct peer *p)
{
    struct saved_queue *c = &p->saved_queue;
    const char *dir = p->env.cfg.state->path;

    net_keys_newest(c->queue.key);
    const enum di_err err = queue_file_save(dir, FILE_NAME, &c->queue);
    if (err != DI_OK && err != c->told)
        log_write(LOG_WARN, "the queue cannot be saved in %s: %s", dir, di_err_text(err));
    c->told = err;
    c->saved_us = clock_mono_us();
}

void saved_queue_add(struct peer *p, const struct numbers *rfcs, const struct addr *from)
{
    struct saved_queue *c = &p->saved_queue;
    const struct addr anyone = {.port = 0};
    struct holding only = {.holder = from != NULL ? *from : anyone};

    if (!c->is_kept)
        return;
    (void)neighbours_filter(p->neighbours, &only, 1); /* for its id */
    lock_acquire(&c->lock);
    for (size_t i = 0; i < rfcs->count; i++) {
        queue_file_remove(&c->queue, rfcs->n[i], rfcs->n[i]);
        queue_file_add(&c->queue, rfcs->n[i], &only.holder, only.holder_id);
    }
    save_locked(p);
    lock_release(&c->lock);
}

void saved_queue_remove(struct peer *p, const struct rfc_range *ranges, size_t count, bool is_last)
{
    struct saved_queue *c = &p->saved_queue;

    if (!c->is_kept)
        return;
    lock_acquire(&c->lock);
    for (size_t i = 0; i < count; i++)
        queue_file_remove(&c->queue, ranges[i].first, ranges[i].last);
    if (is_last || clock_mono_us() - c->saved_us >= SAVE_EVERY_US)
        save_locked(p);
    lock_release(&c->lock);
}

void saved_queue_release(struct peer *p)
{
    if (!atomic_exchange(&p->saved_queue.awaits_user, false))
        return;
    downloads_pause(p->downloads, false);
    seeker_finish(p->seeker);
}

/* ---- the last steps -------------------------------------------------------------------------- */

static bool keeps(const struct peer *p, const struct peer_get *what)
{
    return p->saved_queue.is_kept && what->timeout >= SCHED_ENDLESS;
}

void saved_queue_begin(struct peer *p, const struct peer_get *what)
{
    struct saved_queue *c = &p->saved_queue;

    if (!keeps(p, what))
        return;
    lock_acquire(&c->lock);
    c->gets++;
    if (what->all) {
        c->queue.wants_companions = c->queue.is_changed = true;
        c->queue.compares_all |= !what->has_from;
    }
    save_locked(p);
    lock_release(&c->lock);
}

void saved_queue_add_held(struct peer *p, const struct peer_get *what, const struct get_wait *get)
{
    struct saved_queue *c = &p->saved_queue;
    struct numbers held = {0};

    if (!keeps(p, what) || what->all || what->has_from || waits_cancels(p->waits) != get->cancels)
        return;
    select_held(p->catalog, what, &held);
    lock_acquire(&c->lock);
    for (size_t i = 0; i < held.count; i++)
        c->queue.is_changed |= number_set_add(&c->queue.compared, held.n[i]);
    save_locked(p);
    lock_release(&c->lock);
    numbers_fini(&held);
}

static void drop_steps_locked(struct peer *p)
{
    struct queue_file *q = &p->saved_queue.queue;

    q->is_changed |= queue_file_has_steps(q);
    q->wants_companions = q->compares_all = false;
    q->compared.count = 0;
    save_locked(p);
}

void saved_queue_end(struct peer *p, const struct peer_get *what)
{
    if (!keeps(p, what) || stop_is_requested(&p->env.stop))
        return;
    lock_acquire(&p->saved_queue.lock);
    if (--p->saved_queue.gets == 0)
        drop_steps_locked(p);
    lock_release(&p->saved_queue.lock);
}

void saved_queue_cancel(struct peer *p)
{
    if (!p->saved_queue.is_kept)
        return;
    lock_acquire(&p->saved_queue.lock);
    drop_steps_locked(p);
    lock_release(&p->saved_queue.lock);
}

/* ---- the next start -------------------------------------------------------------------------- */

void peer_keep_queue(struct peer *p)
{
    struct queue_file *q = &p->saved_queue.queue;
    const char *dir = p->env.cfg.state->path;
    const enum di_err err = queue_file_load(dir, FILE_NAME, q);

    if (err != DI_OK)
        log_write(LOG_WARN, "the queue of the last run is lost: %s/" FILE_NAME ": %s", dir,
                  di_err_text(err));
    else if (q->key[0] == '\0' ? net_keys_are_used() : !net_keys_have(slice_of(q->key)))
        queue_file_fini(q);               /* the file stays until something else is chosen */
    if (!q->is_version_2 && q->count > 0) /* it does not say what was wanted */
        q->wants_companions = q->compares_all = true;
    q->is_version_2 = true;
    p->saved_queue.gets = 1;
    p->saved_queue.is_kept = true;
}

/* Copies the numbers of a line of the queue, and returns their terms. */
static struct sched_terms copy_line(struct saved_queue *c, size_t i, struct numbers *rfcs)
{
    lock_acquire(&c->lock);
    const struct queue_line *l = &c->queue.lines[i];
    const struct sched_terms terms = {
        .timeout = SCHED_EVEN_UNKNOWN, .only = l->holder, .only_id = l->holder_id};
    for (size_t k = 0; k < l->rfcs.count; k++)
        numbers_add(rfcs, l->rfcs.at[k]);
    lock_release(&c->lock);
    return terms;
}

/* Plans those of the documents that are not here, and returns how many these are. */
static size_t resume(struct peer *p, struct get_wait *get, const struct numbers *rfcs,
                     const struct sched_terms *terms)
{
    struct pool *pool = NULL;
    size_t count = 0;
    enum di_err err = rfcs->err != DI_OK ? rfcs->err : downloads_pool(p->downloads, &pool);

    if (terms->only.port != 0 && terms->only_id == 0)
        neighbours_add_named(p->neighbours, &terms->only);
    if (err == DI_OK)
        err = waits_extend(p->waits, get, pool, rfcs);
    if (err == DI_OK)
        err = downloads_plan(p->downloads, pool, rfcs, rfcs, terms);
    if (err != DI_OK)
        emit_trouble(&p->env, "the queue of the last run was not resumed", err);
    for (size_t i = 0; i < rfcs->count && err == DI_OK; i++) {
        if (catalog_has(p->catalog, rfcs->n[i]))
            downloads_on_here(p->downloads, rfcs->n[i]);
        else
            count++;
    }
    return count;
}

/* Plans all lines of the queue. Adds the documents that may come from any holder to `compared`. */
static size_t resume_lines(struct peer *p, struct get_wait *get, size_t lines,
                           struct numbers *compared)
{
    size_t count = 0;

    for (size_t i = 0; i < lines; i++) {
        struct numbers rfcs = {0};
        const struct sched_terms terms = copy_line(&p->saved_queue, i, &rfcs);

        numbers_remove(&rfcs, &get->rfcs);
        count += resume(p, get, &rfcs, &terms);
        for (size_t k = 0; k < rfcs.count && terms.only.port == 0; k++)
            numbers_add(compared, rfcs.n[k]);
        numbers_fini(&rfcs);
    }
    return count;
}

/* If only the last steps were left, no download has waited for the user, or has found a peer. */
static bool await_peers(struct peer *p, const struct get_wait *get)
{
    bool has_asked = false;

    while (!stop_is_requested(&p->env.stop) && waits_cancels(p->waits) == get->cancels) {
        const uint64_t seen = neighbours_news(p->neighbours);

        if (!p->saved_queue.awaits_user && neighbours_active(p->neighbours) > 0)
            return true;
        if (p->saved_queue.awaits_user || has_asked) {
            neighbours_wait_news(p->neighbours, seen, clock_mono_us() + CLOCK_US_PER_S);
        } else {
            peer_hear_servers(p, STAKE_MORE);
            has_asked = true;
        }
    }
    return false;
}

void peer_resume_queue(struct peer *p, bool awaits_user, peer_resumed_fn *on_planned, void *arg)
{
    const struct queue_file *q = &p->saved_queue.queue;
    struct get_wait get = {.cancels = waits_cancels(p->waits)};
    struct peer_get what = {.timeout = SCHED_ENDLESS};
    struct finish f = {
        .what = &what, .get = &get, .needs_indexes = true, .start_us = clock_mono_us()};
    struct numbers compared = {0};
    size_t count = 0;

    lock_acquire(&p->saved_queue.lock);
    const size_t lines = q->count;
    bool has_work = queue_file_has_steps(q);
    what.all = q->compares_all;
    f.wants_companions = q->wants_companions;
    for (size_t i = 0; i < q->compared.count; i++)
        numbers_add(&compared, q->compared.at[i]);
    lock_release(&p->saved_queue.lock);

    waits_add(p->waits, &get);
    if ((has_work || lines > 0) && catalog_wait_scanned(p->catalog) == DI_OK) {
        lock_acquire(&p->get_jobs);
        count = resume_lines(p, &get, lines, &compared);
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

    struct rfc_range *ranges = calloc(compared.count + 1, sizeof(*ranges));

    what.ranges = ranges;
    if (ranges != NULL && numbers_sort(&compared) == DI_OK)
        what.count = numbers_ranges(&compared, ranges, compared.count);
    if (has_work && finish_await(p, &f) == DI_OK && await_peers(p, &get))
        (void)finish_run(p, &f);
    waits_remove(p->waits, &get);
    saved_queue_end(p, &what);
    numbers_fini(&get.failed);
    wait_fini(&get);
    numbers_fini(&compared);
    free(ranges);
}
