/*
 * Asks several machines in parallel, in the threads "ask N". The caller's thread asks too, unless
 * it has to run `meanwhile` or `cancel`.
 */
#include "p2pdi/common/client/fanout.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/client/peer_limits.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>

#define THREADS_FIRST 64
/* The requests have stalled if fewer than STALL_BEGUN of them begin within STALL_US. */
#define STALL_US TIMEOUT_RETRY_US
#define STALL_BEGUN 8
/* A silent peer takes about three descriptors, and half of all are for other work. */
#define DESCRIPTORS_PER_THREAD 6

/* The threads that the caller's thread adds when silent peers occupy the first ones. */
struct reserve {
    struct thread *threads; /* room for one for each request; NULL until the first stall */
    size_t count;
    int64_t look_us; /* when to look for a stall again */
    size_t begun;    /* how many requests had begun at the last look */
};

/* The threads of all reserves. Several questions of one process share its descriptors. */
static _Atomic(size_t) reserve_threads;

static void ask_next(void *arg)
{
    struct fanout *a = arg;
    lock_acquire(&a->lock);
    while (a->begun < a->count) {
        size_t i = a->begun++;
        a->last_begun_us = clock_mono_us();
        lock_release(&a->lock);
        a->ask(a->arg, i);
        lock_acquire(&a->lock);
        if (++a->ended == a->count)
            cond_broadcast(&a->changed);
    }
    lock_release(&a->lock);
}

static bool start_thread(struct fanout *a, struct thread *t, size_t number)
{
    char name[16];
    snprintf(name, sizeof(name), "ask %u", (unsigned)number % 10000);
    return thread_start(t, name, ask_next, a) == DI_OK;
}

static size_t reserve_threads_max(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return 0;
    return (size_t)DI_MIN(limit.rlim_cur / DESCRIPTORS_PER_THREAD, (rlim_t)CROWD_PEERS_MAX);
}

/* Doubles the threads if the requests have stalled, as far as the descriptors allow. */
static void grow_if_stalled(struct fanout *a, struct reserve *r)
{
    if (clock_mono_us() < r->look_us)
        return;
    lock_acquire(&a->lock);
    const size_t waiting = a->count - a->begun;
    const bool has_worked = atomic_exchange(&a->has_worked, false);
    const bool has_stalled = waiting > 0 && !has_worked && a->begun < r->begun + STALL_BEGUN;
    r->begun = a->begun;
    lock_release(&a->lock);
    if (has_stalled && r->threads == NULL)
        r->threads = calloc(a->count, sizeof(*r->threads));
    if (has_stalled && r->threads != NULL) {
        const size_t most = reserve_threads_max();
        const size_t wanted =
            DI_MIN(r->count + DI_MIN(waiting, THREADS_FIRST + r->count), a->count);
        while (r->count < wanted && reserve_threads < most &&
               start_thread(a, &r->threads[r->count], THREADS_FIRST + r->count)) {
            reserve_threads++;
            r->count++;
            r->begun++; /* the first request of a new thread is no sign of progress */
        }
    }
    r->look_us = clock_mono_us() + STALL_US;
}

/* Returns when the missing answers are late. Each request gets the whole timeout. */
static int64_t late_us_locked(const struct fanout *a)
{
    if (a->enough_us == INT64_MAX || a->begun < a->count)
        return INT64_MAX;
    return DI_MAX(a->enough_us, a->last_begun_us) + timeout_for(a->rtt, a->stake);
}

/* Waits for the answers until they are late, or for a moment. Returns whether some are missing. */
static bool wait_for_answers(struct fanout *a, bool *are_late)
{
    lock_acquire(&a->lock);
    *are_late = a->ended < a->count && !timeout_wait(&a->changed, &a->lock, late_us_locked(a));
    const bool any_left = a->ended < a->count;
    lock_release(&a->lock);
    return any_left;
}

static void cancel_late_ones(struct fanout *a)
{
    struct reserve r = {.look_us = clock_mono_us() + STALL_US, .begun = THREADS_FIRST};
    bool are_late = false;
    while (wait_for_answers(a, &are_late)) {
        if (are_late || (a->is_cancelled != NULL && a->is_cancelled(a->cancelled_arg))) {
            a->cancel(a->arg);
            break;
        }
        grow_if_stalled(a, &r);
    }
    for (size_t i = 0; i < r.count; i++)
        thread_join(&r.threads[i]);
    reserve_threads -= r.count;
    free(r.threads);
}

static void ask_all(void *arg)
{
    struct fanout *a = arg;
    struct thread threads[THREADS_FIRST] = {0};
    for (size_t i = 1; i < a->count && i < THREADS_FIRST; i++)
        if (!start_thread(a, &threads[i], i))
            break;
    ask_next(a);
    for (size_t i = 0; i < THREADS_FIRST; i++)
        thread_join(&threads[i]);
}

void fanout_run(struct fanout *a)
{
    struct thread first = {0};
    bool is_busy = a->count > 0 && (a->cancel != NULL || a->meanwhile != NULL);
    lock_init(&a->lock);
    cond_init(&a->changed);
    a->begun = a->ended = 0;
    a->enough_us = INT64_MAX;
    if (!is_busy || thread_start(&first, "ask 0", ask_all, a) != DI_OK)
        ask_all(a);
    else if (a->meanwhile != NULL)
        a->meanwhile(a->arg);
    else
        cancel_late_ones(a);
    thread_join(&first);
    cond_fini(&a->changed);
    lock_fini(&a->lock);
}

void fanout_enough(struct fanout *a)
{
    lock_acquire(&a->lock);
    if (a->enough_us == INT64_MAX) {
        a->enough_us = clock_mono_us();
        cond_broadcast(&a->changed);
    }
    lock_release(&a->lock);
}

void fanout_note_work(struct fanout *a)
{
    a->has_worked = true;
}
