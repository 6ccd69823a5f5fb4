/* What must stay visible on a dashboard, and that its help and key bar fit the view. */
#include "../support/test.h"

#include "p2pdi/ui/widget/column.h"
#include "vt.h"

#include <string.h>

#define SERVER_ERROR "192.168.1.20:65423: connection refused"

static const struct vt_step the_summary_counts_cancelled_downloads[] = {
    {0, NULL, SHOWS, "└ 54 done, 27 cancelled · 2.7 MB in 63.00s "}, {0}};

static const struct vt_step an_upload_names_its_rfcs_and_the_companion[] = {
    {0, NULL, SHOWS, "↑       12 RFCs and errata."}, {0}};

/* The echo of this command is too long for one line of this screen. */
static const struct vt_step a_long_message_leaves_the_summary_visible[] = {
    {0, ":get 8601 8602 8603 8604 8605 8606 8607 8608 8609 8610 8611 8612 8613" ENTER, SHOWS,
     " ..."},
    {0, NULL, SHOWS, "└ 41 of 54 · 2 failed"},
    {0, NULL, SHOWS, "[d]ownload"},
    {0}};

static const struct vt_step the_error_of_the_server_stays_in_every_pane[] = {
    {0, "1", SHOWS, SERVER_ERROR},
    {0, NULL, SHOWS, "registration expired"},
    {0, NULL, SHOWS, "choose another server with --rs"},
    {0, NULL, SHOWS, "└ 41 of 54"},
    {0, "4", SHOWS, "4 Log"},
    {0, NULL, SHOWS, SERVER_ERROR},
    {0, NULL, SHOWS, "[Enter]full line"},
    {SCENE_IS(SCENE_PEER), NULL, HIDES, SERVER_ERROR},
    {0}};

static const struct vt_step a_filtered_log_hides_no_new_warning[] = {
    {0, "4\\8638" ENTER, SHOWS, "1 shown"},
    {SCENE_IS(SCENE_MOVED), NULL, SHOWS, "three more peers"},
    {0}};

static const struct vt_step paused_downloads_with_bytes_come_first[] = {
    {0, "3", SELECTS, "paused at 69%"}, {0}};

static const struct vt_step a_cut_title_is_repeated_in_one_piece[] = {
    {0, "3zj", SHOWS, " Session Initiation Protocol (SIP) Digest Access Authentication Scheme"},
    {0}};

static const struct vt_step the_server_opened_from_a_peer_calls_q_back[] = {
    {0, NULL, SHOWS, "q back"},
    {0, NULL, SHOWS, "[q]back"},
    {0, "?G", SHOWS, "q          go back to the peer's dashboard"},
    {0, NULL, HIDES, "quit from"},
    {0}};

/* The screen is high enough for the whole help. */
static const struct vt_step the_help_of_a_server_has_no_keys_of_a_peer[] = {
    {0, "?", SHOWS, "quit from any screen"},
    {0, NULL, HIDES, "Peer actions"},
    {0, NULL, HIDES, "$PAGER"},
    {0, NULL, SHOWS, "filter rows"},
    {0, "?2?", SHOWS, "Legend: rates"},
    {0, NULL, HIDES, "filter rows"},
    {0}};

static const struct vt_step the_help_of_a_public_view_has_no_commands[] = {
    {0, "?", SHOWS, "quit from any screen"},
    {0, NULL, HIDES, "Peer actions"},
    {0, NULL, HIDES, "full text"},
    {0, NULL, HIDES, "go to the transfers"},
    {0}};

static const struct vt_step the_help_of_a_download_page_says_what_its_keys_do[] = {
    {0, "G" ENTER "?", SHOWS, "P          pause or resume"},
    {0, NULL, SHOWS, "x          cancel this download"},
    {0, NULL, HIDES, "$PAGER"},
    {0}};

static const struct vt_step zoom_is_not_offered_without_room_for_two_panes[] = {
    {0, "\014", SHOWS, "[/]search"}, {0, NULL, HIDES, "[z]oom"}, {0}};

static const struct vt_step a_view_with_one_pane_has_no_keys_for_panes[] = {
    {0, NULL, SHOWS, "[/]search"},
    {0, NULL, HIDES, "[z]oom"},
    {0, "?", SHOWS, "quit from any screen"},
    {0, NULL, HIDES, "maximise"},
    {0}};

static const struct vt_step the_pools_have_meters[] = {
    {0, NULL, SHOWS, "workers 2/4 [■■··]  downloaders 2/16 [■■··············]"}, {0}};

static const struct vt_step meters_and_curves_need_no_utf8[] = {
    {0, NULL, SHOWS, "workers 2/4 [##..]  downloaders 2/16 [##..............]"},
    {0, NULL, SHOWS, "+ a:peer 7 b:peer 9 -"},
    {0}};

