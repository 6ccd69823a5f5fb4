/*
 * Passes wanted documents, offers and holder events to the scheduler of each pool. Also manages the
 * idle connections, the pause and the rate limit. Any thread.
 */
#include "transfers.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/net/route.h"

#include <stdlib.h>
#include <utlist.h>

/*
 * Minimum rate per connection in bytes/s, since holders may close slower connections. Under a
 * download limit, one extra connection is allowed per multiple of this rate.
 */
#define CONN_RATE_MIN 4000

enum di_err downloads_new(struct peer_env *env, const struct download_deps *deps,
                          const struct download_events *events, struct downloads **out)
{
    struct downloads *d = calloc(1, sizeof(*d));
    if (d == NULL)
        return DI_NOMEM;
    /* Use malloc, since calloc would touch pages that may never be needed. */
    d->finished_transfers = malloc(TRANSFERS_KEPT * sizeof(*d->finished_transfers));
    if (d->finished_transfers == NULL) {
        free(d);
        return DI_NOMEM;
    }
    d->env = env;
    d->deps = *deps;
    d->events = *events;
    d->seed = env->cfg.seed;
    d->rate_limit = env->cfg.down_rate;
    STATS_SET(&env->stats, downloaders, env->cfg.download_threads);
    lock_init(&d->lock);
    cond_init(&d->published_cond);
    cond_init(&d->poll_demand_cond);
    cond_init(&d->dictionary_cond);
    *out = d;
    return DI_OK;
}

void downloads_free(struct downloads *d)
{
    if (d == NULL)
        return;
    struct pool *pool = NULL, *next = NULL;
    DL_FOREACH_SAFE (d->pools, pool, next) {
        DL_DELETE(d->pools, pool);
        pool_free(pool);
    }
    downloads_close_idle_conns(d);
    failures_free_all(d);
    numbers_fini(&d->cancelled_rfcs);
    cond_fini(&d->dictionary_cond);
    cond_fini(&d->poll_demand_cond);
    cond_fini(&d->published_cond);
    lock_fini(&d->lock);
    free(d->finished_transfers);
    free(d);
}

bool pool_is_stuck_locked(struct pool *pool)
{
    lock_assert_held(&pool->owner->lock);
    const bool may_work = pool_thread_limit_locked(pool) > 0 && pool->active_enqueuers == 0;
    const bool wants_documents = sched_pending_count(pool->sched) > sched_parked_count(pool->sched);
    return may_work && wants_documents && !sched_has_conns(pool->sched);
}

void pool_free(struct pool *pool)
{
    transfers_free(pool->owner, pool->failed_transfers);
    sched_free(pool->sched);
    cond_fini(&pool->work_cond);
    free(pool->threads);
    free(pool);
}

/* ---- pause and limit ------------------------------------------------------------------------- */

size_t pool_thread_limit_locked(const struct pool *pool)
{
    struct downloads *d = pool->owner;
    lock_assert_held(&d->lock);
    if (d->is_paused || d->is_library_missing)
        return 0;
    if (d->rate_limit == 0)
        return pool->threads_max;
    const uint64_t conns = 1 + d->rate_limit / CONN_RATE_MIN;
    return (size_t)DI_MIN(conns, pool->threads_max);
}

/* Applies a new thread limit. If more threads are busy than it allows, ends all sessions. */
static void on_thread_limit_locked(struct downloads *d)
{
    struct pool *pool = NULL;
    DL_FOREACH (d->pools, pool) {
        if (pool->threads_busy > pool_thread_limit_locked(pool))
            d->session_epoch++;
        pool_wake_locked(pool);
    }
    cond_broadcast(&d->poll_demand_cond);
}

void downloads_pause(struct downloads *d, bool on)
{
    lock_acquire(&d->lock);
    d->is_paused = on;
    STATS_SET(&d->env->stats, downloads_paused, on);
    on_thread_limit_locked(d);
    lock_release(&d->lock);
    downloads_notify_change(d, 0, true);
}

void downloads_set_library_missing(struct downloads *d, bool is_missing)
{
    lock_acquire(&d->lock);
    d->is_library_missing = is_missing;
    on_thread_limit_locked(d);
    lock_release(&d->lock);
    waits_on_stall(d->deps.waits);
    downloads_notify_change(d, 0, true);
}

bool downloads_are_paused(const struct downloads *d)
{
    return d->is_paused;
}

void downloads_set_rate_limit(struct downloads *d, uint64_t rate)
{
    net_limit_set_rate(d->env->down_limit, rate);
    lock_acquire(&d->lock);
    d->rate_limit = rate;
    on_thread_limit_locked(d);
    lock_release(&d->lock);
}

