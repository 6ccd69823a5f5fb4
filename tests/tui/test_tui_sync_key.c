/* The key `s` asks before it turns sync on, unless it knows that at most 100 RFCs would come. */
#include "../support/test.h"

#include "programs.h"

TEST(s_asks_while_the_amount_is_not_known)
{
    /* No peer is known; one peer has not sent its index. */
    static const enum model_scene scenes[] = {SCENE_EMPTY, SCENE_IDLE};
    static const struct vt_step steps[] = {
        {0, "s", SHOWS, "the total size is not known"},
        {0, "ter" ENTER "np", RUNS, "pquery"},
        {0, ":sync" ENTER, RUNS, "sync"},
        {0},
    };

    for (size_t i = 0; i < sizeof(scenes) / sizeof(scenes[0]); i++) {
        struct vt v;

        vt_open(&v, scenes[i], 24, 80, NULL);
        vt_play(&v, steps);
        vt_stop(&v);
    }
}

TEST_WITH(s_asks_above_100_rfcs_whatever_the_filter_shows, programs_prepare, NULL)
{
    static const struct vt_step steps[] = {
        {0, "2\\90101" ENTER, SHOWS, "Number 101"},
        {0, "s", SHOWS, "download 101 RFCs"},
        {0, "nP:get 90101" ENTER, SHOWS, "1 queued"},
        {0, "s", SHOWS, "download 101 RFCs"},
        {0, "n:resume" ENTER, SHOWS, "● 90101"},
        {0, ":pause" ENTER "s", SHOWS, "sync  "},
        {0, "s", HIDES, "sync  "},
        {0},
    };
    struct vt rs, holder, v;

    program_library("full", 101);
    program_rs(&rs);
    program_peer(&holder, 24, 100, "full", "--search=no");
    vt_wait(&holder, "101 here");
    vt_wait(&holder, "  reachable  ");
    program_peer(&v, 40, 100, "mine", "");
    vt_wait(&v, "101 known");
    vt_play(&v, steps);
    program_quit(&v);
    program_quit(&holder);
    program_quit(&rs);
}
