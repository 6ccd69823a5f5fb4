/* Which rows get the room on a dashboard: the layout of the panes, and the first order of tables. */
#include "../support/test.h"

#include "../../src/ui/tui/layout.h"
#include "../../src/ui/tui/views.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/ui/widget/grid.h"

#define FRAME_AND_TITLES 3

TEST(all_peers_and_their_timers_fit_beside_a_long_queue)
{
    static const struct {
        int rows, cols, peers;
        int rfcs; /* rows of the RFC index */
    } screens[] = {{24, 80, 5, 2}, {48, 160, 10, 3}};
    struct layout l;

    for (size_t i = 0; i < sizeof(screens) / sizeof(screens[0]); i++) {
        const int peers = screens[i].peers;
        const struct layout_params needs = {.focus = PANE_INDEX,
                                            .peer_count = (size_t)peers,
                                            .rfc_count = 9000,
                                            .download_count = 9000,
                                            .upload_count = (size_t)peers};

        layout_peer(&l, screens[i].rows, screens[i].cols, &needs);
        assert_true(l.pane[PANE_PEERS].h >= peers + FRAME_AND_TITLES);
        assert_true(l.pane[PANE_INDEX].h >= screens[i].rfcs + FRAME_AND_TITLES);
        assert_true(l.pane[PANE_TRANSFERS].h >= peers + FRAME_AND_TITLES + 1); /* 1: uploads */
    }
}

TEST(a_server_shows_three_requests_however_many_peers_it_knows)
{
    struct layout l;

    for (int peers = 0; peers <= 12; peers++) {
        layout_rs(&l, 24, 80,
                  &(struct layout_params){.focus = PANE_PEERS, .peer_count = (size_t)peers});
        assert_true(l.pane[PANE_PEERS].h >= DI_MIN(peers, 6) + FRAME_AND_TITLES);
        assert_true(l.pane[PANE_REQUESTS].h >= 3 + FRAME_AND_TITLES);
    }
}

TEST(a_server_lists_active_peers_first_and_those_that_are_gone_last)
{
    static const struct snap_record records[] = {{.peer_id = 1},
                                                 {.peer_id = 2, .is_active = true, .is_dead = true},
                                                 {.peer_id = 3, .is_active = true},
                                                 {.peer_id = 4, .is_active = true}};
    static const uint32_t order[] = {3, 4, 2, 1};
    struct rows rows;
    struct grid t;

    rows_init(&rows, &snap_record_type);
    for (size_t i = 0; i < 4; i++)
        *(struct snap_record *)rows_append(&rows) = records[i];
    grid_init(&t, &view_records);
    grid_update(&t, &rows, 1);
    for (size_t i = 0; i < 4; i++)
        assert_int_equal(((const struct snap_record *)grid_get_row(&t, i))->peer_id, order[i]);
    grid_fini(&t);
    rows_fini(&rows);
}

TEST(a_running_timer_reaches_the_top_of_a_long_queue_in_the_next_frame)
{
    const int64_t frame_us = 100000;
    struct rows rows;
    struct grid t;

    rows_init(&rows, &snap_transfer_type);
    for (uint32_t rfc = 1; rfc <= 9000; rfc++)
        *(struct snap_transfer *)rows_append(&rows) = (struct snap_transfer){
            .rfc = rfc, .state = SNAP_TRANSFER_QUEUED, .queue_position = rfc};
    grid_init(&t, &view_transfers);
    grid_update(&t, &rows, frame_us);
    t.sort_cost_us = 3000; /* whatever the sort has taken on this machine */
    ((struct snap_transfer *)rows_edit(&rows, 4999))->state = SNAP_TRANSFER_ACTIVE;
    grid_update(&t, &rows, 2 * frame_us);
    assert_int_equal(((const struct snap_transfer *)grid_get_row(&t, 0))->rfc, 5000);
    grid_fini(&t);
    rows_fini(&rows);
}
