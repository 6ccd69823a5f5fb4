/* The figures of both dashboards during and after real transfers, directly and through a tunnel. */
/* ld: @tests/tui/steered.ld */
#include "../support/test.h"

#include "stage.h"

#include "../unit/peer_world.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/net/stream.h"

#include <stdio.h>
#include <string.h>

#define HOLDS "--manual --compress never --workers 1"
/* A limited link sends in portions, so a second may have one more or less. */
#define FULL "{147-154}"
#define REST "{95-103}"

static void write_documents(void)
{
    stage_document(HOLDER, 90001, 250000);
    stage_document(HOLDER, 90002, 90000);
    stage_document(TAKER, 90003, 5000);
}

/* A link makes up for half a second at most. So the clock waits for the bytes in between. */
static const struct stage_step first_second[] = {
    {HOLDER, SEE, "(2 known, 2 here)"},
    {HOLDER, SEE, "registration renewed"},
    {TAKER, START, "--manual --downloads 7"},
    {TAKER, PRESS, "rKp:rfcquery 1" ENTER},
    {TAKER, SEE, "P2P-DI peer 2 * registered TTL 2:00:00"},
    {TAKER, SEE, "registration renewed"},
    {TAKER, SEE, "(3 known, 1 here)"},
    {TAKER, SEE, "○ 90001 Sample * 250 kB peer 1 │"},
    {TAKER, SEE, "○ 90002 Sample * 90 kB peer 1 │"},
    {TAKER, SEE, "● 90003 Sample * 5.0 kB │"},
    {HOLDER, PRESS, "p"},
    {HOLDER, SEE, "Peer index (1)"},
    /* While the clock stands, a limit would let the answer to PROBE pass, but not the index. */
    {HOLDER, PRESS, ":limit up 150k" ENTER},
    {HOLDER, SEE, "↑ 0/150 kB/s"},
    {AT(2)},
    {TAKER, SEE, "downloaders 0/7 * ↓ 0 B/s ↑ 0 B/s"},
    {TAKER, PRESS, ":get 90001" ENTER},
    {TAKER, SEE, "{247-249} kB left"},
    {AT(2.48)},
    {TAKER, SEE, "{175-177} kB left"},
    {TAKER, SEE, "downloaders 1/7 * ↓ 0 B/s"}, /* that is the last whole second */
    {AT(2.96)},
    {TAKER, SEE, "{103-105} kB left"},
    {AT(2.999)},
    {TAKER, SEE, "{97-100} kB left"},
    {AT(3)},
    {TAKER, SEE, "listener 0 open workers 0/4 * downloaders 1/7 * ↓ " FULL " kB/s ↑ 0 B/s"},
    {TAKER, SEE, "registered TTL 1:59:{57-58}"},
    {TAKER, CELLS, "id=*1;ttl=1:59:57;rfcs=2;in/s=" FULL " kB/s;out/s=;sent="},
    {TAKER, SEE, "◐ 90001"},
    {TAKER, SEE, "Transfers 1 active ─"},
    {TAKER, SEE, "↓90001 Sample * {60-61}% peer 1 * 250 kB " FULL " kB/s 1.0s │"},
    {TAKER, SEE, " 0 of 1 · 1.00s · {97-100} kB left · about 1 s "},
    {TAKER, SEE, "│↓ " FULL " kB/s *\n*│↑ 0 B/s"},
    {TAKER, SEE, "12:00:02 M -> peer 1 GET RFC 90001 200 OK"},
    {HOLDER, SEE,
     "listener {1-3} open workers 1/1 * downloaders 0/16 * ↓ 0 B/s ↑ " FULL "/150 kB/s"},
    {HOLDER, CELLS, "id=2;ttl=1:59:57;reach=yes;rfcs=-;in/s=;out/s=" FULL " kB/s;sent=" FULL " kB"},
    {HOLDER, SEE, "↑90001 Sample to peer 2 * " FULL " kB " FULL " kB/s"},
    {HOLDER, SEE, "│↓ 0 B/s *\n*│↑ " FULL " kB/s"},
    {HOLDER, SEE, "12:00:02 M <- peer 2 GET RFC 90001 200 OK"},
    {0},
};

static const struct stage_step status_and_metrics[] = {
    {TAKER, PRESS, ":status" ENTER},
    {TAKER, SEE, "downloaders: 1 of 7 busy │"},
    {TAKER, SEE, "down: " FULL " kB/s, no limit"},
    {TAKER, SEE, "up: 0 B/s, no limit"},
    {HOLDER, PRESS, ":status" ENTER},
    {HOLDER, SEE, "listener: {1-3} open"},
    {HOLDER, SEE, "workers: 1 of 1 busy"},
    {HOLDER, SEE, "up: " FULL " kB/s, limit 150 kB/s"},
    {TAKER, METRIC, "\np2pdi_down_rate_bytes*} {147000-154000}"},
    {TAKER, METRIC, "\np2pdi_up_rate_bytes*} 0"},
    {TAKER, METRIC, "\np2pdi_downloaders_busy*} 1"},
    {0},
};