/* ---- connections ----------------------------------------------------------------------------- */

struct client *downloads_take_idle_conn(struct downloads *d, const struct addr *holder)
{
    lock_acquire(&d->lock);
    struct client *c = idle_conns_take(&d->idle_conns, holder);
    lock_release(&d->lock);
    return c;
}

void downloads_put_idle_conn(struct downloads *d, struct client *c)
{
    lock_acquire(&d->lock);
    bool first = idle_conns_next_expiry_us(&d->idle_conns) == INT64_MAX;
    struct client *evicted = idle_conns_put(&d->idle_conns, c, clock_mono_us());
    if (evicted == NULL)
        evicted = idle_conns_take_expired(&d->idle_conns, clock_mono_us());
    if (first && c != NULL && d->pools != NULL)
        cond_signal(&d->pools->work_cond); /* wake a thread to handle the idle timeout */
    lock_release(&d->lock);
    client_close(evicted);
}

void downloads_close_tunnels(struct downloads *d)
{
    struct client *c = NULL;
    do {
        lock_acquire(&d->lock);
        c = idle_conns_take_tunnel(&d->idle_conns);
        lock_release(&d->lock);
        client_close(c);
    } while (c != NULL);
}

void downloads_close_idle_conns(struct downloads *d)
{
    struct client *c = NULL;
    do {
        lock_acquire(&d->lock);
        c = idle_conns_take_expired(&d->idle_conns, INT64_MAX);
        lock_release(&d->lock);
        client_close(c);
    } while (c != NULL);
}

void downloads_trim_idle_conns(struct downloads *d)
{
    lock_acquire(&d->lock);
    const bool has_thread = d->pools != NULL;
    lock_release(&d->lock);
    if (!has_thread)
        downloads_close_idle_conns(d);
    else if (net_tunnels_are_scarce())
        downloads_close_tunnels(d);
}

/* ---- offers and holders ---------------------------------------------------------------------- */

enum di_err pool_enqueue_begin(struct pool *pool, const struct rfc_numbers *rfcs,
                               const struct sched_options *options)
{
    enum di_err err = DI_OK;
    lock_acquire(&pool->owner->lock);
    pool->active_enqueuers++;
    for (size_t i = 0; i < rfcs->count && err == DI_OK; i++)
        if (!is_publishing_locked(pool->owner, rfcs->items[i]))
            err = sched_add_wanted(pool->sched, rfcs->items[i], options);
    lock_release(&pool->owner->lock);
    if (rfcs->count > 0)
        downloads_notify_change(pool->owner, 0, true);
    return err;
}

void pool_enqueue_end(struct pool *pool)
{
    lock_acquire(&pool->owner->lock);
    pool->active_enqueuers--;
    cond_broadcast(&pool->owner->poll_demand_cond);
    pool_wake_locked(pool);
    lock_release(&pool->owner->lock);
}

void pools_add_offers(struct downloads *d, struct holding *offers, size_t count)
{
    enum di_err err = DI_OK;
    struct pool *pool = NULL;
    count = d->events.filter_usable(d->events.arg, offers, count);
    if (count == 0)
        return;
    lock_acquire(&d->lock);
    DL_FOREACH (d->pools, pool) {
        for (size_t i = 0; i < count && err == DI_OK; i++) {
            const struct holding *o = &offers[i];
            const struct sched_options terms = sched_get_options(pool->sched, o->rfc);
            if (terms.timeout == SCHED_NO_WAIT && failures_is_copy_rejected_locked(d, o))
                continue;
            if (terms.only_holder_id == 0 || terms.only_holder_id == o->holder_id)
                err = sched_on_offer(pool->sched, o->rfc, &o->holder, o->size_bytes, &o->sha256);
            if (o->is_newly_acquired)
                sched_on_fresh_offer(pool->sched, o->rfc, &o->holder);
        }
        pool_wake_locked(pool);
    }
    lock_release(&d->lock);
    if (err != DI_OK)
        emit_local_error(d->env, "cannot schedule a download", err);
}

enum di_err pool_enqueue(struct downloads *d, struct pool *pool, const struct rfc_numbers *order,
                         const struct rfc_numbers *sorted, const struct sched_options *options)
{
    enum di_err err = pool_enqueue_begin(pool, order, options);
    for (struct rfc_numbers batch = {0}; err == DI_OK && numbers_next_batch(sorted, &batch);) {
        struct holding *offers = NULL;
        size_t count = 0;
        err = select_offers(d->deps.catalog, &batch, &offers, &count);
        if (err == DI_OK)
            pools_add_offers(d, offers, count);
        free(offers);
    }
    pool_enqueue_end(pool);
    return err;
}

