/*
 * Computes the position of each pane for a given terminal size. Panes appear in numerical order,
 * from top to bottom and from left to right. A small terminal shows one at a time. Pure.
 */
#ifndef P2PDI_TUI_LAYOUT_H
#define P2PDI_TUI_LAYOUT_H

#include "p2pdi/ui/widget/terminal.h"

#include <stddef.h>

enum pane {
    /* The panes of a peer. A library has only the index and the log. */
    PANE_PEERS,
    PANE_INDEX,
    PANE_TRANSFERS,
    PANE_LOG,
    PANE_PLOT,
    PANE_COUNT,
    /* An RS uses positions 2 and 3 for different panes. */
    PANE_RATES = PANE_INDEX,
    PANE_REQUESTS = PANE_TRANSFERS,
    PANE_FIRST = PANE_PEERS
};
#define PANE_FOCUS_MAX 4 /* the plot cannot have the focus */

struct layout {
    struct rect header, footer;
    struct rect load_line;        /* the line with threads and rates; h == 0: none */
    struct rect status_line;      /* the line for a message or the last request; h == 0: none */
    struct rect download_summary; /* shown if the transfers pane is hidden; h == 0: none */
    struct rect pane[PANE_COUNT]; /* including frames; h == 0: hidden */
    struct rect message;          /* the rows reserved by layout_params.message_rows */
    bool has_frames;              /* there is room for frames and titles */
    bool has_shared_borders;      /* panes 2 and 3 share their top border with the pane above */
    bool is_single_pane;          /* only the focused pane or the plot is shown */
};

/* The inputs of a layout, other than the terminal size. */
struct layout_params {
    enum pane focus;
    bool is_zoomed;      /* the user wants only the focused pane */
    bool is_plot_zoomed; /* the user wants only a peer's plot */
    bool is_downloading;
    size_t peer_count, rfc_count, download_count,
        upload_count; /* the number of rows in each table */
    int message_rows; /* rows to reserve above the footer for a message */
    bool has_log;     /* the log pane exists; only layout_remote reads this */
};

/* Removes up to h rows from the top of *from, and returns them. */
struct rect rect_cut_top(struct rect *from, int h);

void layout_peer(struct layout *l, int rows, int cols, const struct layout_params *n);
void layout_rs(struct layout *l, int rows, int cols, const struct layout_params *n);
/* Lays out a library, or a remote peer or RS. `has_index` is set if pane 2 lists documents. */
void layout_remote(struct layout *l, int rows, int cols, const struct layout_params *n,
                   bool has_index);

#endif
