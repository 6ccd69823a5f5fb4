/*
 * The real program on a pseudo-terminal: whole sessions of a peer, the RS watching it, and the way
 * of somebody who uses it for the first time.
 */

#include "../support/test.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>

#include "programs.h"

/* Does the log of the peer without documents have a line with the text? */
static bool is_logged(const char *text)
{
    char command[700];

    snprintf(command, sizeof(command), "grep -q -F \"%s\" \"$DIR\"/empty-state/*/log", text);
    return system(command) == 0;
}

/* An RS, a peer with all documents, and one with none. */
static struct vt rs, holder, peer;

static bool has_logged(struct vt *v, void *text)
{
    (void)v;
    return is_logged(text);
}

static void wait_logged(const char *text)
{
    vt_wait_for(&peer, text, has_logged, (void *)(uintptr_t)text);
}

static void start_all(void)
{
    program_rs(&rs);
    program_peer(&holder, 30, 100, "full", "");
    vt_wait(&holder, "registered  TTL");
    program_peer(&peer, 30, 100, "empty", " 2>&1");
    vt_wait(&peer, "registered  TTL");
    vt_wait(&rs, "2 active");
}

TEST(a_whole_session)
{
    static const struct vt_step leaving[] = {{0, "L", SHOWS, "not registered"}, {0}};
    static const struct vt_step steps[] = {
        {0, "r", SHOWS, "registered  TTL"},
        {0, "p", SHOWS, "1 Peer index (1)"},
        {0, "1\r", SHOWS, ": 12 shown (12 known"},
        {0, "\0332i", SHOWS, "(12 known, 0 here)  library empty"},
        {0, "\\Number 7\r", SHOWS, "\\Number 7: 1"},
        {0, "d", SHOWS, "1 here"},
        {0, "\r", SHOWS, "The Title of Number 7"},
        {0, "\t\r", SHOWS, "The Title of Number 2"},
        {0, "q", SHOWS, "2 here"},
        {0, "\033", HIDES, "\\Number 7"}, /* else the next start would show only that one */
        /* L would ask first if the screen still counts the last download as running. */
        {0, ":leave\r", SHOWS, "not registered"},
        {0},
    };

    start_all();
    vt_wait(&holder, "(pdf)"); /* its own index has what exists only as PDF */
    vt_play(&peer, leaving);
    vt_wait(&rs, "gone");
    vt_play(&peer, steps);
    program_quit(&peer);
    program_quit(&holder);
    program_quit(&rs);
}

TEST(the_key_s_shows_the_requests_of_the_own_server)
{
    static const struct vt_step steps[] = {{0, NULL, SHOWS, "registered  TTL"},
                                           {0, "S", SHOWS, "1 active"},
                                           {0, "2", SHOWS, "LEAVE"},
                                           {0, "q", SHOWS, "RFC index"},
                                           {0}};

    program_rs(&rs);
    program_run(&peer, 30, 100, "peer --rs $RS --share $DIR/beside --state $DIR/rs-state" LOCAL);
    vt_play(&peer, steps);
    program_quit(&peer);
    program_quit(&rs);
}

/* Its state directory has no trace of that server, as on another machine. */
TEST(the_key_s_shows_only_the_peers_of_another_server)
{
    static const struct vt_step steps[] = {
        {0, NULL, SHOWS, "registered  TTL"}, {0, "S", SHOWS, "1 active  public view"},
        {0, NULL, SHOWS, "[q]back"},         {0, NULL, HIDES, "Requests per second"},
        {0, "q", SHOWS, "RFC index"},        {0}};

    program_rs(&rs);
    program_peer(&peer, 30, 100, "apart", "");
    vt_play(&peer, steps);
    program_quit(&peer);
    program_quit(&rs);
}