void downloads_holder_gone(struct downloads *d, const struct addr *holder)
{
    struct pool *pool = NULL;
    lock_acquire(&d->lock);
    failures_forget_holder_locked(d, holder);
    DL_FOREACH (d->pools, pool) {
        sched_on_holder_gone(pool->sched, holder);
        pool_wake_locked(pool);
    }
    lock_release(&d->lock);
}

void downloads_holder_returned(struct downloads *d, const struct addr *holder)
{
    struct pool *pool = NULL;
    lock_acquire(&d->lock);
    failures_forget_holder_locked(d, holder);
    DL_FOREACH (d->pools, pool) {
        sched_reset_holder(pool->sched, holder);
        pool_wake_locked(pool);
    }
    lock_release(&d->lock);
}

void downloads_holder_alive(struct downloads *d, const struct addr *holder)
{
    struct pool *pool = NULL;
    lock_acquire(&d->lock);
    DL_FOREACH (d->pools, pool)
        if (sched_on_holder_alive(pool->sched, holder, clock_mono_us()))
            pool_wake_locked(pool);
    lock_release(&d->lock);
}

void downloads_set_neighbours(struct downloads *d, const struct sched_neighbours *neighbours)
{
    struct pool *pool = NULL;
    lock_acquire(&d->lock);
    d->neighbours = *neighbours;
    DL_FOREACH (d->pools, pool)
        sched_set_neighbours(pool->sched, neighbours);
    lock_release(&d->lock);
}

/* ---- wanted documents ------------------------------------------------------------------------ */

bool downloads_move_to_front(struct downloads *d, uint32_t rfc)
{
    bool is_wanted = false;
    struct pool *pool = NULL;
    lock_acquire(&d->lock);
    DL_FOREACH (d->pools, pool) {
        if (sched_promote(pool->sched, rfc))
            is_wanted = true;
        cond_signal(&pool->work_cond);
    }
    cond_broadcast(&d->dictionary_cond); /* an urgent document does not wait for a dictionary */
    lock_release(&d->lock);
    return is_wanted;
}

static void drop_locked(struct downloads *d, uint32_t rfc, struct transfer **unused)
{
    struct pool *pool = NULL;
    lock_assert_held(&d->lock);
    DL_FOREACH (d->pools, pool) {
        if (sched_is_wanted(pool->sched, rfc)) {
            sched_drop(pool->sched, rfc);
            pool_wake_locked(pool);
        }
        transfers_drop_locked(pool, rfc, unused);
    }
}

void downloads_drop(struct downloads *d, uint32_t rfc)
{
    struct transfer *unused = NULL;
    lock_acquire(&d->lock);
    drop_locked(d, rfc, &unused);
    lock_release(&d->lock);
    transfers_free(d, unused);
}

void downloads_on_available(struct downloads *d, uint32_t rfc)
{
    lock_acquire(&d->lock);
    /* A downloaded document that is still being published is reported later, once it is durable. */
    const bool should_report = d->pools != NULL && !is_publishing_locked(d, rfc);
    if (should_report && failures_totals_locked(d, rfc)->first_request_at_us != 0)
        failures_forget_locked(d, &(struct rfc_numbers){.items = &rfc, .count = 1});
    lock_release(&d->lock);
    if (!should_report)
        return;
    downloads_drop(d, rfc);
    waits_skip_rfc(d->deps.waits, rfc);
    downloads_notify_change(d, rfc, true);
}

/*
 * Holds the lock for the whole list. Otherwise each dropped document would wake threads that
 * contend for the lock.
 */
void downloads_cancel(struct downloads *d, const struct rfc_numbers *rfcs)
{
    struct transfer *unused = NULL;
    lock_acquire(&d->lock);
    failures_mark_cancelled_locked(d, rfcs);
    for (size_t i = 0; i < rfcs->count; i++)
        drop_locked(d, rfcs->items[i], &unused);
    lock_release(&d->lock);
    transfers_free(d, unused);
}

struct queue_growth downloads_queue_growth(struct downloads *d)
{
    const struct client_env *s = &d->env->client_env;
    return (struct queue_growth){.is_growing = waits_any_growing(d->deps.waits),
                                 .list_bytes = s->list_total_bytes,
                                 .list_received_bytes = s->list_received_bytes};
}

