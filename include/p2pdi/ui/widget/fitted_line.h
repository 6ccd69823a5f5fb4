/*
 * Draws a line of several texts, and drops the least important if they do not fit. In the thread of
 * tui_run.
 */
#ifndef P2PDI_WIDGET_FITTED_LINE_H
#define P2PDI_WIDGET_FITTED_LINE_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/ui/widget/cells.h"

#define PARTS_MAX 32
#define PART_RIGHT 1000 /* add this to the rank of a part to align the part to the right */

struct fitted_line {
    size_t count;
    struct part {
        int rank; /* a narrow line keeps the parts of the highest rank */
        unsigned style;
        char text[120];
        /* These bytes of the text are drawn in another style. */
        struct highlight {
            size_t from, len;
            unsigned style;
        } highlight;
    } part[PARTS_MAX];
};

/* Adds a part from left to right. More than PARTS_MAX are left out. */
void fitted_line_add(struct fitted_line *p, int rank, unsigned style, const char *fmt, ...)
    DI_PRINTF(4, 5);
/* Highlights a range of bytes in the part that was added last. */
void fitted_line_highlight(struct fitted_line *p, struct highlight h);
/* Draws the parts that fit into r, with gaps of `gap` cells. Empties the others. */
void fitted_line_draw(struct fitted_line *p, struct rect r, int gap);
/* Draws the parts with gaps of one cell, and blanks the edge of a frame around and between them. */
void fitted_line_draw_on_edge(struct fitted_line *p, struct rect r);

#endif