static const struct stage_step the_end[] = {
    {AT(3.4)},
    {TAKER, SEE, "{36-41} kB left"},
    {AT(3.8)},
    {TAKER, SEE, " 1 of 1 done · 250 kB in 1.80s "},
    {TAKER, SEE, "1 file, 250 kB, in 1.80s"},
    {TAKER, SEE, "Transfers 1 done ─"},
    {TAKER, SEE, " 90001 Sample * done peer 1 * 250 kB 139 kB/s 1.8000s 1.8000s│"},
    {TAKER, MISS, " wire "},
    {TAKER, CELLS, "id=*1;files=1;time=1.8000s"},
    {TAKER, SEE, "total 1.80s, sum of timers 1.80s"},
    {TAKER, SEE, "(3 known, 2 here)"},
    {TAKER, SEE, "● 90001"},
    {AT(4)},
    {TAKER, SEE, "downloaders 0/7 * ↓ " REST " kB/s"},
    {TAKER, CELLS, "ttl=1:59:56;rfcs=2;in/s=" REST " kB/s;out/s=;sent="},
    {HOLDER, SEE, "↑90001 Sample to peer 2 * {248-250} kB " REST " kB/s {1-2}s │"},
    {AT(5)},
    {TAKER, SEE, "downloaders 0/7 * ↓ 0 B/s"},
    {TAKER, CELLS, "ttl=1:59:55;rfcs=2;in/s=;out/s=;sent="},
    {HOLDER, CELLS, "ttl=1:59:55;reach=yes;rfcs=-;sent={248-250} kB"},
    {TAKER, METRIC, "\np2pdi_download_bytes_total*} 250000"},
    {0},
};

STAGE_TEST(a_direct_transfer)
{
    write_documents();
    stage_play((const struct stage_step[]){
        {SERVER, START, ""},
        {HOLDER, START, HOLDS " --tunnel --listen 0.0.0.0:0"},
        {HOLDER, PRESS, "rK"},
        {HOLDER, SEE, "reachable, also via tunnel"},
        {0},
    });
    stage_play(first_second);
    stage_play((const struct stage_step[]){
        {TAKER, SEE, "Peer index (1) ─"},
        {TAKER, CELLS, "id=1;address=127.0.0.1:*;ttl=1:59:57;reach=yes;rfcs=2"},
        {SERVER, SEE, "│ ~1 127.0.0.1:* active 1:59:57 yes 1 "},
        {SERVER, MISS, "tunnels {0-4096}/"},
        {0},
    });
    stage_play(status_and_metrics);
    stage_play(the_end);
}

static const struct stage_step behind_a_firewall[] = {
    {SERVER, START, ""},
    {HOLDER, START, HOLDS " --tunnel --listen 0.0.0.0:0"},
    {HOLDER, WALL, ""},
    {HOLDER, PRESS, "rK"},
    {HOLDER, SEE, "reachable via tunnel"},
    {HOLDER, SEE, "registration renewed"},
    {0},
};

STAGE_TEST(a_transfer_through_a_tunnel)
{
    write_documents();
    stage_play(behind_a_firewall);
    stage_play(first_second);
    stage_play((const struct stage_step[]){
        {TAKER, SEE, "Peer index (1) ~: via tunnel"},
        {TAKER, CELLS, "id=~1;address=127.0.0.1:*;ttl=1:59:57;reach=tunnel;rfcs=2"},
        {HOLDER, MISS, "~2 127"},
        {SERVER, SEE, "│ ~1 127.0.0.1:* active 1:59:57 tunnel 1 "},
        /* Polls may have tunnels, too. The server may count the last bytes in the next second. */
        {SERVER, SEE, " B/s tunnels {1-3}/{8-4096} {144-154} kB/s"},
        {0},
    });
    stage_play(the_end);
    stage_play((const struct stage_step[]){
        {HOLDER, PRESS, "T"},
        {SERVER, MISS, "tunnels {0-4096}/"},
        {SERVER, METRIC, "\np2pdi_tunnel_bytes_total*} {250000-254000}"},
        {0},
    });
}

