/* Draws the summary line of all downloads, and the list of uploads. UI thread only. */
#include "transfer_totals.h"

#include "curves.h"
#include "p2pdi/common/base/array.h"
#include "p2pdi/ui/widget/fitted_line.h"
#include "p2pdi/ui/widget/grid.h"
#include "views.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#define LIST_PROGRESS_MIN_BYTES                                                                    \
    65536               /* minimum size of peers' indexes for showing their progress */
#define DOWNLOAD_ROWS 5 /* lines reserved for downloads, plus half of the rest */

void transfer_totals_format_eta(uint64_t seconds, char out[TOTALS_TEXT_SIZE])
{
    uint64_t step = 60;

    if (seconds < 20)
        step = 1;
    else if (seconds < 120)
        step = 5;

    const unsigned long long s = (seconds + step - 1) / step * step;
    const unsigned long long minutes = s / 60;

    if (s < 120)
        snprintf(out, TOTALS_TEXT_SIZE, "%llu s", s);
    else if (minutes < 60)
        snprintf(out, TOTALS_TEXT_SIZE, "%llu min", minutes);
    else
        snprintf(out, TOTALS_TEXT_SIZE, "%llu h %llu min", minutes / 60, minutes % 60);
}

/* ---- all downloads --------------------------------------------------------------------------- */

/* Adds the progress of an unfinished download job. */
static void add_download_progress(struct fitted_line *p, const struct draw_context *m,
                                  const char *dot)
{
    const struct snap_peer_status *s = &m->content->peer;
    const char *prefix = "at least ";
    char text[TOTALS_TEXT_SIZE];

    fitted_line_add(p, 90, STYLE_TEXT | STYLE_BOLD, "%zu of %s%zu", s->job_done_count,
                    s->is_total_growing ? prefix : "", s->job_total_count);
    if (s->job_failed_count > 0)
        fitted_line_add(p, 83, STYLE_BAD, "%s%zu failed", dot, s->job_failed_count);
    if (s->job_cancelled_count > 0)
        fitted_line_add(p, 82, STYLE_BUSY, "%s%zu cancelled", dot, s->job_cancelled_count);
    if (s->job_start_us != 0 && s->job_end_us == 0) {
        format_duration(text, curves_job_duration_us(m));
        fitted_line_add(p, 85, STYLE_TEXT, "%s%s", dot, text);
    }
    if (s->remaining_bytes > 0) {
        text_format_bytes(s->remaining_bytes, text);
        fitted_line_add(p, 70, STYLE_TEXT, "%s%s%s left", dot, s->has_unknown_sizes ? prefix : "",
                        text);
    }
    if (s->down_bps > 0 && s->remaining_bytes > 0 && !s->has_unknown_sizes && !s->load.paused) {
        transfer_totals_format_eta((s->remaining_bytes + s->down_bps - 1) / s->down_bps, text);
        fitted_line_add(p, 80, STYLE_TEXT | STYLE_BOLD, "%sabout %s", dot, text);
    }
}

/* Adds the result of the last download job. */
static void add_download_result(struct fitted_line *p, const struct snap_peer_status *s,
                                const char *dot)
{
    char size[TEXT_HUMAN_SIZE], time[TEXT_HUMAN_SIZE];

    text_format_bytes(s->job_bytes, size);
    format_duration(time, s->job_end_us - s->job_start_us);
    if (s->job_cancelled_count > 0)
        fitted_line_add(p, 90, STYLE_BUSY, "%zu done, %zu cancelled", s->job_done_count,
                        s->job_cancelled_count);
    else
        fitted_line_add(p, 90, s->job_failed_count == 0 ? STYLE_GOOD : STYLE_TEXT,
                        "%zu of %zu done", s->job_done_count, s->job_total_count);
    if (s->job_failed_count > 0)
        fitted_line_add(p, 80, STYLE_BAD, "%s%zu failed", dot, s->job_failed_count);
    if (s->job_done_count > 0)
        fitted_line_add(p, 70, STYLE_TEXT, "%s%s in %s", dot, size, time);
}

/* Adds the download progress of other peers' indexes, lists and dictionaries. */
static void add_metadata_progress(struct fitted_line *p, const struct snap_peer_status *s,
                                  const char *dot)
{
    char received[TEXT_HUMAN_SIZE], total[TEXT_HUMAN_SIZE];

    text_format_bytes(s->list_received_bytes, received);
    text_format_bytes(s->list_bytes, total);
    fitted_line_add(p, 75, STYLE_DIM, "%sreceiving metadata: %s of %s", dot, received, total);
}

