/*
 * Locks and condition variables, built on pthreads. They are separate from thread.c so that `make
 * tsan` can detect from a program's symbols whether it starts threads. Any thread.
 */
#include "p2pdi/common/base/thread.h"

#include "p2pdi/common/system/system.h"

#include <assert.h>
#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>

/* Aborts on an error, which can only be caused by a bug. */
static void abort_on_error(int rc)
{
    if (rc != 0)
        abort();
}

/* Identifies a thread: this variable has a different address in each thread. */
static thread_local char self_mark;

static uintptr_t current_thread_id(void)
{
    return (uintptr_t)&self_mark;
}

void lock_init(struct lock *l)
{
    abort_on_error(pthread_mutex_init(&l->mutex, NULL));
    atomic_init(&l->owner, 0);
}

void lock_fini(struct lock *l)
{
    assert(atomic_load_explicit(&l->owner, memory_order_relaxed) == 0);
    abort_on_error(pthread_mutex_destroy(&l->mutex));
}

static void set_owner(struct lock *l, uintptr_t owner)
{
    atomic_store_explicit(&l->owner, owner, memory_order_relaxed);
}

void lock_acquire(struct lock *l)
{
    assert(atomic_load_explicit(&l->owner, memory_order_relaxed) != current_thread_id());
    abort_on_error(pthread_mutex_lock(&l->mutex));
    set_owner(l, current_thread_id());
}

void lock_release(struct lock *l)
{
    lock_assert_held(l);
    set_owner(l, 0);
    abort_on_error(pthread_mutex_unlock(&l->mutex));
}

void lock_assert_held(struct lock *l)
{
    assert(atomic_load_explicit(&l->owner, memory_order_relaxed) == current_thread_id());
    (void)l;
}

void cond_init(struct cond *c)
{
    abort_on_error(host_cond_init(&c->cond));
}

void cond_fini(struct cond *c)
{
    abort_on_error(pthread_cond_destroy(&c->cond));
}

void cond_signal(struct cond *c)
{
    abort_on_error(pthread_cond_signal(&c->cond));
}

void cond_broadcast(struct cond *c)
{
    abort_on_error(pthread_cond_broadcast(&c->cond));
}

void cond_wait(struct cond *c, struct lock *l)
{
    lock_assert_held(l);
    set_owner(l, 0);
    abort_on_error(pthread_cond_wait(&c->cond, &l->mutex));
    set_owner(l, current_thread_id());
}

bool cond_wait_until(struct cond *c, struct lock *l, int64_t deadline_us)
{
    lock_assert_held(l);
    set_owner(l, 0);
    int rc = host_cond_wait(&c->cond, &l->mutex, deadline_us < 0 ? 0 : deadline_us);
    set_owner(l, current_thread_id());
    if (rc != ETIMEDOUT)
        abort_on_error(rc);
    return rc == 0;
}