static const struct vt_step the_demo_explains_the_server_in_full[] = {
    {0, NULL, SHOWS, "RS   tracks 30 peers; no files "}, {0}};

static const struct vt_step each_peer_has_its_files_and_their_time[] = {
    {0, NULL, SHOWS, " 60     36  1.1781s"},
    {0, NULL, SHOWS, " ttl "},
    {0, NULL, SHOWS, "18  0.5796s"},
    {0}};

static const struct vt_step finished_uploads_give_way_to_downloads[] = {
    {0, NULL, SHOWS, "2 uploading, 54 done"},
    {0, NULL, HIDES, "to peer 33"},
    {SCENE_IS(SCENE_SENT), NULL, SHOWS, "   8635  Algorithm"},
    {0, NULL, HIDES, "to peer"},
    {0}};

static const struct vt_step a_holder_shows_its_uploads_under_a_heading[] = {
    {0, NULL, SHOWS, "Transfers  2 uploading ─"},
    {0, NULL, SHOWS, " rfc  uploads "},
    {0, NULL, SHOWS, "to peer 33"},
    {0, NULL, HIDES, "no downloads yet"},
    {0}};

static const struct vt_step a_peer_that_does_not_respond_is_not_called_reachable[] = {
    {0, NULL, SHOWS, "1:53:48  -       error"}, {0}};

static const struct vt_step the_help_explains_the_second_line[] = {
    {0, "?/second line" ENTER, SHOWS, "listener   connections"},
    {0, NULL, SHOWS, "workers    threads"},
    {0, NULL, SHOWS, "  downloaders"},
    {0}};

/* The uploads of this scene are much slower than its downloads. */
static const struct vt_step both_rate_graphs_have_one_scale[] = {
    {0, "3z", SHOWS, "▅█ ↑    0 B/s   ▂▂▂▁▂▂▁▁▂▂▁▂▂▁▁▂▂▁ scale 3.0 MB/s"}, {0}};

static const struct vt_step a_filter_without_matches_downloads_nothing[] = {
    {0, "\\7777" ENTER "D", SHOWS, "no RFC matches"}, {0}};

static const struct vt_step a_public_view_shows_no_peer_ids[] = {
    {0, NULL, SHOWS, "held by thinkpad 192.168.1.47:40007"},
    {0, NULL, SHOWS, "2 peers"},
    {0, NULL, HIDES, "peer 7"},
    {0, NULL, HIDES, " 7  192.168.1.47"},
    {0}};

#define TEN "0123456789"
#define LONGEST_PATTERN TEN TEN TEN TEN TEN TEN TEN TEN TEN TEN TEN TEN "abcdefg"

static const struct vt_step an_overlong_pattern_is_refused[] = {
    {0, "\\" LONGEST_PATTERN "h" ENTER, SHOWS, "shorten it to 127 bytes"},
    {0, BACKSPACE ENTER "D", SHOWS, "no RFC matches"},
    {0, "/" LONGEST_PATTERN "h" ENTER, SHOWS, "shorten it to 127 bytes"},
    {0, BACKSPACE ENTER, SHOWS, "not found:"},
    {0, ":index " LONGEST_PATTERN "h" ENTER, SHOWS, "longer than 127 bytes"},
    {0}};

static const struct vt_step a_search_shows_its_warnings[] = {
    {0, "fgaps" ENTER, SHOWS, "one peer is late"},
    {0, NULL, SHOWS, "one is busy"},
    {0, NULL, SHOWS, "Pigeon Post"},
    {0}};

