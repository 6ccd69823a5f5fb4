/* Divides the screen among the panes of each dashboard. Pure. */
#include "layout.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"

#include <string.h>

/* Below this size, a peer's panes are shown one at a time. */
#define MULTI_PANE_MIN_COLS 60
#define MULTI_PANE_MIN_ROWS 20
#define LOAD_LINE_MIN_ROWS 12
/* Minimum sizes for showing a peer's log and plot below the tables, or beside them. */
#define LOG_BELOW_MIN_ROWS 32
#define LOG_AND_PLOT_MIN_COLS 120
#define LOG_BESIDE_MIN_COLS 180
#define LOG_BESIDE_LOW_MIN_COLS 130 /* applies if there is no room below the tables */
#define TABLES_COLS 80
#define PLOT_COLS 60 /* minimum width of the plot beside the log */
#define LOG_ALWAYS_MIN_ROWS                                                                        \
    40 /* from this height on, an RS or a remote peer always shows its log */
#define LOG_ROWS 7
#define RECORD_ROWS 8
#define TABLE_COUNT 3
#define INDEX_LINES 4     /* minimum for the RFC index: its headings and three rows */
#define TIMER_LINES_MIN 7 /* the headings, five downloads and a line of uploads */
#define TIMER_LINES 12    /* the headings, ten downloads and a line of uploads */
#define RATES_ROWS 6
#define REQUEST_ROWS 6 /* the frame, the headings and three requests */
#define PEER_ROWS 5    /* the frame, the headings and two peers */

static struct rect rect_cut_bottom(struct rect *from, int h)
{
    struct rect cut = {from->y + from->h - h, from->x, h, from->w};

    from->h -= h;
    return cut;
}

/* Lays out the header, footer and message, and returns the body between them. */
static struct rect place_header_and_footer(struct layout *l, int rows, int cols,
                                           const struct layout_params *n)
{
    struct rect body = {0, 0, rows, cols};

    memset(l, 0, sizeof(*l));
    if (rows >= 2) {
        l->header = (struct rect){0, 0, 1, cols};
        body.y++;
        body.h--;
    }
    if (rows >= 4) {
        l->footer = (struct rect){rows - 1, 0, 1, cols};
        body.h--;
    }
    l->message = rect_cut_bottom(&body, DI_MIN(n->message_rows, body.h / 5));
    l->has_frames = cols >= 24 && body.h >= 6;
    return body;
}

static int clamp(int value, int low, int high)
{
    if (value < low)
        return low;
    return DI_MIN(value, high);
}

struct rect rect_cut_top(struct rect *from, int h)
{
    struct rect cut = {from->y, from->x, DI_MIN(h, from->h), from->w};

    from->y += cut.h;
    from->h -= cut.h;
    return cut;
}

static struct rect rect_cut_right(struct rect *from, int w)
{
    from->w -= w;
    return (struct rect){from->y, from->x + from->w, from->h, w};
}

static void place_peers_and_index(struct layout *l, struct rect area, const struct layout_params *n)
{
    const int wanted = (int)DI_MIN(n->peer_count, 100U); /* the frame and headings add 3 lines */

    l->pane[PANE_PEERS] = rect_cut_top(&area, clamp(wanted + 3, 4, area.h * 3 / 10));
    l->pane[PANE_INDEX] = area;
}

/* Returns the lines that a table needs for its headings and rows, up to `limit`. */
static int table_height(size_t rows, int limit)
{
    return rows < (size_t)limit ? (int)rows + 1 : limit;
}

/*
 * Divides the lines among the three tables. Each gets its share if it has enough rows; spare lines
 * go to the focused table first. Finished downloads keep their rows, so the borders stay put during
 * a download.
 */
static void place_tables(struct layout *l, struct rect area, const struct layout_params *n)
{
    const int lines = area.h - TABLE_COUNT - 1;
    /* These shares fit five peers and their downloads on an 80x24 terminal, or ten on 160x48. */
    const int peers = clamp((lines - INDEX_LINES) / 2, 2, 6 + lines / 5);
    const int wanted = DI_MAX((lines - peers) * 3 / 5, TIMER_LINES);
    const size_t upload_headings = n->download_count > 0 && n->upload_count > 0 ? 1 : 0;
    int transfers = DI_MIN(wanted, lines - peers - INDEX_LINES);

    if (upload_headings > 0 && transfers < TIMER_LINES_MIN)
        transfers++; /* the RFC index gives up a row for the uploads */

    const int share[TABLE_COUNT] = {peers, lines - peers - transfers, transfers};
    const size_t rows[TABLE_COUNT] = {n->peer_count > 0 ? n->peer_count : 2, n->rfc_count + 2,
                                      n->download_count + upload_headings + n->upload_count};
    const enum pane spare_order[] = {n->focus < TABLE_COUNT ? n->focus : PANE_INDEX, PANE_TRANSFERS,
                                     PANE_INDEX, PANE_PEERS};
    int h[TABLE_COUNT], spare = lines;

    for (int p = 0; p < TABLE_COUNT; p++) {
        h[p] = table_height(rows[p], share[p]);
        spare -= h[p];
    }
    for (size_t i = 0; i < ARRAY_COUNT(spare_order); i++) {
        const enum pane p = spare_order[i];
        const int more = table_height(rows[p], h[p] + spare) - h[p];

        h[p] += more;
        spare -= more;
    }
    h[spare_order[0]] += spare;
    for (int p = 0; p < TABLE_COUNT; p++) {
        l->pane[p] = rect_cut_top(&area, h[p] + 1);
        l->pane[p].h++;
    }
    l->has_shared_borders = true;
}

