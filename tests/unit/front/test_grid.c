/* Tables without a screen: cursor, order, filter, search, marks; each allocation fails once. */
/* ld: -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=strndup */
#include "../../support/failing_alloc.h"
#include "../../support/test.h"

#include <stdio.h>
#include <string.h>

#include "p2pdi/ui/widget/grid.h"

struct line {
    uint64_t id, number;
    char name[24];
};

static void describe(const void *row, char out[ROW_TEXT_SIZE])
{
    const struct line *l = row;

    snprintf(out, ROW_TEXT_SIZE, "%d %s", (int)l->number, l->name);
}

static bool is_wanted(const void *row, uint64_t argument)
{
    return argument == 0 || ((const struct line *)row)->number >= argument;
}

static uint64_t first_letter(const void *row)
{
    return (uint64_t)((const struct line *)row)->name[0];
}

static const struct column columns[] = {
    {"number", 8, FIELD(NUMBER, line, number)},
    {"letter", 8, .sort_key = first_letter},
    {"id", 8, FIELD(NUMBER, line, id)},
};

/* As the rows come, unless a test sorts them. */
static const struct table_type plain = {.columns = columns,
                                        .column_count = 2,
                                        .default_sort_column = COLUMN_NONE,
                                        .id_column = &columns[2],
                                        .format_search_text = describe};
static const struct table_type log_like = {.columns = columns,
                                           .column_count = 2,
                                           .default_sort_column = COLUMN_NONE,
                                           .format_search_text = describe,
                                           .follows_tail = true};
static const struct table_type chosen = {.columns = columns,
                                         .column_count = 2,
                                         .default_sort_column = 0,
                                         .id_column = &columns[2],
                                         .format_search_text = describe,
                                         .matches_peer = is_wanted};

static const struct rows_type lines = {.row_size = sizeof(struct line)};
static struct rows rows;
static struct grid t;

static int start(void **state)
{
    (void)state;
    rows_init(&rows, &lines);
    grid_init(&t, &plain);
    return 0;
}

static int stop(void **state)
{
    (void)state;
    grid_fini(&t);
    rows_fini(&rows);
    return 0;
}

static void add(uint64_t id, uint64_t number, const char *name)
{
    struct line *l = rows_append(&rows);

    assert_non_null(l);
    *l = (struct line){.id = id, .number = number};
    snprintf(l->name, sizeof(l->name), "%s", name);
}

/* The numbers as they are shown, each with a blank behind. */
static const char *shown(void)
{
    static char out[400];
    size_t n = 0;

    out[0] = '\0';
    (void)grid_selected_row(&t);
    for (size_t i = 0; i < t.shown_count; i++)
        n += (size_t)snprintf(out + n, sizeof(out) - n, "%d ",
                              (int)((const struct line *)grid_get_row(&t, i))->number);
    assert_null(grid_get_row(&t, t.shown_count));
    return out;
}

static uint64_t selected(void)
{
    const void *row = grid_selected_row(&t);

    return row == NULL ? 0 : ((const struct line *)row)->number;
}

static uint64_t sum_chosen(void)
{
    const struct line *line;
    uint64_t sum = 0;

    for (size_t at = 0; (line = grid_next_selected(&t, &at)) != NULL;)
        sum += line->number;
    return sum;
}

#define GRID_TEST(f) TEST_WITH(f, start, stop)

GRID_TEST(an_empty_table_has_nothing_selected)
{
    size_t at = 1, of = 1;

    assert_null(grid_selected_row(&t)); /* before there were rows at all */
    assert_null(grid_get_row(&t, 0));
    grid_update(&t, &rows, 1);
    assert_null(grid_selected_row(&t));
    grid_move_cursor(&t, 3);
    grid_move_cursor(&t, -3);
    grid_toggle_mark(&t);
    assert_int_equal(t.marks.count, 0);
    assert_int_equal(sum_chosen(), 0);
    assert_false(grid_search(&t, true, true));
    snprintf(t.search_text, sizeof(t.search_text), "x");
    assert_false(grid_search(&t, true, true));
    grid_count_matches(&t, &at, &of);
    assert_int_equal(of, 0);
    assert_false(grid_scroll_columns(&t, -1));
    assert_false(grid_scroll_columns(&t, 1));
}

GRID_TEST(a_search_for_a_number_goes_to_that_rfc_first)
{
    static const struct table_type rfcs = {.columns = columns,
                                           .column_count = 2,
                                           .default_sort_column = COLUMN_NONE,
                                           .id_column = &columns[0],
                                           .is_keyed_by_rfc = true,
                                           .format_search_text = describe};

    grid_init(&t, &rfcs);
    add(1, 5793, "a");
    add(2, 793, "b");
    grid_update(&t, &rows, 1);
    snprintf(t.search_text, sizeof(t.search_text), "793");
    assert_true(grid_search(&t, true, true));
    assert_int_equal(selected(), 793);
    assert_true(grid_search(&t, true, false));
    assert_int_equal(selected(), 5793);
}

