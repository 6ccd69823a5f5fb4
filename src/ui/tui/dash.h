/* A dashboard: its panes, the focus, and drawing. UI thread only. */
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
    enum pane last_valid_focus; /* the focus as of the last dash_validate_focus */
    bool is_zoomed;             /* only the focused pane is shown */
    bool is_plot_zoomed;        /* the plot covers all panes, until the next key for them */
    struct curves curves;       /* the download curves; not used for the RS */
};

/* Sets up the tables. The demo has its own view, and uses only the curves. */
void dash_init(struct dash *d, const struct tui_config *cfg);
void dash_fini(struct dash *d);
/* Switches to the snapshot in `m`, which must stay valid until the next call. */
void dash_update(struct dash *d, const struct draw_context *m);
/* Returns the table of a pane, or NULL if it has none. */
struct grid *dash_pane_table(struct dash *d, enum pane p);
/* Returns the table of this type, or its variant for a remote peer or RS; NULL if there is none. */
struct grid *dash_find_table(struct dash *d, const struct table_type *type);
/* Returns the name of a pane, such as "transfers". */
const char *dash_pane_name(const struct dash *d, enum pane p);
/* Returns the table of the focused pane. */
struct grid *dash_focused_table(struct dash *d);
/* Moves the focus to the previous (step -1) or next (step 1) pane, if there is one. */
void dash_focus_sideways(struct dash *d, int step);
/* Advances the focus if its pane does not exist. A remote peer or RS has fewer panes. */
void dash_validate_focus(struct dash *d, const struct draw_context *m);
/* Does the dashboard have this pane? For a remote peer or RS, panes without rows are left out. */
bool dash_has_pane(const struct dash *d, enum pane p, const struct draw_context *m);
/* Is the focused pane the dashboard's only pane? */
bool dash_has_one_pane(const struct dash *d, const struct draw_context *m);
/*
 * Draws the dashboard, with `message` at the bottom. If `message` is NULL, a server error is shown
 * there for as long as it persists.
 */
void dash_draw(struct dash *d, struct rect area, const struct draw_context *m, const char *message,
               unsigned style);
/* Returns the pane at a screen position, or PANE_COUNT if there is none. */
enum pane dash_pane_at(const struct dash *d, int y, int x);

#endif