TEST(downloads_are_read_and_mistakes_explained)
{
    static const struct vt_step steps[] = {
        {0, NULL, SHOWS, "(12 known"},
        {0, "D", SHOWS, "12 here"},
        {0, NULL, SHOWS, " files, "}, /* the log has said all it has to say */
        {0, "4", SHOWS, " (127.0.0.1:"},
        {0, "2g\r", SHOWS, "See RFC 90002"},
        {0, "\t\r", SHOWS, "The Title of Number 2"},
        {0, "\177", SHOWS, "The Title of Number 1"},
        {0, "qx:bogus\r4", SHOWS, "unknown batch command 'bogus'"},
        {0, ":xyzzy\r", SHOWS, "unknown batch command 'xyzzy'; try: help"},
        {0, ":help\r", SHOWS, "the list of commands in the log"},
        {0},
    };

    start_all();
    vt_play(&peer, steps);
    wait_logged("events, but not requests, are saved in ");
    wait_logged("total: 10 RFCs, ");
    wait_logged("unknown batch command 'bogus'; try: ");
    wait_logged("hold ");
    wait_logged("wait (peers N");
    kill(peer.child, SIGTERM);
    vt_wait_end(&peer);
    assert_int_equal(WEXITSTATUS(peer.status), 143);
    assert_false(peer.alternate);
    vt_assert(&peer, vt_find(&peer, "total: 10 RFCs, ") >= 0);
    vt_assert(&peer, vt_find(&peer, "the log is saved in") >= 0);
    vt_stop(&peer);
    vt_wait(&rs, "1 active");
    program_quit(&holder);
    program_quit(&rs);
}

TEST(both_ends_show_a_download_and_why_it_waits)
{
    static const struct vt_step steps[] = {
        {0, NULL, SHOWS, "(250 known"},
        {0, "Dy", SHOWS, "%  peer 1"},
        {0, NULL, SHOWS, "downloaders 1/16"},
        {0, "P", SHOWS, "downloads paused  ↓"},
        {0, ":limit down 50k" ENTER, SHOWS, "/50 kB/s"},
        {0, "3\\90250" ENTER, SHOWS, "\\90250: 1"}, /* the whole queue has rows */
        {0, ESC "4\\GET" ENTER, SHOWS, "-> peer 1  GET RFC 90"},
        {0, "\\REGISTER" ENTER, SHOWS, "REGISTER  200 OK"},
        {0, "3gP", SHOWS, "%  peer 1"},
        {0},
    };

    program_library("slow", 250);
    program_run(&rs, 24, 100, "rs --state $DIR/slow-rs" LOCAL);
    program_address(&rs, "RS");
    program_peer(&holder, 43, 132, "slow", "--up 10k --compress never --search=no");
    vt_wait(&holder, "registered  TTL");
    program_next_factor(1);
    program_peer(&peer, 24, 80, "taker", "--search=no");
    vt_play(&peer, steps);
    vt_wait(&holder, "to peer 2");
    vt_wait(&holder, "<- peer 2  GET RFC 90");
    vt_freeze(&holder);
    vt_wait(&peer, "no answer for ");
    kill(holder.child, SIGCONT);
    program_quit(&peer);
    program_quit(&holder);
    program_quit(&rs);
}

TEST(a_second_server_is_sent_to_top_even_if_the_first_has_a_dashboard)
{
    program_rs(&rs);
    program_run(&peer, 24, 200, RS_COMMAND LOCAL "2>&1");
    vt_wait(&peer, "OTHER-DIR");
    vt_wait_end(&peer);
    vt_assert(&peer, vt_find(&peer, "p2pdi top") >= 0);
    vt_stop(&peer);
    program_quit(&rs);
}

static void press(const char *key, const char *answer)
{
    vt_send(&peer, key);
    vt_wait(&peer, answer);
    vt_send(&peer, "\033"); /* clears the answer */
    vt_wait_gone(&peer, answer);
}

