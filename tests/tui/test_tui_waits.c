/* What docs/DASHBOARD.md says of queues, timers, TTLs and keys, at real dashboards on a stopped clock. */
/* ld: @tests/tui/steered.ld */
#include "../support/test.h"

#include "stage.h"

#include "../unit/peer_world.h"

#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

/* The holder sends a few bytes, and then nothing until the clock moves. */
static void start_slow_holder(int size_bytes, const char *options_of_taker)
{
    for (int rfc = 90001; rfc <= 90005; rfc++)
        stage_document(HOLDER, rfc, size_bytes);
    stage_play((const struct stage_step[]){
        {HOLDER, SHELL, "sed -i '2s/  Nobody/May 2020/' \"$DIR\"/holder/rfc90005.txt"},
        {SERVER, START, ""},
        {HOLDER, START, "--manual --up 150k --compress never --workers 1"},
        {HOLDER, PRESS, "rK"},
        {HOLDER, SEE, "5 here"},
        {HOLDER, SEE, "registration renewed"},
        {TAKER, START, options_of_taker},
        {TAKER, PRESS, "rKp:rfcquery 1" ENTER},
        {TAKER, SEE, "5 known"},
        {TAKER, SEE, "5 copies"},
        {AT(0.02)},
        /* The dashboard asks for the years, and a late response would use part of the rate. */
        {TAKER, SEE, "90005 Sample 2020 "},
        /* The only worker must be done with the index, or it would make up for the clock's jump. */
        {HOLDER, ASK, "GET RFC 1 P2P-DI/1.0\r\nConnection: close\r\n\r\n"},
        {AT(1)},
        {0},
    });
}

/* Starts the slow holder, and peer 3, which holds only RFC 90009. */
static void start_two_holders(const char *options_of_taker)
{
    stage_document(OTHER, 90009, 5000);
    start_slow_holder(50000, options_of_taker);
    stage_play((const struct stage_step[]){
        {OTHER, START, "--manual"},
        {OTHER, PRESS, "r"},
        {OTHER, SEE, "1 here"},
        {OTHER, SEE, "TTL * reachable "},
        {TAKER, PRESS, "p:rfcquery 3" ENTER},
        {TAKER, SEE, "6 known"},
        {0},
    });
}

STAGE_TEST(the_queue_has_the_order_of_the_wishes)
{
    start_slow_holder(50000, "--manual");
    stage_play((const struct stage_step[]){
        {TAKER, PRESS, "P:get 90004" ENTER},
        {TAKER, SEE, "90004 Sample paused "},
        {TAKER, PRESS, ":get 90001" ENTER},
        {TAKER, SEE, "2 queued"},
        {TAKER, PRESS, ":get 90003" ENTER},
        {TAKER, SEE, "90004 Sample paused *\n│ 90001 Sample paused *\n│ 90003 Sample paused "},
        {TAKER, SEE, "0 of 3 · 150 kB left"},
        {TAKER, PRESS, "gjjd"},
        {TAKER, SEE, "90003 Sample paused *\n│ 90004 Sample paused *\n│ 90001 Sample paused "},
        {TAKER, PRESS, ":cancel 90004" ENTER},
        {TAKER, SEE, "90003 Sample paused *\n│ 90001 Sample paused "},
        {TAKER, SEE, "○ 90004"},
        {TAKER, PRESS, "P"},
        {TAKER, SEE, "{97-99} kB left"},
        {AT(1.1)},
        {TAKER, SEE, "↓90003"},
        {TAKER, SEE, "Sample queued after 90003 "},
        {TAKER, PRESS, ":cancel all" ENTER},
        {TAKER, SOON, "Transfers ─"},
        {TAKER, MISS, "◐"},
        {0},
    });
}

