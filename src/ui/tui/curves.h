/*
 * Draws the plot panes. For a peer, cumulative curves show the arrival of documents from each
 * source. For the RS, the pane shows the rates of requests, errors and registrations. UI thread
 * only.
 */
#ifndef P2PDI_TUI_CURVES_H
#define P2PDI_TUI_CURVES_H

#include "p2pdi/ui/widget/column.h"
#include "p2pdi/ui/widget/plot.h"

#define CURVES_MAX 26

/* The cumulative curves of the downloads. A zeroed struct has none. */
struct curves {
    /*
     * The version of the transfer table that the curves were computed from, and when they were
     * computed and how long that took.
     */
    uint64_t transfers_version;
    int64_t start_us, computed_at_us, compute_time_us;
    struct plot_curve curves[CURVES_MAX]; /* one for each source */
    size_t count;
    int64_t *arrival_times_us;
};

/*
 * Recomputes the curves if the transfers have changed, using at most a tenth of the elapsed time.
 */
void curves_update(struct curves *c, const struct snap_content *s, int64_t now_us);
void curves_fini(struct curves *c);
/* Returns the duration of the latest download job, or its elapsed time if it is still running. */
int64_t curves_job_duration_us(const struct draw_context *m);
/*
 * Draws the curves, the download and upload rates below them, and the legend on the border below
 * `r`.
 */
void curves_draw_peer(struct rect r, const struct curves *c, const struct draw_context *m);
void curves_draw_rs(struct rect r, const struct draw_context *m);

#endif
