/* Which tunnel an address means, and when an asker forgets it (PROTOCOL.md, "Tunnels"). */
/* ld: -Wl,--wrap=clock_mono_us,--wrap=clock_wall_s,--wrap=cond_wait_until */
#include "../../support/test.h"
#include "../skipped_time.h"

#include "p2pdi/common/net/route.h"
#include "p2pdi/common/wire/rows.h"

/* The table is global, so each test has servers and ports of its own. */
static void list(uint8_t server, uint16_t port, uint64_t tag)
{
    const struct addr rs = addr_ipv4(192, 0, 2, server, 65423);
    const struct wire_peer_row row = {
        .addr = addr_ipv4(198, 51, 100, 1, port), .peer = 1, .active = true, .tunnel.tag = tag};

    net_route_note(&row, &rs, 1000);
}

static bool has_tunnel(uint16_t port)
{
    const struct addr peer = addr_ipv4(198, 51, 100, 1, port);

    return net_route_has_tunnel(&peer);
}

TEST(a_route_ends_half_a_minute_after_the_first_list_without_its_tag)
{
    list(1, 40001, 7);
    skipped_s += 1000;
    list(1, 40001, 0);
    skipped_s += 16;
    assert_true(has_tunnel(40001));
    list(1, 40001, 0);
    skipped_s += 16;
    assert_false(has_tunnel(40001));
    list(1, 40001, 7);
    assert_true(has_tunnel(40001));
}

TEST(a_route_ends_at_once_if_its_server_gives_the_id_to_another_peer)
{
    list(2, 40002, 8);
    list(3, 40003, 9);
    assert_true(has_tunnel(40002));
    list(2, 40003, 9);
    assert_false(has_tunnel(40002));
}

TEST(another_servers_list_does_not_take_an_address_from_the_chosen_peer)
{
    const struct wire_peer_row first = {.addr = addr_ipv4(198, 51, 100, 1, 40004),
                                        .tunnel.tag = 10};
    const struct wire_peer_row second = {.addr = first.addr, .tunnel.tag = 11};

    list(4, 40004, 10);
    net_route_choose(&first);
    list(5, 40004, 11);
    assert_true(net_route_is_chosen(&first));
    assert_false(net_route_is_chosen(&second));
    net_route_choose(&second);
    list(4, 40004, 10);
    assert_false(net_route_is_chosen(&first));
    assert_true(net_route_is_chosen(&second));
}
