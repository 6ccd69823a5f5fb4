/* sync downloads every document that appears, until it is turned off. */
#include "../../support/test.h"

#include "../peer_world.h"

#include "p2pdi/common/base/clock.h"
#include <poll.h>

static bool take_transfer(void *arg, const struct peer_transfer *t)
{
    *(struct peer_transfer *)arg = *t;
    return true;
}

static struct peer_status status_of(const struct node *n)
{
    struct peer_status s;
    peer_status(n->peer, &s);
    return s;
}

TEST_WITH(sync_reports_a_failure_once_and_tries_again, world_setup, world_teardown)
{
    struct fake holder;
    struct node n;
    node_init(&n, "n");
    fake_start(&holder, &world, FAKE_WRONG_STATUS, 84, 5, 60000);
    node_start(&n, &world);
    assert_int_equal(peer_sync(n.peer), DI_OK);
    int64_t deadline_us = clock_mono_us() + WORLD_WAIT_US;
    while (holder.document_requests < 3 && clock_mono_us() < deadline_us)
        (void)poll(NULL, 0, 10);
    assert_in_range(holder.document_requests, 3, 100);
    assert_int_equal(node_seen(&n, PEER_EV_FAILED, 84, NULL), 1);
    /* A caller that waits for it is told. */
    assert_int_equal(node_get(&n, 84, NULL).failed_count, 1);
    assert_int_equal(node_seen(&n, PEER_EV_FAILED, 84, NULL), 2);
    holder.manner = FAKE_HONEST;
    node_wait(&n, PEER_EV_DONE, 84, 1);
    assert_int_equal(node_seen(&n, PEER_EV_FAILED, 84, NULL), 2);
    node_fini(&n);
    fake_stop(&holder);
}

TEST_WITH(after_sync_new_documents_are_known_but_not_downloaded, world_setup, world_teardown)
{
    struct fake stalls;
    struct node a, b;
    struct peer_transfer t = {0};
    node_init(&a, "a");
    node_init(&b, "b");
    node_write(&a, 1, 1, 2000);
    node_start(&a, &world);
    fake_start(&stalls, &world, FAKE_STALLS, 86, 5, 50000);
    stalls.bytes = 1000;
    node_start(&b, &world);
    node_join(&a);
    assert_int_equal(peer_sync(b.peer), DI_OK);
    node_wait(&b, PEER_EV_DONE, 1, 1);
    WAIT_UNTIL(
        (peer_walk_transfers(b.peer, take_transfer, &t), t.rfc == 86 && t.stored_bytes >= 1000));
    assert_true(status_of(&b).is_syncing);

    peer_sync_end(b.peer);
    assert_false(status_of(&b).is_syncing);
    node_write(&a, 2, 2, 2000);
    WAIT_UNTIL(status_of(&b).document_count >= 3);
    assert_int_equal(status_of(&b).held_count, 1);
    assert_int_equal(status_of(&b).pending_count, 1);
    assert_int_equal(node_seen(&b, PEER_EV_START, 2, NULL), 0);
    /* A document that sync had wanted is given up like any other. */
    fake_stop(&stalls);
    node_wait(&b, PEER_EV_FAILED, 86, 1);
    WAIT_UNTIL(status_of(&b).pending_count == 0);
    node_fini(&b);
    node_fini(&a);
}

TEST_WITH(after_sync_no_peer_is_asked_if_all_documents_are_here, world_setup, world_teardown)
{
    struct fake holder;
    struct node n;
    size_t asked = 0;
    node_init(&n, "n");
    fake_start(&holder, &world, FAKE_HONEST, 85, 5, 50000);
    node_start(&n, &world);
    assert_int_equal(peer_sync(n.peer), DI_OK);
    node_wait(&n, PEER_EV_DONE, 85, 1);
    peer_sync_end(n.peer);
    /* This holder always has news. So a peer that listened to it would ask again and again. */
    for (int i = 0; i < 10 && asked != holder.index_requests; i++) {
        asked = holder.index_requests;
        (void)poll(NULL, 0, 1000);
    }
    assert_int_equal(holder.index_requests, asked);
    node_fini(&n);
    fake_stop(&holder);
}

TEST_WITH(news_comes_over_a_kept_connection, world_setup, world_teardown)
{
    struct node a, b;
    node_init(&a, "a");
    node_init(&b, "b");
    node_write(&a, 1, 1, 2000);
    node_start(&a, &world);
    node_start(&b, &world);
    node_join(&a);
    assert_int_equal(peer_sync(b.peer), DI_OK);
    node_wait(&b, PEER_EV_DONE, 1, 1);
    int64_t before = STATS_GET(peer_stats(a.peer), connections_accepted_total);
    for (uint32_t i = 2; i <= 21; i++) {
        node_write(&a, i, i, 2000);
        node_wait(&b, PEER_EV_DONE, i, 1);
    }
    /* A new long poll begins every two seconds. */
    assert_in_range(STATS_GET(peer_stats(a.peer), connections_accepted_total) - before, 0, 5);
    node_fini(&b);
    node_fini(&a);
}

/* These holders always have news, and each keeps a thread busy. */
TEST_WITH(a_peer_without_an_idle_thread_seldom_asks_for_news, world_setup, world_teardown)
{
    struct fake holders[2];
    struct node n;
    node_init(&n, "n");
    n.downloads = 2;
    for (uint32_t i = 0; i < n.downloads; i++)
        fake_start_at(&holders[i], &world, FAKE_STALLS, 1000, 90 + i, 5, 50000);
    node_start(&n, &world);
    assert_int_equal(peer_sync(n.peer), DI_OK);
    node_wait(&n, PEER_EV_START, 0, n.downloads);
    int64_t start_us = clock_mono_us();
    size_t asked = holders[0].index_requests;
    const int64_t deadline_us = start_us + 12 * WORLD_WAIT_US;
    while (holders[0].index_requests < asked + 12 && clock_mono_us() < deadline_us)
        (void)poll(NULL, 0, 10);
    assert_true(holders[0].index_requests >= asked + 12);
    /* The first two questions may have been planned while a thread was idle. */
    assert_true(clock_mono_us() - start_us >= CLOCK_US_PER_S);
    node_fini(&n);
    for (uint32_t i = 0; i < n.downloads; i++)
        fake_stop(&holders[i]);
}