STAGE_TEST(a_timer_leaves_out_pauses_and_the_wait_behind_other_files)
{
    start_slow_holder(50000, "--manual");
    stage_play((const struct stage_step[]){
        {TAKER, PRESS, ":get 90001 90002" ENTER},
        {TAKER, SEE, "{97-99} kB left"},
        {TAKER, SEE, "Sample requested *\n*Sample requested "},
        {AT(1.1)},
        {TAKER, SEE, "{82-84} kB left"},
        {TAKER, SEE, "Transfers 1 active, 1 queued ─"},
        {TAKER, SEE, "Sample due after 9000{1-2}"},
        {AT(1.4)},
        {TAKER, SEE, "{37-39} kB left"},
        {AT(1.5)},
        {TAKER, SEE, "{22-24} kB left"},
        {TAKER, SEE, "↓9000* 0.1s │"},
        {TAKER, PRESS, "P"},
        {TAKER, SEE, "paused at {52-56}% "},
        {AT(1.51)}, /* the next bytes end the request */
        {TAKER, SEE, "Transfers 1 queued ─|done, 1 queued ─"},
        {TAKER, SEE, "% peer 1 * 50 kB 0.1s"},
        {AT(5)},
        {TAKER, PRESS, "P"},
        {TAKER, SEE, "requested peer 1 * 0.1s │"},
        {TAKER, SEE, "GET RFC 9000{1-2} 206"},
        {AT(5.2)},
        {TAKER, SEE, " done peer 1 * {0.3-0.31}s 4.2000s│"},
        {TAKER, SEE, " done peer 1 * 0.4000s "},
        {TAKER, SEE, "2 of 2 done · 100 kB in 4.20s"},
        {TAKER, SEE, "total 4.20s, sum of timers {700-710}ms"},
        {0},
    });
}

STAGE_TEST(the_latest_times_follow_a_running_download)
{
    start_slow_holder(50000, "--manual");
    stage_play((const struct stage_step[]){
        {TAKER, PRESS, ":get all serial" ENTER "3z"},
        {TAKER, SOON, "90001 Sample * done "},
        {TAKER, PRESS, "/90001" ENTER},
        {TAKER, SOON, "↓90004 *\n│ 90003 * done *\n│ 90002 * done *\n│ 90005 *\n│ 90001 * done "},
        {TAKER, PRESS, "P"},
        {TAKER, SOON, " 90004 Sample paused *\n│ 90005 Sample paused *\n│ 90003 * done "},
        {TAKER, PRESS, ENTER}, /* the selection has moved with its row */
        {TAKER, SOON, "Request for Comments: 90001"},
        {TAKER, MISS, "Transfers"},
        {0},
    });
}

STAGE_TEST(the_latest_times_do_not_displace_a_download_without_a_holder)
{
    start_two_holders("--manual");
    stage_play((const struct stage_step[]){
        {OTHER, FREEZE, ""},
        {TAKER, PRESS, ":get 90009" ENTER},
        {TAKER, SOON, "90009 Sample *requested"},
        {OTHER, KILL, ""},
        {TAKER, HURRY, "90009 Sample *awaiting a holder"},
        {TAKER, PRESS, ":get 90001-90005 serial" ENTER "3z"},
        {TAKER, SOON, "90001 Sample * done "},
        {TAKER, SOON, "90003 Sample * done "},
        {TAKER, SOON, "↓90005 *\n│ 90009 Sample *awaiting a holder *\n│ 90004 * done "},
        {0},
    });
}

STAGE_TEST(the_totals_do_not_wait_for_a_holder_that_is_gone)
{
    start_two_holders("--manual");
    stage_play((const struct stage_step[]){
        {OTHER, FREEZE, ""},
        {TAKER, PRESS, ":get 90001 90002 90009" ENTER},
        {TAKER, SOON, "90009 Sample *requested"},
        {OTHER, KILL, ""},
        {TAKER, HURRY, "90009 Sample *awaiting a holder"},
        {TAKER, PRESS, "4\\total" ENTER},
        {TAKER, HURRY, "total: 2 RFCs, 100 kB in *s from peer 1 "},
        {0},
    });
}

static bool has_saved_total(struct vt *v, void *arg)
{
    (void)v;
    (void)arg;
    /* NOLINTNEXTLINE(cert-env33-c) */
    return system("grep -q 'total: 2 RFCs, 100 kB' \"$DIR\"/taker-state/*/log") == 0;
}

