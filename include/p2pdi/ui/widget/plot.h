/* Character graphics: curves, sparklines and bars. UI thread only. */
#ifndef P2PDI_WIDGET_PLOT_H
#define P2PDI_WIDGET_PLOT_H

#include "p2pdi/common/stats/snapshot.h"
#include "p2pdi/ui/widget/cells.h"

#define PLOT_LABEL_SIZE 96
struct plot_curve {
    char label[PLOT_LABEL_SIZE]; /* shown in the legend */
    const int64_t *values_us;    /* the arrival time of each document, ascending */
    size_t count;
};

/*
 * Plots time (vertical) against the number of documents (horizontal), with axes if there is room.
 * The time axis extends to at least min_us.
 */
void plot_draw(struct rect r, const struct plot_curve *curves, size_t count, int64_t min_us);
/* Draws the letter and label of as many curves as fit. The line may overlay a frame's border. */
void plot_draw_legend(struct rect line, const struct plot_curve *curves, size_t count);
/* Returns the largest of the samples that a sparkline of w cells shows, and at least 0. */
int64_t sparkline_max(const struct snap_history *h, int w);
/*
 * Draws the latest samples of `h`, one per column of `r`. The full height stands for `max`, which
 * must be at least sparkline_max.
 */
void draw_sparkline(struct rect r, unsigned style, const struct snap_history *h, int64_t max);
/* Draws the fraction part/whole as a bar, in eighths of a cell. */
void draw_bar(int y, int x, int w, unsigned style, uint64_t part, uint64_t whole);

#endif
