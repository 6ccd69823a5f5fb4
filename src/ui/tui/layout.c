/* Divides the screen among the panes of each dashboard. Pure. */
#include "layout.h"

#include "p2pdi/common/base/minmax.h"

#include <string.h>

/* A smaller screen shows one pane of a peer at a time. */
#define COLS_FOR_MANY 60
#define ROWS_FOR_MANY 20
#define ROWS_FOR_LOAD 12
/* From these sizes on, a peer's log and plot are shown below the tables, or beside them. */
#define ROWS_FOR_BELOW 32
#define COLS_FOR_BOTH 120
#define COLS_FOR_BESIDE 180
#define COLS_FOR_BESIDE_LOW 130 /* replaces COLS_FOR_BESIDE if there is no room below the tables */
#define TABLES_COLS 80
#define PLOT_COLS 60    /* the least width of the plot beside the log */
#define ROWS_FOR_LOG 40 /* from this height on, an RS or a remote peer always shows its log */
#define LOG_ROWS 7
#define RECORD_ROWS 8
#define TABLES 3
#define INDEX_LINES 4  /* the transfers leave the RFC index at least its titles and three rows */
#define TIMER_LINES 12 /* the titles, ten timers and a line of uploads */
#define RATES_ROWS 6
#define REQUEST_ROWS 5 /* the frame, the titles and two requests */

static struct rect cut_bottom(struct rect *from, int h)
{
    struct rect cut = {from->y + from->h - h, from->x, h, from->w};

    from->h -= h;
    return cut;
}

/* Sets header, footer and message, and returns the body between them. */
static struct rect begin(struct layout *l, int rows, int cols, const struct layout_needs *n)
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
    l->message = cut_bottom(&body, DI_MIN(n->message_rows, body.h / 5));
    l->framed = cols >= 24 && body.h >= 6;
    return body;
}

static int clamp(int value, int low, int high)
{
    if (value < low)
        return low;
    return DI_MIN(value, high);
}

struct rect cut_top(struct rect *from, int h)
{
    struct rect cut = {from->y, from->x, DI_MIN(h, from->h), from->w};

    from->y += cut.h;
    from->h -= cut.h;
    return cut;
}

static struct rect cut_right(struct rect *from, int w)
{
    from->w -= w;
    return (struct rect){from->y, from->x + from->w, from->h, w};
}

static void put_lists(struct layout *l, struct rect area, const struct layout_needs *n)
{
    const int wanted = (int)DI_MIN(n->peers, 100U); /* the frame and the titles add 3 lines */

    l->pane[PANE_PEERS] = cut_top(&area, clamp(wanted + 3, 4, area.h * 3 / 10));
    l->pane[PANE_INDEX] = area;
}

/* Returns the lines that a table needs for its titles and rows, up to `most`. */
static int lines_for(size_t rows, int most)
{
    return rows < (size_t)most ? (int)rows + 1 : most;
}

/*
 * Each table gets its share of the lines, if it can fill them. Spare lines go to the one in focus
 * first. A finished download keeps its row, so the edges stand still during a run.
 */
static void put_tables(struct layout *l, struct rect area, const struct layout_needs *n)
{
    const int lines = area.h - TABLES - 1;
    /* These shares show five peers with their downloads at 80 by 24, and ten at 160 by 48. */
    const int peers = clamp((lines - INDEX_LINES) / 2, 2, 6 + lines / 5);
    const int wanted = DI_MAX((lines - peers) * 3 / 5, TIMER_LINES);
    const int transfers = DI_MIN(wanted, lines - peers - INDEX_LINES);
    const int share[TABLES] = {peers, lines - peers - transfers, transfers};
    const size_t rows[TABLES] = {n->peers > 0 ? n->peers : 2, n->rfcs + 2,
                                 n->downloads + n->uploads};
    const enum pane takers[] = {n->focus < TABLES ? n->focus : PANE_INDEX, PANE_TRANSFERS,
                                PANE_INDEX, PANE_PEERS};
    int h[TABLES], spare = lines;

    for (int p = 0; p < TABLES; p++) {
        h[p] = lines_for(rows[p], share[p]);
        spare -= h[p];
    }
    for (size_t i = 0; i < sizeof(takers) / sizeof(takers[0]); i++) {
        const enum pane p = takers[i];
        const int more = lines_for(rows[p], h[p] + spare) - h[p];

        h[p] += more;
        spare -= more;
    }
    h[takers[0]] += spare;
    for (int p = 0; p < TABLES; p++) {
        l->pane[p] = cut_top(&area, h[p] + 1);
        l->pane[p].h++;
    }
    l->joined = true;
}