TEST(each_command_is_answered_even_if_nothing_changes)
{
    program_rs(&rs);
    program_peer(&peer, 30, 100, "empty", "");
    vt_resize(&peer, 24, 80); /* no room for the log */
    vt_wait(&peer, "registered  TTL");
    for (int i = 0; i < 2; i++)
        press("p", "no active peers");
    press("K", "registration renewed, TTL ");
    program_peer(&holder, 30, 100, "full", "");
    vt_wait(&rs, "2 active");
    for (int i = 0; i < 2; i++)
        press("p", "1 peer is active");
    for (int i = 0; i < 2; i++)
        press("i", " copies");
    vt_assert(&peer, vt_find(&peer, "sync  ") == -1);
    press(":sync" ENTER, "sync is on");
    vt_wait(&peer, "sync  ");
    press("s", "sync is off");
    vt_wait_gone(&peer, "sync  ");
    press("L", "left");
    press("L", "cannot unregister: this peer is not registered");
    program_quit(&peer);
    program_quit(&holder);
    program_quit(&rs);
}

/* The second of two signals ends the process at once. The terminal is restored all the same. */
TEST(two_signals_leave_the_terminal_in_order)
{
    struct termios now;

    for (int i = 0; i < 10; i++) {
        program_rs(&rs);
        vt_freeze(&rs);
        kill(rs.child, SIGTERM);
        kill(rs.child, SIGINT);
        kill(rs.child, SIGCONT);
        vt_wait_end(&rs);
        assert_true(WIFEXITED(rs.status));
        assert_true(WEXITSTATUS(rs.status) == 143 || WEXITSTATUS(rs.status) == 130);
        assert_false(rs.alternate);
        assert_false(rs.cursor_hidden);
        assert_int_equal(tcgetattr(rs.slave, &now), 0);
        assert_int_equal(now.c_lflag, rs.before.c_lflag);
        vt_stop(&rs);
    }
}

TEST(control_c_is_an_interrupt)
{
    program_rs(&rs);
    program_peer(&peer, 30, 100, "empty", "");
    vt_wait(&peer, "registered  TTL");
    vt_send(&peer, "\003");
    vt_wait_end(&peer);
    assert_int_equal(WEXITSTATUS(peer.status), 130);
    vt_stop(&peer);
    vt_wait(&rs, "0 active"); /* it has left */
    vt_send(&rs, "\003\003"); /* the screen may still have the peer, and ask */
    vt_wait_end(&rs);
    assert_int_equal(WEXITSTATUS(rs.status), 130);
    vt_stop(&rs);
}

TEST(a_peer_notices_that_the_server_is_gone_and_comes_back)
{
    program_rs(&rs);
    program_peer(&peer, 30, 100, "empty", "");
    vt_wait(&peer, "registered  TTL");
    vt_assert(&peer, vt_find(&peer, "RS not responding") == -1);
    program_quit(&rs);
    vt_send(&peer, "p");
    /* Other threads report the outage too, and the screen's last line has room for only one. */
    wait_logged("cannot fetch the peer list");
    vt_wait(&peer, "RS not responding");
    program_rs_again(&rs); /* the keep-alives that have begun find it again */
    vt_wait(&peer, "registered  TTL");
    vt_wait_gone(&peer, "RS not responding");
    wait_logged("the registration server is responding again");
    program_quit(&peer);
    program_quit(&rs);
}

TEST(a_registration_server_may_come_after_its_peers)
{
    program_rs(&rs);
    program_quit(&rs); /* its address is free */
    program_peer(&peer, 30, 100, "empty", "");
    vt_wait(&peer, "connection refused");
    program_rs_again(&rs);
    program_peer(&holder, 30, 100, "full", "");
    vt_wait(&peer, "registered  TTL");
    vt_wait(&peer, "1 Peer index (1)");
    vt_wait(&peer, "(12 known");
    program_quit(&holder);
    program_quit(&peer);
    program_quit(&rs);
}

