/*
 * Lets each job wait for its documents, and counts their outcomes. The jobs' threads block here.
 * The library's thread reports documents that have arrived, and the thread "seeker" reports those
 * that have failed.
 */
#include "p2pdi/peer/download/waits.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/library/store/library.h"

#include <stdlib.h>

struct waits {
    struct peer_env *env;

    struct lock lock;
    struct cond changed_cond;
    struct get_wait *waiters; /* the waiting jobs; `lock` guards this field and those below */
    uint64_t cancel_count;    /* how often the user has cancelled all downloads */
    size_t handover_count;    /* documents that download threads are handing to the library */
};

enum di_err waits_new(struct peer_env *env, struct waits **out)
{
    struct waits *s = calloc(1, sizeof(*s));
    if (s == NULL)
        return DI_NOMEM;
    s->env = env;
    lock_init(&s->lock);
    cond_init(&s->changed_cond);
    *out = s;
    return DI_OK;
}

void waits_free(struct waits *s)
{
    if (s == NULL)
        return;
    cond_fini(&s->changed_cond);
    lock_fini(&s->lock);
    free(s);
}

void waits_wake(struct waits *s)
{
    lock_acquire(&s->lock);
    cond_broadcast(&s->changed_cond);
    lock_release(&s->lock);
}

/*
 * Returns a pointer to the RFC's pending flag in `w`, or NULL if `w` is not waiting for that RFC.
 */
static bool *find_pending_flag_locked(struct waits *s, const struct get_wait *w, uint32_t rfc)
{
    lock_assert_held(&s->lock);
    if (w->pending_count == 0)
        return NULL;
    const uint32_t *at = bsearch(&rfc, w->rfcs.items, w->rfcs.count, sizeof(rfc), numbers_compare);
    if (at == NULL)
        return NULL;
    bool *is_pending = &w->is_pending[at - w->rfcs.items];
    return *is_pending ? is_pending : NULL;
}

bool waits_is_awaited(struct waits *s, const struct pool *pool, uint32_t rfc)
{
    bool waits = false;
    lock_acquire(&s->lock);
    for (const struct get_wait *w = s->waiters; w != NULL; w = w->next)
        if ((pool == NULL || w->pool == pool) && find_pending_flag_locked(s, w, rfc) != NULL)
            waits = true;
    lock_release(&s->lock);
    return waits;
}

bool waits_is_named(struct waits *s, uint32_t rfc)
{
    bool is_named = false;
    lock_acquire(&s->lock);
    for (const struct get_wait *w = s->waiters; w != NULL && !is_named; w = w->next)
        is_named = select_request_names(&w->typed_request, rfc);
    lock_release(&s->lock);
    return is_named;
}

bool waits_is_only_resumed(struct waits *s, uint32_t rfc)
{
    bool is_resumed = false;
    lock_acquire(&s->lock);
    for (const struct get_wait *w = s->waiters; w != NULL; w = w->next) {
        if (find_pending_flag_locked(s, w, rfc) == NULL)
            continue;
        is_resumed = w->is_resumed;
        if (!is_resumed)
            break;
    }
    lock_release(&s->lock);
    return is_resumed;
}

/* Ends the wait of `w` for the RFC. Returns false if `w` was not waiting for that RFC. */
static bool finish_rfc_wait_locked(struct waits *s, struct get_wait *w, uint32_t rfc)
{
    bool *is_pending = find_pending_flag_locked(s, w, rfc);
    if (is_pending == NULL)
        return false;
    *is_pending = false;
    w->pending_count--;
    if (w->pending_count == 0)
        cond_broadcast(&s->changed_cond);
    return true;
}

void waits_on_done(struct waits *s, uint32_t rfc, uint64_t bytes)
{
    lock_acquire(&s->lock);
    for (struct get_wait *w = s->waiters; w != NULL; w = w->next) {
        if (finish_rfc_wait_locked(s, w, rfc)) {
            w->result.done_count++;
            w->result.bytes += bytes;
        }
    }
    lock_release(&s->lock);
}

void waits_on_voted(struct waits *s, uint32_t rfc)
{
    lock_acquire(&s->lock);
    for (struct get_wait *w = s->waiters; w != NULL; w = w->next)
        if (find_pending_flag_locked(s, w, rfc) != NULL)
            w->result.voted_count++;
    lock_release(&s->lock);
}

void waits_skip_rfc(struct waits *s, uint32_t rfc)
{
    lock_acquire(&s->lock);
    for (struct get_wait *w = s->waiters; w != NULL; w = w->next)
        (void)finish_rfc_wait_locked(s, w, rfc);
    lock_release(&s->lock);
}

void waits_cancel(struct waits *s, const struct rfc_numbers *rfcs, bool all)
{
    lock_acquire(&s->lock);
    if (all)
        s->cancel_count++;
    for (struct get_wait *w = s->waiters; w != NULL; w = w->next) {
        for (size_t i = 0; i < rfcs->count; i++) {
            if (finish_rfc_wait_locked(s, w, rfcs->items[i])) {
                w->result.has_cancelled_docs = true;
                w->result.is_all_cancelled = all;
            }
        }
    }
    lock_release(&s->lock);
}

void waits_on_stall(struct waits *s)
{
    lock_acquire(&s->lock);
    for (struct get_wait *w = s->waiters; w != NULL; w = w->next)
        w->is_stalled = true;
    cond_broadcast(&s->changed_cond);
    lock_release(&s->lock);
}

