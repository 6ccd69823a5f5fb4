/*
 * Where the panes are at each size of the screen. Panes stand in the order of their numbers, from
 * top to bottom and from left to right. A small screen shows one at a time. Pure.
 */
#ifndef P2PDI_TUI_LAYOUT_H
#define P2PDI_TUI_LAYOUT_H

#include "p2pdi/ui/widget/terminal.h"

#include <stdbool.h>
#include <stddef.h>

enum pane {
    /* The panes of a peer. A library has only the index and the log. */
    PANE_PEERS,
    PANE_INDEX,
    PANE_TRANSFERS,
    PANE_LOG,
    PANE_PLOT,
    PANES,
    /* An RS has two other panes between its peers and its log. */
    PANE_RATES = PANE_INDEX,
    PANE_REQUESTS = PANE_TRANSFERS,
    PANE_FIRST = PANE_PEERS
};
#define PANE_FOCUS_MAX 4 /* the plot cannot have the focus */

struct layout {
    struct rect header, footer;
    struct rect load;        /* the line about threads and rates; h == 0: there is none */
    struct rect last_line;   /* the line for a message or the last request; h == 0: none */
    struct rect summary;     /* sums up the downloads while their pane is hidden; h == 0: none */
    struct rect pane[PANES]; /* with their frames; h == 0: hidden */
    struct rect message;     /* the rows that layout_needs.message_rows has asked for */
    bool framed;             /* is there room for frames and titles? */
    bool joined;             /* panes 2 and 3 share their upper edge with the pane above */
    bool alone;              /* only the pane in focus is shown */
};

/* What a layout depends on besides the size. */
struct layout_needs {
    enum pane focus;
    bool alone;                             /* the user wants to see only the pane in focus */
    bool working;                           /* downloads are under way */
    size_t peers, rfcs, downloads, uploads; /* the number of rows in each table */
    int message_rows; /* rows above the footer that the panes leave free for a message */
    bool has_log;     /* the log pane exists; only layout_outside reads this */
};

/* Cuts h rows off the top, or as many as there are, and returns them. */
struct rect cut_top(struct rect *from, int h);

void layout_peer(struct layout *l, int rows, int cols, const struct layout_needs *n);
void layout_rs(struct layout *l, int rows, int cols, const struct layout_needs *n);
/* Lays out a library, or a remote peer or RS. index: pane 2 lists documents. */
void layout_outside(struct layout *l, int rows, int cols, const struct layout_needs *n, bool index);

#endif
