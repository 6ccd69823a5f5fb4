/*
 * Asks several machines in parallel, in the threads "ask N". The caller's thread asks too, unless
 * it has to run `meanwhile` or `cancel`.
 */
#include "p2pdi/common/client/at_once.h"

#include "p2pdi/common/base/clock.h"

#include <stdio.h>

#define THREADS_MAX 64 /* that many peers may be silent before others have to wait */

static void ask_next(void *arg)
{
    struct at_once *a = arg;
    lock_acquire(&a->lock);
    while (a->begun < a->count) {
        size_t i = a->begun++;
        lock_release(&a->lock);
        a->ask(a->arg, i);
        lock_acquire(&a->lock);
        if (++a->ended == a->count)
            cond_broadcast(&a->changed);
    }
    lock_release(&a->lock);
}

/* Waits for the answers until they are late, or for a moment. Returns whether some are missing. */
static bool wait_for_answers(struct at_once *a, bool *are_late)
{
    lock_acquire(&a->lock);
    const int64_t until_us =
        a->enough_us == INT64_MAX ? INT64_MAX : a->enough_us + timeout_for(a->rtt, a->stake);
    *are_late = a->ended < a->count && !timeout_wait(&a->changed, &a->lock, until_us);
    const bool any_left = a->ended < a->count;
    lock_release(&a->lock);
    return any_left;
}

static void cancel_late_ones(struct at_once *a)
{
    bool are_late = false;
    while (wait_for_answers(a, &are_late))
        if (are_late || (a->is_cancelled != NULL && a->is_cancelled(a->cancelled_arg))) {
            a->cancel(a->arg);
            return;
        }
}

static void ask_all(void *arg)
{
    struct at_once *a = arg;
    struct thread threads[THREADS_MAX] = {0};
    for (size_t i = 1; i < a->count && i < THREADS_MAX; i++) {
        char name[16];
        snprintf(name, sizeof(name), "ask %u", (unsigned)i % 1000);
        if (thread_start(&threads[i], name, ask_next, a) != DI_OK)
            break;
    }
    ask_next(a);
    for (size_t i = 0; i < THREADS_MAX; i++)
        thread_join(&threads[i]);
}

void at_once_run(struct at_once *a)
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

void at_once_enough(struct at_once *a)
{
    lock_acquire(&a->lock);
    if (a->enough_us == INT64_MAX) {
        a->enough_us = clock_mono_us();
        cond_broadcast(&a->changed);
    }
    lock_release(&a->lock);
}
