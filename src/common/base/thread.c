/*
 * Starts and joins threads. Errors that can only be caused by a bug abort the program; a failure to
 * start a thread is returned to the caller.
 */
#include "p2pdi/common/base/thread.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/system/system.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

/*
 * A thread's stack size. glibc caches 40 MB of stacks for reuse, so small stacks are reused more.
 */
#define STACK_BYTES ((size_t)2 << 20)
#define ALT_STACK_BYTES ((size_t)32 << 10)

static void abort_on_error(int rc)
{
    if (rc != 0)
        abort();
}

static void *thread_main(void *arg)
{
    struct thread *t = arg;
    /*
     * The SIGSEGV handler needs an alternate stack after a stack overflow. Allocate it on the heap,
     * where its pages stay untouched until needed. Sanitizers install their own.
     */
    stack_t alternate = {.ss_sp = malloc(ALT_STACK_BYTES), .ss_size = ALT_STACK_BYTES}, current;
    bool ours = alternate.ss_sp != NULL && sigaltstack(NULL, &current) == 0 &&
                (current.ss_flags & SS_DISABLE) != 0 && sigaltstack(&alternate, NULL) == 0;

    host_name_thread(t->name);
    t->run(t->arg);
    alternate.ss_flags = SS_DISABLE; /* keep ss_size: macOS checks it even when disabling */
    if (ours)
        abort_on_error(sigaltstack(&alternate, NULL));
    free(alternate.ss_sp);
    return NULL;
}

/*
 * glibc initialises its heap on first use, without a lock. When a sanitizer replaces malloc, the
 * first use is a malloc_trim, and two concurrent calls can crash.
 */
static void init_malloc_heap(void)
{
    system_trim_heap();
}

enum di_err thread_start(struct thread *t, const char *name, void (*run)(void *arg), void *arg)
{
    static const int fault_signals[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGTRAP, SIGSYS};
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    sigset_t all, before;
    pthread_attr_t attr;

    abort_on_error(pthread_once(&once, init_malloc_heap));
    *t = (struct thread){.run = run, .arg = arg};
    snprintf(t->name, sizeof(t->name), "%s", name);

    /* The new thread inherits this mask, so it never receives asynchronous signals. */
    sigfillset(&all);
    /*
     * Leave fault signals unblocked; if blocked, they would kill the program without calling our
     * handler.
     */
    for (size_t i = 0; i < ARRAY_COUNT(fault_signals); i++)
        sigdelset(&all, fault_signals[i]);
    abort_on_error(pthread_sigmask(SIG_SETMASK, &all, &before));
    abort_on_error(pthread_attr_init(&attr));
    abort_on_error(pthread_attr_setstacksize(&attr, STACK_BYTES));
    int rc = pthread_create(&t->id, &attr, thread_main, t);
    abort_on_error(pthread_attr_destroy(&attr));
    abort_on_error(pthread_sigmask(SIG_SETMASK, &before, NULL));

    if (rc != 0)
        return rc == EAGAIN ? DI_LIMIT : di_err_from_errno(rc);
    t->is_started = true;
    return DI_OK;
}

void thread_join(struct thread *t)
{
    if (!t->is_started)
        return;
    abort_on_error(pthread_join(t->id, NULL));
    t->is_started = false;
}

void thread_detach(struct thread *t)
{
    if (t->is_started)
        abort_on_error(pthread_detach(t->id));
    t->is_started = false;
}