/* Adds to `out` the RFCs from `first` to `last` that the scheduler wants. */
static void list_wanted(const struct sched *sched, uint32_t first, uint32_t last,
                        struct rfc_numbers *out)
{
    const size_t count = sched_pending_count(sched);
    /* Look up a short range number by number, since a user may cancel thousands of ranges. */
    if (last - first < count) {
        for (uint32_t i = 0; i <= last - first; i++)
            if (sched_is_wanted(sched, first + i))
                numbers_add(out, first + i);
        return;
    }
    uint32_t *rfcs = malloc((count + 1) * sizeof(*rfcs));
    if (rfcs == NULL) {
        out->err = DI_NOMEM;
        return;
    }
    sched_list_wanted(sched, rfcs);
    for (size_t i = 0; i < count; i++)
        if (rfcs[i] >= first && rfcs[i] <= last)
            numbers_add(out, rfcs[i]);
    free(rfcs);
}

void downloads_list_wanted(struct downloads *d, uint32_t first, uint32_t last,
                           struct rfc_numbers *out)
{
    const struct pool *pool = NULL;
    lock_acquire(&d->lock);
    DL_FOREACH (d->pools, pool)
        list_wanted(pool->sched, first, last, out);
    lock_release(&d->lock);
}

bool downloads_have_unavailable(struct downloads *d)
{
    bool has_unavailable = false;
    struct pool *pool = NULL;
    lock_acquire(&d->lock);
    DL_FOREACH (d->pools, pool)
        if (sched_has_exhausted(pool->sched))
            has_unavailable = true;
    lock_release(&d->lock);
    return has_unavailable;
}

size_t downloads_list_unavailable(struct downloads *d, uint32_t *out, size_t max)
{
    size_t count = 0;
    struct pool *pool = NULL;
    lock_acquire(&d->lock);
    DL_FOREACH (d->pools, pool) {
        const size_t copied = DI_MIN(count, max);
        count += sched_list_exhausted(pool->sched, out + copied, max - copied);
    }
    lock_release(&d->lock);
    return count;
}

/* A newly queued document counts as in progress for this long, to allow time to connect. */
#define CONNECT_GRACE_US CLOCK_US_PER_S

bool downloads_are_in_progress(struct downloads *d, size_t max_count)
{
    size_t wanted = 0, in_progress = 0;
    bool has_unavailable = false;
    struct pool *pool = NULL;
    const struct transfer *t = NULL;
    lock_acquire(&d->lock);
    DL_FOREACH (d->pools, pool) {
        if (sched_has_exhausted(pool->sched) || sched_parked_count(pool->sched) > 0)
            has_unavailable = true;
        wanted += sched_pending_count(pool->sched);
        DL_FOREACH (pool->transfers, t)
            in_progress++;
    }
    const bool is_new = clock_mono_us() < d->last_enqueue_us + CONNECT_GRACE_US;
    const bool needs_search = has_unavailable || d->has_seen_busy_or_redirect;
    lock_release(&d->lock);
    return !needs_search && wanted <= max_count && (in_progress >= wanted || is_new);
}

bool downloads_get_named_holder(struct downloads *d, struct addr *holder)
{
    bool is_named = true;
    struct pool *pool = NULL;
    *holder = (struct addr){0};
    lock_acquire(&d->lock);
    DL_FOREACH (d->pools, pool)
        if (!sched_get_named_holder(pool->sched, clock_mono_us(), holder))
            is_named = false;
    lock_release(&d->lock);
    return is_named && holder->port != 0;
}

bool downloads_begin_search(struct downloads *d)
{
    bool has_new = false;
    struct pool *pool = NULL;
    lock_acquire(&d->lock);
    DL_FOREACH (d->pools, pool) {
        pool->search_state = POOL_SEARCHING;
        if (sched_begin_search(pool->sched))
            has_new = true;
    }
    lock_release(&d->lock);
    return has_new;
}

bool downloads_are_stuck(struct downloads *d)
{
    bool stuck = false;
    struct pool *pool = NULL;
    lock_acquire(&d->lock);
    DL_FOREACH (d->pools, pool)
        if (pool->search_state == POOL_STUCK && pool_is_stuck_locked(pool))
            stuck = true;
    lock_release(&d->lock);
    return stuck;
}

void downloads_wake(struct downloads *d)
{
    struct pool *pool = NULL;
    lock_acquire(&d->lock);
    DL_FOREACH (d->pools, pool)
        pool_wake_locked(pool);
    lock_release(&d->lock);
}
