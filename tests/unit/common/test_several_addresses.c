/* At which of its addresses a peer is reached (PROTOCOL.md, "Tunnels"). */
/* ld: -Wl,--wrap=clock_mono_us,--wrap=clock_wall_s,--wrap=cond_wait_until,--wrap=connect */
#include "../../support/test.h"
#include "../canned.h"
#include "../skipped_time.h"

#include "p2pdi/common/net/route.h"
#include "p2pdi/common/net/stream.h"
#include "p2pdi/common/wire/rows.h"

#include <netinet/in.h>
#include <stdio.h>
#include <sys/socket.h>

#define NEVER (INT64_MAX / 4)

enum port_kind { REFUSES, ACCEPTS, DROPS };

/* The table of routes is global, so each test has a tag and ports of its own. */
static uint64_t tag;
static struct canned peer;
static char answer[64];
static struct addr server, deaf;
static uint16_t loses_first; /* the next attempt to connect to this port gets no answer */
static uint16_t tried[2];    /* the ports of the first attempts */
static size_t attempts;

int real_connect(int fd, const struct sockaddr *to, socklen_t len) __asm__("__real_connect");
int noted_connect(int fd, const struct sockaddr *to, socklen_t len) __asm__("__wrap_connect");

int noted_connect(int fd, const struct sockaddr *to, socklen_t len)
{
    struct sockaddr_in in = *(const struct sockaddr_in *)(const void *)to;

    if (attempts < 2)
        tried[attempts++] = ntohs(in.sin_port);
    if (ntohs(in.sin_port) == loses_first) {
        in.sin_port = htons(deaf.port);
        loses_first = 0;
    }
    return real_connect(fd, (struct sockaddr *)&in, len);
}

/* Opens a port at which nobody says anything. It stays until the program ends. */
static struct addr open_port(enum port_kind kind)
{
    struct sockaddr_in in = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof(in);
    const int fd = socket(AF_INET, SOCK_STREAM, 0);

    assert_int_equal(bind(fd, (struct sockaddr *)&in, len), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&in, &len), 0);
    if (kind != REFUSES)
        assert_int_equal(listen(fd, kind == DROPS ? 0 : 8), 0);
    if (kind == DROPS) /* one connection fills its queue */
        assert_int_equal(real_connect(socket(AF_INET, SOCK_STREAM, 0), (void *)&in, len), 0);
    return addr_ipv4(127, 0, 0, 1, ntohs(in.sin_port));
}

/* A new server, which makes no tunnels, lists the peer at that address. */
static void list(struct addr at, enum wire_reachable reachable)
{
    const struct wire_peer_row row = {
        .addr = at, .peer_id = 1, .is_active = true, .reachable = reachable, .tunnel.tag = tag};

    server = open_port(REFUSES);
    net_route_record(&row, &server, 1000);
}

/* Lists the peer at a port of that kind, which is returned, and at the further address. */
static struct addr list_both(enum port_kind kind, struct addr further)
{
    const struct addr name = open_port(kind);

    list(name, WIRE_REACHABLE_YES);
    list(further, WIRE_REACHABLE_YES);
    return name;
}

static void answer_with(uint64_t own_tag)
{
    canned_say(&peer, WIRE_PROBE, NULL, NULL);
    snprintf(answer, sizeof(answer), P "200 OK" E "Tunnel: %u" E E, (unsigned)own_tag);
    canned_say(&peer, WIRE_PROBE, answer, NULL);
}

static enum di_err reach(struct addr name)
{
    struct net_stream *s = NULL;
    const enum di_err err = net_stream_open(&name, NEVER, NULL, &s);

    net_stream_close(s);
    return err;
}

static int start_peer(void **state)
{
    (void)state;
    timeout_set_factor(20);
    canned_start(&peer);
    answer_with(++tag);
    deaf = open_port(DROPS);
    attempts = 0;
    return 0;
}

static int stop_peer(void **state)
{
    (void)state;
    canned_stop(&peer);
    return 0;
}

#define TEST_PEER(name) TEST_WITH(name, start_peer, stop_peer)

TEST_PEER(all_addresses_are_tried_at_once_and_again_after_a_lost_packet)
{
    const struct addr name = list_both(DROPS, peer.addr);

    loses_first = peer.addr.port;
    assert_int_equal(reach(name), DI_OK);
    assert_int_equal(tried[0], name.port);
    assert_int_equal(tried[1], peer.addr.port);
    assert_int_equal(peer.asked[WIRE_PROBE], 1);
}

TEST_PEER(a_stranger_does_not_count_and_is_left_alone_for_a_minute)
{
    const struct addr name = list_both(REFUSES, peer.addr);

    answer_with(tag + 1000);
    assert_int_equal(net_probe_peer(&name, NEVER, NULL), DI_REFUSED);
    assert_int_equal(reach(name), DI_REFUSED);
    assert_int_equal(peer.asked[WIRE_PROBE], 1);
    answer_with(tag);
    skipped_s += 61;
    assert_int_equal(net_probe_peer(&name, NEVER, NULL), DI_OK);
}

TEST_PEER(the_look_for_a_direct_way_tries_the_further_address)
{
    const struct addr name = list_both(REFUSES, peer.addr), tunnel = open_port(ACCEPTS);
    struct net_stream *s = NULL;

    assert_int_equal(net_stream_open(&tunnel, NEVER, NULL, &s), DI_OK);
    skipped_s += 61;
    assert_true(net_stream_probe_direct(s, &name));
    net_stream_close(s);
}

TEST_PEER(a_silent_further_address_does_not_hide_that_the_peer_has_ended)
{
    timeout_set_factor(1);
    assert_int_equal(reach(list_both(REFUSES, deaf)), DI_REFUSED);
    tag++;
    assert_int_equal(reach(list_both(REFUSES, open_port(ACCEPTS))), DI_REFUSED);
}

TEST_PEER(an_address_is_not_tried_unless_a_server_reaches_the_peer_there)
{
    const struct addr name = list_both(REFUSES, peer.addr);
    const struct wire_peer_row moved = {
        .addr = name, .peer_id = 1, .is_active = true, .tunnel.tag = tag};

    net_route_record(&moved, &server, 1000);
    list(peer.addr, WIRE_REACHABLE_NO);
    assert_int_equal(reach(name), DI_REFUSED);
    assert_int_equal(peer.asked[WIRE_PROBE], 0);
}

TEST_PEER(each_address_leads_to_the_name_that_was_chosen_last)
{
    const struct addr further = open_port(REFUSES), name = list_both(REFUSES, further);

    net_route_choose_peer(&(struct wire_peer_row){.addr = further, .tunnel.tag = tag});
    net_route_choose_peer(&(struct wire_peer_row){.addr = name, .tunnel.tag = tag});
    assert_int_equal(net_route_chosen_addr(&further).port, name.port);
    assert_int_equal(net_route_chosen_addr(&name).port, name.port);
    assert_int_equal(net_route_chosen_addr(&deaf).port, deaf.port);
}
