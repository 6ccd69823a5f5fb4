/* A dashboard: its panes, the one in focus, and how they are drawn. In the thread of tui_run. */
#ifndef P2PDI_TUI_DASH_H
#define P2PDI_TUI_DASH_H

#include "curves.h"
#include "layout.h"
#include "p2pdi/ui/tui/tui.h"
#include "p2pdi/ui/widget/grid.h"

struct dash {
    enum tui_kind kind;
    const struct tui_config *cfg;
    struct grid table[PANE_FOCUS_MAX]; /* indexed by pane; some panes have no table */
    struct layout layout;
    enum pane focus;
    enum pane focus_settled; /* the focus after the last dash_settle_focus */
    bool alone;              /* only the pane in focus is shown */
    struct curves curves;    /* the download curves; not used for the RS */
};

/* Sets up the tables. The demo has a screen of its own, and uses only the curves. */
void dash_init(struct dash *d, const struct tui_config *cfg);
void dash_fini(struct dash *d);
/* Shows this snapshot, which lives until the next call. */
void dash_update(struct dash *d, const struct draw_context *m);
/* The table of a pane; NULL: it has none. */
struct grid *dash_table_of(struct dash *d, enum pane p);
/* Returns the table of this type, or its variant for a remote peer or RS; NULL if there is none. */
struct grid *dash_table_for(struct dash *d, const struct table_type *type);
/* The name of a pane: "transfers". */
const char *dash_pane_name(const struct dash *d, enum pane p);
/* The table in focus. */
struct grid *dash_table(struct dash *d);
/* Moves the focus to the pane before (by -1) or the next one (by 1), if there is one. */
void dash_focus_sideways(struct dash *d, int by);
/* Moves the focus on if its pane does not exist. A remote peer or RS has fewer panes. */
void dash_settle_focus(struct dash *d, const struct draw_context *m);
/* Does the dashboard have this pane? For a remote peer or RS, panes without rows are left out. */
bool dash_has_pane(const struct dash *d, enum pane p, const struct draw_context *m);
/* Is the pane in focus the only one that this dashboard has? */
bool dash_has_one_pane(const struct dash *d, const struct draw_context *m);
/*
 * Draws the dashboard, and `message` at the bottom unless that is NULL. Without a message, an error
 * of the server is shown there for as long as it lasts.
 */
void dash_draw(struct dash *d, struct rect all, const struct draw_context *m, const char *message,
               unsigned style);
/* The pane at a cell of the screen; PANES: there is none. */
enum pane dash_pane_at(const struct dash *d, int y, int x);

#endif
