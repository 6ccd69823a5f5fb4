/* Whole screens at several sizes, compared with those in tests/tui/golden. */

#include "../support/test.h"

#include "p2pdi/common/base/random.h"
#include "vt.h"

static const struct vt_step enter_always_ends_in_reading[] = {
    {0, "G" ENTER, DRAWS, "a document that is not here"},
    {FETCH_IS(FETCH_COMES), NULL, DRAWS, "it comes"},
    {FETCH_IS(FETCH_FAILS), NULL, DRAWS, "nobody has it"},
    {FETCH_IS(FETCH_IS_HERE), NULL, DRAWS, "it is here"},
    {0, "\t", DRAWS, "a reference in it"}, /* the cursor is there */
    {0, ENTER, DRAWS, "what the reference leads to"},
    {0, BACKSPACE, DRAWS, "a reference in it"},
    {0, "t", DRAWS, "its contents"},
    {0},
};

static const struct vt_step keys_act_on_what_is_shown[] = {
    {0, "D", DRAWS, "much is downloaded only after a yes"},
    {0, "n\\8700-8704" ENTER, DRAWS, "five documents"},
    {0, SHIFT_DOWN SHIFT_DOWN SHIFT_UP "vjjv", DRAWS, "four of them are marked"},
    {0, "*", DRAWS, "all of them are marked"},
    {0, "d", RUNS, "get 8700 8701 8702 8703 8704"},
    {0, "zm", HIDES, "1 Peer index"},
    {0, CLICK(20, 4), DRAWS, "sorted by a click on the title"},
    {0},
};

static const struct vt_step the_layout_follows_the_work[] = {
    {0, "\014", DRAWS, "a download"}, /* any key clears the message at the bottom */
    {0, "3", DRAWS, "its transfers"},
    {SECONDS_LATER(3), NULL, DRAWS, "its transfers three seconds later"},
    {SCENE_IS(SCENE_SENDING), NULL, DRAWS, "it is over, and others download"},
    {SCENE_IS(SCENE_IDLE), NULL, HIDES, "uploading"}, /* the keys scroll by the new layout */
    {0, "2jjjj", DRAWS, "at rest"},
    {0, "\t", DRAWS, "the transfers at rest"},
    {0, "\t", DRAWS, "the log"},
    {0, "\t", DRAWS, "the peers"},
    {0, "2?", DRAWS, "the help for the index"},
    {0},
};

static const struct vt_step no_key_does_harm[] = {
    {0, "3", DRAWS, "its transfers"},         {0, "L", DRAWS, "leaving asks"},
    {0, "nx", DRAWS, "a cancelled download"}, {0, "d", DRAWS, "it goes on after all"},
    {0, "q", DRAWS, "quitting asks"},         {0},
};

static const struct vt_step the_server_shows_its_peers[] = {
    {0, DOWN, DRAWS, "the first arrow key"},
    {0, "j" ENTER, DRAWS, "the requests of a peer"},
    {0, ESC "q", DRAWS, "quitting asks for its peers"},
    {0},
};

static const struct vt_step the_demo_shows_its_peers[] = {
    {0, "\006", DRAWS, "the demo"},
    {SCENE_IS(SCENE_DEMO_END), NULL, SHOWS, "demo  results"},
    {0, "j", DRAWS, "its end"},
    {0}};

/* Also where there is little room. */
static const struct vt_step a_small_peer[] = {{0, "\014", DRAWS, "a peer"}, {0}};
static const struct vt_step a_small_server[] = {{0, "\014", DRAWS, "a server"}, {0}};

static const struct vt_step without_other_peers_it_says_what_to_do[] = {
    {0, "\014", DRAWS, "alone"}, {0, "3", SHOWS, "no downloads yet"}, {0}};

static const struct vt_step it_looks_as_it_was_left[] = {
    {0, "\014", DRAWS, "as it was left"},
    {0, NULL, HIDES, "\\session"}, /* the filter is only offered at the prompt */
    {0, "\\" UP ENTER, SHOWS, "\\session: 7"},
    {0}};

static const struct vt_step a_peer_that_only_downloads_says_so[] = {
    {0, NULL, SHOWS, "peer   RS "},
    {0, NULL, SHOWS, "download only"},
    {0, NULL, HIDES, "not registered"},
    {0}};

/* Two peers have sent 36 and 18 documents. The last one came 0.36 s before the end. */
static const struct vt_step the_plot_has_the_largest_count_and_the_total_time[] = {
    {0, "3z", SHOWS, "54 of 54 done · 2.7 MB in 2.00s"},
    {0, NULL, SHOWS, " 36 documents"},
    {0, NULL, SHOWS, "│2.00s│"},
    {0, "5", DRAWS, "the plot alone"},
    {0}};

