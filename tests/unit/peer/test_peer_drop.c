/* The user cancels downloads that are under way. */
/* ld: -Wl,--wrap=system_poll */
#include "../../support/test.h"

#include "../peer_world.h"
#include "../waited.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/thread.h"
#include <poll.h>

#define SIZE 1000000
#define SMALL 100000
#define RATE UINT64_C(200000)
#define PATIENCE_US (60 * CLOCK_US_PER_S)
/* A silent holder is given up after ten seconds. A download that waits less was cancelled. */
#define SOON_US (5 * CLOCK_US_PER_S)

struct under_way {
    size_t count;        /* transfers under way */
    uint64_t have_bytes; /* of the last one */
};

static bool count_one(void *arg, const struct peer_transfer *t)
{
    struct under_way *u = arg;

    if (!t->is_done) {
        u->count++;
        u->have_bytes = t->stored_bytes;
    }
    return true;
}

static struct under_way look(struct node *n)
{
    struct under_way u = {0};

    peer_walk_transfers(n->peer, count_one, &u);
    return u;
}

static void wait_for_bytes(struct node *n, uint64_t bytes)
{
    int64_t deadline_us = clock_mono_us() + PATIENCE_US;

    while (look(n).have_bytes < bytes && clock_mono_us() < deadline_us)
        (void)poll(NULL, 0, 5);
    assert_in_range(look(n).have_bytes, bytes, SIZE);
}

struct getting {
    struct node *node;
    struct get_request what;
    struct peer_result result;
    enum di_err err;
};

static void get(void *arg)
{
    struct getting *g = arg;

    g->err = peer_get(g->node->peer, &g->what, &g->result);
}

/* The connection ends, the holder is not blamed, and the bytes that came are kept. */
TEST_WITH(a_cancelled_download_ends_and_is_resumed_by_the_next_get, world_setup, world_teardown)
{
    static const struct rfc_range range = {500, 500};
    struct fake a;
    struct node n;
    struct thread thread = {0};
    struct getting g = {.node = &n, .what = {.ranges = &range, .range_count = 1}};

    node_init(&n, "n");
    n.compress = PEER_COMPRESS_NEVER;
    fake_start(&a, &world, FAKE_STALLS, 500, 5, SIZE);
    a.bytes = SIZE / 4;
    node_start(&n, &world);
    assert_int_equal(thread_start(&thread, "get", get, &g), DI_OK);
    wait_for_bytes(&n, SIZE / 4);

    int64_t dropped_us = clock_mono_us();

    waited_us = 0;
    assert_int_equal(node_drop(&n, 500, 500), 1);
    thread_join(&thread);
    assert_int_equal(g.err, DI_OK);
    assert_int_equal(g.result.done_count + g.result.failed_count, 0);
    assert_int_equal(node_seen(&n, PEER_EV_DROPPED, 500, NULL), 1);
    while (look(&n).count > 0 && clock_mono_us() < dropped_us + PATIENCE_US)
        (void)poll(NULL, 0, 5);
    assert_int_equal(look(&n).count, 0);
    assert_in_range(waited_us, 0, SOON_US);

    a.bytes = SIZE;
    assert_int_equal(node_get(&n, 500, NULL).done_count, 1);
    assert_true(node_holds(&n, 500, 5, SIZE));
    assert_in_range(a.range_first, SIZE / 4, SIZE);
    assert_int_equal(node_seen(&n, PEER_EV_FAILED, 0, NULL), 0);
    node_fini(&n);
    fake_stop(&a);
}

TEST_WITH(sync_does_not_want_a_cancelled_document, world_setup, world_teardown)
{
    struct fake a, b;
    struct node n;

    node_init(&n, "n");
    n.compress = PEER_COMPRESS_NEVER;
    fake_start(&a, &world, FAKE_STALLS, 500, 5, SIZE);
    a.bytes = SIZE / 4;
    node_start(&n, &world);
    assert_int_equal(peer_sync(n.peer), DI_OK);
    wait_for_bytes(&n, SIZE / 4);
    assert_int_equal(node_drop(&n, 500, 500), 1);
    a.bytes = SIZE;

    /* It still wants new documents. When this one is here, sync has had the time to ask for all. */
    size_t requests = a.document_requests;

    fake_start(&b, &world, FAKE_HONEST, 501, 5, SMALL);
    node_wait(&n, PEER_EV_DONE, 501, 1);
    assert_int_equal(a.document_requests, requests);
    assert_int_equal(node_seen(&n, PEER_EV_DONE, 500, NULL), 0);
    assert_int_equal(node_get(&n, 500, NULL).done_count, 1);
    node_fini(&n);
    fake_stop(&a);
    fake_stop(&b);
}

