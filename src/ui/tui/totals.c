/* See totals.h. */
#include "totals.h"

#include "p2pdi/ui/widget/grid.h"
#include "p2pdi/ui/widget/parts.h"

#include "p2pdi/common/base/clock.h"

#include <stdio.h>

#define LISTS_LONG 65536 /* bytes of indexes: fewer are here in a moment */
#define ROWS_LEAST 6     /* of the pane: with fewer, the table has them all */

void whole_format_left(uint64_t seconds, char out[WHOLE_SIZE])
{
    uint64_t step = seconds < 20 ? 1 : seconds < 120 ? 5 : 60;
    unsigned long long s = (seconds + step - 1) / step * step, minutes = s / 60;

    if (s < 120)
        snprintf(out, WHOLE_SIZE, "%llu s", s);
    else if (minutes < 60)
        snprintf(out, WHOLE_SIZE, "%llu min", minutes);
    else
        snprintf(out, WHOLE_SIZE, "%llu h %llu min", minutes / 60, minutes % 60);
}

/* ---- all downloads --------------------------------------------------------------------------- */

/* Adds what is known about the documents that are still to come. */
static void add_left(struct parts *p, const struct snap_peer_status *s, const char *dot)
{
    const char *least = "at least ";
    char text[WHOLE_SIZE];

    parts_add(p, 90, STYLE_TEXT | STYLE_BOLD, "%zu of %s%zu", s->run_done, s->grows ? least : "",
              s->run_total);
    if (s->run_failed > 0)
        parts_add(p, 60, STYLE_BAD, "%s%zu failed", dot, s->run_failed);
    if (s->left_bytes > 0) {
        text_human_bytes(s->left_bytes, text);
        parts_add(p, 70, STYLE_TEXT, "%s%s%s left", dot, s->more_left ? least : "", text);
    }
    if (s->down_bps > 0) {
        text_human_bytes(s->down_bps, text);
        parts_add(p, 65, STYLE_TEXT, "%s%s/s", dot, text);
    }
    if (s->down_bps > 0 && s->left_bytes > 0 && !s->more_left) {
        whole_format_left((s->left_bytes + s->down_bps - 1) / s->down_bps, text);
        parts_add(p, 80, STYLE_TEXT | STYLE_BOLD, "%sabout %s", dot, text);
    }
}

/* Adds what came of the last downloads. */
static void add_result(struct parts *p, const struct snap_peer_status *s, const char *dot)
{
    char size[TEXT_HUMAN_SIZE], time[TEXT_HUMAN_SIZE];

    text_human_bytes(s->bytes, size);
    text_human_duration_us(s->run_end_us - s->run_start_us, time);
    parts_add(p, 90, s->run_failed == 0 ? STYLE_GOOD : STYLE_TEXT, "%zu of %zu done", s->run_done,
              s->run_total);
    if (s->run_failed > 0)
        parts_add(p, 80, STYLE_BAD, "%s%zu failed", dot, s->run_failed);
    if (s->run_done > 0)
        parts_add(p, 70, STYLE_TEXT, "%s%s in %s", dot, size, time);
}

/* How far the lists are that say what there is to download. */
static void add_lists(struct parts *p, const struct snap_peer_status *s, const char *dot)
{
    char here[TEXT_HUMAN_SIZE], all[TEXT_HUMAN_SIZE];

    text_human_bytes(s->list_here, here);
    text_human_bytes(s->list_bytes, all);
    parts_add(p, 75, STYLE_DIM, "%sreading indexes: %s of %s", dot, here, all);
}

void whole_draw_line(struct rect line, const struct snap_peer_status *s)
{
    const char *dot = cells_glyphs()->utf8 ? "· " : "- ";
    struct parts p = {0};

    if (s->run_done + s->run_failed < s->run_total)
        add_left(&p, s, dot);
    else if (s->run_total > 0)
        add_result(&p, s, dot);
    if (s->list_bytes >= LISTS_LONG)
        add_lists(&p, s, s->run_total > 0 ? dot : "");
    parts_draw(&p, line, 1);
}

/* ---- uploads --------------------------------------------------------------------------------- */

static void draw_client(const void *row, int y, int x, int w, unsigned style)
{
    const struct snap_upload *u = row;
    char host[CELL_SIZE];

    host_format(u->name, &u->addr, w, host);
    draw_field(y, x, w, style, host, false, NULL);
}

static const struct column columns[] = {
    {"rfc", 5, .rank = 9, .right = true, FIELD(NUMBER, snap_upload, rfc)},
    {"title", COLUMN_FLEX_MIN, .most = COLUMN_ALL, .rank = 4, FIELD(TEXT, snap_upload, title)},
    {"to", 15, .most = 36, .rank = 8, .draw = draw_client},
    {"sent", 6, .rank = 2, .right = true, FIELD(BYTES, snap_upload, bytes)},
    {"rate", 8, .rank = 7, .right = true, FIELD(RATE, snap_upload, bps)},
};

static const struct table_type uploads = {
    .columns = TABLE_COLUMNS(columns), .sort = COLUMN_NONE, .hint = "", .headless = true};

/* Draws a heading and the rows that fit. */
static void draw_uploads(struct rect r, const struct moment *m)
{
    const struct rows *rows = &m->content->uploads;
    uint64_t bps = 0;
    char rate[TEXT_HUMAN_SIZE], text[128];
    struct grid t;

    for (size_t i = 0; i < rows->count; i++)
        bps += ((const struct snap_upload *)rows_at(rows, i))->bps;
    text_human_bytes(bps, rate);
    snprintf(text, sizeof(text), "Uploads to %zu%s%s%s", rows->count, bps > 0 ? ": " : "",
             bps > 0 ? rate : "", bps > 0 ? "/s" : "");
    draw_text(r.y, r.x + 1, r.w - 1, STYLE_DIM, text);
    grid_init(&t, &uploads);
    grid_update(&t, rows, m->now_us);
    grid_draw(&t, (struct rect){r.y + 1, r.x, r.h - 1, r.w}, false, m);
    grid_fini(&t);
}

struct rect whole_draw(struct rect r, const struct moment *m)
{
    const struct snap_peer_status *s = &m->content->peer;
    int clients = (int)m->content->uploads.count;

    if (r.h < ROWS_LEAST)
        return r;
    if (s->run_total > 0 || s->list_bytes >= LISTS_LONG) {
        whole_draw_line((struct rect){r.y, r.x + 1, 1, r.w - 1}, s);
        r.y++;
        r.h--;
    }
    if (clients > 0) {
        int most = m->content->transfers.count > 0 ? r.h / 4 : r.h / 2;
        int h = 1 + (clients < most ? clients : most);

        r.h -= h;
        draw_uploads((struct rect){r.y + r.h, r.x, h, r.w}, m);
    }
    return r;
}