void waits_on_failed(struct waits *s, const struct pool *pool, uint32_t rfc,
                     struct download_failure why)
{
    lock_acquire(&s->lock);
    for (struct get_wait *w = s->waiters; w != NULL; w = w->next) {
        if ((pool == NULL || w->pool == pool || w->is_resumed) &&
            finish_rfc_wait_locked(s, w, rfc)) {
            w->result.failed_count++;
            numbers_add(&w->failed_rfcs, rfc);
            if (why.has_no_holder)
                w->result.no_holder_count++;
            if (why.is_mismatch)
                w->result.mismatch_count++;
            if (why.is_local_error)
                w->result.local_error_count++;
            if (why.local_error != DI_OK)
                w->result.local_error = why.local_error;
        }
    }
    lock_release(&s->lock);
}

enum di_err waits_await(struct waits *s, struct get_wait *w)
{
    enum di_err err = DI_OK;
    lock_acquire(&s->lock);
    while (w->pending_count > 0 && err == DI_OK) {
        if (stop_is_requested(&s->env->stop))
            err = DI_CANCELLED;
        else if (w->is_stalled)
            err = DI_BUSY;
        else
            cond_wait(&s->changed_cond, &s->lock);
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
    w->next = s->waiters;
    s->waiters = w;
    lock_release(&s->lock);
}

/*
 * Merges the ascending RFC numbers of `w` and `more` into `rfcs`. Sets is_pending[i] if rfcs[i] is
 * still awaited, which is true for all of `more`.
 */
static void merge_rfcs_locked(const struct get_wait *w, const struct rfc_numbers *more,
                              uint32_t *rfcs, bool *is_pending)
{
    size_t old = 0, added = 0;
    for (size_t i = 0; i < w->rfcs.count + more->count; i++) {
        const bool is_old_next = old < w->rfcs.count &&
                                 (added == more->count || w->rfcs.items[old] < more->items[added]);
        if (is_old_next) {
            rfcs[i] = w->rfcs.items[old];
            is_pending[i] = w->is_pending[old];
            old++;
        } else {
            rfcs[i] = more->items[added];
            is_pending[i] = true;
            added++;
        }
    }
}

enum di_err waits_add_rfcs(struct waits *s, struct get_wait *w, struct pool *pool,
                           const struct rfc_numbers *more)
{
    size_t count = w->rfcs.count + more->count;
    struct rfc_numbers all = {
        .items = malloc((count + 1) * sizeof(*all.items)), .count = count, .cap = count + 1};
    bool *is_pending = malloc((count + 1) * sizeof(*is_pending));
    if (all.items == NULL || is_pending == NULL) {
        numbers_fini(&all);
        free(is_pending);
        return DI_NOMEM;
    }
    lock_acquire(&s->lock);
    merge_rfcs_locked(w, more, all.items, is_pending);
    wait_fini(w);
    w->pool = pool;
    w->rfcs = all;
    w->is_pending = is_pending;
    w->pending_count += more->count;
    lock_release(&s->lock);
    return DI_OK;
}

void waits_set_growing(struct waits *s, struct get_wait *w, bool is_growing)
{
    lock_acquire(&s->lock);
    w->is_growing = is_growing;
    lock_release(&s->lock);
}

bool waits_any_growing(struct waits *s)
{
    bool is_growing = false;
    lock_acquire(&s->lock);
    for (const struct get_wait *w = s->waiters; w != NULL; w = w->next)
        if (w->is_growing)
            is_growing = true;
    lock_release(&s->lock);
    return is_growing;
}

void wait_fini(struct get_wait *w)
{
    numbers_fini(&w->rfcs);
    free(w->is_pending);
    w->is_pending = NULL;
}

void wait_fill_missing_ranges(struct get_wait *w)
{
    (void)numbers_sort(&w->failed_rfcs); /* if out of memory, the result lists fewer documents */
    w->result.missing_range_count =
        numbers_ranges(&w->failed_rfcs, w->result.missing_ranges, PEER_MISSING_MAX);
    numbers_fini(&w->failed_rfcs);
}

bool waits_begin_handover(struct waits *s)
{
    lock_acquire(&s->lock);
    const bool is_allowed = !stop_is_requested(&s->env->stop);
    if (is_allowed)
        s->handover_count++;
    lock_release(&s->lock);
    return is_allowed;
}

void waits_end_handover(struct waits *s)
{
    lock_acquire(&s->lock);
    if (--s->handover_count == 0 && stop_is_requested(&s->env->stop))
        cond_broadcast(&s->changed_cond);
    lock_release(&s->lock);
}

/* Waits until a stopping peer has stored and reported its last document. */
static void await_last_document(struct waits *s)
{
    lock_acquire(&s->lock);
    while (s->handover_count > 0)
        cond_wait(&s->changed_cond, &s->lock);
    lock_release(&s->lock);
    const int64_t start_us = clock_mono_us();
    library_flush(s->env->library);
    /* A slow disk must not use up the time for leaving the network. */
    s->env->stop.deadline_us += clock_mono_us() - start_us;
}

void waits_remove(struct waits *s, struct get_wait *w)
{
    if (stop_is_requested(&s->env->stop))
        await_last_document(s);
    lock_acquire(&s->lock);
    struct get_wait **at = &s->waiters;
    while (*at != NULL && *at != w)
        at = &(*at)->next;
    if (*at != NULL)
        *at = w->next;
    lock_release(&s->lock);
}

uint64_t waits_cancel_count(struct waits *s)
{
    lock_acquire(&s->lock);
    uint64_t cancel_count = s->cancel_count;
    lock_release(&s->lock);
    return cancel_count;
}
