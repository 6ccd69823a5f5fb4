/* A line of parts. If it is narrow, the least important go first. In the thread of tui_run. */
#ifndef P2PDI_WIDGET_FITTED_LINE_H
#define P2PDI_WIDGET_FITTED_LINE_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/ui/widget/cells.h"

#define PARTS_MAX 32
#define PART_RIGHT 1000 /* added to its rank, puts a part at the right end */

struct fitted_line {
    size_t count;
    struct part {
        int rank; /* the highest stays longest */
        unsigned style;
        char text[120];
    } part[PARTS_MAX];
};

/* Adds a part from left to right. More than PARTS_MAX are left out. */
void fitted_line_add(struct fitted_line *p, int rank, unsigned style, const char *fmt, ...)
    DI_PRINTF(4, 5);
/* Draws them with gaps of `gap` cells. */
void fitted_line_draw(struct fitted_line *p, struct rect r, int gap);

#endif
