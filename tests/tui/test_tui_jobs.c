/* A program works on and can be ended, also in the background or if nobody reads its terminal. */
#include "../support/test.h"

#include "p2pdi/common/base/clock.h"
#include "programs.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#define CTRL_Z "\032"
#define READ "read 90001 --share $DIR/full --state $DIR/reader-state"

TEST_GROUP(programs_prepare, NULL)

static struct vt v;

static void succeeds(const char *command)
{
    struct vt other;

    program_shell(&other, 24, 100, command);
    assert_int_equal(vt_wait_end(&other), 0);
    vt_stop(&other);
}

/* Starts the program from an interactive shell, and returns its id once it shows that text. */
static pid_t start_job(const char *arguments, const char *shown)
{
    program_shell(&v, 24, 100,
                  "stty tostop; PAGER='echo $$ >$DIR/pager; echo paging; read x </dev/tty' "
                  "exec bash --norc --noediting -i 2>&1");
    vt_send(&v, "env --default-signal=HUP \"$P2PDI\" ");
    vt_send(&v, arguments);
    vt_send(&v, "\n");
    vt_wait(&v, shown);
    const pid_t job = tcgetpgrp(v.master);

    assert_true(job > 1);
    return job;
}

/* Types a line into the shell once that has reported the stop, and waits until it has run. */
static void when_stopped(const char *line)
{
    vt_wait(&v, "Stopped");
    vterm_screen_reset(v.screen, 1);
    vt_send(&v, line);
    vt_send(&v, "; echo ran $((40 + 2))\n");
    vt_wait(&v, "ran 42");
}

static void assert_exit(int code)
{
    const int status = vt_wait_end(&v);

    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), code);
    vt_stop(&v);
}

static bool fills_window(struct vt *t, void *arg)
{
    (void)arg;
    return vt_find(t, "[q]uit") == t->rows - 1;
}

TEST(a_server_answers_in_the_background_and_comes_back_in_the_new_size)
{
    static const int stops[] = {SIGTSTP, SIGSTOP};

    for (size_t i = 0; i < sizeof(stops) / sizeof(stops[0]); i++) {
        const pid_t job = start_job(RS_COMMAND LOCAL, "Peer index");

        program_address(&v, "RS");
        assert_int_equal(kill(job, stops[i]), 0);
        when_stopped("bg");
        succeeds("\"$P2PDI\" peers --rs $RS");
        vt_resize(&v, 30, 120);
        vt_send(&v, "echo still $((40 + 2))\n");
        vt_wait(&v, "still 42");
        vt_assert(&v, vt_find(&v, "Peer index") == -1);
        vt_send(&v, "fg; exit\n");
        vt_wait_for(&v, "the screen in its new size", fills_window, NULL);
        vt_send(&v, "q");
        assert_exit(0);
    }
}

TEST(one_signal_ends_a_job_that_is_suspended_or_in_the_background)
{
    static const char *const lines[] = {"bg; kill %1", "bg; kill -HUP %1", "kill $job; bg"};

    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        const pid_t job = start_job(RS_COMMAND LOCAL, "Peer index");
        char line[100];

        snprintf(line, sizeof(line), "job=%d; %s; wait $job; code=$?", (int)job, lines[i]);
        vt_send(&v, CTRL_Z);
        when_stopped(line);
        assert_false(v.alternate);
        vt_send(&v, "exit $code\n");
        assert_exit(143);
    }
}

TEST(a_pager_in_the_background_does_not_stop_the_program)
{
    program_library("full", 3);
    (void)start_job(READ, "Introduction");
    vt_send(&v, "P");
    vt_wait(&v, "paging");
    vt_send(&v, CTRL_Z);
    /* The shell reports the stop of p2pdi alone. A pager that still runs would read the next key. */
    succeeds("until grep -q 'State:.T' /proc/$(cat $DIR/pager)/status; do :; done");
    when_stopped("bg; until grep -q 'State:.T' /proc/$(cat $DIR/pager)/status; do :; done; jobs");
    vt_wait(&v, "Running");
    vt_send(&v, "fg; exit\n\n");
    vt_wait(&v, "Introduction");
    vt_send(&v, "q");
    assert_exit(0);
}

TEST(no_progress_bar_is_drawn_in_the_background)
{
    program_shell(&v, 50, 100,
                  "exec bash --norc -mc '\"$P2PDI\" experiment --task 1 --peers 2 --files 4 --up 0 "
                  "--out $DIR/report >/dev/null & wait $!' 2>&1");
    for (char byte = 0; waitpid(v.child, &v.status, WNOHANG) != v.child;) {
        if (poll(&(struct pollfd){.fd = v.master, .events = POLLIN}, 1, 20) == 1)
            assert_int_equal(read(v.master, &byte, 1), 1);
        assert_int_not_equal(byte, '\033');
    }
    v.ended = true;
    assert_exit(0);
}

