/* Computes and draws a peer's download curves, and the request rates of the RS. UI thread only. */
#include "curves.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LABEL_CELLS 21
#define ROWS_PER_GRAPH_ROW 6 /* pane rows per row of each rate graph */
#define RATE_CELLS 13        /* "out 164 kB/s " */
#define SCALE_CELLS 15       /* " scale 164 kB/s" */
#define GRAPH_CELLS_MIN 6    /* a narrower graph keeps the room for the scale's label */

struct arrival {
    const struct snap_transfer *transfer;
    int64_t elapsed_us;
};

static int compare_numbers(int64_t a, int64_t b)
{
    if (a == b)
        return 0;
    return a < b ? -1 : 1;
}

/* Orders sources by address or, in the demo (which has no addresses), by peer number. */
static int compare_sources(const struct snap_transfer *a, const struct snap_transfer *b)
{
    int order = memcmp(&a->addr, &b->addr, sizeof(a->addr));

    if (order != 0 || a->addr.port != 0)
        return order;
    return compare_numbers(a->from_peer_id, b->from_peer_id);
}

static int compare_arrivals(const void *pa, const void *pb)
{
    const struct arrival *a = pa, *b = pb;

    int order = compare_sources(a->transfer, b->transfer);

    return order != 0 ? order : compare_numbers(a->elapsed_us, b->elapsed_us);
}

static void format_source(const struct snap_transfer *t, char out[PLOT_LABEL_SIZE])
{
    char name[CELL_SIZE];

    if (t->addr.port == 0)
        snprintf(name, sizeof(name), "P%u", t->from_peer_id);
    else
        format_peer_label(t->from_peer_id, NULL, &t->addr, LABEL_CELLS, name);
    snprintf(out, PLOT_LABEL_SIZE, "%.*s", LABEL_CELLS, name);
}

/* Orders labels by length first, so that "peer 9" precedes "peer 10". */
static int compare_labels(const void *pa, const void *pb)
{
    const struct plot_curve *a = pa, *b = pb;
    const int order = compare_numbers((int64_t)strlen(a->label), (int64_t)strlen(b->label));

    return order != 0 ? order : strcmp(a->label, b->label);
}

void curves_fini(struct curves *c)
{
    free(c->arrival_times_us);
    *c = (struct curves){0};
}

void curves_update(struct curves *c, const struct snap_content *s, int64_t now_us)
{
    const struct rows *rows = &s->transfers;
    int64_t begin = s->peer.job_start_us, started = clock_mono_us();
    struct curves next = {
        .transfers_version = rows->version, .start_us = begin, .computed_at_us = now_us};
    struct arrival *arrivals;
    size_t n = 0;

    if (c->transfers_version == rows->version && c->start_us == begin)
        return;
    if (c->start_us == begin &&
        !rows_is_scan_due(rows->count, now_us - c->computed_at_us, c->compute_time_us))
        return;
    arrivals = malloc((rows->count + 1) * sizeof(*arrivals));
    next.arrival_times_us = malloc((rows->count + 1) * sizeof(*next.arrival_times_us));
    if (arrivals == NULL || next.arrival_times_us == NULL) {
        free(arrivals);
        free(next.arrival_times_us);
        return;
    }
    for (size_t i = 0; i < rows->count; i++) {
        const struct snap_transfer *t = rows_at(rows, i);

        if (t->state == SNAP_TRANSFER_DONE && begin != 0 && t->end_us >= begin)
            arrivals[n++] = (struct arrival){t, t->end_us - begin};
    }
    qsort(arrivals, n, sizeof(*arrivals), compare_arrivals);
    for (size_t i = 0; i < n; i++) {
        if (i == 0 || compare_sources(arrivals[i].transfer, arrivals[i - 1].transfer) != 0) {
            if (next.count == CURVES_MAX)
                break;
            next.curves[next.count] = (struct plot_curve){.values_us = next.arrival_times_us + i};
            format_source(arrivals[i].transfer, next.curves[next.count++].label);
        }
        next.arrival_times_us[i] = arrivals[i].elapsed_us;
        next.curves[next.count - 1].count++;
    }
    qsort(next.curves, next.count, sizeof(next.curves[0]), compare_labels);
    free(arrivals);
    curves_fini(c);
    *c = next;
    c->compute_time_us = clock_mono_us() - started;
}

/* ---- drawing --------------------------------------------------------------------------------- */

static int64_t latest_sample(const struct snap_history *h)
{
    return h->count > 0 ? DI_MAX(h->sample[h->count - 1], 0) : 0;
}

/* Draws a label, followed by a sparkline of the samples in the rest of `r`. */
static void draw_history(struct rect r, unsigned text_style, const char *text, unsigned style,
                         const struct snap_history *h)
{
    int n = draw_text(r.y + r.h - 1, r.x, r.w, text_style, text);

    draw_sparkline((struct rect){r.y, r.x + n, r.h, r.w - n}, style, h, sparkline_max(h, r.w - n));
}

static void draw_throughput(struct rect r, const char *sign, uint64_t bps,
                            const struct snap_history *h, int64_t max, unsigned style)
{
    char rate[TEXT_HUMAN_SIZE], text[64];

    text_format_bytes(bps, rate);
    snprintf(text, sizeof(text), "%s %6s/s ", sign, rate);
    draw_text(r.y + r.h - 1, r.x, DI_MIN(r.w, RATE_CELLS), STYLE_TEXT, text);
    draw_sparkline((struct rect){r.y, r.x + RATE_CELLS, r.h, r.w - RATE_CELLS}, style, h, max);
}