STAGE_TEST(quitting_halfway_puts_the_totals_into_the_saved_log)
{
    start_two_holders("--manual");
    stage_play((const struct stage_step[]){
        {OTHER, FREEZE, ""},
        {TAKER, PRESS, ":get 90001 90002 90009" ENTER},
        {TAKER, SOON, "90009 Sample *requested"},
        {TAKER, HURRY, "RFC 90001 from peer 1: 50 kB"},
        {TAKER, HURRY, "RFC 90002 from peer 1: 50 kB"},
        {TAKER, PRESS, "q"},
        {TAKER, SEE, "Quit?"},
        {0},
    });
    assert_false(has_saved_total(NULL, NULL));
    vt_send(stage_screen(TAKER), "y");
    vt_wait_for(stage_screen(TAKER), "a total in the saved log", has_saved_total, NULL);
}

STAGE_TEST(an_empty_peer_list_is_stated)
{
    stage_play((const struct stage_step[]){
        {SERVER, START, ""},
        {TAKER, START, "--manual"},
        {TAKER, PRESS, "r"},
        {TAKER, SEE, "no other peers yet: press p"},
        {TAKER, PRESS, "p"},
        {TAKER, SEE, "the server lists no other peers"},
        {0},
    });
}

STAGE_TEST(enter_on_a_queued_rfc_makes_the_others_from_its_holder_wait)
{
    start_slow_holder(200000, "--manual");
    stage_play((const struct stage_step[]){
        {TAKER, PRESS, ":get 90001" ENTER},
        {TAKER, SEE, "{197-199} kB left"},
        {TAKER, PRESS, "Gd"},
        {TAKER, SEE, "◐ 90005"},
        {TAKER, PRESS, ENTER "q:read"},
        {TAKER, SEE, ":read"},
        {AT(2)},
        {TAKER, SOON, "90001 Sample queued after 90005"},
        {0},
    });
}

STAGE_TEST(enter_on_another_rfc_shares_the_rate_of_its_holder)
{
    start_slow_holder(200000, "--manual");
    stage_play((const struct stage_step[]){
        {TAKER, PRESS, ":get 90001" ENTER},
        {TAKER, SEE, "{197-199} kB left"},
        {TAKER, PRESS, "G" ENTER "q"},
        {HOLDER, SEE, "GET RFC 90005 200"}, /* the first upload has left the only worker free */
        {AT(1.1)},
        {TAKER, SEE, "{382-385} kB left"},
        {AT(1.55)},
        {TAKER, SEE, "{314-317} kB left"},
        {AT(1.999)},
        {TAKER, SEE, "{247-251} kB left"},
        {AT(2)},
        {TAKER, SEE, " yes 5 {147-154} kB/s"},
        {TAKER, SEE, "↓90001 * {40-110} kB/s"},
        {TAKER, SEE, "↓90005 * {40-125} kB/s"},
        {0},
    });
}

STAGE_TEST(a_download_waits_for_a_downloader)
{
    start_two_holders("--manual --downloads 1");
    stage_play((const struct stage_step[]){
        {TAKER, PRESS, ":get 90001" ENTER},
        {TAKER, SEE, "{47-49} kB left"},
        {TAKER, PRESS, "1Gd"},
        {TAKER, SEE, "90009 Sample no free downloader peer 3 "},
        {AT(1.1)}, /* a timer runs only if the clock does */
        {TAKER, SEE, "Transfers 1 active, 1 queued ─"},
        {0},
    });
}

STAGE_TEST(a_download_waits_for_a_silent_holder)
{
    setenv("P2PDI_TIMEOUT_FACTOR", "1", 1);
    start_slow_holder(50000, "--manual");
    stage_play((const struct stage_step[]){
        {TAKER, PRESS, ":get 90001" ENTER},
        {TAKER, SEE, "{47-49} kB left"},
        {HOLDER, FREEZE, ""},
        {AT(2)},
        {TAKER, MISS, "no answer"},
        {AT(8)},
        {TAKER, SEE, "90001 Sample no answer for 7 s"},
        {TAKER, SEE, " - * no answer "},
        {TAKER, PRESS, ":get 90077" ENTER},
        {TAKER, SEE, "90077 seeking a holder"},
        {0},
    });
}

