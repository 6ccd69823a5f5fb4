/* Which rows a table shows, and in which order. In the thread of tui_run. */
#ifndef P2PDI_WIDGET_ORDER_H
#define P2PDI_WIDGET_ORDER_H

#include "p2pdi/ui/widget/column.h"

struct order {
    size_t sort;  /* the column; COLUMN_NONE: as the rows came */
    bool reverse; /* the other way round */
    uint64_t argument;
    char filter[128];
};

/*
 * Sets *rows to the numbers of the rows that are shown, for free(), and *count. *rows is NULL if
 * all rows are shown as they came. DI_NOMEM: nothing is set.
 */
enum di_err order_rows(const struct order *o, const struct table_type *type,
                       const struct rows *from, uint32_t **rows, size_t *count) DI_MUST_CHECK;

#endif
