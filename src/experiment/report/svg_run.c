/* Plots a run: seconds since the start against number of RFCs, a curve for each peer. Pure. */
#include "svg.h"

#include "p2pdi/experiment/report/report.h"

#include <stdio.h>

#define WIDTH (900 * PX)
#define LEFT (72 * PX)
#define RIGHT (190 * PX) /* space for the curves' labels */
#define TOP (140 * PX)
#define BOTTOM (62 * PX)
#define HEIGHT_MIN (360 * PX)
#define LABEL_GAP (17 * PX)
#define TICKS 8

struct plot {
    const struct experiment *experiment;
    enum experiment_task task;
    int64_t width, height;               /* size of the plot area, inside the margins */
    int64_t file_count_max, time_max_us; /* the upper ends of the axes */
};

/* Extends the axes so that the peer's whole curve fits. */
static void extend_axes(struct plot *p, const struct experiment_peer *peer)
{
    if ((int64_t)peer->file_count > p->file_count_max)
        p->file_count_max = (int64_t)peer->file_count;
    if (peer->elapsed_us > p->time_max_us)
        p->time_max_us = peer->elapsed_us;
}

static int64_t files_to_x(const struct plot *p, size_t files)
{
    return LEFT + p->width * (int64_t)files / p->file_count_max;
}

static int64_t time_to_y(const struct plot *p, int64_t us)
{
    return TOP + p->height - svg_scale(us, p->time_max_us, p->height);
}

/*
 * Returns the slowest peer of the centralised run, whose curve is drawn for comparison. Returns
 * NULL if there is none, or if its curve would squeeze the others into less than two thirds of the
 * plot's height.
 */
static const struct experiment_peer *reference_peer(const struct plot *p)
{
    const struct experiment_run *run = p->experiment->runs[EXPERIMENT_CENTRALISED];

    if (p->task == EXPERIMENT_CENTRALISED || run == NULL)
        return NULL;

    const struct experiment_peer *slowest =
        &run->peer[run_totals(p->experiment, EXPERIMENT_CENTRALISED).slowest_peer];

    return slowest->elapsed_us / 3 <= p->time_max_us / 2 ? slowest : NULL;
}

/* Returns a step for an axis: 1, 2 or 5 times a power of ten, such that max / step is at most count. */
static int64_t round_tick_step(int64_t max, int64_t count)
{
    int64_t step = 1;

    for (unsigned i = 0; max / step > count; i++) {
        if (i % 3 == 1)
            step = step / 2 * 5;
        else
            step *= 2;
    }
    return step;
}

/* Formats a multiple of step_us in seconds, with just enough decimals to show the step exactly. */
static struct value_text tick_text(int64_t us, int64_t step_us)
{
    struct value_text out;
    int len = snprintf(out.s, sizeof(out.s), "%lld.%06lld", (long long)us / 1000000,
                       (long long)us % 1000000);

    for (; step_us % 10 == 0 && out.s[len - 1] != '.'; step_us /= 10)
        len--;
    if (out.s[len - 1] == '.')
        len--;
    out.s[len] = '\0';
    return out;
}

static void put_axes(struct buf *out, const struct plot *p)
{
    int64_t us_step = round_tick_step(p->time_max_us, TICKS);
    int64_t files_step = round_tick_step(p->file_count_max, 10);
    int64_t baseline = TOP + p->height;

    for (int64_t us = 0; us <= p->time_max_us; us += us_step) {
        int64_t y = time_to_y(p, us);

        svg_line(out, LEFT, y, LEFT + p->width, y, us == 0 ? "axis" : "grid");
        svg_text(out, LEFT - 10 * PX, y + 4 * PX, SVG_END, "tick", tick_text(us, us_step).s);
    }
    for (int64_t files = 0; files <= p->file_count_max; files += files_step) {
        int64_t x = files_to_x(p, (size_t)files);
        char text[24];

        svg_line(out, x, baseline, x, baseline + 5 * PX, "axis");
        snprintf(text, sizeof(text), "%lld", (long long)files);
        svg_text(out, x, baseline + 20 * PX, SVG_MIDDLE, "tick", text);
    }
    svg_text(out, 24 * PX, TOP - 18 * PX, SVG_START, "unit", "seconds");
    svg_text(out, LEFT + p->width / 2, baseline + 44 * PX, SVG_MIDDLE, "unit",
             "documents received and verified");
}

