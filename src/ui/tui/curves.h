/*
 * Draws the panes with plots. For a peer, a cumulative curve shows the arrival of documents from
 * each source, and one more from all sources. For the RS, the pane shows the rates of requests,
 * errors and registrations. In the thread of tui_run.
 */
#ifndef P2PDI_TUI_CURVES_H
#define P2PDI_TUI_CURVES_H

#include "p2pdi/ui/widget/column.h"
#include "p2pdi/ui/widget/plot.h"

#define CURVES_MAX 26

/* The cumulative curves of the downloads. A zeroed struct has none. */
struct curves {
    /* The version of the transfers from which the curves were computed, and the times of doing so. */
    uint64_t version;
    int64_t start_us, made_at_us, cost_us;
    struct plot_curve curves[CURVES_MAX + 1]; /* one for each source, and one for their sum */
    size_t count;
    int64_t *values;
};

/* Computes the curves again if the transfers have changed. Spends at most a tenth of the time on it. */
void curves_update(struct curves *c, const struct snap_content *s, int64_t now_us);
void curves_fini(struct curves *c);
/* How long the last downloads took together, or have taken so far. */
int64_t curves_total_us(const struct draw_context *m);
/* Draws the curves above the download and upload rates, and the legend on the frame below r. */
void curves_draw_peer(struct rect r, const struct curves *c, const struct draw_context *m);
void curves_draw_rs(struct rect r, const struct draw_context *m);

#endif
