/* A background task stands still inside free(), as if it had lost the processor there. */
#include "../../support/test.h"

#include "p2pdi/common/base/bg_task.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/heap.h"
#include "p2pdi/common/system/system.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>

/* ld: -Wl,--wrap=system_trim_heap */

#define BLOCK_BYTES 100000
#define THREADS 100
#define HANG_S 60

static _Atomic(char *) page;
static size_t page_bytes;
static _Atomic(bool) stands_still, may_go_on;
static _Atomic(unsigned) finished, trims, low_trims;
static thread_local bool is_background;

typeof(system_trim_heap) __real_system_trim_heap, __wrap_system_trim_heap;

void __wrap_system_trim_heap(void)
{
    if (is_background)
        low_trims++;
    trims++;
    __real_system_trim_heap();
}

/* Ends a test that hangs. An alarm cannot, since thread_start allocates with all signals blocked. */
static void stand_still(int number)
{
    const int64_t deadline_us = clock_mono_us() + HANG_S * CLOCK_US_PER_S;

    (void)number;
    stands_still = true;
    while (!may_go_on) {
        if (clock_mono_us() > deadline_us)
            abort();
        (void)poll(NULL, 0, 10);
    }
    (void)mprotect(page, page_bytes, PROT_READ | PROT_WRITE);
}

/* glibc locks the heap, and then reads the size that stands behind the block. */
static bool fault_in_free(void *arg)
{
    char *volatile block = malloc(BLOCK_BYTES);
    char *behind = block + BLOCK_BYTES;

    (void)arg;
    is_background = true;
    page = behind - (uintptr_t)behind % page_bytes;
    (void)mprotect(page, page_bytes, PROT_NONE);
    free(block);
    return false;
}

/* Stays, so that the next thread cannot take over its heap. */
static void use_heap(void *arg)
{
    void *volatile block = malloc(BLOCK_BYTES);

    (void)arg;
    free(block);
    heap_trim();
    finished++;
    while (!may_go_on)
        (void)poll(NULL, 0, 100);
}

/* A sanitizer replaces glibc's heap. */
static bool can_have_many_heaps(void)
{
#if defined(__GLIBC__) && defined(__LP64__)
    const char *variant = getenv("VARIANT");
    struct rlimit all, data;

    return (variant == NULL || strcmp(variant, "release") == 0) &&
           getrlimit(RLIMIT_AS, &all) == 0 && all.rlim_cur == RLIM_INFINITY &&
           getrlimit(RLIMIT_DATA, &data) == 0 && data.rlim_cur == RLIM_INFINITY;
#else
    return false;
#endif
}

TEST(no_thread_waits_for_the_heap_of_a_background_task)
{
    struct thread threads[THREADS];
    struct bg_task task;

    test_needs_linux("a heap for each thread");
    if (!can_have_many_heaps())
        skip();
    (void)alarm(HANG_S);
    page_bytes = (size_t)sysconf(_SC_PAGESIZE);
    assert_int_equal(sigaction(SIGSEGV, &(struct sigaction){.sa_handler = stand_still}, NULL), 0);
    system_prepare();
    heap_enable_per_thread();
    bg_task_init(&task, fault_in_free, NULL);
    bg_task_run_now(&task);
    assert_int_equal(bg_task_start(&task, "task"), DI_OK);
    WAIT_UNTIL(stands_still);

    trims = 0;
    for (size_t i = 0; i < THREADS; i++)
        assert_int_equal(thread_start(&threads[i], "user", use_heap, NULL), DI_OK);
    WAIT_UNTIL(finished >= THREADS && trims > 0);

    may_go_on = true;
    for (size_t i = 0; i < THREADS; i++)
        thread_join(&threads[i]);
    bg_task_fini(&task);
    assert_int_equal(low_trims, 0);
}
