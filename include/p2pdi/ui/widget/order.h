/* Filters and sorts the rows of a table. UI thread only. */
#ifndef P2PDI_WIDGET_ORDER_H
#define P2PDI_WIDGET_ORDER_H

#include "p2pdi/ui/widget/column.h"
#include "p2pdi/ui/widget/prompt.h"

struct row_criteria {
    size_t sort_column; /* the column to sort by; COLUMN_NONE: the order of the snapshot */
    bool is_reversed;
    uint64_t peer_filter;
    char filter[PROMPT_PATTERN_SIZE];
};

/*
 * Sets *rows to the indexes of the rows that are shown, and *count to their number. The caller
 * frees *rows, which is NULL if all rows are shown in their original order. On DI_NOMEM, nothing is
 * set.
 */
enum di_err order_rows(const struct row_criteria *o, const struct table_type *type,
                       const struct rows *from, uint32_t **rows, size_t *count);

#endif