static void put_point(struct buf *out, const struct plot *p, size_t files, int64_t us)
{
    buf_printf(out, "%s%s,%s", files == 0 ? "" : " ", svg_length(files_to_x(p, files)).s,
               svg_length(time_to_y(p, us)).s);
}

static void put_curve(struct buf *out, const struct plot *p, const struct experiment_peer *peer,
                      const char *css_class, size_t dashes)
{
    static const char *const dash[] = {"", "7 4", "2 4", "9 4 2 4", "14 4"};

    buf_printf(out, "<polyline class=\"%s\"", css_class);
    if (dashes > 0)
        buf_printf(out, " stroke-dasharray=\"%s\"", dash[dashes % 5]);
    buf_append_str(out, " points=\"");
    put_point(out, p, 0, 0);
    for (size_t k = 0; k < peer->file_count; k++)
        put_point(out, p, k + 1, peer->files[k].verified_at_us);
    /* The final vertical segment is the time until all documents are on disk. */
    put_point(out, p, peer->file_count, peer->elapsed_us);
    buf_append_str(out, "\"/>\n");
}

struct curve_label {
    size_t peer;   /* the peer's number, or NO_PEER for the curve of the centralised run */
    int64_t end_x; /* where the labelled curve ends */
    int64_t end_y;
    int64_t y;          /* vertical position of the label's text */
    int64_t elapsed_us; /* the peer's total time */
};

#define NO_PEER SIZE_MAX

static size_t add_label(const struct plot *p, struct curve_label *labels, size_t count,
                        size_t index, const struct experiment_peer *peer)
{
    struct curve_label l = {.peer = index,
                            .end_x = files_to_x(p, peer->file_count),
                            .end_y = time_to_y(p, peer->elapsed_us),
                            .elapsed_us = peer->elapsed_us};
    size_t at = count;

    for (; at > 0 && labels[at - 1].end_y > l.end_y; at--)
        labels[at] = labels[at - 1];
    l.y = l.end_y;
    labels[at] = l;
    return count + 1;
}

/*
 * Moves the labels apart so that they do not overlap, keeping each close to the end of its curve.
 * `labels` must be sorted from top to bottom.
 */
static void spread_labels(const struct plot *p, struct curve_label *labels, size_t count)
{
    for (size_t i = 1; i < count; i++) {
        if (labels[i].y < labels[i - 1].y + LABEL_GAP)
            labels[i].y = labels[i - 1].y + LABEL_GAP;
    }
    /* Move each displaced label halfway back towards its curve. */
    for (size_t i = count; i-- > 0;) {
        labels[i].y -= (labels[i].y - labels[i].end_y) / 2;
        if (i + 1 < count && labels[i].y > labels[i + 1].y - LABEL_GAP)
            labels[i].y = labels[i + 1].y - LABEL_GAP;
    }
    /* Clamp each label between the top edge and the axis, leaving room for the others. */
    for (size_t i = 0; i < count; i++) {
        int64_t first = TOP + (int64_t)i * LABEL_GAP;
        int64_t last = TOP + p->height - (int64_t)(count - 1 - i) * LABEL_GAP;

        if (labels[i].y < first)
            labels[i].y = first;
        if (labels[i].y > last)
            labels[i].y = last;
    }
}

