/* Helpers shared by grid.c and grid_draw.c. UI thread only. */
#ifndef P2PDI_WIDGET_GRID_IMPL_H
#define P2PDI_WIDGET_GRID_IMPL_H

#include "p2pdi/ui/widget/grid.h"

/* Maps a display position to the row's index in the snapshot. */
static inline size_t grid_row_index(const struct grid *t, size_t position)
{
    return t->order != NULL ? t->order[position] : position;
}

/* Returns the number that identifies the row across snapshots. */
static inline uint64_t grid_row_id(const struct grid *t, size_t row)
{
    if (t->type->id_column != NULL)
        return column_sort_key(t->type->id_column, rows_at(t->rows, row));
    return t->rows->first_row_number + row;
}

static inline bool grid_has_headings(const struct grid *t, struct rect r)
{
    if (r.h < 2)
        return false;
    if (t->pinned_column != COLUMN_NONE)
        return true;
    if (t->type->hides_headings)
        return false;
    return r.h > t->type->min_rows_for_headings || t->shown_count < (size_t)r.h;
}

#endif
