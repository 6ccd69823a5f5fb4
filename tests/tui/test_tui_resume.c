/* Which starts go on with the queue that a dashboard has left, and which do not. */
#include "../support/test.h"

#include "programs.h"

#include <signal.h>
#include <stdio.h>

static struct vt rs, holder, v;

static void shell(const char *command)
{
    struct vt sh;

    program_shell(&sh, 24, 100, command);
    assert_int_equal(vt_wait_end(&sh), 0);
    vt_stop(&sh);
}

static void start_holder(const char *name, const char *options)
{
    program_peer(&holder, 24, 100, name, options);
    vt_wait(&holder, " TTL ");
    vt_wait(&holder, "  reachable  ");
}

/* Leaves a queue with what that line asks for. */
static void leave_queue(const char *options, const char *line)
{
    program_peer(&v, 40, 100, "mine", options);
    vt_wait(&v, "3 known");
    vt_send(&v, "P");
    vt_send(&v, line);
    vt_wait(&v, "2 queued");
    program_quit(&v);
}

/* Starts a server and a holder, and leaves a queue. */
static void choose(const char *line)
{
    program_library("full", 3);
    program_rs(&rs);
    start_holder("full", "");
    program_address(&holder, "HOLDER");
    leave_queue("", line);
}

/* The key goes by the status line, which can be a frame behind the log. */
static void resume(void)
{
    vt_wait(&v, "downloads paused  ↓");
    vt_send(&v, "P");
}

static void end_all(void)
{
    program_quit(&v);
    program_quit(&holder);
    program_quit(&rs);
}

static void start_without_queue(const char *options)
{
    char arguments[200];

    snprintf(arguments, sizeof(arguments), "peer --manual --state $DIR/mine-state" LOCAL "%s",
             options);
    program_run(&v, 40, 100, arguments);
    vt_wait(&v, "RFC index");
    vt_send(&v, ":status" ENTER "z");
    vt_wait(&v, "wanted: 0");
    program_quit(&v);
}

TEST_WITH(scripts_and_other_settings_leave_it_and_manual_waits, programs_prepare, NULL)
{
    choose(":get 90001 90003" ENTER);
    shell("\"$P2PDI\" get 90002 --rs $RS --share $DIR/mine --state $DIR/mine-state" LOCAL
          "&& \"$P2PDI\" key new --key $DIR/key");
    start_without_queue("--rs $RS --share $DIR/mine --key $DIR/key");
    start_without_queue("--rs 127.0.0.1:1 --share $DIR/mine");
    start_without_queue("--rs $RS --share $DIR/another");

    program_peer(&v, 40, 100, "mine", "--manual");
    vt_wait(&v, "the queue from the last run (2 RFCs) is paused");
    vt_wait(&v, "2 queued");
    vt_assert(&v, vt_find(&v, "PQUERY") == -1);
    resume();
    vt_wait(&v, "3 here");
    end_all();
    shell("! ls $DIR/mine-state/*/queue");
}

TEST_WITH(a_queue_goes_on_only_with_its_key, programs_prepare, NULL)
{
    shell("for name in old new; do \"$P2PDI\" key new --key $DIR/$name.key || exit; done");
    program_library("full", 3);
    program_run(&rs, 24, 100, RS_COMMAND LOCAL "--key $DIR/old.key");
    vt_wait(&rs, " active");
    program_address(&rs, "RS");
    program_peer(&holder, 24, 100, "full", "--key $DIR/old.key");
    vt_wait(&holder, " TTL ");
    leave_queue("--key $DIR/old.key", ":get 90001 90003" ENTER);

    start_without_queue("--rs $RS --share $DIR/mine --key $DIR/new.key");
    start_without_queue("--rs $RS --share $DIR/mine");
    /* While a team changes its key, a member has both. */
    program_peer(&v, 40, 100, "mine", "--manual --key $DIR/new.key --key $DIR/old.key");
    vt_wait(&v, "the queue from the last run (2 RFCs) is paused");
    end_all();
}

/* One of the two RFCs cannot arrive, because its only holder is frozen. */
TEST_WITH(quitting_reports_what_has_been_downloaded_so_far, programs_prepare, NULL)
{
    struct vt frozen;

    program_library("full", 1);
    program_document("other", 90002, "Another Title", "text", 1);
    program_rs(&rs);
    start_holder("full", "");
    program_peer(&frozen, 24, 100, "other", "");
    vt_wait(&frozen, "  reachable  ");
    program_peer(&v, 40, 200, "mine", "2>&1");
    vt_wait(&v, "2 known");
    vt_freeze(&frozen);
    vt_send(&v, ":get 90002" ENTER);
    vt_wait(&v, " 0 of 1 ");
    vt_send(&v, ":get 90001" ENTER);
    vt_wait(&v, " 1 of 2 ");
    vt_send(&v, "q");
    vt_wait(&v, "(y/n)");
    vt_send(&v, "y");
    assert_int_equal(vt_wait_end(&v), 0);
    vt_wait(&v, "1 file, ");
    vt_wait(&v, "; not complete");
    vt_stop(&v);
    assert_int_equal(kill(frozen.child, SIGCONT), 0);
    program_quit(&frozen);
    program_quit(&holder);
    program_quit(&rs);
}

