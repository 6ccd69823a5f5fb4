/* What a peer's dashboard reports after an undo, a failure, a mistake and the end of an outage. */
/* ld: @tests/tui/steered.ld */
#include "../support/test.h"

#include "stage.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

/* Starts a server, a holder with three RFCs of that size, and a taker that knows them. */
static void start_network_with(int size_bytes)
{
    for (int rfc = 90001; rfc <= 90003; rfc++)
        stage_document(HOLDER, rfc, size_bytes);
    stage_play((const struct stage_step[]){
        {SERVER, START, ""},
        {HOLDER, START, "--manual --compress never"},
        {HOLDER, PRESS, "rK"},
        {HOLDER, SEE, "3 here"},
        {HOLDER, SEE, "registration renewed"},
        {TAKER, START, "--manual --compress never"},
        {TAKER, PRESS, "rKpi"},
        {TAKER, SEE, "1 of 1 peer answered"},
        {AT(1)},
        {0},
    });
}

static void start_network(void)
{
    start_network_with(50000);
}

STAGE_TEST(a_restored_download_counts_in_the_one_summary_at_the_end)
{
    start_network();
    stage_play((const struct stage_step[]){
        {TAKER, PRESS, "P:get 90001-90003" ENTER},
        {TAKER, SEE, " 0 of 3 · 150 kB left"},
        {TAKER, PRESS, "x"},
        {TAKER, SEE, " 0 of 2 · 1 cancelled "},
        {TAKER, PRESS, "d"},
        {TAKER, SEE, " 0 of 3 · *150 kB left"},
        {TAKER, PRESS, "P"},
        {TAKER, SOON, " 3 files, 150 kB, in "},
        {TAKER, SEE, " 3 of 3 done · 150 kB in "},
        {TAKER, MISS, "1 file,|2 files,|not complete|1 cancelled|I 3 files*\n* I 3 files"},
        {0},
    });
}

STAGE_TEST(a_download_that_awaits_a_holder_does_not_hold_back_a_later_summary)
{
    stage_document(OTHER, 90004, 1000);
    start_network();
    stage_play((const struct stage_step[]){
        {OTHER, START, "--manual"},
        {OTHER, PRESS, "rK"},
        {OTHER, SEE, "1 here"},
        {OTHER, SEE, "registration renewed"},
        {TAKER, PRESS, "pi"},
        {TAKER, SEE, "2 of 2 peers answered"},
        {OTHER, FREEZE, ""},
        {TAKER, PRESS, ":get 90004" ENTER},
        {TAKER, SOON, "90004 Sample *requested"},
        {OTHER, KILL, ""},
        {TAKER, HURRY, "lost contact with peer 3"},
        {TAKER, PRESS, ":get 90001" ENTER},
        {TAKER, SOON, " 1 file, 50 kB, in "},
        {TAKER, SEE, "90004 Sample *awaiting a holder"},
        {OTHER, START, "--manual"},
        {OTHER, PRESS, "r"},
        {OTHER, SEE, "REGISTER 200 OK"},
        {TAKER, PRESS, "pi"},
        {TAKER, HURRY, " 1 file, 1.0 kB, in "},
        {TAKER, MISS, "2 files,"},
        {0},
    });
}

STAGE_TEST(a_download_names_the_chosen_peer_that_it_awaits)
{
    start_network();
    stage_play((const struct stage_step[]){
        {HOLDER, FREEZE, ""},
        {TAKER, PRESS, ":get 90001 from 1" ENTER},
        {TAKER, SOON, "90001 Sample *requested"},
        {HOLDER, KILL, ""},
        {TAKER, HURRY, "lost contact with peer 1"},
        {TAKER, SEE, "90001 Sample *awaiting this peer *peer 1"},
        {0},
    });
}