/* Adds the progress of the companion file (such as rfc-index.txt) that is being downloaded. */
static void add_companion_progress(struct fitted_line *p, const struct snap_peer_status *s,
                                   const char *dot)
{
    char received[TEXT_HUMAN_SIZE], total[TEXT_HUMAN_SIZE];
    const char *name = shared_text_str(s->companion_name);

    text_format_bytes(s->companion_received_bytes, received);
    text_format_bytes(s->companion_bytes, total);
    if (s->companion_bytes > 0)
        fitted_line_add(p, 87, STYLE_BUSY, "%s%s: %s of %s", dot, name, received, total);
    else
        fitted_line_add(p, 87, STYLE_BUSY, "%s%s: requested", dot, name);
}

void transfer_totals_draw_summary(struct rect line, const struct draw_context *m)
{
    const struct snap_peer_status *s = &m->content->peer;
    const char *dot = cells_glyphs()->has_utf8 ? "· " : "- ";
    struct fitted_line p = {0};

    if (s->job_done_count + s->job_failed_count < s->job_total_count)
        add_download_progress(&p, m, dot);
    else if (s->job_total_count + s->job_cancelled_count > 0)
        add_download_result(&p, s, dot);
    if (s->companion_name != NULL) /* takes precedence: list_bytes also counts relayed companions */
        add_companion_progress(&p, s, p.count > 0 ? dot : "");
    else if (s->list_bytes >= LIST_PROGRESS_MIN_BYTES)
        add_metadata_progress(&p, s, p.count > 0 ? dot : "");
    fitted_line_draw_on_border(&p, line);
}

/* ---- uploads --------------------------------------------------------------------------------- */

static void format_rfc_cell(const struct draw_context *m, const void *row, char out[CELL_SIZE])
{
    (void)m;
    /* A companion file has RFC number 0, which "%.0u" prints as an empty string. */
    snprintf(out, CELL_SIZE, "%s%5.0u", cells_glyphs()->up, ((const struct snap_upload *)row)->rfc);
}

/* Formats the document's title, or the document count if the row covers several. */
static void format_title_cell(const struct draw_context *m, const void *row, char out[CELL_SIZE])
{
    const struct snap_upload *u = row;

    (void)m;
    if (u->rfc == 0 && u->document_count > 0) /* the title names a companion file */
        snprintf(out, CELL_SIZE, "%u RFC%s and %s", u->document_count,
                 u->document_count == 1 ? "" : "s", shared_text_str(u->title));
    else if (u->document_count > 1)
        snprintf(out, CELL_SIZE, "and %u other RFC%s", u->document_count - 1,
                 u->document_count == 2 ? "" : "s");
    else
        snprintf(out, CELL_SIZE, "%s", shared_text_str(u->title));
}

static void draw_client(const struct draw_context *m, const void *row, struct rect cell,
                        unsigned style)
{
    const struct snap_upload *u = row;
    const int n = draw_text(cell.y, cell.x, cell.w, style, "to ");
    char name[CELL_SIZE];

    (void)m;
    format_peer_label(u->peer_id, u->client_name, &u->addr, cell.w - n, name);
    draw_text(cell.y, cell.x + n, cell.w - n, style, name);
}

static void format_time_cell(const struct draw_context *m, const void *row, char out[CELL_SIZE])
{
    const struct snap_upload *u = row;

    /* The start is an estimate, so more decimals would be meaningless. */
    format_seconds(out, (u->bps > 0 ? m->now_us : u->last_sent_us) - u->start_us, 1);
}

static unsigned upload_style(const void *row)
{
    return ((const struct snap_upload *)row)->bps > 0 ? STYLE_CURVE_1 : STYLE_DIM;
}

static void format_empty_cell(const struct draw_context *m, const void *row, char out[CELL_SIZE])
{
    (void)m;
    (void)row;
    out[0] = '\0';
}

/* The upload columns, each below a download column. The remaining columns stay empty. */
static const struct {
    const char *above;
    struct column column;
} upload_cells[] = {
    {"rfc", {"rfc", .format = format_rfc_cell}},
    {"title", {"uploads", .format = format_title_cell}},
    {"progress", {"receiver", .draw = draw_client}},
    {"size", {"sent", FIELD(BYTES, snap_upload, sent_bytes)}},
    {"rate", {"rate", FIELD(RATE, snap_upload, bps)}},
    {"time", {"time", .format = format_time_cell}},
};

/* Returns the upload column that lines up with the download column `above`. */
static struct column matching_upload_column(const struct column *above)
{
    struct column c = {"", .format = format_empty_cell};

    for (size_t i = 0; i < ARRAY_COUNT(upload_cells); i++)
        if (strcmp(upload_cells[i].above, above->title) == 0)
            c = upload_cells[i].column;
    c.width = above->width;
    c.max_width = above->max_width;
    c.priority = above->priority;
    c.is_right_aligned = above->is_right_aligned;
    c.expands_when_selected = above->expands_when_selected;
    return c;
}

static bool is_running(const void *row, uint64_t peer)
{
    (void)peer;
    return ((const struct snap_upload *)row)->bps > 0;
}

