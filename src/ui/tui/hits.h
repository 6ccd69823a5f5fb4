/* The page of full-text search results. UI thread only. */
#ifndef P2PDI_TUI_HITS_H
#define P2PDI_TUI_HITS_H

#include "p2pdi/ui/tui/tui.h"
#include "p2pdi/ui/widget/column.h"
#include "p2pdi/ui/widget/keys.h"

struct search_page {
    bool is_open;
    bool is_typing; /* the user is still typing the query */
    struct search_query query;
    struct tui_search_status status;
    size_t cursor, top;      /* the selected hit, and the first visible one */
    size_t selected_section; /* the selected section of the selected hit */
    size_t page_size;        /* number of visible hits */
    struct rect body;        /* where the hits were last drawn */
};

void hits_close(struct search_page *h);
/* Returns the selected hit, or NULL if there are no hits. */
const struct search_hit *hits_selected(const struct search_page *h);
/* Handles a movement key. Returns false for any other key. */
bool hits_handle_key(struct search_page *h, enum key_action action);
/* Selects the hit and the section on screen row y. Returns false if there is none. */
bool hits_handle_click(struct search_page *h, int y);
/* Draws the page. `has_peer` is set if a running peer can download hits and query other peers. */
void hits_draw(struct search_page *h, struct rect area, const struct draw_context *m,
               const struct briefs *b, bool has_peer);

#endif
