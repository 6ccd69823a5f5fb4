/*
 * The "trim" thread, which returns the free memory of all heaps to the system. No thread waits for
 * it.
 */
#include "p2pdi/common/base/heap.h"

#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/system/system.h"

static struct thread trimmer;
static bool has_trimmer;

static struct lock due_lock = LOCK_INITIALIZER; /* guards what follows */
static struct cond became_due;
static bool is_due;

static void trim_when_due(void *arg)
{
    (void)arg;
    for (;;) {
        lock_acquire(&due_lock);
        while (!is_due)
            cond_wait(&became_due, &due_lock);
        is_due = false;
        lock_release(&due_lock);
        system_trim_heap();
    }
}

void heap_enable_per_thread(void)
{
    if (!system_enable_thread_heaps())
        return;
    cond_init(&became_due);
    has_trimmer = thread_start(&trimmer, "trim", trim_when_due, NULL) == DI_OK;
    thread_detach(&trimmer);
}

void heap_trim(void)
{
    if (!has_trimmer) {
        system_trim_heap();
        return;
    }
    lock_acquire(&due_lock);
    is_due = true;
    lock_release(&due_lock);
    cond_signal(&became_due);
}