static const struct vt_step a_download_that_waits_says_why[] = {
    {0, "3\\queued" ENTER, SHOWS, "no answer for 12 s"},
    {0, NULL, SHOWS, "holder is busy"},
    {0, NULL, SHOWS, "queued after 8628"},
    {SECONDS_LATER(3), NULL, SHOWS, "no answer for 15 s"},
    {0}};

static const struct vt_step a_log_line_of_another_day_shows_its_date[] = {
    {0, "4zg", SHOWS, "14:13:20  I registered"},
    {SECONDS_LATER(10 * 3600), NULL, SHOWS, "Sep 21    I registered"},
    {0, ENTER, SHOWS, "2026-09-21 14:13:20 registered"},
    {0}};

static const struct vt_play plays[] = {
    PLAY(a_log_line_of_another_day_shows_its_date, SCENE_PEER, 24, 80),
    PLAY_AT_EACH_SIZE(enter_always_ends_in_reading, SCENE_PEER),
    PLAY_AT_EACH_SIZE(keys_act_on_what_is_shown, SCENE_MUCH),
    PLAY_AT_EACH_SIZE(the_layout_follows_the_work, SCENE_PEER),
    PLAY_AT_EACH_SIZE(no_key_does_harm, SCENE_PEER),
    PLAY_AT_EACH_SIZE(the_server_shows_its_peers, SCENE_RS),
    PLAY(the_demo_shows_its_peers, SCENE_DEMO, 24, 80),
    PLAY(a_peer_that_only_downloads_says_so, SCENE_ONLY_DOWNLOADS, 24, 80),
    PLAY_AT_EACH_SIZE(the_plot_has_the_largest_count_and_the_total_time, SCENE_IDLE),
    PLAY(a_download_that_waits_says_why, SCENE_PEER, 24, 80),
    PLAY(a_small_peer, SCENE_PEER, 12, 40),
    PLAY(a_small_server, SCENE_RS, 12, 40),
    PLAY_AT_EACH_SIZE(without_other_peers_it_says_what_to_do, SCENE_EMPTY),
    {"it_looks_as_it_was_left", it_looks_as_it_was_left, SCENE_IDLE, 0, 0,
     "MODEL_KEPT=index.order = size reversed\nindex.filter = session\ntransfers.order = none\n"
     "peers.order = no such column\ntheme = plain\npeer.alone = log\n"},
};

__attribute__((constructor)) static void add_plays(void)
{
    vt_add_plays(plays, sizeof(plays) / sizeof(plays[0]));
}

TEST(the_size_decides_which_panes_are_shown)
{
    static const struct {
        int rows, cols;
        bool has_peers, has_log;
    } sizes[] = {
        {20, 60, true, false},  {19, 60, false, false}, {20, 59, false, false},
        {31, 129, true, false}, {32, 60, true, true},   {20, 130, true, true},
    };
    struct vt v;

    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        vt_open(&v, SCENE_IDLE, sizes[i].rows, sizes[i].cols, NULL);
        vt_send(&v, ":drawn");
        vt_wait(&v, ":drawn");
        vt_assert(&v, (vt_find(&v, "1 Peer index") >= 0) == sizes[i].has_peers);
        vt_assert(&v, (vt_find(&v, "3 Transfers") >= 0) == sizes[i].has_peers);
        vt_assert(&v, (vt_find(&v, "4 Log") >= 0) == sizes[i].has_log);
        vt_send(&v, ESC "4");
        vt_wait(&v, "4 Log");
        vt_stop(&v);
    }
}

TEST(the_help_is_wrapped_again_when_the_terminal_shrinks)
{
    struct vt v;

    vt_open(&v, SCENE_PEER, 48, 160, NULL);
    vt_send(&v, "?/quit from any" ENTER);
    vt_wait(&v, "quit from any screen");
    vt_send(&v, "g");
    vt_wait(&v, "Legend: second line");
    vt_resize(&v, 48, 80);
    vt_wait(&v, "    client takes no worker");
    vt_send(&v, "n"); /* the search has survived */
    vt_wait(&v, "quit from any screen");
    vt_send(&v, "q");
    vt_stop(&v);
}

/* After any sizes, the screen at 80x24 is what it is when started at 80x24. */
TEST(many_resizes_leave_no_garbage)
{
    struct prng prng;
    struct vt v;

    prng_seed(&prng, 2026);
    vt_open(&v, SCENE_PEER, 24, 80, NULL);
    for (int i = 0; i < 150; i++) {
        vt_resize(&v, 1 + (int)prng_below(&prng, 100), 1 + (int)prng_below(&prng, 300));
        vt_send(&v, i % 2 == 0 ? "j" : "k");
        vt_read(&v, 0);
    }
    vt_resize(&v, 1, 1);
    vt_resize(&v, 100, 300);
    vt_wait(&v, "4 Log");
    vt_resize(&v, 24, 80);
    vt_send(&v, "2gz\033\014");
    vt_wait_stored(&v, "a download");
    vt_stop(&v);
}
