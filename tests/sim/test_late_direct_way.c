/* A direct way is used although lost packets have let a tunnel win. In virtual time (scene.h). */
/* ld: @tests/sim/world.ld @tests/sim/times.ld -Wl,--wrap=key_derive,--wrap=SSL_CTX_set_psk_find_session_callback */
#include "../support/test.h"

#include "times.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/net/keys.h"
#include "p2pdi/common/net/route.h"
#include "p2pdi/common/net/stream.h"

#include <openssl/ssl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define UP_RATE INT64_C(20000)

static bool has_key;
static int lost;

/*
 * A server refuses the TLS identity of its own process, which all programs of a scene share. So the
 * server sees another last digit, and that digit does not go into the key.
 */
static SSL_psk_find_session_cb_func find_session;
typeof(key_derive) real_derive __asm__("__real_key_derive");
typeof(key_derive) derive_without_digit __asm__("__wrap_key_derive");
void real_set_finder(SSL_CTX *ctx, SSL_psk_find_session_cb_func find) __asm__(
    "__real_SSL_CTX_set_psk_find_session_callback");
void set_finder(SSL_CTX *ctx, SSL_psk_find_session_cb_func find) __asm__(
    "__wrap_SSL_CTX_set_psk_find_session_callback");

enum di_err derive_without_digit(const struct key *key, struct slice identity, struct sha256 *out)
{
    return real_derive(key, (struct slice){identity.p, identity.n - 1}, out);
}

static int find_with_other_digit(SSL *ssl, const unsigned char *identity, size_t len,
                                 SSL_SESSION **out)
{
    unsigned char other[100];

    EXPECT(len > 0 && len <= sizeof(other));
    memcpy(other, identity, len);
    other[len - 1] = 'x';
    return find_session(ssl, other, len, out);
}

void set_finder(SSL_CTX *ctx, SSL_psk_find_session_cb_func find)
{
    find_session = find;
    real_set_finder(ctx, find_with_other_digit);
}

/* Each lost ARP request holds all packets to the holder back for a second. */
static void lose_requests(void *arg)
{
    (void)arg;
    (void)scene_await(PEER, HOLDER, CONNECTS);
    scene_sleep(lost * SECOND);
    w.cut[PEER][HOLDER] = false;
}

/* The holder needs ten seconds for its RFCs. */
static struct peer *start_team(int rfcs)
{
    if (has_key)
        times_use_keys();
    scene_start_server();
    scene_put_rfcs(HOLDER, rfcs, (size_t)(10 * UP_RATE / rfcs));
    (void)scene_join(HOLDER, (struct peer_config){.may_tunnel = true,
                                                  .allows_tunnels = true,
                                                  .up_rate = UP_RATE,
                                                  .compress = PEER_COMPRESS_NEVER});
    struct peer *p = scene_join(PEER, (struct peer_config){0});
    EXPECT(peer_pquery(p, SECOND) == DI_OK);
    w.cut[PEER][HOLDER] = true;
    (void)task_start(task_proc(), "loss", lose_requests, NULL);
    return p;
}

static struct net_stream *open_to_holder(void)
{
    const struct addr holder = scene_addr(HOLDER);
    struct net_stream *s = NULL;

    EXPECT(net_stream_open(&holder, clock_mono_us() + SECOND, NULL, &s) == DI_OK);
    return s;
}

static int64_t connect_after_pause(int pause_s)
{
    const struct addr holder = scene_addr(HOLDER);

    (void)start_team(1);
    net_stream_close(open_to_holder());
    const int64_t won_us = w.now_us;
    const struct net_stream *tunnel = open_to_holder();
    EXPECT(net_stream_is_tunnel(tunnel) && !net_stream_is_stale(tunnel));
    EXPECT(w.now_us < won_us + 10 * MS && scene_last(PEER, HOLDER, CONNECTS) < won_us);

    scene_sleep(pause_s * SECOND);
    EXPECT(!net_route_is_tunnel(&holder) && net_stream_is_stale(tunnel));
    const struct net_stream *direct = open_to_holder();
    EXPECT(!net_stream_is_tunnel(direct) && net_stream_extend_deadline(direct, 0) < 100 * MS);
    const bool is_same_attempt = scene_last(PEER, HOLDER, CONNECTS) < won_us;
    EXPECT(is_same_attempt == (pause_s < 5));
    EXPECT(!net_stream_is_tunnel(open_to_holder()));
    return 0;
}

