/*
 * A peer does not exceed its limits on sending and receiving. The tests print how close it comes.
 */
#include "../../support/test.h"

#include "../peer_world.h"

#include "p2pdi/common/base/clock.h"

#define RATE UINT64_C(400000)
#define DOCUMENTS 8
#define DOCUMENT_SIZE 80000

static void get_all_with(uint64_t up_rate, uint64_t down_rate)
{
    struct node a, b;

    node_init(&a, "a");
    node_init(&b, "b");
    for (uint32_t i = 0; i < DOCUMENTS; i++)
        node_write(&a, 8600 + i, i, DOCUMENT_SIZE);
    /* So the bytes on the wire are those of the documents. */
    a.compress = b.compress = PEER_COMPRESS_NEVER;
    a.up_rate = up_rate;
    b.down_rate = down_rate;
    node_start(&a, &world);
    node_start(&b, &world);
    assert_int_equal(peer_register(a.peer, WORLD_WAIT_US), DI_OK);
    assert_int_equal(peer_wait_rfcs(a.peer, DOCUMENTS, WORLD_WAIT_US), DI_OK);

    int64_t start_us = clock_mono_us();
    struct peer_result r = node_get_all(&b);
    double took_s = (double)(clock_mono_us() - start_us) / 1e6;
    double share = (double)(DOCUMENTS * DOCUMENT_SIZE) / (double)RATE / took_s;

    assert_int_equal(r.done_count, DOCUMENTS);
    assert_int_equal(r.failed_count, 0);
    for (uint32_t i = 0; i < DOCUMENTS; i++)
        assert_true(node_holds(&b, 8600 + i, i, DOCUMENT_SIZE));
    print_message("%.1f%% of the limit in %.2f s\n", 100 * share, took_s);
    assert_true(share <= 1.05);
    node_stop(&b);
    node_stop(&a);
    node_fini(&b);
    node_fini(&a);
}

TEST(a_holder_keeps_its_limit_on_sending)
{
    get_all_with(RATE, 0);
}

TEST(a_receiver_keeps_its_limit_on_receiving)
{
    get_all_with(0, RATE);
}

TEST_GROUP(world_setup, world_teardown)
