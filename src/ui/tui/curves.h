/*
 * The panes of curves. A peer's shows how its documents came in: a cumulative curve for each peer
 * that they came from, and one for all of them. The RS's shows the rates of requests, errors
 * and registrations. In the thread of tui_run.
 */
#ifndef P2PDI_TUI_CURVES_H
#define P2PDI_TUI_CURVES_H

#include "p2pdi/ui/widget/column.h"
#include "p2pdi/ui/widget/plot.h"

#define CURVES_MAX 26

/* Zeroed at the start. */
struct curves {
    /* What they were made of, when, and how long that took. */
    uint64_t version;
    int64_t start_us, made_at_us, cost_us;
    struct plot_curve curves[CURVES_MAX + 1]; /* and the one of all peers */
    size_t count;
    int64_t *values;
};

/* Makes them again if transfers changed, in at most a tenth of the time. */
void curves_update(struct curves *c, const struct snap_content *s, int64_t now_us);
void curves_fini(struct curves *c);
/* How long the last downloads took together, or have taken so far. */
int64_t curves_total_us(const struct moment *m);
/* Draws the curves, and below them how many bytes come and go. */
void curves_draw_peer(struct rect r, const struct curves *c, const struct moment *m);
void curves_draw_rs(struct rect r, const struct moment *m);

#endif
