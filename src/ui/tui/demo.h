/* Draws the demo: each peer's progress, the times of the runs, and the comparison at the end. */
#ifndef P2PDI_TUI_DEMO_H
#define P2PDI_TUI_DEMO_H

#include "curves.h"
#include "p2pdi/ui/widget/keys.h"

/* The state of the demo view. Zero-initialise it. */
struct demo {
    bool can_continue; /* Enter ends the demo and starts a peer for the user */
    int top_line;      /* the first visible line of the table or, at the end, of the comparison */
    int page_lines;    /* lines scrolled by a page key */
    bool is_finished;
};

void demo_handle_key(struct demo *d, enum key_action action);
void demo_draw(struct demo *d, struct rect area, const struct curves *c,
               const struct draw_context *m);

#endif
