/* The page with the results of a search of the texts. In the thread of tui_run. */
#ifndef P2PDI_TUI_HITS_H
#define P2PDI_TUI_HITS_H

#include "p2pdi/ui/tui/tui.h"
#include "p2pdi/ui/widget/column.h"
#include "p2pdi/ui/widget/keys.h"

struct hits {
    bool is_open;
    bool is_typed; /* the user is still typing the query */
    struct search_query query;
    struct tui_found found;
    size_t at, top;   /* the chosen hit, and the first visible one */
    size_t section;   /* the chosen section of the chosen hit */
    size_t page;      /* how many hits are visible */
    struct rect body; /* the area of the hits at the last drawing */
};

void hits_close(struct hits *h);
/* Returns the chosen hit; NULL if there are no hits. */
const struct search_hit *hits_chosen(const struct hits *h);
/* Handles a movement key. Returns false for any other key. */
bool hits_key(struct hits *h, enum key_action action);
/* Chooses the hit and the section in that row of the screen. false: there is none. */
bool hits_click(struct hits *h, int y);
/* Draws the page. has_peer: a peer is running, which can download the hits and ask other peers. */
void hits_draw(struct hits *h, struct rect all, const struct draw_context *m,
               const struct briefs *b, bool has_peer);

#endif