/* Two commands begin after the first download, and at least one of them is not the first to end. */
STAGE_TEST(commands_that_are_cancelled_together_share_a_summary)
{
    start_network();
    stage_play((const struct stage_step[]){
        {HOLDER, FREEZE, ""},
        {TAKER, PRESS, ":get 90001" ENTER},
        {TAKER, SOON, "90001 Sample *requested"},
        {TAKER, PRESS, "P"},
        {TAKER, SEE, "downloads paused"},
        {AT(3)},
        {TAKER, PRESS, ":get 90002" ENTER},
        {TAKER, SEE, " 0 of 2 "},
        {TAKER, PRESS, ":get 90003" ENTER},
        {TAKER, SEE, " 0 of 3 "},
        {AT(4)},
        {TAKER, PRESS, "X"},
        {TAKER, SEE, "3 downloads cancelled"},
        {AT(5)},
        {AT(6)},
        {TAKER, SEE, " 0 done, 3 cancelled "},
        {0},
    });
}

STAGE_TEST(downloads_that_are_cancelled_before_they_begin_have_a_summary)
{
    start_network();
    stage_play((const struct stage_step[]){
        {TAKER, PRESS, ":get 90001" ENTER},
        {TAKER, SOON, " 1 of 1 done "},
        {AT(2)},
        {TAKER, PRESS, "P:get 90002 90003" ENTER},
        {TAKER, SEE, " 0 of 2 "},
        {TAKER, PRESS, "X"},
        {TAKER, SEE, " 0 done, 2 cancelled ─"},
        {0},
    });
}

/* The frozen holder has the request when it is cancelled, and then sends the RFC in one piece. */
STAGE_TEST(a_download_stays_cancelled_when_its_last_bytes_arrive)
{
    start_network_with(1000);
    stage_play((const struct stage_step[]){
        {TAKER, PRESS, ":get 90001" ENTER},
        {TAKER, SOON, " 1 file, 1.0 kB, in "},
        {AT(2)},
        {HOLDER, FREEZE, ""},
        {TAKER, PRESS, ":get 90002" ENTER},
        {TAKER, SOON, "90002 Sample *requested"},
        {TAKER, PRESS, "X"},
        {TAKER, SEE, " 0 done, 1 cancelled "},
        {0},
    });
    assert_int_equal(kill(stage_screen(HOLDER)->child, SIGCONT), 0);
    stage_play((const struct stage_step[]){
        {TAKER, PRESS, ":get 90003" ENTER},
        {TAKER, SOON, "90003 Sample * done "},
        {TAKER, SEE, "90002 Sample *cancelled"},
        {TAKER, SOON, "(3 known, 2 here)"},
        {TAKER, PRESS, ":get 90002" ENTER},
        {TAKER, SOON, "(3 known, 3 here)"},
        {0},
    });
}

STAGE_TEST(the_rfc_index_marks_a_holder_that_does_not_respond)
{
    start_network();
    stage_play((const struct stage_step[]){
        {TAKER, SEE, " held by peer 1 "},
        {TAKER, MISS, "(no response)"},
        {HOLDER, KILL, ""},
        {TAKER, PRESS, "i"},
        {TAKER, SOON, "0 of 1 peer responded"},
        {TAKER, CELLS, "id=1;rfcs=error"},
        {TAKER, SEE, " held by peer 1 * (no response)"},
        {0},
    });
}

/* The order in which the peers are asked varies, so the taker asks for several RFCs. */
STAGE_TEST(a_failed_row_names_the_peer_that_has_refused)
{
    start_network();
    stage_document(OTHER, 90004, 1000);
    stage_play((const struct stage_step[]){
        {OTHER, START, "--manual"},
        {OTHER, PRESS, "rK"},
        {OTHER, SEE, "registration renewed"},
        {TAKER, PRESS, "p"},
        {TAKER, SEE, "2 peers are active"},
        {HOLDER, KILL, ""},
        {TAKER, PRESS, ":get 7001 7002 7003" ENTER},
        {TAKER, HURRY, " 0 of 3 done · 3 failed "},
        {TAKER, SEE, " 7001 *refused peer 1 "},
        {TAKER, MISS, "refused peer 3 "},
        {0},
    });
}

/* Sync reports the failure of an RFC only once, but tries again and again. */
STAGE_TEST(a_full_disk_stays_visible_while_sync_retries)
{
    start_network();
    stage_play((const struct stage_step[]){
        {TAKER, FULL_DISK, ""},
        {TAKER, PRESS, "s"},
        {TAKER, HURRY, "sync 3 failed ─"},
        {TAKER, PRESS, "P"},
        {TAKER, SEE, "downloads paused ↓"},
        {AT(100)},
        {TAKER, HURRY, "sync 3 queued ─"},
        {TAKER, PRESS, "P"},
        {TAKER, HURRY, "sync 3 failed ─"},
        {TAKER, SEE, "9000{1-3} Sample *disk is full"},
        {TAKER, MISS, "cancelled"},
        {0},
    });
}

