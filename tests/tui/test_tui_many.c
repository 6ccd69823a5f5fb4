/*
 * 100,000 records: they sort, filter and scroll. Processor times are printed. MANY in the
 * environment is another number.
 */

#include "../support/test.h"

#include <stdio.h>
#include <time.h>

#include "../../src/ui/tui/views.h"
#include "p2pdi/ui/widget/grid.h"
#include "vt.h"

static clock_t begin;

/* Sorts if need be, and prints the time since begin. */
static void measure(struct grid *t, const char *what)
{
    grid_selected_row(t);
    print_message("%-24s %8lld us\n", what, (long long)(clock() - begin));
    begin = clock();
}

TEST(rows_are_sorted_and_filtered)
{
    struct snap_builder board;
    struct grid t;

    snap_builder_init(&board);
    model_fill(&board, SCENE_RS_MANY, MODEL_NOW_US);
    grid_init(&t, &view_records);
    begin = clock();
    grid_update(&t, &board.content.records, MODEL_NOW_US);
    measure(&t, "at first");
    for (size_t c = 0; c < view_records.column_count; c++) {
        grid_cycle_sort_column(&t, 1);

        const struct column *column = &view_records.columns[t.criteria.sort_column];

        measure(&t, column->title);
        for (size_t i = 1; i < t.shown_count; i++) {
            uint64_t a = column_sort_key(column, grid_get_row(&t, i - 1));
            uint64_t b = column_sort_key(column, grid_get_row(&t, i));

            assert_true(column->sorts_descending ? a >= b : a <= b);
        }
        begin = clock();
    }
    grid_set_filter(&t, "host-12");
    measure(&t, "filter");
    assert_in_range(t.shown_count, board.content.records.count / 200,
                    board.content.records.count / 50);
    grid_set_filter(&t, "");
    measure(&t, "no filter");
    snprintf(t.search_text, sizeof(t.search_text), "nowhere to be found");
    assert_false(grid_search(&t, true, false));
    measure(&t, "search in vain");
    for (int i = 0; i < 4; i++) { /* two times on and off: nobody waits */
        clock_t started = clock();

        grid_toggle_shown_marks(&t);
        assert_int_equal(t.marks.count, i % 2 == 0 ? t.shown_count : 0);
        assert_true(clock() - started < CLOCKS_PER_SEC);
    }
    measure(&t, "marks");
    grid_fini(&t);
    snap_builder_fini(&board);
}

TEST(the_screen_scrolls_sorts_and_filters)
{
    struct vt v;

    vt_open(&v, SCENE_RS_MANY, 40, 120, NULL);
    vt_play(&v, (const struct vt_step[]){{0, "G", SHOWS, "00000/"},
                                         {0, "g>>>>>", SHOWS, "name↑"},
                                         {0, NULL, SHOWS, "host-00000"},
                                         {0}});
    vt_play(&v, (const struct vt_step[]){{0, "\\host-777\r", SHOWS, "\\host-777: 1"}, {0}});
    vt_stop(&v);
}