/* Fills the terminal's buffer with padding. */
static void stall(void)
{
    const int fd = open(ptsname(v.master), O_WRONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);

    assert_true(fd >= 0);
    while (write(fd, "", 1) == 1)
        continue;
    close(fd);
}

/* Ends the program without reading its terminal. */
static void terminate(void)
{
    const int64_t until_us = clock_mono_us() + 60 * CLOCK_US_PER_S;
    struct termios modes;

    assert_int_equal(kill(v.child, SIGTERM), 0);
    while (waitpid(v.child, &v.status, WNOHANG) != v.child) {
        assert_true(clock_mono_us() < until_us);
        clock_retry_sleep();
    }
    v.ended = true;
    assert_int_equal(tcgetattr(v.slave, &modes), 0);
    assert_int_equal(modes.c_lflag, v.before.c_lflag);
    assert_int_equal(fcntl(v.slave, F_GETFL) & O_NONBLOCK, 0);
}

TEST(a_peer_on_a_stalled_terminal_ends_in_good_order)
{
    struct vt rs, holder;

    program_library("full", 3);
    program_rs(&rs);
    program_peer(&holder, 24, 100, "full", "");
    vt_wait(&holder, "  reachable  ");
    program_peer(&v, 40, 100, "mine", "");
    vt_wait(&v, "3 known");
    vt_send(&v, "P:get 90001 90003" ENTER);
    vt_wait(&v, "2 queued");
    vt_wait(&rs, "2 active");
    assert_int_equal(tcflow(v.slave, TCOOFF), 0);
    terminate();
    assert_exit(143);
    vt_wait(&rs, "1 active");
    program_peer(&v, 40, 100, "mine", "--manual");
    vt_wait(&v, "2 queued");
    program_quit(&v);
    program_quit(&holder);
    program_quit(&rs);
}

TEST(a_terminal_that_reads_only_after_the_end_is_restored)
{
    program_rs(&v);
    stall();
    terminate();
    (void)vt_wait_end(&v);
    assert_false(v.alternate);
    assert_exit(143);
}

TEST(a_stuck_pager_does_not_hold_up_the_end)
{
    program_library("full", 3);
    program_shell(&v, 24, 100,
                  "PAGER='trap \"\" TERM; echo paging; read x </dev/tty' exec \"$P2PDI\" " READ);
    vt_wait(&v, "Introduction");
    vt_send(&v, "P");
    vt_wait(&v, "paging");
    terminate();
    assert_exit(143);
}

TEST(a_terminal_that_reads_again_gets_the_current_screen)
{
    program_rs(&v);
    assert_int_equal(tcflow(v.slave, TCOOFF), 0);
    vt_send(&v, "\014");
    succeeds("\"$P2PDI\" peer --rs $RS --share $DIR/brief" LOCAL "-c register");
    assert_int_equal(tcflow(v.slave, TCOON), 0);
    vt_send(&v, "3z");
    vt_wait(&v, "LEAVE");
    program_quit(&v);
}

TEST(a_terminal_named_unknown_gets_plain_text_if_the_command_has_any)
{
    program_library("full", 3);
    program_shell(&v, 24, 100, "TERM=unknown exec \"$P2PDI\" " READ);
    vt_wait(&v, "The Lost"); /* the last lines of the text */
    assert_int_equal(vt_wait_end(&v), 0);
    vt_stop(&v);

    program_shell(&v, 24, 100,
                  "TERM=unknown exec \"$P2PDI\" read --share $DIR/full --state $DIR/reader-state");
    vt_wait(&v, "90003");
    program_quit(&v);

    program_shell(&v, 24, 100, "TERM=unknown exec \"$P2PDI\" rs --state $DIR/unknown" LOCAL);
    vt_wait(&v, "Peer index");
    program_quit(&v);
}

TEST(an_unknown_terminal_counts_as_xterm)
{
    program_shell(&v, 24, 100, "TERM=newcomer exec \"$P2PDI\" rs --state $DIR/new" LOCAL);
    vt_wait(&v, "Peer index");
    program_quit(&v);
    succeeds("test $(cat $DIR/new/*/log | grep -c 'newcomer.*using xterm instead') = 1");

    program_library("full", 3);
    program_shell(&v, 24, 100,
                  "TERM=newcomer PAGER='echo on $TERM; read x </dev/tty' exec \"$P2PDI\" " READ);
    vt_wait(&v, "using xterm instead");
    vt_send(&v, "P");
    vt_wait(&v, "on xterm");
    vt_send(&v, "\n");
    vt_wait(&v, "Introduction");
    program_quit(&v);
}
