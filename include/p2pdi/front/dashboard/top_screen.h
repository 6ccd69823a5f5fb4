/*
 * A dashboard of something that other processes run: `p2pdi top` and the demo. Another thread fills
 * the board; the main thread draws.
 */
#ifndef P2PDI_DASHBOARD_TOP_SCREEN_H
#define P2PDI_DASHBOARD_TOP_SCREEN_H

#include "p2pdi/front/console/events.h"

#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/stats/snapshot.h"
#include "p2pdi/common/system/system.h"
#include "p2pdi/ui/tui/tui.h"

#include <stdbool.h>

struct top_screen {
    struct wake_fd wake;
    /* Gets the lines that are printed while the screen is shown; may be NULL. */
    events_line_fn *line;
    struct lock lock; /* guards what follows */
    struct cond changed;
    struct snap_board board;
    bool filled; /* there is something to show */
    bool over;   /* no more updates will come, so the screen ends */
};

enum di_err top_screen_init(struct top_screen *s) DI_MUST_CHECK;
void top_screen_fini(struct top_screen *s);

/* Wakes the screen after a change of `board` or `over`. The caller holds the lock. */
void top_screen_tell_locked(struct top_screen *s);
/* Sets what a dashboard needs: the terminal, the snapshots of the board, and s as the context. */
void top_screen_connect(struct top_screen *s, struct tui_config *cfg);
/*
 * Waits until there is something to show, and shows it until the user quits, a signal comes or it
 * is over. cfg has the kind and the callbacks for commands, whose ctx is s. Main thread.
 */
enum cli_exit top_screen_run(struct top_screen *s, struct events *e, struct tui_config *cfg)
    DI_MUST_CHECK;

#endif
