/*
 * Queries several machines in parallel, on the "fanout N" threads. The caller's thread takes part
 * too, unless it has to run `while_waiting` or `cancel`.
 */
#include "p2pdi/common/client/fanout.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/client/peer_limits.h"
#include "p2pdi/common/net/connect.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>

#define INITIAL_THREADS 64
/* The fanout has stalled if fewer than STALL_BEGUN requests start within STALL_US. */
#define STALL_US TIMEOUT_RETRY_US
#define STALL_BEGUN 8
/*
 * A query to an unresponsive peer uses about three descriptors. This is doubled to leave half of
 * the process's descriptors for other work.
 */
#define DESCRIPTORS_PER_THREAD 6

/* Extra threads, started when unresponsive peers block the initial ones. */
struct extra_pool {
    struct thread *threads; /* one slot per request; NULL until the first stall */
    size_t count;
    int64_t next_check_us;     /* when to check for a stall again */
    size_t last_started_count; /* requests started as of the last check */
};

/* Extra threads in the whole process, because concurrent fanouts share its descriptors. */
static _Atomic(size_t) extra_threads;

static void run_queries(void *arg)
{
    struct fanout *a = arg;
    lock_acquire(&a->lock);
    while (a->started_count < a->count) {
        size_t i = a->started_count++;
        a->last_start_us = clock_mono_us();
        lock_release(&a->lock);
        a->query(a->arg, i);
        lock_acquire(&a->lock);
        if (++a->finished_count == a->count)
            cond_broadcast(&a->changed);
    }
    lock_release(&a->lock);
}

static bool start_thread(struct fanout *a, struct thread *t, size_t number)
{
    char name[16];
    snprintf(name, sizeof(name), "fanout %u", (unsigned)number % 10000);
    return thread_start(t, name, run_queries, a) == DI_OK;
}

static size_t extra_threads_max(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return 0;
    return (size_t)DI_MIN(limit.rlim_cur / DESCRIPTORS_PER_THREAD, (rlim_t)PEER_SAMPLE_MAX);
}

/* Doubles the number of threads if the requests have stalled, within the descriptor limit. */
static void grow_if_stalled(struct fanout *a, struct extra_pool *r)
{
    if (clock_mono_us() < r->next_check_us)
        return;
    lock_acquire(&a->lock);
    const size_t waiting = a->count - a->started_count;
    const bool was_busy = atomic_exchange(&a->was_busy, false);
    const bool has_stalled =
        waiting > 0 && !was_busy && a->started_count < r->last_started_count + STALL_BEGUN;
    r->last_started_count = a->started_count;
    lock_release(&a->lock);
    if (has_stalled && r->threads == NULL)
        r->threads = calloc(a->count, sizeof(*r->threads));
    if (has_stalled && r->threads != NULL) {
        const size_t most = extra_threads_max();
        const size_t wanted =
            DI_MIN(r->count + DI_MIN(waiting, INITIAL_THREADS + r->count), a->count);
        while (r->count < wanted && extra_threads < most &&
               start_thread(a, &r->threads[r->count], INITIAL_THREADS + r->count)) {
            extra_threads++;
            r->count++;
            r->last_started_count++; /* a new thread's first request is not progress */
        }
    }
    r->next_check_us = clock_mono_us() + STALL_US;
}

/* Returns the deadline for the outstanding responses. Each request gets the full timeout. */
static int64_t deadline_us_locked(const struct fanout *a)
{
    if (a->enough_at_us == INT64_MAX || a->started_count < a->count)
        return INT64_MAX;
    return DI_MAX(a->enough_at_us, a->last_start_us) + timeout_for_urgency(a->rtt, a->urgency);
}

/* Waits briefly for responses, at most until the deadline. Returns whether any are outstanding. */
static bool wait_for_responses(struct fanout *a, bool *are_late)
{
    lock_acquire(&a->lock);
    *are_late = a->finished_count < a->count &&
                !timeout_cond_wait(&a->changed, &a->lock, deadline_us_locked(a));
    const bool any_left = a->finished_count < a->count;
    lock_release(&a->lock);
    return any_left;
}

static void cancel_stragglers(struct fanout *a)
{
    struct extra_pool r = {.next_check_us = clock_mono_us() + STALL_US,
                           .last_started_count = connect_fd_share(INITIAL_THREADS)};
    bool are_late = false;
    while (wait_for_responses(a, &are_late)) {
        if (are_late || (a->is_cancelled != NULL && a->is_cancelled(a->cancelled_arg))) {
            a->cancel(a->arg);
            break;
        }
        grow_if_stalled(a, &r);
    }
    for (size_t i = 0; i < r.count; i++)
        thread_join(&r.threads[i]);
    extra_threads -= r.count;
    free(r.threads);
}

static void run_initial_threads(void *arg)
{
    struct fanout *a = arg;
    struct thread threads[INITIAL_THREADS] = {0};
    const size_t count = connect_fd_share(DI_MIN(a->count, (size_t)INITIAL_THREADS));
    for (size_t i = 1; i < count; i++)
        if (!start_thread(a, &threads[i], i))
            break;
    run_queries(a);
    for (size_t i = 0; i < INITIAL_THREADS; i++)
        thread_join(&threads[i]);
}

void fanout_run(struct fanout *a)
{
    struct thread first = {0};
    bool is_busy = a->count > 0 && (a->cancel != NULL || a->while_waiting != NULL);
    lock_init(&a->lock);
    cond_init(&a->changed);
    a->started_count = a->finished_count = 0;
    a->enough_at_us = INT64_MAX;
    if (!is_busy || thread_start(&first, "fanout 0", run_initial_threads, a) != DI_OK)
        run_initial_threads(a);
    else if (a->while_waiting != NULL)
        a->while_waiting(a->arg);
    else
        cancel_stragglers(a);
    thread_join(&first);
    cond_fini(&a->changed);
    lock_fini(&a->lock);
}

void fanout_mark_enough(struct fanout *a)
{
    lock_acquire(&a->lock);
    if (a->enough_at_us == INT64_MAX) {
        a->enough_at_us = clock_mono_us();
        cond_broadcast(&a->changed);
    }
    lock_release(&a->lock);
}

void fanout_mark_busy(struct fanout *a)
{
    a->was_busy = true;
}
