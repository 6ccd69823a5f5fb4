/* Draws the report's chart: a bar for the time of each task, with a mark at its bound. Pure. */
#include "svg.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/experiment/report/report.h"

#include <stdio.h>

#define WIDTH (760 * PX)
#define TOP (62 * PX)
#define ROW_HEIGHT (32 * PX)
#define BAR_HEIGHT (20 * PX)
#define LEFT (180 * PX)
#define BAR_LENGTH_MAX (380 * PX)
#define TITLE "Time taken by the slowest peer"

static void put_bar(struct buf *out, const struct experiment *e, enum experiment_task task,
                    int64_t y, int64_t max_us)
{
    const struct experiment_run *run = e->runs[task], *central = e->runs[EXPERIMENT_CENTRALISED];
    int64_t us = experiment_run_duration_us(run), length = svg_scale(us, max_us, BAR_LENGTH_MAX);
    int64_t bound = svg_scale(run->lower_bound_us, max_us, BAR_LENGTH_MAX);
    int64_t x = LEFT + DI_MAX(bound, length) + 8 * PX;
    char text[120];

    svg_text(out, LEFT - 10 * PX, y + 15 * PX, SVG_END, "", arrangement_name(task));
    svg_rect(out, LEFT, y, DI_MAX(length, PX), BAR_HEIGHT, run == central ? "central" : "shared");
    if (run->lower_bound_us > 0)
        svg_line(out, LEFT + bound, y - 3 * PX, LEFT + bound, y + BAR_HEIGHT + 3 * PX, "bound");
    if (central == NULL || run == central)
        snprintf(text, sizeof(text), "%s s", seconds_text_no_unit(us).s);
    else
        snprintf(text, sizeof(text), "%s s (%sx centralised)", seconds_text_no_unit(us).s,
                 ratio_text(us, experiment_run_duration_us(central)).s);
    svg_text(out, x, y + 15 * PX, SVG_START, "", text);
}

void report_svg_totals(struct buf *out, const struct experiment *e)
{
    int64_t max_us = 1, bound_us = 0, y = TOP;
    char sub[200];

    for (enum experiment_task t = 0; t < EXPERIMENT_TASKS; t++) {
        const struct experiment_run *run = e->runs[t];

        if (run != NULL && experiment_run_duration_us(run) > max_us)
            max_us = experiment_run_duration_us(run);
        if (run != NULL && run->lower_bound_us > bound_us)
            bound_us = run->lower_bound_us;
    }
    snprintf(sub, sizeof(sub), "%zu peers; %s.%s", e->peer_count, link_limits_text(e).s,
             bound_us > 0 ? " The marks show the theoretical minimum time." : "");
    svg_begin(out, WIDTH, TOP + (int64_t)experiment_completed_count(e) * ROW_HEIGHT, TITLE, sub);
    svg_text(out, 4 * PX, 24 * PX, SVG_START, "head", TITLE);
    svg_text(out, 4 * PX, 43 * PX, SVG_START, "tick", sub);
    for (enum experiment_task t = 0; t < EXPERIMENT_TASKS; t++) {
        if (e->runs[t] == NULL)
            continue;
        put_bar(out, e, t, y, DI_MAX(bound_us, max_us));
        y += ROW_HEIGHT;
    }
    svg_end(out);
}
