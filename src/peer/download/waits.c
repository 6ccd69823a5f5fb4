/*
 * Lets each get wait for its documents, and counts their outcomes. The threads of the gets wait
 * here. The library's thread reports documents that have arrived, and the thread "seeker" reports
 * those that have failed.
 */
#include "p2pdi/peer/download/waits.h"

#include "p2pdi/common/base/thread.h"

#include <stdlib.h>

struct waits {
    struct peer_env *env;

    struct lock lock;
    struct cond changed;
    struct get_wait *list; /* the waiting gets; `lock` guards this field and those below */
    uint64_t cancels;      /* how often the user has cancelled everything */
};

enum di_err waits_new(struct peer_env *env, struct waits **out)
{
    struct waits *s = calloc(1, sizeof(*s));
    if (s == NULL)
        return DI_NOMEM;
    s->env = env;
    lock_init(&s->lock);
    cond_init(&s->changed);
    *out = s;
    return DI_OK;
}

void waits_free(struct waits *s)
{
    if (s == NULL)
        return;
    cond_fini(&s->changed);
    lock_fini(&s->lock);
    free(s);
}

void waits_wake(struct waits *s)
{
    lock_acquire(&s->lock);
    cond_broadcast(&s->changed);
    lock_release(&s->lock);
}

/* Returns the flag that says that get `w` still waits for the RFC, or NULL if it does not wait. */
static bool *open_locked(struct waits *s, const struct get_wait *w, uint32_t rfc)
{
    lock_assert_held(&s->lock);
    if (w->left == 0)
        return NULL;
    const uint32_t *at = bsearch(&rfc, w->rfcs.n, w->rfcs.count, sizeof(rfc), numbers_compare);
    if (at == NULL)
        return NULL;
    bool *open = &w->open[at - w->rfcs.n];
    return *open ? open : NULL;
}

bool waits_for(struct waits *s, const struct pool *pool, uint32_t rfc)
{
    bool waits = false;
    lock_acquire(&s->lock);
    for (const struct get_wait *w = s->list; w != NULL; w = w->next)
        if ((pool == NULL || w->pool == pool) && open_locked(s, w, rfc) != NULL)
            waits = true;
    lock_release(&s->lock);
    return waits;
}

/* Ends the wait of get `w` for the RFC. Returns false if `w` was not waiting for that RFC. */
static bool close_one_locked(struct waits *s, struct get_wait *w, uint32_t rfc)
{
    bool *open = open_locked(s, w, rfc);
    if (open == NULL)
        return false;
    *open = false;
    w->left--;
    if (w->left == 0)
        cond_broadcast(&s->changed);
    return true;
}

void waits_on_done(struct waits *s, uint32_t rfc, uint64_t bytes)
{
    lock_acquire(&s->lock);
    for (struct get_wait *w = s->list; w != NULL; w = w->next) {
        if (close_one_locked(s, w, rfc)) {
            w->result.done++;
            w->result.bytes += bytes;
        }
    }
    lock_release(&s->lock);
}

void waits_on_voted(struct waits *s, uint32_t rfc)
{
    lock_acquire(&s->lock);
    for (struct get_wait *w = s->list; w != NULL; w = w->next)
        if (open_locked(s, w, rfc) != NULL)
            w->result.voted++;
    lock_release(&s->lock);
}

void waits_skip(struct waits *s, uint32_t rfc)
{
    lock_acquire(&s->lock);
    for (struct get_wait *w = s->list; w != NULL; w = w->next)
        (void)close_one_locked(s, w, rfc);
    lock_release(&s->lock);
}

void waits_cancel(struct waits *s, const struct numbers *rfcs, bool all)
{
    lock_acquire(&s->lock);
    if (all)
        s->cancels++;
    for (struct get_wait *w = s->list; w != NULL; w = w->next) {
        for (size_t i = 0; i < rfcs->count; i++) {
            if (close_one_locked(s, w, rfcs->n[i])) {
                w->result.cancelled = true;
                w->result.is_called_off = all;
            }
        }
    }
    lock_release(&s->lock);
}

void waits_on_stall(struct waits *s)
{
    lock_acquire(&s->lock);
    for (struct get_wait *w = s->list; w != NULL; w = w->next)
        w->is_stalled = true;
    cond_broadcast(&s->changed);
    lock_release(&s->lock);
}