size_t transfer_totals_count_running_uploads(const struct rows *uploads)
{
    size_t count = 0;

    for (size_t i = 0; i < uploads->count; i++)
        if (is_running(rows_at(uploads, i), 0))
            count++;
    return count;
}

/* Summarises the uploads from position `first` on in one line. */
static void draw_hidden_uploads(struct rect line, const struct grid *t, size_t first)
{
    struct fitted_line p = {0};
    const char *ellipsis = cells_glyphs()->ellipsis;
    char name[CELL_SIZE];

    fitted_line_add(&p, 90, STYLE_CURVE_1, " %s %zu %s:", cells_glyphs()->up,
                    t->shown_count - first, first > 0 ? "more" : "uploads");
    int room = line.w - text_width_cells(p.parts[0].text);

    for (size_t i = first; i < t->shown_count; i++) {
        const struct snap_upload *u = grid_get_row(t, i);
        const int reserved = i + 1 < t->shown_count ? 2 + text_width_cells(ellipsis) : 0;

        format_peer_label(u->peer_id, NULL, &u->addr, line.w, name);
        if (u->rfc != 0)
            fitted_line_add(&p, 80, upload_style(u), "%u to %s", u->rfc, name);
        else
            fitted_line_add(&p, 80, upload_style(u), "%s to %s", shared_text_str(u->title), name);
        room -= 2 + text_width_cells(p.parts[p.count - 1].text);
        if (room < reserved || (reserved > 0 && p.count == PARTS_MAX)) {
            p.count--;
            fitted_line_add(&p, 80, STYLE_CURVE_1, "%s", ellipsis);
            break;
        }
    }
    fitted_line_draw(&p, line, 2);
}

/*
 * Draws the uploads in the columns of `downloads`, with headings if there is a spare line. If not
 * all uploads fit, the last line summarises the rest.
 */
static void draw_upload_rows(struct rect r, const struct grid *downloads, bool only_running,
                             const struct draw_context *m)
{
    struct column columns[COLUMNS_MAX];
    struct table_type uploads = {.columns = columns,
                                 .column_count = view_transfers.column_count,
                                 .default_sort_column = COLUMN_NONE,
                                 .empty_hint = "",
                                 .min_rows_for_headings = r.h,
                                 .matches_peer = only_running ? is_running : NULL,
                                 .row_style = upload_style};
    struct grid t;

    for (size_t i = 0; i < uploads.column_count; i++) {
        columns[i] = matching_upload_column(&view_transfers.columns[i]);
        if (i != downloads->pinned_column &&
            column_is_unused(&view_transfers.columns[i], &m->content->transfers))
            columns[i].width = 0;
    }
    if (downloads->pinned_column != COLUMN_NONE)
        columns[downloads->pinned_column].priority = INT_MAX;
    grid_init(&t, &uploads);
    t.column_offset = downloads->column_offset;
    grid_update(&t, &m->content->uploads, m->now_us);
    if (t.shown_count > (size_t)r.h) {
        r.h--;
        draw_hidden_uploads((struct rect){r.y + r.h, r.x, 1, r.w}, &t, (size_t)r.h);
    }
    grid_draw(&t, r, false, m);
    grid_fini(&t);
}

/* Returns how many of h lines the downloads keep, however many uploads are running. */
static int lines_kept_for_downloads(const struct snap_peer_status *s, int h, bool focused)
{
    /*
     * Reserve a line for each busy downloader, even between documents, so that the uploads do not
     * jump around.
     */
    const int timers = (int)DI_MAX(s->active_count, (size_t)s->load.downloaders_busy);

    if (!focused && s->active_count + s->queued_count == 0)
        return 1;
    return DI_MAX((h + DOWNLOAD_ROWS) / 2, DI_MIN(timers + 1, h - 1)); /* 1 for the headings */
}

struct rect transfer_totals_draw_uploads(struct rect r, const struct grid *downloads, bool focused,
                                         const struct draw_context *m)
{
    const struct snap_content *c = m->content;
    const int count = (int)c->uploads.count, download_count = (int)c->transfers.count;
    const int running = (int)transfer_totals_count_running_uploads(&c->uploads);
    const int kept = DI_MIN(lines_kept_for_downloads(&c->peer, r.h, focused), download_count);
    /* Finished uploads get only the lines that the downloads and their headings leave free. */
    const int spare = download_count > 0 ? r.h - download_count - 1 : r.h;
    const bool only_running = spare < count && running > 0;
    int h = DI_MIN(count + 1, spare);

    if (only_running)
        h = DI_MIN(running + 1, r.h - kept);
    if (count == 0 || h <= 0)
        return r;
    if (download_count == 0) /* the uploads replace the hint about the first download */
        h = r.h;
    r.h -= h;
    draw_upload_rows((struct rect){r.y + r.h, r.x, h, r.w}, downloads, only_running, m);
    return r;
}
