/*
 * A scrolling table over the rows of a snapshot: cursor, marks, search, sorting, filter. The cursor
 * stays with its row from snapshot to snapshot. Only visible rows cost time to draw. The table
 * sorts and filters again only when rows have changed, and spends at most a tenth of the time on
 * that. In the thread of tui_run.
 */
#ifndef P2PDI_WIDGET_GRID_H
#define P2PDI_WIDGET_GRID_H

#include "p2pdi/ui/widget/marks.h"
#include "p2pdi/ui/widget/order.h"

struct grid {
    const struct table_type *type;
    const struct rows *rows; /* points into the current snapshot */
    struct order by;
    /* The indexes of the shown rows, in screen order. NULL: all rows, in the order of the snapshot. */
    uint32_t *order;
    size_t shown;
    /* The state of the snapshot's rows when `order` was computed. */
    uint64_t ordered_version, ordered_first;
    size_t ordered_count;
    int64_t ordered_at_us, order_cost_us;
    bool stale; /* the sort order or the filter has changed, so `order` must be computed again */

    size_t cursor, top; /* the positions of the selected row and of the first visible row */
    uint64_t cursor_id; /* the identity of the row at the cursor */
    bool pinned; /* the cursor stays at the top (with at_bottom: the end) and follows no row */
    int page;    /* the screen lines that were available for rows at the last drawing */
    int extra;   /* the lines that the selected row took besides its first one */
    struct rect drawn; /* the area of the last drawing */
    int widths[COLUMNS_MAX];

    char search[128];
    struct marks marks;
    /* While the user marks a range: how and at which row it began, and the marks before it. */
    enum grid_range { RANGE_NONE, RANGE_BY_KEY, RANGE_BY_SHIFT } range;
    uint64_t range_from;
    struct marks marks_before;
    int shift;   /* columns that are scrolled away to the left, after the first */
    bool narrow; /* columns were left out at the last drawing */
};

void grid_init(struct grid *t, const struct table_type *type);
void grid_fini(struct grid *t);

/* Shows these rows, which live until the next call. Quick if nothing changed. */
void grid_update(struct grid *t, const struct rows *rows, int64_t now_us);
/* The row at the cursor; NULL: the table is empty. */
const void *grid_selected(struct grid *t);
/* The row at a position; NULL: there is none. */
const void *grid_shown(const struct grid *t, size_t position);

void grid_move(struct grid *t, int64_t by);
void grid_move_to(struct grid *t, size_t position);
/* Scrolls the columns sideways. false: no more columns are hidden on that side. */
bool grid_shift(struct grid *t, int by);

/* Sorts by the next column to the right (by > 0) or left. */
void grid_sort_by(struct grid *t, int by);
/* Sorts by the column whose title is at y, x, or reverses its order. false: no title is there. */
bool grid_sort_at(struct grid *t, int y, int x);
void grid_sort_reverse(struct grid *t);
void grid_set_filter(struct grid *t, const char *word);
void grid_set_argument(struct grid *t, uint64_t argument);

/* Goes to the next or previous row that matches t->search, wrapping around. false: none matches. */
bool grid_search(struct grid *t, bool forward, bool from_here);
/* Sets *of to the number of rows that match t->search, and *at to the number up to the cursor. */
void grid_matches(const struct grid *t, size_t *at, size_t *of);

/* Marks the row at the cursor, or takes its mark off. */
void grid_mark(struct grid *t);
void grid_marks_clear(struct grid *t);
/* Marks all rows that are shown, or takes their marks off if all have one. */
void grid_mark_shown(struct grid *t);
/* Begins or ends a range. While it is open, moving marks all rows from its start to the cursor. */
void grid_range(struct grid *t);
/* Moves the cursor by a row, and marks the old and the new row. Any other move ends this range. */
void grid_range_move(struct grid *t, int by);
/* Takes back the marks of the range that is being marked. false: there is none. */
bool grid_range_drop(struct grid *t);
/*
 * Returns the next marked row, or the one at the cursor if none is marked; NULL: there are no more.
 * *at is the caller's place, 0 at the start.
 */
const void *grid_next_chosen(struct grid *t, size_t *at);

/*
 * Draws the table. If it has the focus, the terminal's cursor goes to the selected row, for screen
 * readers.
 */
void grid_draw(struct grid *t, struct rect r, bool focused, const struct draw_context *m);
/* Writes the position of the cursor as "3/200"; "" if all rows are visible. */
void grid_position_text(const struct grid *t, char out[48]);
/* Finds the position of the table row that was last drawn in screen line y. false: there is none. */
bool grid_position_at(const struct grid *t, int y, size_t *position);

#endif
