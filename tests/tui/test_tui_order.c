/* Sorts every table by each of its columns, in both directions, and compares with qsort. */
#include "../support/test.h"

#include "../../src/ui/tui/views.h"
#include "model.h"
#include "p2pdi/ui/widget/order.h"

#include <stdlib.h>
#include <strings.h>

/* The arguments of compare_rows, since qsort passes no context. */
static struct {
    const struct rows *rows;
    const struct column *column;
    bool is_descending;
} sorting;

static int compare_cells(const struct column *c, const void *a, const void *b)
{
    if (column_sort_text(c, a) != NULL)
        return strcasecmp(column_sort_text(c, a), column_sort_text(c, b));
    if (column_sort_key(c, a) == column_sort_key(c, b))
        return 0;
    return column_sort_key(c, a) < column_sort_key(c, b) ? -1 : 1;
}

/* Equal rows keep the order of the snapshot in both directions. */
static int compare_rows(const void *pa, const void *pb)
{
    const uint32_t *a = pa, *b = pb;
    const int order =
        compare_cells(sorting.column, rows_at(sorting.rows, *a), rows_at(sorting.rows, *b));

    if (order == 0)
        return *a < *b ? -1 : 1;
    return sorting.is_descending ? -order : order;
}

static void check_order(const struct table_type *type, const struct rows *rows,
                        struct row_criteria by)
{
    uint32_t *expected = calloc(rows->count, sizeof(*expected));
    uint32_t *actual = NULL;
    size_t count = 0;

    assert_non_null(expected);
    for (uint32_t i = 0; i < rows->count; i++)
        expected[i] = i;
    sorting.rows = rows;
    sorting.column = &type->columns[by.sort_column];
    sorting.is_descending = sorting.column->sorts_descending != by.is_reversed;
    qsort(expected, rows->count, sizeof(*expected), compare_rows);
    if (sorting.column->adjust_order != NULL)
        sorting.column->adjust_order(rows, expected, rows->count);
    assert_int_equal(order_rows(&by, type, rows, &actual, &count), DI_OK);
    assert_int_equal(count, rows->count);
    for (size_t i = 0; i < count; i++)
        if (actual[i] != expected[i])
            fail_msg("sorted by '%s'%s, position %zu has row %u instead of %u",
                     sorting.column->title, by.is_reversed ? " in reverse" : "", i, actual[i],
                     expected[i]);
    free(actual);
    free(expected);
}

TEST(every_column_sorts_as_qsort_does)
{
    struct snap_builder peer, rs;
    const struct {
        const struct table_type *type;
        const struct rows *rows;
    } tables[] = {
        {&view_peers, &peer.content.peers},         {&view_remote_peers, &peer.content.peers},
        {&view_index, &peer.content.rfcs},          {&view_library, &peer.content.rfcs},
        {&view_transfers, &peer.content.transfers}, {&view_log, &peer.content.log},
        {&view_records, &rs.content.records},       {&view_requests, &rs.content.requests},
    };

    snap_builder_init(&peer);
    snap_builder_init(&rs);
    model_fill(&peer, SCENE_MOVED, MODEL_NOW_US);
    model_fill(&rs, SCENE_RS, MODEL_NOW_US);
    for (size_t t = 0; t < sizeof(tables) / sizeof(tables[0]); t++) {
        assert_true(tables[t].rows->count > 2);
        for (size_t c = 0; c < tables[t].type->column_count; c++) {
            check_order(tables[t].type, tables[t].rows, (struct row_criteria){.sort_column = c});
            check_order(tables[t].type, tables[t].rows,
                        (struct row_criteria){.sort_column = c, .is_reversed = true});
        }
    }
    snap_builder_fini(&peer);
    snap_builder_fini(&rs);
}
