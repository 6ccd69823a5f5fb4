/* Draws the summary line of all downloads, and the list of uploads. In the thread of tui_run. */
#ifndef P2PDI_TUI_TOTALS_H
#define P2PDI_TUI_TOTALS_H

#include "p2pdi/ui/widget/column.h"

/*
 * Draws the uploads at the end of r. Returns what is left for the downloads. `shift` columns of their
 * table are scrolled away.
 */
struct rect totals_draw_uploads(struct rect r, bool focused, int shift,
                                const struct draw_context *m);

/* Draws the line about all downloads. It may lie on the edge of a frame. */
void totals_draw_line(struct rect line, const struct draw_context *m);

#define WHOLE_SIZE 64
/* Writes an estimate of the time left, coarsely rounded up: "45 s", "3 min", "1 h 20 min". */
void whole_format_left(uint64_t seconds, char out[WHOLE_SIZE]);

#endif