static void place_single_pane(struct layout *l, struct rect body, const struct layout_params *n)
{
    l->is_single_pane = true;
    if (n->is_downloading && n->focus != PANE_TRANSFERS && body.h >= 3)
        l->download_summary = rect_cut_bottom(&body, 1);
    if (n->focus == PANE_TRANSFERS && l->has_frames && body.h >= 16)
        l->pane[PANE_PLOT] = rect_cut_bottom(&body, clamp(body.h / 3, 7, 16));
    l->pane[n->focus] = body;
}

void layout_peer(struct layout *l, int rows, int cols, const struct layout_params *n)
{
    struct rect body = place_header_and_footer(l, rows, cols, n);
    const bool below = rows >= LOG_BELOW_MIN_ROWS;
    const bool beside = cols >= (below ? LOG_BESIDE_MIN_COLS : LOG_BESIDE_LOW_MIN_COLS);
    const bool is_small = cols < MULTI_PANE_MIN_COLS || rows < MULTI_PANE_MIN_ROWS;
    const bool log_needs_screen = n->focus == PANE_LOG && !below && !beside;

    if (rows >= LOAD_LINE_MIN_ROWS)
        l->load_line = rect_cut_top(&body, 1);
    if (n->is_plot_zoomed) {
        l->pane[PANE_PLOT] = body;
        l->is_single_pane = true;
        return;
    }
    if (n->is_zoomed || is_small || log_needs_screen) {
        place_single_pane(l, body, n);
        return;
    }
    l->status_line = rect_cut_bottom(&body, 1);
    if (beside) {
        l->pane[PANE_LOG] = rect_cut_right(&body, clamp(cols * 2 / 5, 0, cols - TABLES_COLS));
        l->pane[PANE_PLOT] = rect_cut_top(&l->pane[PANE_LOG], body.h * 2 / 5);
    } else if (below) {
        l->pane[PANE_LOG] =
            rect_cut_bottom(&body, n->focus == PANE_LOG ? body.h / 2 : body.h * 3 / 10);
        if (cols >= LOG_AND_PLOT_MIN_COLS)
            l->pane[PANE_PLOT] =
                rect_cut_right(&l->pane[PANE_LOG], DI_MAX(cols * 2 / 5, PLOT_COLS));
    }
    place_tables(l, body, n);
}

void layout_rs(struct layout *l, int rows, int cols, const struct layout_params *n)
{
    struct rect body = place_header_and_footer(l, rows, cols, n);
    bool log = rows >= LOG_ALWAYS_MIN_ROWS;

    if (rows >= LOAD_LINE_MIN_ROWS)
        l->load_line = rect_cut_top(&body, 1);
    if (n->is_zoomed || cols < 40 || body.h < 14) {
        l->pane[n->focus] = body;
        l->is_single_pane = true;
        return;
    }
    if (log || n->focus == PANE_LOG)
        l->pane[PANE_LOG] = rect_cut_bottom(&body, log ? LOG_ROWS : clamp(body.h / 3, 5, 16));

    const int usual = clamp(body.h / 3, REQUEST_ROWS, 16);
    const int spare =
        body.h - RATES_ROWS - table_height(DI_MAX(n->peer_count, (size_t)1), body.h) - 2;

    if (log || n->focus == PANE_REQUESTS)
        l->pane[PANE_REQUESTS] = rect_cut_bottom(&body, usual);
    else if (body.h >= PEER_ROWS + RATES_ROWS + REQUEST_ROWS)
        l->pane[PANE_REQUESTS] = rect_cut_bottom(&body, clamp(spare, REQUEST_ROWS, usual));
    l->pane[PANE_RATES] = rect_cut_bottom(&body, RATES_ROWS);
    l->pane[PANE_PEERS] = body;
}

void layout_remote(struct layout *l, int rows, int cols, const struct layout_params *n,
                   bool has_index)
{
    struct rect body = place_header_and_footer(l, rows, cols, n);

    if (n->is_zoomed || body.h < 14) {
        l->pane[n->focus] = body;
        l->is_single_pane = true;
        return;
    }
    if (n->has_log && (rows >= LOG_ALWAYS_MIN_ROWS || n->focus == PANE_LOG))
        l->pane[PANE_LOG] = rect_cut_bottom(&body, LOG_ROWS);
    if (n->focus == PANE_REQUESTS) /* here the pane shows only one peer's record */
        l->pane[PANE_REQUESTS] = rect_cut_bottom(&body, clamp(body.h / 2, 0, RECORD_ROWS));
    if (has_index && n->peer_count > 0)
        place_peers_and_index(l, body, n);
    else
        l->pane[has_index ? PANE_INDEX : PANE_PEERS] = body;
}
