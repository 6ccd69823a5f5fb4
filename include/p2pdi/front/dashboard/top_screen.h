/*
 * A dashboard for work that runs in other processes: `p2pdi top` and the demo. Another thread
 * updates the displayed data (`board`); the main thread draws.
 */
#ifndef P2PDI_DASHBOARD_TOP_SCREEN_H
#define P2PDI_DASHBOARD_TOP_SCREEN_H

#include "p2pdi/front/console/events.h"

#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/stats/snapshot.h"
#include "p2pdi/common/system/system.h"
#include "p2pdi/ui/tui/tui.h"

struct top_screen {
    struct wake_fd wake;
    /* Receives the lines that are printed while the dashboard is shown; may be NULL. */
    events_line_fn *on_line;
    struct lock lock; /* guards the fields below */
    struct cond changed;
    struct snap_builder board;
    bool has_data;
    bool is_finished; /* no more updates will arrive, so the dashboard closes */
};

enum di_err top_screen_init(struct top_screen *s);
void top_screen_fini(struct top_screen *s);

/*
 * Wakes the dashboard after the snapshot builder or `is_finished` has changed. The caller holds the
 * lock.
 */
void top_screen_notify_locked(struct top_screen *s);
/* Fills in the terminal descriptors and the snapshot callback of `cfg`, with `s` as the context. */
void top_screen_configure(struct top_screen *s, struct tui_config *cfg);
/*
 * Waits for data, and shows it until the user quits, a signal arrives or `is_finished` is set.
 * `cfg` supplies the kind and the command callbacks, whose ctx is `s`. Main thread.
 */
enum cli_exit top_screen_run(struct top_screen *s, struct events *e, struct tui_config *cfg);

#endif