STAGE_TEST(the_size_of_the_queue_outlasts_its_holder)
{
    start_network();
    stage_play((const struct stage_step[]){
        {TAKER, PRESS, "P:get 90001-90003" ENTER},
        {TAKER, SEE, "90003 Sample paused * 50 kB"},
        {HOLDER, PRESS, "L"},
        {HOLDER, SEE, "LEAVE 200 OK"},
        {TAKER, PRESS, "p"},
        {TAKER, SEE, "(0 known, 0 here)"},
        {AT(5)},
        {TAKER, MISS, "○ 9|◐ 9"},
        {AT(10)},
        {TAKER, SEE, " 0 of 3 · 150 kB left"},
        {0},
    });
}

STAGE_TEST(a_download_ends_with_its_success_although_a_peer_is_dead)
{
    start_network();
    stage_play((const struct stage_step[]){
        {OTHER, START, "--manual"},
        {OTHER, PRESS, "rK"},
        {OTHER, SEE, "registration renewed"},
        {TAKER, PRESS, ":rfcquery 3" ENTER},
        {TAKER, SEE, "peer 3 GET RFC-Index 200 OK"},
        {OTHER, KILL, ""},
        {AT(30)},
        {SERVER, HURRY, " 1 dead "},
        {TAKER, PRESS, "D"},
        {TAKER, SOON, "\n3 files, 150 kB, in "},
        {TAKER, PRESS, "K"},
        {TAKER, SEE, "\nregistration renewed"},
        {TAKER, MISS, "dead peer|problem"},
        {TAKER, PRESS, "i"},
        {TAKER, SOON, "\n1 of 1 peer answered"},
        {0},
    });
}

STAGE_TEST(the_end_of_an_outage_is_not_a_problem)
{
    start_network();
    stage_play((const struct stage_step[]){
        {SERVER, KILL, ""},
        {TAKER, PRESS, "p"},
        {TAKER, SEE, "RS not responding"},
        {TAKER, SEE, "4 Log 1 problem "},
        {SERVER, START, "--listen $RS"},
        {TAKER, PRESS, "p3"},
        {TAKER, SEE, " I the registration server is responding again"},
        {TAKER, SEE, "4 Log 1 problem "},
        {TAKER, MISS, "RS not responding|\n127.0.0.1:*: connection refused"},
        {0},
    });
}

STAGE_TEST(the_end_of_an_outage_names_one_of_several_servers)
{
    stage_play((const struct stage_step[]){
        {SERVER, START, ""},
        {SERVER, KILL, ""},
        {TAKER, START, "--manual --rs $RS,127.0.0.1:1"},
        {TAKER, PRESS, "p"},
        {TAKER, SEE, "cannot *: connection refused"},
        {SERVER, START, "--listen $RS"},
        {TAKER, PRESS, "p"},
        {TAKER, SEE, " I the registration server 127.0.0.1:* is responding again"},
        {0},
    });
}

STAGE_TEST(an_empty_rfc_index_says_whether_the_peers_have_answered)
{
    stage_play((const struct stage_step[]){
        {SERVER, START, ""},
        {HOLDER, START, "--manual"},
        {HOLDER, PRESS, "rK"},
        {HOLDER, SEE, "registration renewed"},
        {TAKER, START, "--manual"},
        {TAKER, PRESS, "rp"},
        {TAKER, CELLS, "id=1;rfcs=-"},
        {TAKER, SEE, "no peer has sent its RFC list yet"},
        {TAKER, PRESS, "i"},
        {TAKER, CELLS, "id=1;rfcs=0"},
        {TAKER, SEE, "the peers that have answered have listed no RFCs"},
        {0},
    });
}