GRID_TEST(the_cursor_stays_with_its_row)
{
    for (uint64_t i = 1; i <= 5; i++)
        add(i, 10 * i, "a");
    grid_update(&t, &rows, 1);
    assert_int_equal(selected(), 10);
    grid_move_cursor(&t, 2);
    assert_int_equal(selected(), 30);
    /* The last row replaces one that is removed. The selected row has another place then. */
    assert_true(rows_remove(&rows, 0));
    grid_update(&t, &rows, 2);
    assert_string_equal(shown(), "50 20 30 40 ");
    assert_int_equal(selected(), 30);
    t.criteria.is_reversed = true;
    t.is_order_stale = true;
    assert_string_equal(shown(), "40 30 20 50 ");
    assert_int_equal(selected(), 30);
    /* When the selected row is removed, the cursor stays in its place, or at the end. */
    grid_move_to(&t, 99);
    assert_int_equal(selected(), 50);
    assert_true(rows_remove(&rows, 0));
    grid_update(&t, &rows, 3);
    assert_string_equal(shown(), "30 20 40 ");
    assert_int_equal(selected(), 40);
    grid_move_cursor(&t, -99);
    assert_int_equal(selected(), 30);
}

GRID_TEST(a_log_follows_its_end_until_the_user_moves)
{
    grid_init(&t, &log_like);
    for (uint64_t i = 1; i <= 3; i++)
        add(0, i, "line");
    grid_update(&t, &rows, 1);
    assert_int_equal(selected(), 3);
    add(0, 4, "line");
    grid_update(&t, &rows, 2);
    assert_int_equal(selected(), 4);
    grid_move_cursor(&t, -1);
    add(0, 5, "line");
    grid_update(&t, &rows, 3);
    assert_int_equal(selected(), 3);
    grid_move_cursor(&t, 9);
    add(0, 6, "line");
    grid_update(&t, &rows, 4);
    assert_int_equal(selected(), 6);
}

GRID_TEST(rows_are_sorted_by_each_column_and_as_they_come)
{
    static const struct {
        int by;
        bool reverse;
        const char *shown;
    } steps[] = {
        {0, false, "20 10 30 40 "},
        {1, false, "10 20 30 40 "},
        {1, false, "10 20 30 40 "}, /* equal rows stay in the order in which they came */
        {0, true, "30 40 20 10 "},
        {1, false, "10 20 30 40 "}, /* around the end, and not reversed */
        {-1, false, "10 20 30 40 "},
    };

    add(1, 20, "bravo");
    add(2, 10, "alpha");
    add(3, 30, "charlie");
    add(4, 40, "coming");
    grid_update(&t, &rows, 1);
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        if (steps[i].by != 0)
            grid_cycle_sort_column(&t, steps[i].by);
        if (steps[i].reverse)
            grid_sort_reverse(&t);
        assert_string_equal(shown(), steps[i].shown);
    }
}

GRID_TEST(marks_stay_with_their_rows)
{
    for (uint64_t i = 1; i <= 40; i++)
        add(i, i, "a");
    grid_update(&t, &rows, 1);
    for (size_t i = 40; i-- > 0;) {
        grid_move_to(&t, i);
        grid_toggle_mark(&t);
    }
    grid_move_to(&t, 4);
    grid_toggle_mark(&t); /* a second time takes the mark off */
    assert_int_equal(t.marks.count, 39);
    assert_int_equal(sum_chosen(), 40 * 41 / 2 - 5);
    grid_marks_clear(&t);
    assert_int_equal(sum_chosen(), 5); /* none is marked: the selected one */
}

/* Without memory the rows are shown as they came, and no row is marked. Later both work. */
GRID_TEST(each_allocation_may_fail)
{
    add(1, 20, "bravo");
    add(2, 10, "alpha");
    for (int n = 1;; n++) {
        grid_init(&t, &chosen);
        failing_alloc_at(n);
        grid_update(&t, &rows, 1);
        assert_int_equal(t.shown_count, 2);
        grid_toggle_mark(&t);

        bool failed = failing_alloc_off();

        t.is_order_stale = true;
        assert_string_equal(shown(), "10 20 ");
        if (t.marks.count == 0)
            grid_toggle_mark(&t);
        assert_int_equal(t.marks.count, 1);
        grid_fini(&t);
        if (!failed)
            break;
    }
    grid_init(&t, &plain);
}
