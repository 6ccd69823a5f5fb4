/* Runs a function in a low-priority thread, shortly after the last change. Any thread. */
#include "p2pdi/common/base/bg_task.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/heap.h"
#include "p2pdi/common/system/system.h"

#include <stdlib.h>

#define DEBOUNCE_US (2 * CLOCK_US_PER_S)
#define YIELD_US (250 * CLOCK_US_PER_MS)
#define NICE 19
#define AT_ONCE 0
#define NEVER INT64_MAX

static _Atomic(unsigned) request_count; /* counts the calls of bg_task_record_request */

static void task_thread(void *arg)
{
    struct bg_task *c = arg;
    unsigned postponed_s = 0;
    /* Beside other tests, a thread with this priority would get almost no processor time. */
    if (getenv("P2PDI_KEEP_PRIORITY") == NULL)
        host_lower_thread_priority(NICE);
    lock_acquire(&c->lock);
    while (!atomic_load(&c->should_stop)) {
        if (c->due_at_us == NEVER) {
            cond_wait(&c->wake, &c->lock);
        } else if (clock_mono_us() < c->due_at_us) {
            (void)cond_wait_until(&c->wake, &c->lock, c->due_at_us);
        } else if (c->due_at_us != AT_ONCE && c->last_request_count != request_count &&
                   postponed_s < c->max_wait_s) {
            postponed_s++;
            c->last_request_count = request_count;
            c->due_at_us = clock_mono_us() + CLOCK_US_PER_S;
        } else {
            postponed_s = 0;
            c->due_at_us = NEVER;
            c->is_working = true;
            c->last_request_count = request_count;
            lock_release(&c->lock);
            bool again = c->work(c->arg);
            heap_trim();
            lock_acquire(&c->lock);
            c->is_working = false;
            if (again && c->due_at_us == NEVER)
                c->due_at_us = clock_mono_us() + DEBOUNCE_US;
        }
    }
    c->is_running = false;
    cond_broadcast(&c->wake);
    lock_release(&c->lock);
}

void bg_task_init(struct bg_task *c, bool (*work)(void *arg), void *arg)
{
    *c = (struct bg_task){.work = work, .arg = arg, .due_at_us = clock_mono_us() + DEBOUNCE_US};
    lock_init(&c->lock);
    cond_init(&c->wake);
}

enum di_err bg_task_start(struct bg_task *c, const char *name)
{
    lock_acquire(&c->lock);
    enum di_err err =
        atomic_load(&c->should_stop) ? DI_OK : thread_start(&c->thread, name, task_thread, c);
    c->is_running = c->thread.is_started;
    lock_release(&c->lock);
    return err;
}

void bg_task_stop(struct bg_task *c)
{
    lock_acquire(&c->lock);
    atomic_store(&c->should_stop, true);
    cond_broadcast(&c->wake);
    while (c->is_running)
        cond_wait(&c->wake, &c->lock);
    lock_release(&c->lock);
    thread_join(&c->thread);
}

bool bg_task_stop_with_deadline(struct bg_task *c, int64_t until_us)
{
    lock_acquire(&c->lock);
    atomic_store(&c->should_stop, true);
    cond_broadcast(&c->wake);
    while (c->is_running && cond_wait_until(&c->wake, &c->lock, until_us))
        continue;
    const bool has_ended = !c->is_running;
    lock_release(&c->lock);
    if (has_ended)
        thread_join(&c->thread);
    else if (until_us != 0) /* the process may exit without calling bg_task_stop */
        thread_detach(&c->thread);
    return has_ended;
}

void bg_task_fini(struct bg_task *c)
{
    bg_task_stop(c);
    cond_fini(&c->wake);
    lock_fini(&c->lock);
}

void bg_task_on_change(struct bg_task *c)
{
    lock_acquire(&c->lock);
    if (c->due_at_us ==
        NEVER) /* a thread in a timed wait sees the new due_at_us when it wakes up */
        cond_signal(&c->wake);
    c->due_at_us = clock_mono_us() + DEBOUNCE_US;
    lock_release(&c->lock);
}

void bg_task_run_now(struct bg_task *c)
{
    lock_acquire(&c->lock);
    if (!c->is_working) {
        c->due_at_us = AT_ONCE;
        cond_signal(&c->wake);
    }
    lock_release(&c->lock);
}

bool bg_task_is_due(struct bg_task *c)
{
    lock_acquire(&c->lock);
    bool is_due = c->due_at_us != NEVER;
    lock_release(&c->lock);
    return is_due;
}

bool bg_task_is_pending(struct bg_task *c)
{
    lock_acquire(&c->lock);
    bool is_behind = c->is_working || c->due_at_us != NEVER;
    lock_release(&c->lock);
    return is_behind;
}

void bg_task_pause(struct bg_task *c, int64_t pause_us)
{
    const int64_t until_us = clock_mono_us() + pause_us;
    lock_acquire(&c->lock);
    while (!atomic_load(&c->should_stop) && c->due_at_us == NEVER &&
           cond_wait_until(&c->wake, &c->lock, until_us))
        continue;
    lock_release(&c->lock);
}

void bg_task_yield(struct bg_task *c)
{
    const unsigned before = c->last_request_count;
    c->last_request_count = request_count;
    if (c->last_request_count != before)
        bg_task_pause(c, YIELD_US);
}

void bg_task_record_request(void)
{
    request_count++;
}