STAGE_TEST(a_download_waits_for_a_busy_holder)
{
    struct fake busy;

    stage_play((const struct stage_step[]){{SERVER, START, ""}, {0}});
    fake_start(&busy, &(struct world){.rs_addr = stage_address(SERVER)}, FAKE_BUSY, 8600, 1, 5000);
    stage_play((const struct stage_step[]){
        {TAKER, START, "--manual"},
        {TAKER, PRESS, "p:rfcquery 1" ENTER},
        {TAKER, SEE, "1 known"},
        {TAKER, PRESS, "d"},
        {TAKER, SEE, " 8600 * holder is busy peer 1 "},
        {TAKER, SEE, "-> peer 1 GET RFC 8600 503 "},
        {0},
    });
    fake_stop(&busy);
}

STAGE_TEST(a_download_waits_for_its_file_or_its_library)
{
    char path[PATH_MAX];

    start_slow_holder(50000, "--manual");
    snprintf(path, sizeof(path), "%s/locked", getenv("DIR"));
    const int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    assert_int_equal(flock(fd, LOCK_EX), 0);
    stage_play((const struct stage_step[]){
        {TAKER, SHELL,
         "cd $DIR; mv locked taker/.rfc90001.$(sha256sum <holder/rfc90001.txt | cut -c -64).part"},
        {TAKER, PRESS, ":get 90001" ENTER},
        {TAKER, SEE, "90001 Sample file is in use"},
        {TAKER, SHELL, "mv $DIR/taker $DIR/away"},
        {AT(3)},
        {TAKER, SEE, "90001 Sample library offline"},
        {TAKER, PRESS, "4\\problem" ENTER},
        {TAKER, SEE, "\\problem: 1 shown 1 problem "},
        {0},
    });
    close(fd);
}

STAGE_TEST(a_download_waits_for_the_limit)
{
    start_slow_holder(50000, "--manual --down 6k");
    stage_play((const struct stage_step[]){
        {HOLDER, PRESS, ":limit up off" ENTER},
        {HOLDER, MISS, "/150 kB/s"},
        {TAKER, PRESS, ":get 90001 90002" ENTER},
        {TAKER, SEE, "{94-98} kB left"},
        {AT(1.9)},
        {TAKER, SEE, "{90-94} kB left"},
        {TAKER, SEE, " after 9000{1-2}"},
        {AT(2)},
        {TAKER, SEE, "Sample limit 6.0 kB/s "},
        {TAKER, SEE, "↓ {5-9}/6.0 kB/s"},
        {0},
    });
}

static bool has_rung(struct vt *v, void *arg)
{
    (void)arg;
    return v->bells > 0;
}

STAGE_TEST(a_dashboard_with_bell_rings_after_a_long_download)
{
    struct vt v;

    start_slow_holder(50000, "--manual");
    setenv("STEERED_SCREEN", (char[]){'0' + OTHER, '\0'}, 1);
    program_peer(&v, 30, 120, "other", "--search=no --manual --bell");
    vt_wait(&v, "q quit");
    vt_send(&v, "P:get 90001" ENTER);
    vt_wait(&v, "1 queued");
    vt_send(&v, "P");
    vt_wait(&v, "requested");
    stage_play((const struct stage_step[]){{AT(12)}, {HOLDER, PRESS, ":limit up off" ENTER}, {0}});
    vt_wait_for(&v, "the bell", has_rung, NULL);
    kill(v.child, SIGKILL);
    vt_stop(&v);
}

