/*
 * Runs the download thread pools. Each thread "download N" gets the next holder from its pool's
 * scheduler, and uses one connection to that holder. An idle thread waits for an event, or until
 * the scheduler's retry time.
 */
#include "body.h"
#include "fetch_session.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/net/route.h"

#include <stdio.h>
#include <stdlib.h>
#include <utlist.h>

#define CONNS_PER_HOLDER 2
#define NEAR_WINDOW 16 /* maximum requests in flight on a low-latency connection */

/*
 * Calls events.request_search if the pool has no holder left to try. Does so once per change of the
 * pool, and releases the lock during the call. Returns false if the pool has changed meanwhile, in
 * which case the caller must not sleep.
 */
static bool report_stuck_locked(struct pool *pool)
{
    struct downloads *d = pool->owner;
    lock_assert_held(&d->lock);
    if (pool->search_state != POOL_CHANGED || !pool_is_stuck_locked(pool))
        return true;
    pool->search_state = POOL_STUCK;
    lock_release(&d->lock);
    d->events.request_search(d->events.arg);
    lock_acquire(&d->lock);
    return pool->search_state == POOL_STUCK && !pool->should_stop;
}

/* Waits for work, and closes an expired idle connection. Releases the lock meanwhile. */
static void wait_for_work_locked(struct pool *pool, int64_t retry_us, struct body *body)
{
    struct downloads *d = pool->owner;
    lock_assert_held(&d->lock);
    if (retry_us == INT64_MAX && !report_stuck_locked(pool))
        return;
    int64_t idle_us = idle_conns_next_expiry_us(&d->idle_conns);
    int64_t until_us = DI_MIN(retry_us, idle_us);
    if (until_us == INT64_MAX || sched_pending_count(pool->sched) == 0)
        body_fini(body); /* frees the buffers, so that an idle peer uses little memory */
    if (until_us == INT64_MAX)
        cond_wait(&pool->work_cond, &d->lock);
    else
        (void)cond_wait_until(&pool->work_cond, &d->lock, until_us);
    struct client *idle = idle_conns_take_expired(&d->idle_conns, clock_mono_us());
    if (idle != NULL) {
        lock_release(&d->lock);
        client_close(idle);
        lock_acquire(&d->lock);
    }
}

static void download_thread(void *arg);

/* Starts one more download thread, which begins once the caller has released the lock. */
static enum di_err start_thread_locked(struct pool *pool)
{
    char name[16];
    lock_assert_held(&pool->owner->lock);
    snprintf(name, sizeof(name), "download %u", (unsigned)pool->threads_started % 1000);
    enum di_err err =
        thread_start(&pool->threads[pool->threads_started], name, download_thread, pool);
    if (err == DI_OK)
        pool->threads_started++;
    return err;
}

/* Runs one download session to completion. Drops the lock while it runs. */
static void run_session_locked(struct session *s)
{
    struct downloads *d = s->owner;
    lock_assert_held(&d->lock);
    struct client *idle_conn = idle_conns_take(&d->idle_conns, &s->holder);
    cond_signal(&s->pool->work_cond); /* there may be work for the next thread */
    lock_release(&d->lock);
    fetch_session_run(s, &idle_conn);
    downloads_put_idle_conn(d, idle_conn);
    lock_acquire(&d->lock);
}

static void download_thread(void *arg)
{
    struct pool *pool = arg;
    struct downloads *d = pool->owner;
    struct body body = {0};

    lock_acquire(&d->lock);
    while (!pool->should_stop) {
        struct session s = {.pool = pool, .owner = d, .body = &body, .epoch = d->session_epoch};
        int64_t retry_us = INT64_MAX;
        if (pool->threads_busy < pool_thread_limit_locked(pool) &&
            sched_conn_open(pool->sched, clock_mono_us(), &s.holder, &s.conn_id, &retry_us) ==
                DI_OK) {
            pool->threads_busy++;
            /* Keep a spare thread. Failure is harmless: the existing threads do the work. */
            if (pool->threads_busy == pool->threads_started &&
                pool->threads_started < pool->threads_max)
                (void)start_thread_locked(pool);
            STATS_ADD(&d->env->stats, downloaders_busy, 1);
            run_session_locked(&s);
            STATS_ADD(&d->env->stats, downloaders_busy, -1);
            pool->threads_busy--;
            /*
             * Wake the threads that poll other peers. They get the lock only after this thread has
             * looked for new work, so they see whether it is really idle.
             */
            cond_broadcast(&d->poll_demand_cond);
        } else {
            wait_for_work_locked(pool, retry_us, &body);
        }
    }
    lock_release(&d->lock);
    body_fini(&body);
}

static void pool_stop(struct pool *pool)
{
    lock_acquire(&pool->owner->lock);
    pool->should_stop = true;
    cond_broadcast(&pool->work_cond);
    lock_release(&pool->owner->lock);
    for (size_t i = 0; i < pool->threads_max; i++)
        thread_join(&pool->threads[i]);
}

static enum sched_route holder_route(const struct addr *holder)
{
    if (net_route_is_tunnel(holder))
        return SCHED_ROUTE_TUNNEL;
    return net_route_is_at_server(holder) ? SCHED_ROUTE_AT_SERVER : SCHED_ROUTE_DIRECT;
}

/* Creates a pool, adds it to the list, and starts its first thread. */
static enum di_err pool_new_locked(struct downloads *d, unsigned threads, bool serial,
                                   struct pool **out)
{
    struct sched_config cfg = {
        .window_max = serial ? 1 : NEAR_WINDOW,
        .conns_per_holder_max = CONNS_PER_HOLDER,
        .is_serial = serial,
        .allows_ranges = !serial,
        .get_route = holder_route,
    };
    struct pool *pool = calloc(1, sizeof(*pool));
    if (pool == NULL)
        return DI_NOMEM;
    *pool = (struct pool){.owner = d, .is_serial = serial, .threads_max = threads};
    cond_init(&pool->work_cond);
    pool->threads = calloc(threads, sizeof(*pool->threads));
    enum di_err err = DI_NOMEM;
    if (pool->threads != NULL)
        err = sched_new(&cfg, d->seed, &pool->sched);
    if (err == DI_OK)
        err = start_thread_locked(pool);
    if (err != DI_OK) {
        pool_free(pool);
        return err;
    }
    sched_set_neighbours(pool->sched, &d->neighbours);
    DL_APPEND(d->pools, pool);
    *out = pool;
    return DI_OK;
}

enum di_err downloads_get_common_pool(struct downloads *d, struct pool **out)
{
    enum di_err err = DI_OK;
    lock_acquire(&d->lock);
    if (d->common_pool == NULL)
        err = pool_new_locked(d, d->env->cfg.download_threads, false, &d->common_pool);
    *out = d->common_pool;
    lock_release(&d->lock);
    return err;
}

enum di_err downloads_serial_pool_new(struct downloads *d, struct pool **out)
{
    lock_acquire(&d->lock);
    enum di_err err = pool_new_locked(d, 1, true, out);
    lock_release(&d->lock);
    return err;
}

void downloads_serial_pool_free(struct downloads *d, struct pool *pool)
{
    pool_stop(pool);
    lock_acquire(&d->lock);
    DL_DELETE(d->pools, pool);
    if (d->pools != NULL)
        cond_signal(&d->pools->work_cond); /* another thread must now expire idle connections */
    lock_release(&d->lock);
    pool_free(pool);
    downloads_trim_idle_conns(d);
}

void downloads_stop(struct downloads *d)
{
    struct pool *pool = NULL;
    DL_FOREACH (d->pools, pool)
        pool_stop(pool);
}