static typeof(w.tap) record;
static int64_t tunnel_bytes;

static void count_tunnel_bytes(const struct sock *from, int kind, const void *bytes, size_t len)
{
    if (from->host == &w.host[HOLDER] && host_of(&from->remote) == &w.host[SERVER])
        tunnel_bytes += (int64_t)len;
    record(from, kind, bytes, len);
}

static int64_t download(int rfcs)
{
    const struct get_request what = {.ranges = &(struct rfc_range){1, (uint32_t)rfcs},
                                     .range_count = 1};
    struct peer *p = start_team(rfcs);
    const int64_t start_us = w.now_us;
    struct peer_result result;

    record = w.tap;
    w.tap = count_tunnel_bytes;
    EXPECT(peer_get(p, &what, &result) == DI_OK && result.done_count == (size_t)rfcs);
    EXPECT(tunnel_bytes > 0 && tunnel_bytes < (lost + 1) * UP_RATE);
    EXPECT(w.now_us - start_us < 12 * SECOND);
    return 0;
}

static void play_each_loss(scene_fn *scene, int variant)
{
    test_needs_linux("the kernel that the world simulates");
    for (lost = 1; lost <= 2; lost++) {
        has_key = false;
        assert_int_equal(scene_play(scene, variant, 1), 0);
        has_key = true;
        assert_int_equal(scene_play(scene, variant, 1), 0);
    }
}

TEST(new_connections_take_the_tunnel_until_the_attempt_connects)
{
    play_each_loss(connect_after_pause, 3);
    play_each_loss(connect_after_pause, 20);
}

TEST(a_download_leaves_its_tunnel_once_the_attempt_connects)
{
    play_each_loss(download, 1);
    play_each_loss(download, 20);
}

static int64_t never_connect(UNUSED)
{
    (void)start_team(1);
    w.host[HOLDER].is_firewalled = true;
    const size_t fds = task_proc()->fds;
    net_stream_close(open_to_holder());
    const int64_t won_us = w.now_us;
    EXPECT(task_proc()->fds > fds);
    scene_sleep(6 * SECOND);
    net_stream_close(open_to_holder());
    EXPECT(task_proc()->fds == fds && scene_last(PEER, HOLDER, CONNECTS) < won_us);
    return 0;
}

TEST(an_attempt_without_an_answer_is_closed_and_not_repeated)
{
    play_each_loss(never_connect, 0);
}

static int64_t connect_to_second_peer(UNUSED)
{
    const struct addr server = scene_addr(SERVER);
    struct wire_peer_row second = {
        .addr = scene_addr(HOLDER), .peer_id = 99, .is_active = true, .tunnel.tag = 99};
    struct net_stream *s = NULL;

    second.addr.port++;
    (void)start_team(1);
    net_route_record(&second, &server, MS);
    net_stream_close(open_to_holder());
    const int64_t won_us = w.now_us;
    scene_sleep(3 * SECOND);
    /* Nothing listens at that port, and the server knows no such tunnel. */
    const bool got_pending_attempt_of_other_port =
        net_stream_open(&second.addr, clock_mono_us() + SECOND, NULL, &s) == DI_OK;
    EXPECT(!got_pending_attempt_of_other_port);

    const int64_t refused_us = scene_last(PEER, HOLDER, CONNECTS);
    EXPECT(refused_us > won_us);
    scene_sleep(MS);
    EXPECT(!net_stream_is_tunnel(open_to_holder()));
    const bool pending_attempt_stayed_with_its_port =
        scene_last(PEER, HOLDER, CONNECTS) == refused_us;
    EXPECT(pending_attempt_stayed_with_its_port);
    return 0;
}

TEST(an_attempt_does_not_serve_a_second_peer_on_the_same_host)
{
    play_each_loss(connect_to_second_peer, 0);
}

/* What runs at the end of a program must not write to the world's disks. */
int main(void)
{
    const int failed = test_run();

    (void)fflush(stdout);
    _exit(failed);
}
