/*
 * Draws a line made of several parts, dropping the least important if they do not fit. UI thread
 * only.
 */
#ifndef P2PDI_WIDGET_FITTED_LINE_H
#define P2PDI_WIDGET_FITTED_LINE_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/ui/widget/cells.h"

#define PARTS_MAX 32
#define PART_RIGHT 1000 /* add to a part's priority to right-align the part */

struct fitted_line {
    size_t count;
    struct line_part {
        int priority; /* a narrow line keeps the parts with the highest priority */
        unsigned style;
        char text[120];
        /* These bytes of the text are drawn in another style. */
        struct highlight {
            size_t from, len;
            unsigned style;
        } highlight;
    } parts[PARTS_MAX];
};

/* Appends a part. Parts beyond PARTS_MAX are ignored. */
void fitted_line_add(struct fitted_line *p, int priority, unsigned style, const char *fmt, ...)
    DI_PRINTF(4, 5);
/* Highlights a range of bytes in the part that was added last. */
void fitted_line_highlight(struct fitted_line *p, struct highlight h);
/* Draws the parts that fit into `r`, `gap` cells apart, and clears the text of the others. */
void fitted_line_draw(struct fitted_line *p, struct rect r, int gap);
/* Draws the parts with gaps of one cell, erasing the frame's border around and between them. */
void fitted_line_draw_on_border(struct fitted_line *p, struct rect r);

#endif
