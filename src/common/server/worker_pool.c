/*
 * A fixed pool of worker threads, which take connections from one job queue.
 *
 * A thread that adds jobs wakes one worker, and a worker that leaves jobs in the queue wakes the
 * next. This stops when there are as many busy workers as processors, since more would only compete
 * for them. But a busy worker may be blocked on the disk, so the listener wakes all workers when
 * jobs have waited for a millisecond.
 */
#include "server_impl.h"

#include "p2pdi/common/base/clock.h"

#include <stdio.h>
#include <stdlib.h>

#define MAX_WAIT_US CLOCK_US_PER_MS

static bool has_jobs(const struct worker_pool *p)
{
    return p->jobs.first != NULL;
}

/* Should one more worker wake up? If so, the caller must signal p->wake after it has unlocked. */
static bool claim_wakeup_locked(struct worker_pool *p)
{
    const unsigned busy = p->worker_count - p->idle_count;
    const bool can_run_another = p->idle_count > 0 && busy < p->concurrency;

    if (!has_jobs(p) || p->is_waking || !can_run_another)
        return false;
    p->is_waking = true;
    p->last_wakeup_us = clock_mono_us();
    return true;
}

bool worker_pool_add_all(struct worker_pool *p, struct conn_queue *jobs)
{
    struct server_conn *c;

    if (jobs->first == NULL)
        return false;
    lock_acquire(&p->lock);
    while ((c = conn_queue_pop(jobs)) != NULL)
        conn_queue_add(&p->jobs, c);

    bool wake = claim_wakeup_locked(p);

    lock_release(&p->lock);
    if (wake)
        cond_signal(&p->wake);
    return wake;
}

bool worker_pool_add(struct worker_pool *p, struct server_conn *c)
{
    struct conn_queue one;

    conn_queue_init(&one);
    conn_queue_add(&one, c);
    return worker_pool_add_all(p, &one);
}

struct server_conn *worker_pool_pop_leftover(struct worker_pool *p)
{
    lock_acquire(&p->lock);
    struct server_conn *c = conn_queue_pop(&p->jobs);
    lock_release(&p->lock);
    return c;
}

/* Is there only one job, for which a worker has just been woken? */
static bool is_only_job_claimed_locked(const struct worker_pool *p)
{
    return p->is_waking && p->jobs.first->next == NULL &&
           clock_mono_us() < p->last_wakeup_us + MAX_WAIT_US;
}

bool worker_pool_wait_drained(struct worker_pool *p)
{
    bool in_time = true;

    lock_acquire(&p->lock);
    const bool is_handed_over = has_jobs(p) && is_only_job_claimed_locked(p);

    if (has_jobs(p) && !is_handed_over) {
        int64_t deadline_us = clock_mono_us() + MAX_WAIT_US;

        while (has_jobs(p) && in_time) {
            p->is_listener_waiting = true;
            in_time = cond_wait_until(&p->drained, &p->lock, deadline_us);
        }
        p->is_listener_waiting = false;
        /*
         * If jobs are still queued, the busy workers may be blocked, so wake all idle ones. This
         * also works around lost signals in glibc (bug 25847).
         */
        if (has_jobs(p) && p->idle_count > 0)
            cond_broadcast(&p->wake);
    }
    lock_release(&p->lock);
    return is_handed_over;
}

/* Makes the calling worker wait until there is a job, or until the pool stops. */
static void wait_idle_locked(struct worker_pool *p)
{
    p->idle_count++;
    if (p->is_listener_waiting) {
        p->is_listener_waiting = false;
        /* Signal without the lock, or the listener would wake up only to wait for the lock. */
        lock_release(&p->lock);
        cond_signal(&p->drained);
        lock_acquire(&p->lock);
    }
    while (!p->should_stop && !has_jobs(p)) {
        p->is_waking = false; /* the queue is empty, so the next job needs a new signal */
        cond_wait(&p->wake, &p->lock);
    }
    p->is_waking = false;
    p->idle_count--;
}

/* Waits for the next job and returns it. Returns NULL when the pool stops. */
static struct server_conn *wait_for_job(struct worker_pool *p)
{
    struct server_conn *c = NULL;

    lock_acquire(&p->lock);
    if (!p->should_stop && !has_jobs(p))
        wait_idle_locked(p);
    if (!p->should_stop)
        c = conn_queue_pop(&p->jobs);

    const bool wake_next = claim_wakeup_locked(p);
    const unsigned busy = p->worker_count - p->idle_count;

    lock_release(&p->lock);
    if (wake_next)
        cond_signal(&p->wake);
    if (c != NULL)
        stats_window_update_max(&c->server->stats->workers_busy, busy);
    return c;
}

static void run_worker(void *arg)
{
    struct worker_pool *p = arg;
    struct server_conn *c;

    while ((c = wait_for_job(p)) != NULL)
        if (server_conn_run_io(c, false))
            worker_pool_add(p, c); /* requeue c behind the other waiting connections */
}

enum di_err worker_pool_start(struct worker_pool *p, unsigned workers, const char *name)
{
    enum di_err err = DI_OK;

    *p = (struct worker_pool){.concurrency = system_cpu_count()};
    conn_queue_init(&p->jobs);
    lock_init(&p->lock);
    cond_init(&p->wake);
    cond_init(&p->drained);
    p->workers = calloc(workers, sizeof(*p->workers));
    if (p->workers == NULL)
        err = DI_NOMEM;
    while (err == DI_OK && p->worker_count < workers) {
        struct thread *t = &p->workers[p->worker_count++];
        char thread_name[16];

        snprintf(thread_name, sizeof(thread_name), "%.8s-w%u", name, p->worker_count % 1000);
        err = thread_start(t, thread_name, run_worker, p);
    }
    if (err != DI_OK) {
        worker_pool_stop(p);
        worker_pool_free(p);
    }
    return err;
}

void worker_pool_stop(struct worker_pool *p)
{
    lock_acquire(&p->lock);
    p->should_stop = true;
    cond_broadcast(&p->wake);
    lock_release(&p->lock);
    for (unsigned i = 0; i < p->worker_count; i++)
        thread_join(&p->workers[i]);
}

void worker_pool_free(struct worker_pool *p)
{
    free(p->workers);
    cond_fini(&p->drained);
    cond_fini(&p->wake);
    lock_fini(&p->lock);
}
