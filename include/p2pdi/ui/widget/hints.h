/* The bottom line: the keys that do something here, if there is room. In the thread of tui_run. */
#ifndef P2PDI_WIDGET_HINTS_H
#define P2PDI_WIDGET_HINTS_H

#include "p2pdi/ui/widget/cells.h"

/* What has the focus. */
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
    HINTS_DEMO = 1024, /* has no help screen, so all its keys are here */
    HINTS_DEMO_SCROLLS = 2048,
    HINTS_DEMO_GOES_ON = 1 << 24,
    HINTS_OUTSIDE = 4096,     /* panes of what is seen from outside */
    HINTS_ERRATA = 8192,      /* the reader shows some, */
    HINTS_UNVERIFIED = 16384, /* or could show more */
    HINTS_HITS = 32768,
    HINTS_DOWNLOAD = 65536, /* a peer can download them */
    HINTS_LIBRARY = 131072,
    HINTS_FIND = 262144,    /* its texts can be searched */
    HINTS_WORKING = 524288, /* a peer downloads */
    HINTS_PAUSED = 1048576
};

/*
 * place: one or several. next: the name of the next pane, if it is hidden, for the key that goes
 * there; "" if there is no other pane; otherwise NULL.
 */
void hints_draw(struct rect r, unsigned place, const char *next);

#endif
