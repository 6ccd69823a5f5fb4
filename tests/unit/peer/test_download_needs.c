/* When the downloads have a use for news of other peers. */
/* ld: -Wl,--wrap=thread_start */
#include "../../support/test.h"
#include "../peer_world.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/peer/download/download.h"

#include <stdatomic.h>
#include <string.h>

#define THREADS 3
#define RFC 8609

static struct node node;
/* Downloaders that are started meanwhile wait before their first step, as on a busy machine. */
static _Atomic(bool) is_held;
static void (*_Atomic run_downloader)(void *arg);

enum di_err __real_thread_start(struct thread *t, const char *name, void (*run)(void *arg),
                                void *arg);
enum di_err __wrap_thread_start(struct thread *t, const char *name, void (*run)(void *arg),
                                void *arg);

static void run_late(void *arg)
{
    void (*run)(void *arg) = atomic_load(&run_downloader);
    while (is_held)
        clock_retry_sleep();
    run(arg);
}

enum di_err __wrap_thread_start(struct thread *t, const char *name, void (*run)(void *arg),
                                void *arg)
{
    if (strncmp(name, "download", 8) != 0)
        return __real_thread_start(t, name, run, arg);
    run_downloader = run;
    return __real_thread_start(t, name, run_late, arg);
}

static int start(void **state)
{
    (void)state;
    world_start(&world);
    node_init(&node, "needy");
    node.downloads = THREADS;
    node_start(&node, &world);
    return 0;
}

static int stop(void **state)
{
    (void)state;
    is_held = false;
    node_fini(&node);
    world_stop(&world);
    return 0;
}

static struct downloads *want_document(void)
{
    struct downloads *d = peer_modules(node.peer).downloads;
    struct rfc_numbers rfcs = {0};
    struct pool *pool = NULL;
    assert_int_equal(downloads_count_idle_threads(d), SIZE_MAX);
    numbers_add(&rfcs, RFC);
    assert_int_equal(downloads_get_common_pool(d, &pool), DI_OK);
    assert_int_equal(downloads_enqueue_job(d, pool, &rfcs, &rfcs, &(struct sched_options){0}),
                     DI_OK);
    numbers_fini(&rfcs);
    return d;
}

/* Nothing wakes a poller when they begin to wait. It would hear of no holder for a second. */
TEST_WITH(downloaders_that_have_not_begun_yet_are_idle, start, stop)
{
    is_held = true;
    assert_int_equal(downloads_count_idle_threads(want_document()), THREADS);
}

TEST_WITH(a_downloader_that_waits_for_an_answer_is_not_idle, start, stop)
{
    struct fake fake;
    int64_t deadline_us = clock_mono_us() + WORLD_WAIT_US;
    fake_start_at(&fake, &world, FAKE_STALLS, 10, RFC, 1, 3000);
    assert_int_equal(peer_sync(node.peer), DI_OK);
    while (downloads_count_idle_threads(peer_modules(node.peer).downloads) != THREADS - 1) {
        assert_true(clock_mono_us() < deadline_us);
        clock_retry_sleep();
    }
    fake_stop(&fake);
}