TEST(a_damaged_file_about_the_dashboard_is_ignored)
{
    program_rs(&rs);
    assert_int_equal(system("printf 'theme = \\0\\377' >\"$DIR\"/empty-state/screen"), 0);
    program_peer(&peer, 24, 80, "empty", "");
    vt_wait(&peer, "2 RFC index");
    wait_logged("/screen: stored state is damaged; using the default dashboard settings");
    program_quit(&peer);
    program_quit(&rs);
}

/* ---- the first time -------------------------------------------------------------------------- */

TEST(a_newcomer_finds_reads_follows_and_downloads)
{
    static const struct vt_step way[] = {
        {0, NULL, SHOWS, "Web Caching"},
        {0, "/caching" ENTER, SHOWS, "1 of 7"},
        {0, ENTER, SHOWS, "This is about caches"},
        {0, NULL, DRAWS, "a document that was not here"},
        {0, "\t" ENTER, SHOWS, "Nothing refers to this"},
        {0, NULL, DRAWS, "what it refers to"},
        {0, BACKSPACE, DRAWS, "back at the reference"},
        {0, "\t" ENTER, SHOWS, "No peer has this RFC"},
        {0, NULL, DRAWS, "a reference to what nobody has"},
        {0, ESC, DRAWS, "back at the next reference"},
        {0, "q\\caching" ENTER, HIDES, "Other Matters"},
        {0, NULL, SHOWS, "Transfers  2 done"}, /* or these would count with the next download */
        {0, "D", SHOWS, "about "},             /* when it will be over */
        {0, NULL, SHOWS, "6 of 6 done"},
        {0},
    };

    program_document("library", 90000, "Other Things", "Nobody asks for them.", 30);
    program_document("library", 90001, "Web Caching", "This is about caches, see RFC 90020.", 3);
    for (int i = 2; i < 8; i++)
        program_document("library", 90000 + i, "More about Caching", "There is much to say.", 1500);
    program_document("library", 90020, "Other Matters", "Nothing refers to this.", 0);
    program_rs(&rs);
    program_peer(&holder, 24, 100, "library", "--up 100k");
    vt_wait(&rs, "1 active");
    for (int i = 0; i < 3; i++) {
        char name[16];

        snprintf(name, sizeof(name), "new-%d", i);
        program_peer(&peer, vt_sizes[i][0], vt_sizes[i][1], name, "");
        vt_play(&peer, way);
        program_quit(&peer);
    }
    program_quit(&holder);
    program_quit(&rs);
}

/* Nobody has RFC 90050 as text, and nobody has RFC 90051 until a peer with it comes. */
TEST(a_missing_document_is_explained_and_opens_when_it_comes)
{
    static const struct vt_step steps[] = {
        {0, "/two ref" ENTER ENTER, SHOWS, "See RFC 90050"},
        {0, "\t" ENTER, SHOWS, "/rfc/90050.pdf"},
        {0, ESC, SHOWS, "See RFC 90050"},
        {0, "\t" ENTER, SHOWS, "No peer has this RFC as plain text"},
        {0},
    };
    struct vt other;

    program_document("two", 90001, "Two References", "See RFC 90050 and RFC 90051.", 3);
    program_document("late", 90051, "The Late One", "Here it is at last.", 3);
    assert_int_equal(system("echo '%PDF-1.4' >\"$DIR\"/two/rfc90050.pdf"), 0);
    program_rs(&rs);
    program_peer(&holder, 24, 100, "two", "");
    program_peer(&peer, 24, 80, "curious", "");
    vt_wait(&peer, "90001");
    vt_play(&peer, steps);
    program_peer(&other, 24, 80, "late", "");
    vt_wait(&peer, "Here it is at last.");
    program_quit(&other);
    vt_send(&peer, "q"); /* the reader */
    program_quit(&peer);
    program_quit(&holder);
    program_quit(&rs);
}

static int prepare(void **state)
{
    if (programs_prepare(state) != 0 || program_library("full", 12) != 0)
        return -1;
    return system("echo '%PDF-1.4' >\"$DIR\"/full/rfc90099.pdf");
}

TEST_GROUP(prepare, NULL)
