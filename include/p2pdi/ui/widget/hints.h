/* Draws the bottom line, which lists the keys of the current view. In the thread of tui_run. */
#ifndef P2PDI_WIDGET_HINTS_H
#define P2PDI_WIDGET_HINTS_H

#include "p2pdi/ui/widget/cells.h"

/* Flags for the view in focus and its state. They select the keys that the bottom line lists. */
enum hints_place {
    HINTS_PEERS = 1, /* panes of a peer */
    HINTS_INDEX = 2,
    HINTS_TRANSFERS = 4,
    HINTS_LOG = 8,
    HINTS_RECORDS = 16, /* panes of the RS */
    HINTS_RATES = 32,
    HINTS_REQUESTS = 64,
    HINTS_RS_LOG = 128,
    HINTS_READER = 256,
    HINTS_CONTENTS = 512,
    HINTS_DEMO = 1024, /* the demo has no help screen, so the bottom line lists all its keys */
    HINTS_DEMO_SCROLLS = 2048,
    HINTS_DEMO_GOES_ON = 1 << 24,
    HINTS_OUTSIDE = 4096,     /* a remote peer or RS, of which only the public answers are shown */
    HINTS_ERRATA = 8192,      /* the reader shows errata */
    HINTS_UNVERIFIED = 16384, /* the open RFC has unverified errata */
    HINTS_HITS = 32768,
    HINTS_DOWNLOAD = 65536, /* the search results can be downloaded */
    HINTS_LIBRARY = 131072,
    HINTS_FIND = 262144,    /* the texts of the library can be searched */
    HINTS_WORKING = 524288, /* downloads are active or queued */
    HINTS_PAUSED = 1048576
};

/*
 * Draws the keys for `place`, a set of enum hints_place. `next` labels the key for the next pane:
 * the name of that pane if it is hidden, "" if there is no other pane, otherwise NULL.
 */
void hints_draw(struct rect r, unsigned place, const char *next);

#endif