void waits_on_failed(struct waits *s, const struct pool *pool, uint32_t rfc, struct failure why)
{
    lock_acquire(&s->lock);
    for (struct get_wait *w = s->list; w != NULL; w = w->next) {
        if ((pool == NULL || w->pool == pool) && close_one_locked(s, w, rfc)) {
            w->result.failed++;
            numbers_add(&w->failed, rfc);
            if (why.nobody)
                w->result.nobody++;
            if (why.mismatch)
                w->result.mismatch++;
            if (why.local)
                w->result.local++;
        }
    }
    lock_release(&s->lock);
}

enum di_err waits_await(struct waits *s, struct get_wait *w)
{
    enum di_err err = DI_OK;
    lock_acquire(&s->lock);
    while (w->left > 0 && err == DI_OK) {
        if (stop_is_requested(&s->env->stop))
            err = DI_CANCELLED;
        else if (w->is_stalled)
            err = DI_BUSY;
        else
            cond_wait(&s->changed, &s->lock);
    }
    w->is_stalled = false;
    lock_release(&s->lock);
    return err;
}

struct peer_result waits_result(struct waits *s, const struct get_wait *w)
{
    lock_acquire(&s->lock);
    const struct peer_result result = w->result;
    lock_release(&s->lock);
    return result;
}

void waits_add(struct waits *s, struct get_wait *w)
{
    lock_acquire(&s->lock);
    w->next = s->list;
    s->list = w;
    lock_release(&s->lock);
}

/*
 * Merges the ascending RFC numbers of `w` and `more` into `rfcs`. open[i] gets whether rfcs[i] is
 * still awaited, which is true for all of `more`.
 */
static void merge_locked(const struct get_wait *w, const struct numbers *more, uint32_t *rfcs,
                         bool *open)
{
    size_t old = 0, added = 0;
    for (size_t i = 0; i < w->rfcs.count + more->count; i++) {
        const bool is_old_next =
            old < w->rfcs.count && (added == more->count || w->rfcs.n[old] < more->n[added]);
        if (is_old_next) {
            rfcs[i] = w->rfcs.n[old];
            open[i] = w->open[old];
            old++;
        } else {
            rfcs[i] = more->n[added];
            open[i] = true;
            added++;
        }
    }
}

enum di_err waits_extend(struct waits *s, struct get_wait *w, struct pool *pool,
                         const struct numbers *more)
{
    size_t count = w->rfcs.count + more->count;
    struct numbers all = {
        .n = malloc((count + 1) * sizeof(*all.n)), .count = count, .cap = count + 1};
    bool *open = malloc((count + 1) * sizeof(*open));
    if (all.n == NULL || open == NULL) {
        numbers_fini(&all);
        free(open);
        return DI_NOMEM;
    }
    lock_acquire(&s->lock);
    merge_locked(w, more, all.n, open);
    wait_fini(w);
    w->pool = pool;
    w->rfcs = all;
    w->open = open;
    w->left += more->count;
    lock_release(&s->lock);
    return DI_OK;
}

void waits_set_growing(struct waits *s, struct get_wait *w, bool grows)
{
    lock_acquire(&s->lock);
    w->grows = grows;
    lock_release(&s->lock);
}

bool waits_any_growing(struct waits *s)
{
    bool grows = false;
    lock_acquire(&s->lock);
    for (const struct get_wait *w = s->list; w != NULL; w = w->next)
        if (w->grows)
            grows = true;
    lock_release(&s->lock);
    return grows;
}

void wait_fini(struct get_wait *w)
{
    numbers_fini(&w->rfcs);
    free(w->open);
    w->open = NULL;
}

void wait_tell_missing(struct get_wait *w)
{
    (void)numbers_sort(&w->failed); /* if memory was short, the result names fewer documents */
    w->result.missing_count = numbers_ranges(&w->failed, w->result.missing, PEER_MISSING_MAX);
    numbers_fini(&w->failed);
}

void waits_remove(struct waits *s, struct get_wait *w)
{
    lock_acquire(&s->lock);
    struct get_wait **at = &s->list;
    while (*at != NULL && *at != w)
        at = &(*at)->next;
    if (*at != NULL)
        *at = w->next;
    lock_release(&s->lock);
}

uint64_t waits_cancels(struct waits *s)
{
    lock_acquire(&s->lock);
    uint64_t cancels = s->cancels;
    lock_release(&s->lock);
    return cancels;
}
