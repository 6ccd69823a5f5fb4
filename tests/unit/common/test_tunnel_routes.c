/*
 * Which tunnel an address means, and when an asker forgets it (PROTOCOL.md, "Tunnels"). Also which
 * direct connection attempts it keeps beside its tunnels.
 */
/* ld: -Wl,--wrap=clock_mono_us,--wrap=clock_wall_s,--wrap=cond_wait_until */
#include "../../support/test.h"
#include "../skipped_time.h"

#include "../../../src/common/net/route_pending.h"

#include "p2pdi/common/net/route.h"
#include "p2pdi/common/wire/rows.h"

#include <fcntl.h>
#include <unistd.h>

/* The table is global, so each test has servers and ports of its own. */
static void list(uint8_t server, uint16_t port, uint64_t tag)
{
    const struct addr rs = addr_ipv4(192, 0, 2, server, 65423);
    const struct wire_peer_row row = {.addr = addr_ipv4(198, 51, 100, 1, port),
                                      .peer_id = 1,
                                      .is_active = true,
                                      .tunnel.tag = tag};

    net_route_record(&row, &rs, 1000);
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
    net_route_choose_peer(&first);
    list(5, 40004, 11);
    assert_true(net_route_is_chosen(&first));
    assert_false(net_route_is_chosen(&second));
    net_route_choose_peer(&second);
    list(4, 40004, 10);
    assert_false(net_route_is_chosen(&first));
    assert_true(net_route_is_chosen(&second));
}

/* ---- direct attempts that go on after a tunnel has won ---------------------------------------- */

#define ATTEMPTS 150 /* more than PENDING_MAX */

static struct addr attempt_name(int i)
{
    return addr_ipv4(198, 51, 100, 2, (uint16_t)(41000 + i));
}

static bool is_open(int fd)
{
    return fcntl(fd, F_GETFD) >= 0;
}

/* Hands over ATTEMPTS attempts that have connected. Returns how many stay open, with their `fds`. */
static int keep_attempts(int fds[ATTEMPTS])
{
    int kept = 0;

    skipped_s += 1000; /* the clock then runs backwards, so no attempt expires on a busy machine */
    for (int i = 0; i < ATTEMPTS; i++) {
        const struct addr name = attempt_name(i);
        const int fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
        struct race race = {.attempt_count = 1, .is_won = true, .fds = {{.fd = fd}}};

        assert_true(fd >= 0);
        route_pending_add(&name, &race, &(struct route_addresses){.peer_tag = (uint64_t)i});
        if (is_open(fd))
            fds[kept++] = fd;
        skipped_s--;
    }
    skipped_s -= 1000 - ATTEMPTS;
    return kept;
}

TEST(attempts_beyond_the_limit_are_closed_and_the_others_stay_with_their_peers)
{
    int fds[ATTEMPTS] = {0};
    const int kept = keep_attempts(fds);

    for (int i = 0; i < ATTEMPTS; i++) {
        const struct addr name = attempt_name(i);
        struct route_addresses addresses;
        struct race race;
        const bool is_taken = route_pending_take(&name, &race, &addresses);

        if (is_taken != (i < kept))
            fail_msg("route_pending_add left %d of %d attempts open, but attempt %d is %s", kept,
                     ATTEMPTS, i + 1, is_taken ? "in its table" : "not in its table (PENDING_MAX)");
        if (!is_taken)
            continue;
        assert_int_equal(addresses.peer_tag, i);
        assert_int_equal(race.fds[race.winning_attempt].fd, fds[i]);
        assert_int_equal(close(fds[i]), 0);
    }
    assert_in_range(kept, 1, ATTEMPTS - 1);

    /* The table fills a second time, and then all of its attempts expire. */
    const struct addr first = attempt_name(0);
    assert_int_equal(keep_attempts(fds), kept);
    skipped_s += 2000;
    route_pending_poll(&first);
    for (int i = 0; i < kept; i++)
        if (is_open(fds[i]))
            fail_msg("route_pending_poll left expired attempt %d of %d open", i + 1, kept);
}
