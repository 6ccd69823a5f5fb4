/* The server closes a tunnel that carries nothing, and its dashboard counts the tunnels. */
/* ld: -Wl,--wrap=clock_mono_us,--wrap=clock_wall_s,--wrap=cond_wait_until */
#include "../../support/line_service.h"
#include "../peer_world.h"
#include "../skipped_time.h"
#include "rs_fixture.h"

#include "p2pdi/common/stats/snapshot.h"

#include <string.h>
#include <unistd.h>

static int send_request(const char *method, uint64_t cookie, const char *fields)
{
    const int fd = line_connect(rs_addr(rs));
    char text[200];

    snprintf(text, sizeof(text), "%s P2P-DI/1.0\r\nCookie: %ju\r\n%s\r\n", method,
             (uintmax_t)cookie, fields);
    line_send(fd, text);
    return fd;
}

static void expect_ok(int fd)
{
    char head[300] = "";

    line_expect(fd, "P2P-DI/1.0 200");
    for (size_t n = 0; strstr(head, "\r\n\r\n") == NULL; n++)
        assert_true(n + 1 < sizeof(head) && read(fd, head + n, 1) == 1);
}

static void ignore(void *arg)
{
    (void)arg;
}

TEST_RS(a_tunnel_ends_two_minutes_after_its_last_byte)
{
    struct caller c;

    on_news = ignore;
    restart(0);
    caller_open(&c, rs_addr(rs));
    const uint64_t cookie = enter(&c, 20001);
    const int tether = send_request("KEEP-ALIVE", cookie, "Nonce: 1\r\nTunnel: yes\r\n");
    const int asker = line_connect(rs_addr(rs));
    expect_ok(tether);
    line_send(tether, "\n");
    line_send(asker, "TUNNEL P2P-DI/1.0\r\nPeer: 1\r\nPort: 20001\r\n\r\n");
    line_expect(tether, "\n");
    const int peer = send_request("TUNNEL", cookie, "");
    expect_ok(peer);
    expect_ok(asker);
    for (int i = 0; i < 3; i++) {
        skipped_s += 90;
        line_send(peer, "news");
        line_expect(asker, "news");
        /* For those bytes the server may have read its clock before the skip. For these it has not. */
        line_send(peer, "more");
        line_expect(asker, "more");
    }
    struct snapshot *s = rs_snapshot(rs);
    assert_int_equal(s->content.rs.load.tunnels, 1);
    snapshot_unref(s);
    skipped_s += 121;
    line_expect_end(asker, false);
    line_expect_end(peer, false);
    close(tether);
    caller_close(&c);
}