TEST_WITH(top_saves_no_queue, programs_prepare, NULL)
{
    struct vt service;

    program_library("full", 3);
    program_rs(&rs);
    start_holder("full", "");
    program_peer(&service, 24, 100, "mine", IN_BACKGROUND);
    vt_wait(&service, "listening");
    program_run(&v, 40, 100, "top --state $DIR/mine-state");
    vt_wait(&v, "3 known");
    vt_send(&v, "PD");
    vt_wait(&v, "3 queued");
    program_quit(&v);
    assert_int_equal(kill(service.child, SIGTERM), 0);
    vt_stop(&service);
    shell("! ls $DIR/mine-state/*/queue");
    program_quit(&holder);
    program_quit(&rs);
}

/* Resumes a queue while another peer is at the address of its chosen holder. */
static void resume_with_another_holder(void)
{
    choose(":get 90001 90003 from 1" ENTER);
    program_quit(&holder);
    program_library("other", 3);
    start_holder("other", "--listen $HOLDER");
    program_peer(&v, 40, 100, "mine", "");
    vt_wait(&v, "3 known, 0 here");
    vt_wait(&v, "awaiting this peer");
}

TEST_WITH(from_does_not_pass_to_another_peer_at_the_same_address, programs_prepare, NULL)
{
    resume_with_another_holder();
    vt_send(&v, ":get 90002" ENTER);
    vt_wait(&v, "1 done, 2 queued");
    program_quit(&holder);
    start_holder("full", "");
    vt_wait(&v, "3 here");
    end_all();
}

TEST_WITH(from_takes_an_index_that_came_before_its_holder_was_listed, programs_prepare, NULL)
{
    resume_with_another_holder();
    assert_int_equal(kill(holder.child, SIGKILL), 0); /* so it stays listed */
    vt_stop(&holder);
    shell("echo text >$DIR/full/rfc90004.txt");
    program_peer(&holder, 24, 100, "full", "--manual --listen $HOLDER");
    vt_wait(&holder, "4 here");
    /* Until it registers, the holder is a stranger, unless the user types its address. */
    char command[100];
    snprintf(command, sizeof command, ":rfcquery %s" ENTER, getenv("HOLDER"));
    vt_send(&v, command);
    vt_wait(&v, "4 known, 0 here");
    vt_send(&holder, "r");
    vt_wait(&v, "2 here");
    end_all();
}

TEST_WITH(a_damaged_file_costs_only_the_queue, programs_prepare, NULL)
{
    choose(":get 90001 90003" ENTER);
    shell("truncate -s -3 $DIR/mine-state/*/queue");
    program_peer(&v, 80, 100, "mine", "");
    vt_wait(&v, "cannot restore the previous run's download queue");
    vt_send(&v, ":get 90002" ENTER);
    vt_wait(&v, "1 done ─");
    end_all();
}

/* ---- the last steps -------------------------------------------------------------------------- */

static int prepare_cut_copy(void **state)
{
    const int rc = programs_prepare(state);

    program_library("full", 3);
    program_cut_copy("full", "mine", 90002);
    program_companions("full");
    return rc;
}

static bool has_come(struct vt *screen, void *file)
{
    (void)screen;
    return program_same_file("full", "mine", file);
}

static void wait_for_last_steps(void)
{
    char files[][32] = {"rfc90002.txt", ".p2pdi/rfc-index.txt", ".p2pdi/errata.json"};

    for (size_t i = 0; i < 3; i++)
        vt_wait_for(&v, files[i], has_come, files[i]);
}

TEST_WITH(a_resumed_download_runs_its_last_steps, prepare_cut_copy, NULL)
{
    choose("D");
    program_peer(&v, 40, 100, "mine", "");
    wait_for_last_steps();
    end_all();
}

TEST_WITH(the_last_steps_are_resumed_if_nothing_else_is_left, prepare_cut_copy, NULL)
{
    choose("D");
    shell("cp -p $DIR/full/rfc9000[13].txt $DIR/mine");
    program_peer(&v, 40, 100, "mine", "--manual");
    vt_wait(&v, "the queue from the last run is paused:");
    resume();
    wait_for_last_steps();
    end_all();
}

TEST_WITH(a_resumed_range_repairs_its_copies_and_gets_no_index, prepare_cut_copy, NULL)
{
    choose(":get 90001-90003" ENTER);
    program_peer(&v, 40, 100, "mine", "");
    shell("while ls $DIR/mine-state/*/queue; do sleep 0.1; done");
    assert_true(program_same_file("full", "mine", "rfc90002.txt"));
    assert_false(program_same_file("full", "mine", ".p2pdi/rfc-index.txt"));
    end_all();
}

TEST_WITH(a_queue_of_version_1_wants_the_last_steps_while_an_rfc_waits, prepare_cut_copy, NULL)
{
    choose(":get 90001 90003" ENTER);
    shell("printf 'p2pdi queue 1\\n\\n90001\\n90003 127.0.0.1:1 0\\n\\0' | tee "
          "$DIR/mine-state/*/queue");
    program_peer(&v, 40, 100, "mine", "");
    wait_for_last_steps();
    vt_wait(&v, "1 done, 1 queued");
    end_all();
}
