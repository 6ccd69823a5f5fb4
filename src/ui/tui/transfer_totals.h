/* Draws the summary line of all downloads, and the list of uploads. UI thread only. */
#ifndef P2PDI_TUI_TRANSFER_TOTALS_H
#define P2PDI_TUI_TRANSFER_TOTALS_H

#include "p2pdi/ui/widget/grid.h"

/* Draws the uploads at the bottom of `r`, and returns the area left for the table `downloads`. */
struct rect transfer_totals_draw_uploads(struct rect r, const struct grid *downloads, bool focused,
                                         const struct draw_context *m);
/* Counts the uploads that have sent data in the last second. */
size_t transfer_totals_count_running_uploads(const struct rows *uploads);

/* Draws the summary line of all downloads, which may overlay a frame's border. */
void transfer_totals_draw_summary(struct rect line, const struct draw_context *m);

#define TOTALS_TEXT_SIZE 64
/* Writes an estimate of the time left, coarsely rounded up: "45 s", "3 min", "1 h 20 min". */
void transfer_totals_format_eta(uint64_t seconds, char out[TOTALS_TEXT_SIZE]);

#endif