static void put_label(struct buf *out, const struct plot *p, const struct curve_label *l,
                      bool is_slowest)
{
    char text[100], css_class[32] = "tick";

    if (l->peer == NO_PEER) {
        snprintf(text, sizeof(text), "centralised" EN_SPACE "%s",
                 seconds_text_short(l->elapsed_us).s);
    } else {
        snprintf(text, sizeof(text), "P%zu" EN_SPACE "%s%s", l->peer,
                 seconds_text_short(l->elapsed_us).s, is_slowest ? EN_SPACE "slowest" : "");
        snprintf(css_class, sizeof(css_class), "f%u%s", (unsigned)(l->peer % SVG_COLOURS),
                 is_slowest ? " strong" : "");
    }
    svg_line(out, l->end_x + 4 * PX, l->end_y, LEFT + p->width + 22 * PX, l->y, "leader");
    svg_text(out, LEFT + p->width + 26 * PX, l->y + 4 * PX, SVG_START, css_class, text);
}

static void put_labels(struct buf *out, const struct plot *p, const struct experiment_peer *ref)
{
    struct curve_label labels[EXPERIMENT_PEERS_MAX + 1];
    const struct experiment_run *run = p->experiment->runs[p->task];
    size_t count = 0, slowest = run_totals(p->experiment, p->task).slowest_peer;

    for (size_t i = 0; i < p->experiment->peer_count; i++) {
        if (run->peer[i].file_count > 0)
            count = add_label(p, labels, count, i, &run->peer[i]);
    }
    if (ref != NULL)
        count = add_label(p, labels, count, NO_PEER, ref);
    spread_labels(p, labels, count);
    for (size_t i = 0; i < count; i++)
        put_label(out, p, &labels[i], labels[i].peer == slowest);
}

void report_svg_run(struct buf *out, const struct experiment *e, enum experiment_task task)
{
    struct run_totals totals = run_totals(e, task);
    struct plot p = {.experiment = e,
                     .task = task,
                     .width = WIDTH - LEFT - RIGHT,
                     .file_count_max = 1,
                     .time_max_us = 1};
    char sub[400];

    p.height = (int64_t)(totals.downloader_count + 1) * LABEL_GAP;
    if (p.height < HEIGHT_MIN)
        p.height = HEIGHT_MIN;
    for (size_t i = 0; i < e->peer_count; i++)
        extend_axes(&p, &e->runs[task]->peer[i]);

    const struct experiment_peer *ref = reference_peer(&p);

    if (ref != NULL)
        extend_axes(&p, ref);

    svg_begin(out, WIDTH, TOP + p.height + BOTTOM, experiment_task_title(task),
              "Plot of elapsed time in seconds against the number of RFCs received, with one curve "
              "per peer");
    svg_text(out, 24 * PX, 36 * PX, SVG_START, "title", experiment_task_title(task));
    svg_text(out, 24 * PX, 58 * PX, SVG_START, "sub",
             "Time each peer took to receive a given number of documents. A curve ends when all "
             "of them are saved.");
    snprintf(sub, sizeof(sub), "%zu peers; %s; %s", e->peer_count, link_limits_text(e).s,
             e->documents_description);
    svg_text(out, 24 * PX, 77 * PX, SVG_START, "sub", sub);
    if (task == EXPERIMENT_WORST) {
        snprintf(sub, sizeof(sub),
                 "A peer receives nothing in the round in which it serves, so its curve jumps. "
                 "P%zu serves last, after its curve has ended.",
                 e->peer_count - 1);
        svg_text(out, 24 * PX, 96 * PX, SVG_START, "sub", sub);
    } else if (task == EXPERIMENT_BEST && e->peer_count > 2) {
        svg_text(out, 24 * PX, 96 * PX, SVG_START, "sub",
                 "A peer that finishes a round early waits for the others, which adds a step to "
                 "its curve.");
    }
    put_axes(out, &p);
    if (ref != NULL)
        put_curve(out, &p, ref, "ref", 0);
    for (size_t i = 0; i < e->peer_count; i++) {
        char css_class[16];

        if (e->runs[task]->peer[i].file_count == 0)
            continue;
        snprintf(css_class, sizeof(css_class), "curve s%u", (unsigned)(i % SVG_COLOURS));
        put_curve(out, &p, &e->runs[task]->peer[i], css_class, i / SVG_COLOURS);
    }
    put_labels(out, &p, ref);
    svg_end(out);
}
