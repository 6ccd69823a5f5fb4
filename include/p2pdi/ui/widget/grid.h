/*
 * A scrolling table over the rows of a snapshot: cursor, marks, search, sorting, filter. The cursor
 * stays with its row from snapshot to snapshot. Drawing costs what is visible. Order and filter are
 * worked out again only when rows changed, and in at most a tenth of the time. In the thread of
 * tui_run.
 */
#ifndef P2PDI_WIDGET_GRID_H
#define P2PDI_WIDGET_GRID_H

#include "p2pdi/ui/widget/marks.h"
#include "p2pdi/ui/widget/order.h"

struct grid {
    const struct table_type *type;
    const struct rows *rows; /* of the current snapshot */
    struct order by;
    /* Numbers of the rows in the order of the screen; NULL: all rows as they came. */
    uint32_t *order;
    size_t shown;
    /* What order was made of, and when. */
    uint64_t ordered_version, ordered_first;
    size_t ordered_count;
    int64_t ordered_at_us, order_cost_us;
    bool stale; /* by has changed since */

    size_t cursor, top; /* positions on the screen's list */
    uint64_t cursor_id; /* of the row at the cursor */
    bool pinned;        /* the cursor stays at the first place (at_bottom: the last) instead */
    int page;           /* lines for rows at the last drawing */
    int extra;          /* of these, what the selected row took besides its first line */
    struct rect drawn;  /* and where */
    int widths[COLUMNS_MAX];

    char search[128];
    struct marks marks;
    /* While a range is marked: where it began, and the marks before. */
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
/* Scrolls the columns. false: there are no more. */
bool grid_shift(struct grid *t, int by);

/* Sorts by the next column to the right (by > 0) or left. */
void grid_sort_by(struct grid *t, int by);
/* Sorts by the column whose title is at that cell, or reverses it. false: there is no title. */
bool grid_sort_at(struct grid *t, int y, int x);
void grid_sort_reverse(struct grid *t);
void grid_set_filter(struct grid *t, const char *word);
void grid_set_argument(struct grid *t, uint64_t argument);

/* Goes to the next row with t->search, or the one before, around the end. false: there is none. */
bool grid_search(struct grid *t, bool forward, bool from_here);
/* Counts the rows with t->search: *of them, and *at is the one at the cursor. */
void grid_matches(const struct grid *t, size_t *at, size_t *of);

/* Marks the row at the cursor, or takes its mark off. */
void grid_mark(struct grid *t);
void grid_marks_clear(struct grid *t);
/* Marks all rows that are shown, or takes their marks off if all have one. */
void grid_mark_shown(struct grid *t);
/* Begins a range at the cursor, or ends it. Moves mark the rows from there to the cursor. */
void grid_range(struct grid *t);
/* Moves by a row and marks both. The next other move ends this range. */
void grid_range_move(struct grid *t, int by);
/* Takes back the marks of the range that is being marked. false: there is none. */
bool grid_range_drop(struct grid *t);
/*
 * Returns the next marked row, or the one at the cursor if none is marked; NULL: there are no more.
 * *at is the caller's place, 0 at the start.
 */
const void *grid_next_chosen(struct grid *t, size_t *at);

/* If it has the focus, the terminal's cursor goes to the selected row, for screen readers. */
void grid_draw(struct grid *t, struct rect r, bool focused, const struct moment *m);
/* "3/200", the place of the cursor; "" if all rows are visible. */
void grid_position_text(const struct grid *t, char out[48]);
/* Finds the position at a screen row of the last drawing. false: there is none. */
bool grid_position_at(const struct grid *t, int y, size_t *position);

#endif