static const struct vt_play plays[] = {
    PLAY(each_peer_has_its_files_and_their_time, SCENE_IDLE, 24, 80),
    PLAY(finished_uploads_give_way_to_downloads, SCENE_SENDING, 24, 80),
    PLAY(a_holder_shows_its_uploads_under_a_heading, SCENE_ONLY_SENDS, 24, 80),
    PLAY(a_peer_that_does_not_respond_is_not_called_reachable, SCENE_IDLE, 48, 160),
    PLAY(the_help_explains_the_second_line, SCENE_IDLE, 24, 80),
    PLAY(both_rate_graphs_have_one_scale, SCENE_IDLE, 24, 80),
    PLAY(a_filter_without_matches_downloads_nothing, SCENE_IDLE, 24, 80),
    PLAY(a_public_view_shows_no_peer_ids, SCENE_OUTSIDE_MUCH, 24, 80),
    PLAY(an_overlong_pattern_is_refused, SCENE_IDLE, 24, 80),
    PLAY(a_search_shows_its_warnings, SCENE_IDLE, 24, 80),
    PLAY(the_summary_counts_cancelled_downloads, SCENE_CANCELLED, 24, 80),
    PLAY(an_upload_names_its_rfcs_and_the_companion, SCENE_CANCELLED, 24, 80),
    PLAY(a_long_message_leaves_the_summary_visible, SCENE_PEER, 24, 60),
    PLAY(the_error_of_the_server_stays_in_every_pane, SCENE_EXPIRED, 24, 80),
    PLAY(a_filtered_log_hides_no_new_warning, SCENE_PEER, 24, 80),
    PLAY(paused_downloads_with_bytes_come_first, SCENE_PAUSED, 24, 80),
    PLAY(a_cut_title_is_repeated_in_one_piece, SCENE_PEER, 24, 80),
    {"the_server_opened_from_a_peer_calls_q_back", the_server_opened_from_a_peer_calls_q_back,
     SCENE_RS, 24, 80, "MODEL_NESTED=1"},
    PLAY(the_help_of_a_server_has_no_keys_of_a_peer, SCENE_RS, 100, 100),
    PLAY(the_help_of_a_public_view_has_no_commands, SCENE_OUTSIDE, 100, 100),
    PLAY(the_help_of_a_download_page_says_what_its_keys_do, SCENE_PEER, 100, 100),
    PLAY(zoom_is_not_offered_without_room_for_two_panes, SCENE_PEER, 16, 200),
    PLAY(a_view_with_one_pane_has_no_keys_for_panes, SCENE_OUTSIDE, 100, 100),
    PLAY(the_pools_have_meters, SCENE_PEER, 35, 120),
    {"meters_and_curves_need_no_utf8", meters_and_curves_need_no_utf8, SCENE_PEER, 35, 120,
     "LC_ALL=C"},
    PLAY(the_demo_explains_the_server_in_full, SCENE_DEMO, 24, 80),
};

__attribute__((constructor)) static void add_plays(void)
{
    vt_add_plays(plays, sizeof(plays) / sizeof(plays[0]));
}

TEST(a_wide_screen_shows_each_field_of_the_peer_index)
{
    struct vt v;

    vt_open(&v, SCENE_IDLE, 50, 160, NULL);
    vt_wait_cell(&v, "192.168.1.47", "regs", "3");
    vt_wait_cell(&v, "192.168.1.47", "last registration", "2026-09-21 14:09:43");
    vt_wait_cell(&v, "8586", "held by", "peer 7");
    vt_wait_cell(&v, "8587", "held by", "7 9");
    vt_stop(&v);
}

TEST(a_holder_that_is_sending_again_shows_no_error)
{
    struct vt v;

    vt_open(&v, SCENE_HOLDER_BACK, 50, 160, NULL);
    vt_wait_cell(&v, "192.168.1.52", "rfcs", "error");
    vt_wait_cell(&v, "192.168.1.47", "rfcs", "60");
    vt_stop(&v);
}

TEST(the_keys_in_the_key_bar_are_bold_without_colours)
{
    struct vt v;

    vt_open(&v, SCENE_IDLE, 24, 80, "NO_COLOR=1");
    vt_send(&v, "\014");
    vt_wait(&v, "[r]egister");
    for (int x = 0; x < (int)strlen("[r]egister"); x++)
        assert_int_equal(vt_cell(&v, 23, x).attrs.bold, x == 1);
    vt_stop(&v);
}

TEST(a_column_shows_every_duration_in_seconds)
{
    static const struct {
        int64_t us;
        const char *text;
    } cases[] = {{300, "0.0003s"},
                 {1650000, "1.6500s"},
                 {9999999, "10.000s"},
                 {163020000, "163.02s"},
                 {36000000000, "36000s"}};
    char text[TEXT_HUMAN_SIZE];

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        format_seconds(text, cases[i].us, 4);
        assert_string_equal(text, cases[i].text);
    }
}

TEST(no_finished_time_reads_zero)
{
    static const struct {
        int64_t us;
        const char *text;
    } cases[] = {{0, "<0.1ms"}, {49, "<0.1ms"}, {99, "<0.1ms"}, {100, "0.0001s"}};
    char text[TEXT_HUMAN_SIZE];

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        format_finished_time(text, cases[i].us);
        assert_string_equal(text, cases[i].text);
    }
}

TEST(every_duration_has_a_unit)
{
    static const struct {
        int64_t us;
        const char *text;
    } cases[] = {{51100, "51.1ms"},      {59999999, "60.00s"},  {60698000, "60.70s"},
                 {599000000, "599.00s"}, {600000000, "10m00s"}, {3599000000, "59m59s"},
                 {7500000000, "2h05m"}};
    char text[TEXT_HUMAN_SIZE];

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        format_duration(text, cases[i].us);
        assert_string_equal(text, cases[i].text);
    }
}