/*
 * Draws the download and upload rates above each other, or side by side if `r` is one line. They
 * share one scale, or else a trickle of polls would look as tall as a download.
 */
static void draw_throughputs(struct rect r, const struct snap_peer_status *s)
{
    const struct glyphs *g = cells_glyphs();
    const bool has_label = r.w >= SCALE_CELLS + (r.h > 1 ? 1 : 2) * (RATE_CELLS + GRAPH_CELLS_MIN);
    struct rect down = {r.y, r.x, DI_MAX(r.h / 2, 1), has_label ? r.w - SCALE_CELLS : r.w};
    char rate[TEXT_HUMAN_SIZE], label[64];

    if (r.h == 1)
        down.w = (down.w - 1) / 2;

    struct rect up = down;

    if (r.h == 1)
        up.x += down.w + 1;
    else
        up.y += down.h;

    const int64_t max = DI_MAX(sparkline_max(&s->down_history, down.w - RATE_CELLS),
                               sparkline_max(&s->up_history, up.w - RATE_CELLS));

    draw_throughput(down, g->has_utf8 ? g->down : "in ", s->load.down_bps, &s->down_history, max,
                    STYLE_CURVE_2);
    draw_throughput(up, g->has_utf8 ? g->up : "out", s->load.up_bps, &s->up_history, max,
                    STYLE_CURVE_1);
    if (!has_label || max == 0)
        return;
    text_format_bytes((uint64_t)max, rate);
    snprintf(label, sizeof(label), " scale %s/s", rate);
    draw_text(down.y, r.x + r.w - SCALE_CELLS, SCALE_CELLS, STYLE_DIM, label);
    draw_text(up.y, r.x + r.w - SCALE_CELLS, SCALE_CELLS, STYLE_DIM, label);
}

int64_t curves_job_duration_us(const struct draw_context *m)
{
    const struct snap_peer_status *s = &m->content->peer;

    return (s->job_end_us != 0 ? s->job_end_us : m->now_us) - s->job_start_us;
}

void curves_draw_peer(struct rect r, const struct curves *c, const struct draw_context *m)
{
    const int graph_rows = DI_MAX(r.h / ROWS_PER_GRAPH_ROW * 2, 1);

    if (r.h < 1)
        return;
    plot_draw_legend((struct rect){r.y + r.h, r.x + 1, 1, r.w - 2}, c->curves, c->count);
    r.h -= graph_rows;
    draw_throughputs((struct rect){r.y + r.h, r.x, graph_rows, r.w}, &m->content->peer);
    if (c->count == 0 && r.h > 0)
        draw_wrapped(r, STYLE_DIM,
                     "During downloads, this pane plots elapsed time against documents received, "
                     "with one curve per source peer.",
                     0);
    plot_draw(r, c->curves, c->count, curves_job_duration_us(m));
}

static void draw_rate(struct rect r, const char *name, const struct snap_history *h, int64_t total,
                      unsigned style)
{
    long long now = latest_sample(h);
    char text[80];

    if (r.w >= 60)
        snprintf(text, sizeof(text), "%-11s%6lld/s %8lld total ", name, now, (long long)total);
    else
        snprintf(text, sizeof(text), "%-11s%6lld/s ", name, now);
    draw_history(r, now > 0 ? STYLE_TEXT : STYLE_DIM, text, style, h);
}

static void draw_registrations(struct rect r, const struct snap_history *minutes)
{
    long long hour = 0;
    char text[64];

    for (size_t i = 0; i < minutes->count; i++)
        hour += minutes->sample[i];
    snprintf(text, sizeof(text), "registrations %lld/h  ", hour);
    draw_history(r, STYLE_TEXT, text, STYLE_CURVE_1, minutes);
}

static void draw_store_size(struct rect r, const struct snap_rs_status *s)
{
    char text[160], size[TEXT_HUMAN_SIZE];

    text_format_bytes(s->store_bytes, size);
    snprintf(text, sizeof(text), "store %s in %.100s", size, shared_text_str(s->store_description));
    draw_text(r.y, r.x, r.w, STYLE_TEXT, text);
}

/* One line for each request kind except "other", plus errors, registrations and the store size. */
#define RATE_LINES 8

void curves_draw_rs(struct rect r, const struct draw_context *m)
{
    const struct snap_rs_status *s = &m->content->rs;
    const bool has_two_columns = r.w >= 76;
    const int w = has_two_columns ? (r.w - 3) / 2 : r.w;

    for (int i = 0; i < RATE_LINES; i++) {
        struct rect line = {r.y + i, r.x, 1, w};

        if (has_two_columns && i >= RATE_LINES / 2) {
            line.y -= RATE_LINES / 2;
            line.x += w + 3;
        }
        if (line.y >= r.y + r.h)
            continue;
        if (i < SNAP_REQUEST_OTHER)
            draw_rate(line, snap_request_name((enum snap_request_kind)i), &s->request_rates[i],
                      s->request_counts[i], STYLE_CURVE_2);
        else if (i == SNAP_REQUEST_OTHER)
            draw_rate(line, "errors", &s->error_rate, s->error_count, STYLE_BAD);
        else if (i == SNAP_REQUEST_OTHER + 1)
            draw_registrations(line, &s->registration_history);
        else
            draw_store_size(line, s);
    }
}
