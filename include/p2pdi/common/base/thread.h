/* Named threads, locks that track their owner, and condition variables that use monotonic time. */
#ifndef P2PDI_BASE_THREAD_H
#define P2PDI_BASE_THREAD_H

#include "p2pdi/common/base/err.h"

#include <pthread.h>
#include <stdint.h>

struct thread {
    pthread_t id;
    bool is_started;
    char name[16];
    void (*run)(void *arg);
    void *arg;
};

/*
 * Starts run(arg) in a thread with the given name (at most 15 characters). t must outlive the
 * thread, which blocks all signals except those raised by its own faults.
 */
enum di_err thread_start(struct thread *t, const char *name, void (*run)(void *arg), void *arg);
/* Waits for the thread to end. Does nothing if the thread never started. */
void thread_join(struct thread *t);
/* Detaches the thread. A later thread_join does nothing. */
void thread_detach(struct thread *t);

struct lock {
    pthread_mutex_t mutex;
    _Atomic(uintptr_t) owner;
};
#define LOCK_INITIALIZER {.mutex = PTHREAD_MUTEX_INITIALIZER} /* for locks of static storage */
void lock_init(struct lock *l);
void lock_fini(struct lock *l);
void lock_acquire(struct lock *l);
void lock_release(struct lock *l);
/* Asserts that the calling thread holds l. */
void lock_assert_held(struct lock *l);

struct cond {
    pthread_cond_t cond;
};
void cond_init(struct cond *c);
void cond_fini(struct cond *c);
void cond_signal(struct cond *c);
void cond_broadcast(struct cond *c);
/* The lock is held before and after. Spurious wake-ups happen: wait in a loop. */
void cond_wait(struct cond *c, struct lock *l);
/* Waits until deadline_us (clock_mono_us) at the latest. Returns false on timeout. */
bool cond_wait_until(struct cond *c, struct lock *l, int64_t deadline_us);

#endif
