/* Threads, locks and conditions (base/thread.h), made of the world's tasks. One thread. */
#include "world_impl.h"

#include "p2pdi/common/base/thread.h"

#include <stdio.h>
#include <stdlib.h>

enum di_err __wrap_thread_start(struct thread *t, const char *name, void (*run)(void *arg),
                                void *arg);
void __wrap_thread_join(struct thread *t);
void __wrap_lock_init(struct lock *l);
void __wrap_lock_fini(struct lock *l);
void __wrap_lock_acquire(struct lock *l);
void __wrap_lock_release(struct lock *l);
void __wrap_lock_assert_held(struct lock *l);
void __wrap_cond_init(struct cond *c);
void __wrap_cond_fini(struct cond *c);
void __wrap_cond_signal(struct cond *c);
void __wrap_cond_broadcast(struct cond *c);
void __wrap_cond_wait(struct cond *c, struct lock *l);
bool __wrap_cond_wait_until(struct cond *c, struct lock *l, int64_t deadline_us);

enum di_err __wrap_thread_start(struct thread *t, const char *name, void (*run)(void *arg),
                                void *arg)
{
    *t = (struct thread){.run = run, .arg = arg, .is_started = true};
    (void)snprintf(t->name, sizeof(t->name), "%s", name);
    t->id = (pthread_t)task_start(task_proc(), name, run, arg);
    return DI_OK;
}

void __wrap_thread_join(struct thread *t)
{
    if (t->is_started)
        task_join((struct task *)t->id); /* NOLINT(performance-no-int-to-ptr): it was one */
    t->is_started = false;
}

/* The world's own thread takes locks too (a log line), but never one that is held. */
static uintptr_t self(void)
{
    return w.current == NULL ? 1 : (uintptr_t)w.current;
}

void __wrap_lock_init(struct lock *l)
{
    l->owner = 0;
}

void __wrap_lock_fini(struct lock *l)
{
    CHECK(l->owner == 0, "a lock is held that goes");
}

void __wrap_lock_acquire(struct lock *l)
{
    if (w.current != NULL && chance(60))
        task_yield();
    while (l->owner != 0) {
        if (l->owner == self() || w.current == NULL)
            abort();
        (void)task_wait(l, NULL, NEVER);
    }
    l->owner = self();
}

void __wrap_lock_release(struct lock *l)
{
    __wrap_lock_assert_held(l);
    l->owner = 0;
    task_wake(l);
}

void __wrap_lock_assert_held(struct lock *l)
{
    if (l->owner != self())
        abort();
}

void __wrap_cond_init(struct cond *c)
{
    (void)c;
}

void __wrap_cond_fini(struct cond *c)
{
    (void)c;
}

void __wrap_cond_signal(struct cond *c)
{
    task_wake_one(c);
}

void __wrap_cond_broadcast(struct cond *c)
{
    task_wake(c);
}

void __wrap_cond_wait(struct cond *c, struct lock *l)
{
    (void)__wrap_cond_wait_until(c, l, NEVER);
}

bool __wrap_cond_wait_until(struct cond *c, struct lock *l, int64_t deadline_us)
{
    /* Spurious wake-ups are allowed, so there are some. */
    int64_t slept_us = w.current == NULL ? 0 : task_proc()->host->slept_us;

    if (deadline_us < NEVER - slept_us)
        deadline_us += slept_us;

    int64_t due_us = chance(5) ? w.now_us + between(1, SECOND) : deadline_us;
    bool in_time = true;

    __wrap_lock_release(l);
    if (due_us < deadline_us)
        (void)task_wait(c, NULL, due_us);
    else
        in_time = task_wait(c, NULL, deadline_us);
    while (l->owner != 0)
        (void)task_wait(l, NULL, NEVER);
    l->owner = self();
    return in_time;
}