STAGE_TEST(the_error_of_one_of_two_servers_stays_visible)
{
    char servers[64], error[64];

    stage_play((const struct stage_step[]){{SERVER, START, ""}, {SERVER, KILL, ""}, {0}});
    const unsigned dead_port = stage_address(SERVER).port;
    stage_play((const struct stage_step[]){{SERVER, START, "--state $DIR/second"}, {0}});
    snprintf(servers, sizeof(servers), "127.0.0.1:%u,127.0.0.1:%u", dead_port,
             stage_address(SERVER).port);
    assert_int_equal(setenv("RS", servers, 1), 0);
    snprintf(error, sizeof(error), "\n127.0.0.1:%u: connection refused; try: ", dead_port);
    stage_play((const struct stage_step[]){
        {TAKER, START, "--manual"},
        {TAKER, PRESS, "r"},
        {TAKER, SOON, " registered with 1 of 2 "},
        {AT(30)},
        {TAKER, HURRY, error},
        {TAKER, SEE, "no other peers yet: press p"},
        {TAKER, SEE, "no peer has sent its RFC list yet"},
        {TAKER, MISS, "not registered|RS not responding"},
        {0},
    });
}

STAGE_TEST(a_missing_signed_list_stays_visible)
{
    stage_document(HOLDER, 90001, 1000);
    stage_play((const struct stage_step[]){
        {SERVER, START, ""},
        {HOLDER, START, "--manual"},
        {HOLDER, PRESS, "rK"},
        {HOLDER, SEE, "registration renewed"},
        {HOLDER, MISS, "no signed list"},
        {TAKER, START, "--manual --trust SHA256:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU"},
        {TAKER, PRESS, "rKD"},
        {TAKER, HURRY, "\nnothing was downloaded: "},
        {TAKER, PRESS, "\t"},
        {TAKER, MISS, "\nnothing was downloaded: "},
        {TAKER, SEE, "P2P-DI * no signed list "},
        {0},
    });
}

STAGE_TEST(the_message_says_why_downloads_could_not_be_saved)
{
    start_network();
    stage_play((const struct stage_step[]){
        {TAKER, FULL_DISK, ""},
        {TAKER, PRESS, "D4z"},
        {TAKER, HURRY, "they could not be saved locally: no space left on device"},
        {0},
    });
}

STAGE_TEST(a_peer_that_registers_again_by_itself_does_not_advise_it)
{
    char options[64];

    start_network();
    snprintf(options, sizeof(options), "--listen 127.0.0.1:%u --state $DIR/empty",
             stage_address(SERVER).port);
    stage_play((const struct stage_step[]){
        {SERVER, KILL, ""},
        {SERVER, START, options},
        {TAKER, PRESS, "K4z"},
        {TAKER, SOON, "registering as a new peer; *not recognised"},
        {TAKER, MISS, "recognised;|without a cookie"},
        {0},
    });
}

STAGE_TEST(hints_name_the_keys)
{
    start_network();
    stage_play((const struct stage_step[]){
        {TAKER, PRESS, ":get 7001" ENTER},
        {TAKER, SOON, "try: press 2 and then \\ to search"},
        {TAKER, PRESS, ":rfcquery 9" ENTER},
        {TAKER, SOON, "unknown peer '9'*try: press p "},
        {TAKER, PRESS, "LK"},
        {TAKER, SOON, "try: press r to register"},
        {HOLDER, KILL, ""},
        {TAKER, PRESS, "i"},
        {TAKER, SOON, "try: press p to refresh the peer list, in"},
        {0},
    });
}

STAGE_TEST(a_name_that_does_not_resolve_is_shown_as_typed)
{
    struct vt v;

    steering->now_us = 0; /* this test needs no stopped clock */
    unsetenv("STEERED_SCREEN");
    program_run(&v, 24, 120, "peer --rs teachr.invalid --share $DIR/a --state $DIR/a-state" LOCAL);
    vt_wait(&v, " RS teachr.invalid ");
    /* The errors must be logged first, or they would replace the response to the key. */
    vt_send(&v, "4");
    vt_wait(&v, "E cannot refresh the peer list");
    vt_wait(&v, "E registration failed");
    vt_send(&v, "1S");
    vt_wait(&v, "cannot open the server's dashboard: teachr.invalid:65423 does not resolve");
    program_quit(&v);
}

int main(int argc, char **argv)
{
    return steered_main(argc, argv);
}