STAGE_TEST(ttls_come_every_18_s_but_not_with_manual)
{
    stage_play((const struct stage_step[]){
        {SERVER, START, ""},
        {HOLDER, START, "--manual"},
        {HOLDER, PRESS, "rK"},
        {HOLDER, SEE, "registration renewed"},
        {OTHER, START, "--manual"},
        {OTHER, PRESS, "p"},
        {OTHER, SEE, "│ 1 * 2:00:00 yes - "},
        {TAKER, START, ""},
        {TAKER, SEE, "│ 1 * 2:00:00 yes 0 "},
        {TAKER, SOON, "1 of 1 peer answered"},
        {TAKER, SOON, "KEEP-ALIVE 200"},
        {AT(4)},
        {SERVER, SEE, "│ 1 * active 1:59:56 "},
        {HOLDER, PRESS, "K"},
        {SERVER, SEE, "│ 1 * active 2:00:00 "},
        {AT(10)},
        {AT(16)},
        {OTHER, SEE, "not registered"},
        {OTHER, PRESS, "r"}, /* news ends a long poll, whenever that has begun */
        {OTHER, MISS, "not registered"},
        {TAKER, SOON, "Peer index (2)"},
        {TAKER, SEE, "│ 1 * 1:59:{43-45} yes"},
        {AT(19)},
        {OTHER, PRESS, "L"},
        {TAKER, SOON, "│ 1 * 1:59:{44-46} yes"},
        {SERVER, SEE, "12:00:19 2 PQUERY 200"},
        {SERVER, MISS, "12:00:{15-17} 2 PQUERY"},
        {TAKER, MISS, "12:00:{15-20} M -> RS * PQUERY"},
        {TAKER, SEE, " {1-30} polls hidden"},
        {SERVER, SEE, " {1-30} polls hidden"},
        {OTHER, SEE, "│ 1 * 1:59:41 yes - "},
        {OTHER, SEE, "Peer index (1)"},
        {OTHER, PRESS, "p"},
        {OTHER, SEE, "│ 1 * 1:59:{44-45} yes"},
        {0},
    });
}

STAGE_TEST(a_dashboard_asks_for_up_to_1024_peers)
{
    stage_play((const struct stage_step[]){
        {SERVER, START, ""},
        {TAKER, START, "--trace"},
        {TAKER, PRESS, "4\\Limit" ENTER},
        {TAKER, SEE, " Limit: 1024"},
        {0},
    });
}

/* The peer has not registered, so it allows tunnels without giving through them. */
STAGE_TEST(t_asks_before_it_allows_tunnels_and_forbids_them_at_once)
{
    stage_play((const struct stage_step[]){
        {SERVER, START, ""},
        {HOLDER, START, "--manual --tunnel --listen 0.0.0.0:0"},
        {HOLDER, WALL, ""},
        {HOLDER, PRESS, "Tr"},
        {HOLDER, SEE, "unreachable: press T to tunnel"},
        {HOLDER, PRESS, "T"},
        {HOLDER, SEE, "bypassing your firewall? (y/n)"},
        {HOLDER, PRESS, "nK"},
        {HOLDER, SEE, "registration renewed"},
        {HOLDER, SEE, "unreachable: press T to tunnel"},
        {HOLDER, PRESS, "Ty"},
        {HOLDER, SEE, "reachable via tunnel"},
        {0},
    });
}

STAGE_TEST(i_names_the_peers_that_do_not_answer)
{
    stage_play((const struct stage_step[]){
        {SERVER, START, ""},
        {HOLDER, START, "--manual"},
        {HOLDER, PRESS, "r"},
        {HOLDER, SEE, "TTL * reachable "},
        {HOLDER, WALL, ""},
        {TAKER, START, "--manual"},
        {TAKER, PRESS, "p"},
        {TAKER, SEE, "Peer index (1)"}, /* a message names the peers that the screen knows */
        {TAKER, PRESS, "i"},
        {TAKER, SOON, "0 of 1 peer responded; peer 1 at 127.0.0.1:"},
        {TAKER, SEE, " - error "},
        {TAKER, PRESS, "4\\problem" ENTER},
        {TAKER, SEE, "\\problem: 1 shown 1 problem "},
        {0},
    });
}

int main(int argc, char **argv)
{
    return steered_main(argc, argv);
}