TEST_WITH(other_requests_on_the_connection_of_a_cancelled_one_succeed, world_setup, world_teardown)
{
    static const struct rfc_range all = {501, 508};
    struct node holder, n;
    struct thread thread = {0};
    struct getting g = {.node = &n, .what = {.ranges = &all, .range_count = 1}};

    node_init(&holder, "holder");
    node_init(&n, "n");
    holder.up_rate = RATE;
    n.compress = PEER_COMPRESS_NEVER;
    for (uint32_t rfc = all.first; rfc <= all.last; rfc++)
        node_write(&holder, rfc, rfc, SMALL);
    node_start(&holder, &world);
    assert_int_equal(peer_register(holder.peer, WORLD_WAIT_US), DI_OK);
    assert_int_equal(peer_wait_rfcs(holder.peer, 8, WORLD_WAIT_US), DI_OK);
    node_start(&n, &world);
    assert_int_equal(thread_start(&thread, "get", get, &g), DI_OK);
    node_wait(&n, PEER_EV_DONE, 0, 1); /* by then several requests are in flight */

    size_t dropped = 0;

    for (uint32_t rfc = all.first; rfc <= all.last; rfc += 2) {
        if (node_seen(&n, PEER_EV_DONE, rfc, NULL) == 0) {
            dropped += node_drop(&n, rfc, rfc);
        }
    }
    thread_join(&thread);
    assert_int_equal(g.err, DI_OK);
    assert_int_equal(g.result.failed_count, 0);
    /* A document that was complete when it was cancelled is kept. */
    assert_in_range(node_seen(&n, PEER_EV_DONE, 0, NULL), 8 - dropped, 8 - dropped + 1);
    for (uint32_t rfc = all.first + 1; rfc <= all.last; rfc += 2)
        assert_true(node_holds(&n, rfc, rfc, SMALL));
    assert_int_equal(node_seen(&n, PEER_EV_FAILED, 0, NULL), 0);
    node_fini(&n);
    node_fini(&holder);
}

TEST_WITH(all_downloads_can_be_cancelled_at_once, world_setup, world_teardown)
{
    struct fake a;
    struct node n;
    struct thread thread = {0};
    struct getting g = {.node = &n, .what = {.wants_all = true}};

    node_init(&n, "n");
    n.compress = PEER_COMPRESS_NEVER;
    fake_start(&a, &world, FAKE_STALLS, 500, 5, SIZE);
    a.bytes = SIZE / 4;
    node_start(&n, &world);
    assert_int_equal(node_drop(&n, 1, UINT32_MAX), 0);
    assert_int_equal(thread_start(&thread, "get", get, &g), DI_OK);
    wait_for_bytes(&n, SIZE / 4);
    assert_int_equal(node_drop(&n, 501, UINT32_MAX), 0);
    assert_int_equal(node_drop(&n, 1, UINT32_MAX), 1);
    thread_join(&thread);
    assert_int_equal(g.err, DI_OK);
    assert_true(g.result.has_cancelled_docs);
    assert_int_equal(g.result.done_count + g.result.failed_count, 0);
    node_fini(&n);
    fake_stop(&a);
}

/* The holder keeps its list back, so they stay wanted. */
TEST_WITH(thousands_are_cancelled_by_one_call, world_setup, world_teardown)
{
    static struct rfc_range wanted[4000], dropped[2000];
    struct peer_status status = {0};
    struct fake a;
    struct node n;
    struct seen last;
    struct thread thread = {0};
    struct getting g = {.node = &n, .what = {.ranges = wanted, .range_count = 4000}};

    for (uint32_t i = 0; i < 4000; i++)
        wanted[i] = dropped[i / 2] = (struct rfc_range){1000 + i, 1000 + i};
    node_init(&n, "n");
    fake_start(&a, &world, FAKE_LACKS, 500, 5, SMALL);
    a.keeps_index = true;
    node_start(&n, &world);
    assert_int_equal(thread_start(&thread, "get", get, &g), DI_OK);
    for (; status.pending_count < 4000; (void)poll(NULL, 0, 5))
        peer_status(n.peer, &status);
    assert_int_equal(peer_cancel_downloads(n.peer, dropped, 2000, &(bool){false}), 2000);
    peer_status(n.peer, &status);
    assert_int_equal(status.pending_count, 2000);
    assert_int_equal(node_seen(&n, PEER_EV_DROPPED, 0, &last), 2000);
    assert_int_equal(last.ev.count, 2000); /* so that a screen can tell them from a single one */
    assert_int_equal(node_drop(&n, 1, UINT32_MAX), 2000);
    thread_join(&thread);
    assert_int_equal(g.result.failed_count, 0);
    a.keeps_index = false;
    node_fini(&n);
    fake_stop(&a);
}
