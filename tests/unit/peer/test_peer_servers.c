/* A peer of several registration servers: what it keeps of each. */
#include "../../support/test.h"

#include "../peer_world.h"

#include "p2pdi/peer/join/registrar.h"

static struct world second;
static struct node a, b;

static int start(void **state)
{
    (void)state;
    world_start(&world);
    world_start(&second);
    node_init(&a, "a");
    node_init(&b, "b");
    return 0;
}

static int stop(void **state)
{
    (void)state;
    node_fini(&b);
    node_fini(&a);
    world_stop(&second);
    world_stop(&world);
    return 0;
}

/* Starts peer a with both servers, and registers it with both. */
static void join_both(struct peer_status *s)
{
    char why[256];
    assert_int_equal(state_dir_open(a.state_root, "peer", &a.state, why), DI_OK);
    struct peer_config cfg = {.rs = {world.rs_addr, second.rs_addr},
                              .rs_count = 2,
                              .listen_addr = addr_ipv4(127, 0, 0, 1, 0),
                              .library = a.dir,
                              .state_dir = &a.state,
                              .worker_count = 1,
                              .download_threads = 1,
                              .seed = 1};
    assert_int_equal(peer_start(&cfg, &a.peer, why), DI_OK);
    assert_int_equal(peer_register(a.peer, WORLD_WAIT_US), DI_OK);
    do
        peer_status(a.peer, s);
    while (s->registered_count < 2);
}

TEST_WITH(each_server_knows_a_peer_by_its_own_cookie, start, stop)
{
    struct peer_status before, after;
    uint64_t first_cookie = 0, second_cookie = 0;
    node_start(&b, &second); /* so the ids differ */
    node_join(&b);
    join_both(&before);
    assert_int_equal(before.server_count, 2);
    assert_int_equal(before.servers[0].peer_id, 1);
    assert_int_equal(before.servers[1].peer_id, 2);
    node_stop(&a); /* the cookies are on the disk by then */
    assert_int_equal(state_cookie_load(&a.state, 1, &first_cookie), DI_OK);
    assert_int_equal(state_cookie_load(&a.state, 2, &second_cookie), DI_OK);
    assert_true(first_cookie != second_cookie);
    join_both(&after);
    assert_int_equal(after.servers[0].peer_id, 1);
    assert_int_equal(after.servers[1].peer_id, 2);
}

/* Releases up to 0.3 registered with one of the servers at a time, and kept one cookie for all. */
TEST_WITH(the_only_cookie_of_an_earlier_release_goes_to_the_server_that_knows_it, start, stop)
{
    struct peer_status s;
    uint64_t old, cookie = 0;
    node_start(&b, &second);
    node_join(&b);
    node_start(&a, &second);
    node_join(&a);
    old = node_cookie(&a);
    node_stop(&a);
    join_both(&s);
    assert_int_equal(s.servers[0].peer_id, 1);
    assert_int_equal(s.servers[1].peer_id, 2);
    node_stop(&a);
    assert_int_equal(state_cookie_load(&a.state, 2, &cookie), DI_OK);
    assert_true(cookie == old);
    assert_int_equal(state_cookie_load(&a.state, 1, &cookie), DI_OK);
    assert_true(cookie != old);
    assert_int_equal(state_cookie_load(&a.state, 0, &cookie), DI_NOT_FOUND);
}

TEST(lists_of_several_servers_name_each_peer_once)
{
    const struct addr both = addr_ipv4(192, 0, 2, 2, 40001);
    struct wire_peer_row rows[] = {
        /* the first server's */
        {.addr = addr_ipv4(192, 0, 2, 1, 40001), .peer_id = 1},
        {.addr = both, .peer_id = 2},
        {.addr = addr_ipv4(127, 0, 0, 1, 40003), .peer_id = 3},
        /* the second one's */
        {.addr = both, .peer_id = 1},
        {.addr = addr_ipv4(192, 0, 2, 2, 40002), .peer_id = 2},
        {.addr = addr_ipv4(127, 0, 0, 2, 40003), .peer_id = 4},
    };
    assert_int_equal(registrar_merge_rows(rows, sizeof(rows) / sizeof(rows[0])), 4);
    assert_int_equal(rows[0].peer_id, 1);
    assert_int_equal(rows[1].peer_id, 2);
    assert_true(addr_equal(&rows[1].addr, &both));
    assert_int_equal(rows[2].addr.port, 40002);
    assert_true(rows[2].peer_id > 4);
    assert_int_equal(rows[3].addr.port, 40003);
    assert_int_equal(registrar_merge_rows(rows, 0), 0);
}
