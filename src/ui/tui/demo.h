/* Draws the demo: each peer's progress, the times of the runs, and the comparison at the end. */
#ifndef P2PDI_TUI_DEMO_H
#define P2PDI_TUI_DEMO_H

#include "curves.h"
#include "p2pdi/ui/widget/keys.h"

/* The state of the demo's screen. It starts zeroed. */
struct demo {
    bool goes_on; /* Enter ends the demo and starts a peer for the user */
    int top;      /* the first visible line of the table or, at the end, of the comparison */
    int page;     /* lines that a page key moves */
    bool over;
};

/* Scrolls by a key. */
void demo_key(struct demo *d, enum key_action action);
void demo_draw(struct demo *d, struct rect all, const struct curves *c,
               const struct draw_context *m);

#endif
