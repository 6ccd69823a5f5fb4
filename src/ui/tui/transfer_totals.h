/* Draws the summary line of all downloads, and the list of uploads. UI thread only. */
#ifndef P2PDI_TUI_TRANSFER_TOTALS_H
#define P2PDI_TUI_TRANSFER_TOTALS_H

#include "p2pdi/ui/widget/column.h"

/*
 * Draws the uploads at the bottom of `r`, and returns the area left for the downloads. `shift` is
 * the horizontal scroll offset of the downloads' table, in columns.
 */
struct rect transfer_totals_draw_uploads(struct rect r, bool focused, int shift,
                                         const struct draw_context *m);

/* Draws the summary line of all downloads, which may overlay a frame's border. */
void transfer_totals_draw_summary(struct rect line, const struct draw_context *m);

#define TOTALS_TEXT_SIZE 64
/* Writes an estimate of the time left, coarsely rounded up: "45 s", "3 min", "1 h 20 min". */
void transfer_totals_format_eta(uint64_t seconds, char out[TOTALS_TEXT_SIZE]);

#endif
