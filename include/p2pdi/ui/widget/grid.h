/*
 * A scrolling table over the rows of a snapshot: cursor, marks, search, sorting and filtering. The
 * cursor follows its row from snapshot to snapshot. Drawing time depends only on the visible rows.
 * Sorting and filtering are repeated only when rows have changed, and use at most a tenth of the
 * elapsed time. UI thread only.
 */
#ifndef P2PDI_WIDGET_GRID_H
#define P2PDI_WIDGET_GRID_H

#include "p2pdi/ui/widget/marks.h"
#include "p2pdi/ui/widget/order.h"

struct grid {
    const struct table_type *type;
    const struct rows *rows; /* points into the current snapshot */
    struct row_criteria criteria;
    /* The indexes of the shown rows, in screen order. NULL: all rows, in the order of the snapshot. */
    uint32_t *order;
    size_t shown_count;
    /* The state of the snapshot's rows when `order` was computed. */
    uint64_t ordered_version, ordered_first_row_number;
    size_t ordered_count;
    int64_t ordered_at_us, sort_cost_us;
    bool is_order_stale; /* the sort order or filter has changed: recompute `order` */

    size_t cursor,
        top_position;      /* the positions of the selected row and of the first visible row */
    uint64_t cursor_id;    /* ID of the row at the cursor */
    bool is_cursor_pinned; /* the cursor stays at the top (or end, with follows_tail) */
    int page_lines;        /* lines available for rows at the last draw */
    int expanded_lines;    /* extra lines used by the selected row */
    struct rect area;      /* where the table was last drawn */
    int column_widths[COLUMNS_MAX], column_gaps[COLUMNS_MAX];

    char search_text[PROMPT_PATTERN_SIZE];
    struct marks marks;
    /* While a range is being marked: how it was started, its first row, and the previous marks. */
    enum grid_range_mode { RANGE_NONE, RANGE_BY_KEY, RANGE_BY_SHIFT } range_mode;
    uint64_t range_start_id;
    struct marks marks_before_range;
    int column_offset;       /* columns after the first that are scrolled out of view */
    size_t pinned_column;    /* the sort column, if the user has chosen the order; or COLUMN_NONE */
    bool has_hidden_columns; /* some columns did not fit at the last draw */
};

void grid_init(struct grid *t, const struct table_type *type);
void grid_fini(struct grid *t);

/* Switches to these rows, which must stay valid until the next call. Cheap if nothing changed. */
void grid_update(struct grid *t, const struct rows *rows, int64_t now_us);
/* Returns the row at the cursor, or NULL if the table is empty. */
const void *grid_selected_row(struct grid *t);
/* Returns the row at a position, or NULL if there is none. */
const void *grid_get_row(const struct grid *t, size_t position);

void grid_move_cursor(struct grid *t, int64_t step);
void grid_move_to(struct grid *t, size_t position);
/* Scrolls the columns sideways. Returns false if no more columns are hidden on that side. */
bool grid_scroll_columns(struct grid *t, int step);

/* Sorts by a column, or COLUMN_NONE. From then on, the headings and that column stay visible. */
void grid_set_sort(struct grid *t, size_t column, bool is_reversed);
/* Sorts by the next column to the right (step > 0) or left. */
void grid_cycle_sort_column(struct grid *t, int step);
/*
 * Sorts by the column whose heading is at (y, x), or reverses the order if already sorted by it.
 * Returns false if there is no heading there.
 */
bool grid_sort_by_clicked_heading(struct grid *t, int y, int x);
void grid_sort_reverse(struct grid *t);
void grid_set_filter(struct grid *t, const char *word);
void grid_set_peer_filter(struct grid *t, uint64_t peer_id);

/*
 * Moves to the next or previous row that matches t->search_text, wrapping around. Returns false if
 * none does.
 */
bool grid_search(struct grid *t, bool forward, bool from_here);
/*
 * Sets *total to the number of rows that match t->search_text, and *current to the number of
 * matches up to and including the cursor.
 */
void grid_count_matches(const struct grid *t, size_t *current, size_t *total);

/* Toggles the mark on the row at the cursor. */
void grid_toggle_mark(struct grid *t);
void grid_marks_clear(struct grid *t);
/* Marks all shown rows, or unmarks them if all are marked. */
void grid_toggle_shown_marks(struct grid *t);
/*
 * Starts or ends range marking, during which all rows between the start and the cursor are marked.
 */
void grid_toggle_range_marking(struct grid *t);
/* Moves the cursor by a row, and marks the old and the new row. Any other move ends this range. */
void grid_extend_marked_range(struct grid *t, int step);
/* Discards the marks of the range being marked. Returns false if there is none. */
bool grid_range_cancel(struct grid *t);
/*
 * Returns the next marked row, or the one at the cursor if none is marked; NULL at the end. *at is
 * the iterator state, which must start as 0.
 */
const void *grid_next_selected(struct grid *t, size_t *at);

/*
 * Draws the table. If it has the focus, the terminal's cursor goes to the selected row, for screen
 * readers.
 */
void grid_draw(struct grid *t, struct rect r, bool focused, const struct draw_context *m);
/* Formats the cursor position as "3/200", or "" if all rows are visible. */
void grid_format_position(const struct grid *t, char out[48]);
/*
 * Finds the position of the row that was last drawn on screen line y. Returns false if there is
 * none.
 */
bool grid_position_at(const struct grid *t, int y, size_t *position);

#endif
