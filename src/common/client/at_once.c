/* The threads "ask N". The caller's thread asks too, unless it has to watch the time. */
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

static void cancel_late_ones(struct at_once *a)
{
    lock_acquire(&a->lock);
    while (a->ended < a->count && cond_wait_until(&a->changed, &a->lock, a->cancel_us))
        continue;
    bool any_left = a->ended < a->count;
    lock_release(&a->lock);
    if (any_left)
        a->cancel(a->arg);
}

void at_once_run(struct at_once *a)
{
    struct thread threads[THREADS_MAX] = {0};
    lock_init(&a->lock);
    cond_init(&a->changed);
    a->begun = a->ended = 0;
    a->cancel_us = INT64_MAX;
    for (size_t i = a->cancel != NULL ? 0 : 1; i < a->count && i < THREADS_MAX; i++) {
        char name[16];
        snprintf(name, sizeof(name), "ask %u", (unsigned)i % 1000);
        if (thread_start(&threads[i], name, ask_next, a) != DI_OK)
            break;
    }
    if (threads[0].started)
        cancel_late_ones(a);
    else
        ask_next(a);
    for (size_t i = 0; i < THREADS_MAX; i++)
        thread_join(&threads[i]);
    cond_fini(&a->changed);
    lock_fini(&a->lock);
}

void at_once_enough(struct at_once *a)
{
    lock_acquire(&a->lock);
    if (a->cancel_us == INT64_MAX) {
        a->cancel_us = clock_mono_us() + a->late_us;
        cond_broadcast(&a->changed);
    }
    lock_release(&a->lock);
}