STAGE_TEST(open_tunnels_and_connections_are_counted)
{
    struct net_stream *tunnels[3];
    char request[80];

    stage_play(behind_a_firewall);
    const struct addr server = stage_address(SERVER);
    snprintf(request, sizeof(request), "TUNNEL P2P-DI/1.0\r\nPeer: 1\r\nPort: %u\r\n\r\n",
             stage_address(HOLDER).port);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(
            net_stream_open(&server, clock_mono_us() + WORLD_WAIT_US, NULL, &tunnels[i]), DI_OK);
        assert_int_equal(
            net_stream_send(tunnels[i], request, strlen(request), clock_mono_us() + WORLD_WAIT_US),
            DI_OK);
    }
    stage_play((const struct stage_step[]){
        {SERVER, SEE, "tunnels 3/"},
        {HOLDER, SEE, "listener 3 open"},
        {0},
    });
    net_stream_close(tunnels[0]);
    stage_play((const struct stage_step[]){
        {SERVER, SEE, "tunnels 2/"},
        {HOLDER, SEE, "listener 2 open"},
        {HOLDER, PRESS, ":status" ENTER},
        {HOLDER, SEE, "listener: 2 open"},
        {SERVER, METRIC, "\np2pdi_tunnels_open*} 2"},
        {SERVER, METRIC, "\np2pdi_tunnels_total*} 3"},
        {SERVER, METRIC, "\np2pdi_tunnels_refused_total*} 0"},
        {0},
    });
    net_stream_close(tunnels[1]);
    net_stream_close(tunnels[2]);
}

/* The text repeats one line, so it shrinks to a few hundred bytes. */
STAGE_TEST(rates_count_compressed_bytes)
{
    write_documents();
    stage_play((const struct stage_step[]){
        {SERVER, START, ""},
        {HOLDER, START, "--manual --compress always"},
        {HOLDER, PRESS, "r"},
        {HOLDER, SEE, "2 here"},
        {HOLDER, SEE, "TTL * reachable "},
        {TAKER, START, "--manual --compress always"},
        {TAKER, PRESS, "p:rfcquery 1" ENTER},
        {TAKER, SEE, "3 known"},
        {TAKER, PRESS, ":get 90002" ENTER},
        {TAKER, SEE, "1 of 1 done · 90 kB"},
        {TAKER, CELLS, "rfc=90002;wire={100-900}*;time=<0.1ms"}, /* the clock stands still */
        {TAKER, CELLS, "files=1;time=<0.1ms"},
        {AT(1)},
        {TAKER, SEE, "/16 * ↓ {100-400} B/s"},
        {TAKER, CELLS, "reach=yes;rfcs=2;in/s={100-400} B/s;out/s=;sent="},
        {0},
    });
}

#define REQUEST(method, headers) method " P2P-DI/1.0\r\n" headers "Connection: close\r\n\r\n"

STAGE_TEST(the_server_counts_each_kind_of_request)
{
    stage_play((const struct stage_step[]){
        {SERVER, START, "--workers 1 --up 300k"},
        {SERVER, SEE, "listener 0 open workers 0/1 * ↑ 0 B/s\n"},
        {HOLDER, START, "--manual"},
        {HOLDER, PRESS, ":register; keepalive; keepalive; keepalive; leave" ENTER},
        {HOLDER, SEE, "LEAVE 200 OK"},
        {TAKER, START, "--manual"},
        {TAKER, PRESS, ":register; keepalive; pquery; pquery; pquery" ENTER},
        {SERVER, SEE, "PQUERY 0/s 3 "},
        {SERVER, ASK, REQUEST("LEAVE", "Cookie: 1\r\n")},
        {SERVER, SEE, "12:00:00 - LEAVE 401 127.0.0.1:"},
        {SERVER, SEE, "errors 0/s 1 "},
        {SERVER, SEE, "listener 0 open"},
        {AT(1)},
        {SERVER, SEE, " 1 active 2 known up 0:00:01 "},
        {SERVER, SEE, "workers 1/1 * ↑ {1-2} kB/s"},
        {SERVER, SEE, "Peer index (2)"},
        {SERVER, SEE, "│ 1 127.0.0.1 gone - * 1 * 12:00:00 "},
        {SERVER, SEE, "│ 2 127.0.0.1:* active 1:59:59 yes 1 * 12:00:00 "},
        {SERVER, SEE, "REGISTER 2/s 2 * HTTP 0/s 0 "},
        {SERVER, SEE, "KEEP-ALIVE 4/s 4 * errors 1/s 1 "},
        {SERVER, SEE, "PQUERY 3/s 3 * registrations 2/h"},
        {SERVER, SEE, "LEAVE 1/s 1 * store {4-200} kB"},
        {SERVER, SEE, "12:00:00 2 PQUERY 204 127.0.0.1:"},
        {AT(2)},
        {SERVER, SEE, "workers 0/1 * ↑ 0 B/s"},
        {SERVER, SEE, "KEEP-ALIVE 0/s 4 * errors 0/s 1 "},
        {HOLDER, PRESS, "r"},
        {SERVER, SEE, "│ 1 127.0.0.1:* active 2:00:00 yes 2 * 12:00:02 "},
        {SERVER, METRIC, "\np2pdi_workers_busy*} 1"},
        {SERVER, SEE, "REGISTER 0/s 3 * HTTP 0/s 1 "},
        {AT(3)},
        {SERVER, SEE, "REGISTER 1/s 3 * HTTP 1/s 1 "},
        {SERVER, METRIC, "\np2pdi_up_rate_bytes*} {4000-12000}"},
        {0},
    });
}

int main(int argc, char **argv)
{
    return steered_main(argc, argv);
}
