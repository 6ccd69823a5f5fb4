/* Undo restores all that a cancel has dropped, and nothing else. */
#include "../support/test.h"

#include "programs.h"

#include <glob.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

static struct vt rs, holder, v;

/* A holder has five RFCs, the index and the errata. The library `mine` has a cut copy of RFC 90002. */
static void start_holder(void)
{
    program_library("full", 5);
    program_companions("full");
    program_cut_copy("full", "mine", 90002);
    program_peer(&holder, 24, 100, "full", "");
    vt_wait(&holder, "  reachable  ");
}

static void start_network(void)
{
    program_rs(&rs);
    start_holder();
}

static void end_all(void)
{
    program_quit(&v);
    program_quit(&holder);
    program_quit(&rs);
}

/* Pauses, and asks for the four missing RFCs. */
static void queue_rfcs(const char *keys)
{
    vt_wait(&v, "5 known, 1 here");
    vt_send(&v, "P");
    vt_send(&v, keys);
    vt_wait(&v, "4 queued");
}

/* Cancels RFC 90005 for good. Then cancels the other RFCs, and undoes that. */
static void cancel_and_undo(void)
{
    vt_send(&v, ":cancel 90005" ENTER);
    vt_wait(&v, "3 queued");
    vt_send(&v, "X");
    vt_wait_gone(&v, "3 queued");
    vt_send(&v, "d");
    vt_wait(&v, "3 queued");
}

/* arg: the text with which the screen counts the RFCs that are here. */
static bool has_the_rest(struct vt *screen, void *arg)
{
    return vt_find(screen, arg) >= 0 && program_same_file("full", "mine", "rfc90002.txt") &&
           program_same_file("full", "mine", ".p2pdi/rfc-index.txt") &&
           program_same_file("full", "mine", ".p2pdi/errata.json");
}

static void await_the_rest(void)
{
    vt_wait_for(&v, "RFCs, index, errata and the whole text", has_the_rest, (char[]){"4 here"});
    assert_false(program_same_file("full", "mine", "rfc90005.txt"));
}

TEST_WITH(undo_restores_index_errata_and_repairs, programs_prepare, NULL)
{
    start_network();
    program_peer(&v, 40, 100, "mine", "");
    queue_rfcs("D");
    cancel_and_undo();
    vt_send(&v, ":undo" ENTER);
    vt_wait(&v, "nothing to undo");
    vt_send(&v, ":resume" ENTER);
    await_the_rest();
    end_all();
}

TEST_WITH(what_undo_has_restored_survives_a_restart, programs_prepare, NULL)
{
    start_network();
    program_peer(&v, 40, 100, "mine", "");
    queue_rfcs("D");
    cancel_and_undo();
    program_quit(&v);
    program_peer(&v, 40, 100, "mine", "");
    await_the_rest();
    end_all();
}

TEST_WITH(undo_works_through_top, programs_prepare, NULL)
{
    struct vt service;

    start_network();
    program_peer(&service, 24, 100, "mine", IN_BACKGROUND);
    vt_wait(&service, "listening");
    program_run(&v, 40, 100, "top --state $DIR/mine-state");
    queue_rfcs("D");
    cancel_and_undo();
    vt_send(&v, ":resume" ENTER);
    await_the_rest();
    end_all();
    assert_int_equal(kill(service.child, SIGTERM), 0);
    vt_stop(&service);
}

TEST_WITH(undo_keeps_the_chosen_holder, programs_prepare, NULL)
{
    struct vt other;

    start_network();
    program_library("other", 5);
    program_peer(&other, 24, 100, "other", "");
    vt_wait(&other, "  reachable  ");
    program_peer(&v, 40, 100, "mine", "");
    queue_rfcs(":get all from 2 serial" ENTER);
    cancel_and_undo();
    program_quit(&other);
    vt_send(&v, ":resume" ENTER);
    vt_wait(&v, "awaiting this peer");
    assert_false(program_same_file("full", "mine", "rfc90001.txt"));
    end_all();
}

/* The screen counts an RFC once it is checked, which is before its file gets its name. */
static bool has_late_rfc(struct vt *screen, void *arg)
{
    (void)arg;
    return vt_find(screen, "6 known, 5 here") >= 0 &&
           program_same_file("late", "mine", "rfc90009.txt");
}

TEST_WITH(undo_gets_the_rfcs_of_a_peer_that_had_not_answered_yet, programs_prepare, NULL)
{
    struct vt late;

    program_rs(&rs);
    program_document("late", 90009, "Late", "Text.", 5);
    program_peer(&late, 24, 100, "late", "");
    vt_wait(&late, "  reachable  ");
    vt_freeze(&late);
    start_holder(); /* an earlier holder could learn the late peer's index, and pass it on */
    program_peer(&v, 40, 100, "mine", "");
    queue_rfcs("D");
    vt_wait(&v, "of at least 4"); /* the get is waiting for an index */
    cancel_and_undo();
    assert_int_equal(kill(late.child, SIGCONT), 0);
    vt_send(&v, ":resume" ENTER);
    vt_wait_for(&v, "the late peer's RFC", has_late_rfc, NULL);
    program_quit(&late);
    end_all();
}

/* Removes the file of the saved queue. Returns whether there was one. */
static bool remove_queue(struct vt *screen, void *arg)
{
    char pattern[PATH_MAX];
    glob_t found = {0};

    (void)screen;
    (void)arg;
    snprintf(pattern, sizeof pattern, "%s/mine-state/peer-*/queue", getenv("DIR"));
    const bool is_removed = glob(pattern, 0, NULL, &found) == 0 && remove(found.gl_pathv[0]) == 0;
    globfree(&found);
    return is_removed;
}

/* Begins a `get all` while a program is silent, cancels the get, and undoes that. */
static void undo_before_the_first_index(struct vt *silent, const char *message)
{
    vt_freeze(silent);
    program_peer(&v, 40, 100, "mine", "");
    vt_wait(&v, "1 here");
    vt_send(&v, "D");
    vt_wait_for(&v, "the get to save its queue", remove_queue, NULL);
    vt_send(&v, "X");
    vt_wait(&v, message);
    vt_send(&v, "d");
    assert_int_equal(kill(silent->child, SIGCONT), 0);
    vt_wait_for(&v, "RFCs, index, errata and the whole text", has_the_rest, (char[]){"5 here"});
    end_all();
}

TEST_WITH(undo_restores_a_get_that_knew_no_peer_yet, programs_prepare, NULL)
{
    start_network();
    undo_before_the_first_index(&rs, "'get all' cancelled (press d to undo)");
}

TEST_WITH(undo_restores_a_get_beside_the_plans_of_an_earlier_one, programs_prepare, NULL)
{
    start_network();
    program_peer(&v, 40, 100, "mine", "");
    queue_rfcs("D");
    program_quit(&v);
    assert_true(remove_queue(NULL, NULL));
    undo_before_the_first_index(&holder, "cancelled (press d to undo)");
}
