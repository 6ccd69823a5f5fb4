/* How tunnels count in the limit of connections for each address. */
/* ld: -Wl,--wrap=quota_take,--wrap=quota_return */
#include "../../../src/common/server/server_impl.h"
#include "../../support/line_service.h"
#include "rs_fixture.h"

#include "p2pdi/common/server/tunnel.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#define GREEDY addr_ipv4(192, 0, 2, 1, 5)

static _Atomic(int) returned;

bool take(struct quota *q, struct quota_rate rate, const struct addr *from,
          int64_t now_us) __asm__("__wrap_quota_take");
void give_back(struct quota *q, struct quota_rate rate,
               const struct addr *from) __asm__("__wrap_quota_return");

bool take(struct quota *q, struct quota_rate rate, const struct addr *from, int64_t now_us)
{
    const struct addr greedy = GREEDY;

    (void)q, (void)rate, (void)now_us;
    return !addr_same_host(from, &greedy);
}

void give_back(struct quota *q, struct quota_rate rate, const struct addr *from)
{
    (void)q, (void)rate, (void)from;
    returned++;
}

static void expect_through_tunnel(struct line_service *ls, struct addr asker, const char *answer)
{
    int ends[2];

    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    assert_int_equal(fcntl(ends[0], F_SETFL, O_NONBLOCK), 0);
    line_send(ends[1], "echo served\n");
    server_adopt(ls->server, ends[0], &asker, NULL);
    line_expect(ends[1], answer);
    close(ends[1]);
}

TEST(a_peer_counts_a_tunnel_for_the_asker)
{
    const struct server_config cfg = line_config();
    struct line_service *ls = line_service_start(&cfg);

    server_allow_tunnels(ls->server, true);
    expect_through_tunnel(ls, GREEDY, "limit\n");
    expect_through_tunnel(ls, addr_ipv4(192, 0, 2, 2, 5), "served\n");
    line_service_stop(ls);
}

TEST_RS(the_server_counts_only_requests_that_lead_to_no_peer)
{
    struct caller tether, stranger, asker, peer;

    caller_open(&tether, rs_addr(rs));
    const uint64_t cookie = enter(&tether, 20001);
    assert_int_equal(ask(&tether, "KEEP-ALIVE", cookie, "Nonce: 1\r\nTunnel: yes\r\n"), 200);
    caller_open(&stranger, rs_addr(rs));
    assert_int_equal(ask(&stranger, "TUNNEL", 0, "Peer: 2\r\nPort: 20001\r\n"), 404);
    assert_int_equal(returned, 0);
    caller_open(&peer, rs_addr(rs));
    assert_int_equal(ask(&peer, "TUNNEL", cookie, ""), 404);
    assert_int_equal(returned, 1);
    caller_open(&asker, rs_addr(rs));
    caller_send(&asker, "TUNNEL P2P-DI/1.0\r\nPeer: 1\r\nPort: 20001\r\n\r\n");
    WAIT_UNTIL(returned == 2);
    caller_close(&asker);
    caller_close(&peer);
    caller_close(&stranger);
    caller_close(&tether);
}
