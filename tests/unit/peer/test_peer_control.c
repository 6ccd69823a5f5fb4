/* The user steers downloads: pause, limits, and the front of the queue. */
#include "../../support/test.h"

#include "../peer_world.h"

#include "p2pdi/common/base/clock.h"

#include <poll.h>

/* ld: -Wl,--wrap=sched_conn_is_too_slow */

#define SIZE 1000000
#define CRAWL 1000 /* bytes a second, at which no test ends */
#define HOLDERS 7

struct getting {
    struct node node;
    struct get_request what;
    struct peer_result result;
    struct thread thread;
    enum di_err err;
};

static void get(void *arg)
{
    struct getting *g = arg;

    g->err = peer_get(g->node.peer, &g->what, &g->result);
}

static void begin(struct getting *g)
{
    assert_int_equal(thread_start(&g->thread, "get", get, g), DI_OK);
}

static void finish(struct getting *g, size_t count)
{
    node_wait(&g->node, PEER_EV_DONE, 0, count);
    thread_join(&g->thread);
    assert_int_equal(g->err, DI_OK);
    assert_int_equal(g->result.done_count, count);
    assert_int_equal(node_seen(&g->node, PEER_EV_FAILED, 0, NULL), 0);
}

static bool count_one(void *arg, const struct peer_transfer *t)
{
    *(size_t *)arg += !t->is_done && t->stored_bytes > 0;
    return true;
}

static size_t receiving(struct peer *p)
{
    size_t count = 0;

    peer_walk_transfers(p, count_one, &count);
    return count;
}

static size_t pending(struct peer *p)
{
    return downloads_pending_count(peer_modules(p).downloads);
}

static size_t lacking(struct peer *p)
{
    return downloads_have_unavailable(peer_modules(p).downloads);
}

static void wait_until(struct getting *g, size_t (*count)(struct peer *p), size_t wanted)
{
    const int64_t deadline_us = clock_mono_us() + WORLD_WAIT_US;

    while (count(g->node.peer) != wanted) {
        assert_true(clock_mono_us() < deadline_us);
        (void)poll(NULL, 0, 5);
    }
}

/* More pauses than a holder may have failures. */
TEST_WITH(pauses_keep_the_bytes_and_the_holder, world_setup, world_teardown)
{
    struct fake chosen, other;
    struct getting g = {.what = {.wants_all = true, .has_from = true}};

    fake_start_at(&chosen, &world, FAKE_STALLS, 1000, 500, 5, SIZE);
    fake_start(&other, &world, FAKE_HONEST, 500, 5, SIZE);
    node_init(&g.node, "n");
    node_start(&g.node, &world);
    g.what.from = chosen.addr;
    begin(&g);
    for (int left = 6; left > 0; left--) {
        wait_until(&g, receiving, 1);
        peer_pause(g.node.peer, true);
        wait_until(&g, receiving, 0);
        assert_int_equal(pending(g.node.peer), 1);
        chosen.manner = left == 1 ? FAKE_HONEST : FAKE_STALLS;
        peer_pause(g.node.peer, false);
    }
    finish(&g, 1);
    assert_true(node_holds(&g.node, 500, 5, SIZE));
    assert_true(chosen.range_first > 0);
    assert_int_equal(other.document_requests, 0);
    node_fini(&g.node);
    fake_stop(&chosen);
    fake_stop(&other);
}

TEST_WITH(a_running_transfer_follows_a_new_limit, world_setup, world_teardown)
{
    for (int up = 0; up < 2; up++) {
        struct node holder;
        struct getting g = {.what.wants_all = true};

        node_init(&holder, "holder");
        node_write(&holder, 500, 5, SIZE);
        node_start(&holder, &world);
        node_join(&holder);
        node_init(&g.node, "n");
        node_start(&g.node, &world);
        struct peer *limited = up ? holder.peer : g.node.peer;
        peer_set_rate_limit(limited, up, CRAWL);
        begin(&g);
        wait_until(&g, receiving, 1);
        assert_int_equal(pending(g.node.peer), 1);
        peer_set_rate_limit(limited, up, 0);
        finish(&g, 1);
        node_fini(&g.node);
        node_fini(&holder);
    }
}

static _Atomic(bool) is_patient;

typeof(sched_conn_is_too_slow) __real_sched_conn_is_too_slow, __wrap_sched_conn_is_too_slow;

/* A holder that takes two seconds loses its turn to the next one, which changes the order. */
bool __wrap_sched_conn_is_too_slow(struct sched *s, uint32_t link, int64_t now_us,
                                   int64_t *again_us)
{
    return __real_sched_conn_is_too_slow(s, link, now_us, again_us) && !is_patient;
}

TEST_WITH(the_front_comes_first_whoever_holds_it, world_setup, world_teardown)
{
    struct fake holders[HOLDERS];

    is_patient = true;
    for (uint32_t i = 0; i < HOLDERS; i++)
        fake_start(&holders[i], &world, FAKE_HONEST, 500 + i, 5, 10000);
    for (int serial = 0; serial < 2; serial++) {
        struct getting g = {.what = {.wants_all = true, .is_serial = serial}};
        uint32_t next = 500 + HOLDERS;

        node_init(&g.node, "n");
        g.node.downloads = 1;
        node_start(&g.node, &world);
        peer_pause(g.node.peer, true);
        assert_int_equal(peer_pquery(g.node.peer, WORLD_WAIT_US), DI_OK);
        assert_int_equal(peer_rfcquery(g.node.peer, NULL, WORLD_WAIT_US), DI_OK);
        begin(&g);
        wait_until(&g, pending, HOLDERS);
        wait_until(&g, lacking, 0);
        for (uint32_t i = 0; i <= HOLDERS; i++)
            assert_int_equal(peer_promote_download(g.node.peer, 500 + i), i < HOLDERS);
        peer_pause(g.node.peer, false);
        finish(&g, HOLDERS);
        node_stop(&g.node);
        for (size_t i = 0; i < g.node.count; i++)
            if (g.node.seen[i].ev.kind == PEER_EV_START)
                assert_int_equal(g.node.seen[i].ev.rfc, --next);
        assert_int_equal(next, 500);
        node_fini(&g.node);
    }
    for (size_t i = 0; i < HOLDERS; i++)
        fake_stop(&holders[i]);
    is_patient = false;
}
