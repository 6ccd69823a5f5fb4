/* Draws the bottom line, which lists the keys of the current view. UI thread only. */
#ifndef P2PDI_WIDGET_HINTS_H
#define P2PDI_WIDGET_HINTS_H

#include "p2pdi/ui/widget/cells.h"

/* Flags for the focused view and its state. They select the keys that the bottom line lists. */
enum hints_flag {
    HINTS_PEERS = 1 << 0, /* panes of a peer */
    HINTS_INDEX = 1 << 1,
    HINTS_TRANSFERS = 1 << 2,
    HINTS_LOG = 1 << 3,
    HINTS_RECORDS = 1 << 4, /* panes of the RS */
    HINTS_RATES = 1 << 5,
    HINTS_REQUESTS = 1 << 6,
    HINTS_RS_LOG = 1 << 7,
    HINTS_READER = 1 << 8,
    HINTS_CONTENTS = 1 << 9,
    HINTS_DEMO = 1 << 10,
    HINTS_DEMO_SCROLLS = 1 << 11,
    HINTS_DEMO_CONTINUE = 1 << 24,
    HINTS_REMOTE = 1 << 12,     /* a remote peer or RS; only public data is shown */
    HINTS_ERRATA = 1 << 13,     /* the reader shows errata */
    HINTS_UNVERIFIED = 1 << 14, /* the open RFC has unverified errata */
    HINTS_HITS = 1 << 15,
    HINTS_DOWNLOAD = 1 << 16, /* the search results can be downloaded */
    HINTS_LIBRARY = 1 << 17,
    HINTS_FIND = 1 << 18,       /* full-text search is available in a library */
    HINTS_INDEX_FIND = 1 << 21, /* full-text search is available in a peer's RFC index */
    HINTS_SERVER = 1 << 22,     /* the server's dashboard can be opened */
    HINTS_ZOOM = 1 << 23,       /* zooming changes the layout */
    HINTS_NESTED = 1 << 25,     /* quitting returns to a peer's dashboard */
    HINTS_TYPING = 1 << 26,     /* a full-text query is being typed, on a peer or in a library */
    HINTS_TYPING_PEER = 1 << 27,
    HINTS_LINE = 1 << 28,        /* the cursor is on a log line without messages */
    HINTS_MESSAGES = 1 << 29,    /* the cursor is on a request, whose messages can be shown */
    HINTS_DOWNLOADING = 1 << 19, /* downloads are active or queued */
    HINTS_PAUSED = 1 << 20
};

/*
 * Draws the keys for `flags`, a mask of enum hints_flag. `next` labels the key for the next pane:
 * the name of that pane if it is hidden, "" if there is no other pane, otherwise NULL.
 */
void hints_draw(struct rect r, unsigned flags, const char *next);

#endif
