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
    size_t section;   /* the chosen one of that hit */
    size_t page;      /* how many are visible */
    struct rect body; /* of the last drawing */
};

void hits_close(struct hits *h);
/* NULL: there are none. */
const struct search_hit *hits_chosen(const struct hits *h);
/* Carries out a key that moves. false: it is another key. */
bool hits_key(struct hits *h, enum key_action action);
/* Chooses the hit and the section in that row of the screen. false: there is none. */
bool hits_click(struct hits *h, int y);
/* has_peer: it can download the hits. */
void hits_draw(struct hits *h, struct rect all, const struct moment *m, const struct briefs *b,
               bool has_peer);

#endif