static void put_alone(struct layout *l, struct rect body, const struct layout_needs *n)
{
    l->alone = true;
    if (n->working && n->focus != PANE_TRANSFERS && body.h >= 3)
        l->summary = cut_bottom(&body, 1);
    if (n->focus == PANE_TRANSFERS && l->framed && body.h >= 16)
        l->pane[PANE_PLOT] = cut_bottom(&body, clamp(body.h / 3, 7, 16));
    l->pane[n->focus] = body;
}

void layout_peer(struct layout *l, int rows, int cols, const struct layout_needs *n)
{
    struct rect body = begin(l, rows, cols, n);
    const bool below = rows >= ROWS_FOR_BELOW;
    const bool beside = cols >= (below ? COLS_FOR_BESIDE : COLS_FOR_BESIDE_LOW);
    const bool is_small = cols < COLS_FOR_MANY || rows < ROWS_FOR_MANY;
    const bool log_needs_screen = n->focus == PANE_LOG && !below && !beside;

    if (rows >= ROWS_FOR_LOAD)
        l->load = cut_top(&body, 1);
    if (n->alone || is_small || log_needs_screen) {
        put_alone(l, body, n);
        return;
    }
    l->last_line = cut_bottom(&body, 1);
    if (beside) {
        l->pane[PANE_LOG] = cut_right(&body, clamp(cols * 2 / 5, 0, cols - TABLES_COLS));
        l->pane[PANE_PLOT] = cut_top(&l->pane[PANE_LOG], body.h * 2 / 5);
    } else if (below) {
        l->pane[PANE_LOG] = cut_bottom(&body, n->focus == PANE_LOG ? body.h / 2 : body.h * 3 / 10);
        if (cols >= COLS_FOR_BOTH)
            l->pane[PANE_PLOT] = cut_right(&l->pane[PANE_LOG], DI_MAX(cols * 2 / 5, PLOT_COLS));
    }
    put_tables(l, body, n);
}

void layout_rs(struct layout *l, int rows, int cols, const struct layout_needs *n)
{
    struct rect body = begin(l, rows, cols, n);
    bool log = rows >= ROWS_FOR_LOG;

    if (rows >= ROWS_FOR_LOAD)
        l->load = cut_top(&body, 1);
    if (n->alone || cols < 40 || body.h < 14) {
        l->pane[n->focus] = body;
        l->alone = true;
        return;
    }
    if (log || n->focus == PANE_LOG)
        l->pane[PANE_LOG] = cut_bottom(&body, log ? LOG_ROWS : clamp(body.h / 3, 5, 16));

    const int usual = clamp(body.h / 3, REQUEST_ROWS, 16);
    const int spare = body.h - RATES_ROWS - lines_for(DI_MAX(n->peers, (size_t)1), body.h) - 2;

    if (log || n->focus == PANE_REQUESTS)
        l->pane[PANE_REQUESTS] = cut_bottom(&body, usual);
    else if (spare >= REQUEST_ROWS) /* the peers do not need these lines */
        l->pane[PANE_REQUESTS] = cut_bottom(&body, DI_MIN(spare, usual));
    l->pane[PANE_RATES] = cut_bottom(&body, RATES_ROWS);
    l->pane[PANE_PEERS] = body;
}

void layout_outside(struct layout *l, int rows, int cols, const struct layout_needs *n, bool index)
{
    struct rect body = begin(l, rows, cols, n);

    if (n->alone || body.h < 14) {
        l->pane[n->focus] = body;
        l->alone = true;
        return;
    }
    if (n->has_log && (rows >= ROWS_FOR_LOG || n->focus == PANE_LOG))
        l->pane[PANE_LOG] = cut_bottom(&body, LOG_ROWS);
    if (n->focus == PANE_REQUESTS) /* that pane shows the record of one peer */
        l->pane[PANE_REQUESTS] = cut_bottom(&body, clamp(body.h / 2, 0, RECORD_ROWS));
    if (index && n->peers > 0)
        put_lists(l, body, n);
    else
        l->pane[index ? PANE_INDEX : PANE_PEERS] = body;
}
