/* Scenes in which a real peer looks for a way to a holder that accepts no connections. One thread. */
#include "times.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/net/stream.h"
#include "p2pdi/peer/discover/neighbours.h"
#include "p2pdi/peer/peer.h"

#define GIVES "Nonce: 1\r\nTunnel: yes\r\n"

static struct peer *start_with_walled_holder(void)
{
    scene_start_server();
    struct peer *p = scene_join(PEER, (struct peer_config){0});
    w.host[HOLDER].is_firewalled = true;
    return p;
}

static struct net_stream *open_to_holder(void)
{
    const struct addr holder = scene_addr(HOLDER);
    struct net_stream *s = NULL;

    EXPECT(net_stream_open(&holder, clock_mono_us() + 2 * SECOND, NULL, &s) == DI_OK);
    return s;
}

/* Lets a tunnel win against the direct way, and returns when that connection began. */
static int64_t let_tunnel_win(void)
{
    struct peer *p = start_with_walled_holder();

    (void)scene_join(HOLDER, (struct peer_config){.may_tunnel = true, .allows_tunnels = true});
    EXPECT(peer_pquery(p, SECOND) == DI_OK);
    const int64_t start_us = w.now_us;
    EXPECT(net_stream_is_tunnel(open_to_holder()));
    return start_us;
}

int64_t direct_way_is_put_off(UNUSED)
{
    const int64_t start_us = let_tunnel_win();
    const int64_t tried_us = scene_last(PEER, HOLDER, CONNECTS);

    while (scene_last(PEER, HOLDER, CONNECTS) == tried_us) {
        scene_sleep(SECOND);
        net_stream_close(open_to_holder());
    }
    return w.now_us - start_us;
}

int64_t later_tunnel_gets_stale(UNUSED)
{
    const int64_t start_us = let_tunnel_win();

    scene_sleep(30 * SECOND);
    const struct net_stream *s = open_to_holder();
    while (!net_stream_is_stale(s))
        scene_sleep(250 * MS);
    return w.now_us - start_us;
}

int64_t tunnel_fails(int server_hangs)
{
    (void)let_tunnel_win();
    w.host[HOLDER].is_firewalled = false;
    if (server_hangs)
        w.host[SERVER].is_firewalled = true;
    else
        scene_stop_server();
    const int64_t start_us = w.now_us;
    EXPECT(!net_stream_is_tunnel(open_to_holder()));
    return w.now_us - start_us;
}

static void refuse_tunnel(void *sock)
{
    (void)scene_receive(sock);
    scene_send(sock, "P2P-DI/1.0 503 Service Unavailable\r\nRetry-After: 1\r\n\r\n");
}

int64_t server_is_full(UNUSED)
{
    (void)let_tunnel_win();
    w.host[HOLDER].is_firewalled = false;
    scene_stop_server();
    (void)scene_listen(SERVER, refuse_tunnel);
    const int64_t start_us = w.now_us;
    EXPECT(!net_stream_is_tunnel(open_to_holder()));
    return w.now_us - start_us;
}

static void ask_holder(void *peer)
{
    (void)peer_rfcquery(peer, NULL, 10 * SECOND);
}

int64_t consent_is_noticed(int is_being_asked)
{
    struct peer *p = start_with_walled_holder();

    /* A peer that the server has reached is awaited longest. */
    w.host[HOLDER].is_firewalled = false;
    (void)scene_listen(HOLDER, NULL);
    const char *cookie = scene_register(HOLDER, "");
    w.host[HOLDER].is_firewalled = true;

    timeout_set_factor(1); /* the scene needs questions that time out */
    peer_watch(p);
    scene_sleep(3 * MINUTE);
    (void)scene_mark();
    (void)scene_await(PEER, HOLDER, CONNECTS); /* the next round is a minute away */
    scene_sleep(5 * SECOND);
    if (is_being_asked)
        (void)task_start(task_proc(), "rfcquery", ask_holder, p);
    scene_sleep(1500 * MS);
    const int64_t start_us = scene_mark();
    (void)scene_ask(HOLDER, SERVER, "KEEP-ALIVE" V1 "Cookie: %s\r\n" GIVES, cookie);
    return scene_await(PEER, SERVER, "TUNNEL") - start_us;
}

/* ---- a proxy that cuts idle connections ------------------------------------------------------ */

int64_t tether_is_cut(int seconds_ago)
{
    (void)start_with_walled_holder();
    const char *cookie = scene_register(HOLDER, GIVES);
    struct sock *tether = scene_connect(HOLDER, SERVER);

    scene_send(tether, "KEEP-ALIVE" V1 "Cookie: %s\r\n" GIVES "\r\n", cookie);
    EXPECT(scene_has(scene_receive(tether), OK));
    scene_send(tether, "\n");
    scene_sleep(50 * SECOND);
    sock_post(tether, SEG_FIN, NULL, 0);
    scene_sleep(seconds_ago * SECOND);
    const int64_t start_us = w.now_us;
    EXPECT(scene_has(scene_ask(CLIENT, SERVER, "TUNNEL" V1 "Peer: 2\r\nPort: 4000\r\n"), " 404 "));
    return w.now_us - start_us;
}

/* Answers plain questions, and ends the connection of each long poll. */
static void cut_polls(void *sock)
{
    static const char rows[] = "RFC\tTitle\tHostname\tPort\tTTL\tSize\tSHA-256\n";
    struct sock *s = sock;
    const char *request = scene_receive(s);

    for (; request[0] != '\0' && !scene_has(request, "Wait: "); request = scene_receive(s))
        if (scene_has(request, "Since: "))
            scene_send(s, "P2P-DI/1.0 304 Not Modified\r\nIndex-Version: 1\r\n\r\n");
        else
            scene_send(s, OK "Index-Version: 1\r\nContent-Length: %zu\r\n\r\n%s", sizeof(rows) - 1,
                       rows);
    scene_sleep(1500 * MS);
    sock_post(s, SEG_FIN, NULL, 0);
}

int64_t poll_is_cut(UNUSED)
{
    struct peer *p = start_with_walled_holder();
    const struct addr holder = scene_addr(OTHER);
    int64_t failed_us = 0;

    (void)scene_listen(OTHER, cut_polls);
    (void)scene_register(OTHER, "");
    peer_watch(p);
    (void)scene_await(PEER, OTHER, "Wait: ");
    for (int i = 0; i < 200; i++) {
        scene_sleep(100 * MS);
        if (neighbours_history(peer_modules(p).neighbours, &holder).has_failed)
            failed_us += 100 * MS;
    }
    return failed_us;
}
