/* See layout.h. */
#include "layout.h"

#include <string.h>

/* A smaller screen shows one pane of a peer at a time, and below it the downloads that have ended. */
#define COLS_FOR_MANY 90
#define ROWS_FOR_MANY 28
#define COLS_FOR_TWO 140 /* from here on, downloads are beside the list of documents */
#define ROWS_FOR_LOG 40
#define LOG_ROWS 7
#define RECORD_ROWS 8
#define TIMER_ROWS 9

/* Sets header and footer, and returns the body between them. */
static struct rect begin(struct layout *l, int rows, int cols)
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
    l->framed = cols >= 24 && body.h >= 6;
    return body;
}

static int clamp(int value, int low, int high)
{
    return value < low ? low : value > high ? high : value;
}

static struct rect cut_bottom(struct rect *from, int h)
{
    struct rect cut = {from->y + from->h - h, from->x, h, from->w};

    from->h -= h;
    return cut;
}

static struct rect cut_top(struct rect *from, int h)
{
    struct rect cut = {from->y, from->x, h, from->w};

    from->y += h;
    from->h -= h;
    return cut;
}

/* Downloads, with the plot below them if there is room. */
static void put_transfers(struct layout *l, struct rect area)
{
    if (area.h >= 16)
        l->pane[PANE_PLOT] = cut_bottom(&area, clamp(area.h / 3, 7, 16));
    l->pane[PANE_3] = area;
}

static void put_lists(struct layout *l, struct rect area, const struct layout_needs *n)
{
    int wanted = n->peers > 100 ? 100 : (int)n->peers; /* and a frame, and titles */

    l->pane[PANE_1] = cut_top(&area, clamp(wanted + 3, 4, area.h * 3 / 10));
    l->pane[PANE_2] = area;
}

void layout_peer(struct layout *l, int rows, int cols, const struct layout_needs *n)
{
    struct rect body = begin(l, rows, cols);
    bool small = cols < COLS_FOR_MANY || rows < ROWS_FOR_MANY;

    if (n->alone || small) {
        l->alone = true;
        if (n->working && n->ended && n->focus != PANE_3 && !n->alone && body.h > 2 * TIMER_ROWS)
            l->pane[PANE_3] = cut_bottom(&body, TIMER_ROWS);
        else if (n->working && n->focus != PANE_3 && body.h >= 3)
            l->summary = cut_bottom(&body, 1);
        if (n->focus == PANE_3 && !n->alone && l->framed)
            put_transfers(l, body);
        else
            l->pane[n->focus] = body;
        return;
    }
    if (rows >= ROWS_FOR_LOG || n->focus == PANE_4)
        l->pane[PANE_4] = cut_bottom(&body, rows >= ROWS_FOR_LOG ? LOG_ROWS : body.h / 3);
    if (!n->working && n->focus != PANE_3) {
        put_lists(l, body, n);
    } else if (cols >= COLS_FOR_TWO) {
        struct rect left = body;

        left.w = cols * 2 / 5;
        body.x += left.w;
        body.w -= left.w;
        put_lists(l, left, n);
        put_transfers(l, body);
    } else {
        l->pane[n->focus == PANE_1 ? PANE_1 : PANE_2] = cut_top(&body, body.h / 3);
        put_transfers(l, body);
    }
}

void layout_rs(struct layout *l, int rows, int cols, const struct layout_needs *n)
{
    struct rect body = begin(l, rows, cols);
    bool log = rows >= ROWS_FOR_LOG;

    if (n->alone || cols < 40 || body.h < 14) {
        l->pane[n->focus] = body;
        l->alone = true;
        return;
    }
    if (log || n->focus == PANE_4)
        l->pane[PANE_4] = cut_bottom(&body, log ? LOG_ROWS : clamp(body.h / 3, 5, 16));
    if (log || n->focus == PANE_3)
        l->pane[PANE_3] = cut_bottom(&body, clamp(body.h / 3, 5, 16));
    l->pane[PANE_2] = cut_bottom(&body, 6);
    l->pane[PANE_1] = body;
}

void layout_outside(struct layout *l, int rows, int cols, const struct layout_needs *n, bool index)
{
    struct rect body = begin(l, rows, cols);

    if (n->alone || body.h < 14) {
        l->pane[n->focus] = body;
        l->alone = true;
        return;
    }
    if (n->has_log && (rows >= ROWS_FOR_LOG || n->focus == PANE_4))
        l->pane[PANE_4] = cut_bottom(&body, LOG_ROWS);
    if (n->focus == PANE_3) /* what is known of one peer */
        l->pane[PANE_3] = cut_bottom(&body, clamp(body.h / 2, 0, RECORD_ROWS));
    if (index && n->peers > 0)
        put_lists(l, body, n);
    else
        l->pane[index ? PANE_2 : PANE_1] = body;
}
