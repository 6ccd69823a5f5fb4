/* Keeps what the user of a dashboard has chosen, so that the next dashboard goes on. Any thread. */
#include "parts.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/log.h"
#include "p2pdi/common/net/keys.h"

#define FILE_NAME "queue"
#define SAVE_EVERY_US CLOCK_US_PER_S /* while one download ends after the other */

static void save_locked(struct peer *p)
{
    struct chosen *c = &p->chosen;
    const char *dir = p->env.cfg.state->path;

    net_keys_newest(c->queue.key);
    const enum di_err err = queue_file_save(dir, FILE_NAME, &c->queue);
    if (err != DI_OK && err != c->told)
        log_write(LOG_WARN, "the queue cannot be saved in %s: %s", dir, di_err_text(err));
    c->told = err;
    c->saved_us = clock_mono_us();
}

void chosen_add(struct peer *p, const struct numbers *rfcs, const struct addr *from)
{
    struct chosen *c = &p->chosen;
    struct holding only = {.holder = from != NULL ? *from : (struct addr){.port = 0}};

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

void chosen_remove(struct peer *p, const struct rfc_range *ranges, size_t count, bool is_last)
{
    struct chosen *c = &p->chosen;

    if (!c->is_kept)
        return;
    lock_acquire(&c->lock);
    for (size_t i = 0; i < count; i++)
        queue_file_remove(&c->queue, ranges[i].first, ranges[i].last);
    if (is_last || clock_mono_us() - c->saved_us >= SAVE_EVERY_US)
        save_locked(p);
    lock_release(&c->lock);
}

void chosen_release(struct peer *p)
{
    if (!atomic_exchange(&p->chosen.awaits_user, false))
        return;
    downloads_pause(p->downloads, false);
    seeker_finish(p->seeker);
}

/* ---- the next start -------------------------------------------------------------------------- */

void peer_keep_queue(struct peer *p)
{
    struct queue_file *q = &p->chosen.queue;
    const char *dir = p->env.cfg.state->path;
    const enum di_err err = queue_file_load(dir, FILE_NAME, q);

    if (err != DI_OK)
        log_write(LOG_WARN, "the queue of the last run is lost: %s/" FILE_NAME ": %s", dir,
                  di_err_text(err));
    else if (q->key[0] == '\0' ? net_keys_are_used() : !net_keys_have(slice_of(q->key)))
        queue_file_fini(q); /* the file stays until something else is chosen */
    p->chosen.is_kept = true;
}

/* Copies the numbers of a line of the queue, and returns their terms. */
static struct sched_terms copy_line(struct chosen *c, size_t i, struct numbers *rfcs)
{
    lock_acquire(&c->lock);
    const struct queue_line *l = &c->queue.lines[i];
    const struct sched_terms terms = {SCHED_EVEN_UNKNOWN, l->holder, l->holder_id};
    for (size_t k = 0; k < l->rfcs.count; k++)
        numbers_add(rfcs, l->rfcs.at[k]);
    lock_release(&c->lock);
    return terms;
}

/* Plans those of the documents that are not here, and returns how many these are. */
static size_t resume(struct peer *p, const struct numbers *rfcs, const struct sched_terms *terms)
{
    struct pool *pool = NULL;
    size_t count = 0;
    enum di_err err = rfcs->err != DI_OK ? rfcs->err : downloads_pool(p->downloads, &pool);

    if (terms->only.port != 0 && terms->only_id == 0)
        neighbours_add_named(p->neighbours, &terms->only);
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

size_t peer_resume_queue(struct peer *p, bool awaits_user)
{
    struct numbers rfcs = {0};
    size_t count = 0;

    lock_acquire(&p->chosen.lock);
    const size_t lines = p->chosen.queue.count;
    lock_release(&p->chosen.lock);
    if (lines == 0 || catalog_wait_scanned(p->catalog) != DI_OK)
        return 0;
    lock_acquire(&p->wishes);
    for (size_t i = 0; i < lines; i++) {
        const struct sched_terms terms = copy_line(&p->chosen, i, &rfcs);
        count += resume(p, &rfcs, &terms);
        numbers_fini(&rfcs);
    }
    if (count > 0 && awaits_user) {
        p->chosen.awaits_user = true;
        downloads_pause(p->downloads, true);
    } else if (count > 0) {
        seeker_finish(p->seeker);
    }
    lock_release(&p->wishes);
    return count;
}
