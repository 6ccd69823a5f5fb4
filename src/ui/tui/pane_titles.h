/*
 * Formats the header of a dashboard, and the titles of its panes. On a narrow terminal, titles drop
 * words and keep numbers. UI thread only.
 */
#ifndef P2PDI_TUI_PANE_TITLES_H
#define P2PDI_TUI_PANE_TITLES_H

#include "layout.h"
#include "p2pdi/ui/tui/tui.h"
#include "p2pdi/ui/widget/grid.h"

#define TITLE_SIZE 1024

/* Formats the longest title of the pane that fits into w cells. `t` is its table, or NULL. */
void title_format(enum tui_kind kind, enum pane p, const struct grid *t,
                  const struct draw_context *m, int w, char out[TITLE_SIZE]);
/* Appends the last component of the library's path to a title, if both fit in w cells. */
void title_append_library(const char *library, int w, char title[TITLE_SIZE]);

/* These draw the first header line. */
void header_draw_peer(struct rect r, const struct draw_context *m);
void header_draw_library(struct rect r, const char *title);
void header_draw_rs(struct rect r, const struct draw_context *m, bool is_nested);
/* Draws the second header line: connections, threads, rates and rate limits. */
void header_draw_load(struct rect r, const struct stats_load *load);

#endif
