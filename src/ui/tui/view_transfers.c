/* The peer's downloads, each with its timer. */
#include "views.h"

#include "p2pdi/ui/widget/plot.h"

#include "p2pdi/rfc/cite/pattern.h"

#include <stdio.h>

/* How long it has taken so far, or in all; -1: it has not started. */
static int64_t duration_us(const struct snap_transfer *t, int64_t now_us)
{
    if (t->start_us == 0)
        return -1;
    if (t->took_us > 0)
        return t->took_us;
    return (t->end_us != 0 ? t->end_us : now_us) - t->start_us;
}

static uint64_t bytes_here(const struct snap_transfer *t)
{
    return t->state == SNAP_TRANSFER_DONE ? t->size_bytes : t->have_bytes;
}

static void draw_holder(const void *row, int y, int x, int w, unsigned style)
{
    const struct snap_transfer *t = row;
    char host[CELL_SIZE] = "";

    if (t->addr.port != 0)
        host_format(t->name, &t->addr, w, host);
    draw_field(y, x, w, style, host, false, NULL);
}

/* The whole reason, or one word for it if there is no room. */
static void failed_format(const struct snap_transfer *t, int w, char out[CELL_SIZE])
{
    snprintf(out, CELL_SIZE, "failed: %s", shared_text_str(t->why));
    if (text_cells(out) > w && t->word != NULL)
        snprintf(out, CELL_SIZE, "failed: %s", shared_text_str(t->word));
    if (text_cells(out) > w && t->word != NULL)
        snprintf(out, CELL_SIZE, "%s", shared_text_str(t->word));
}

/* What stands in place of a bar. false: the bar says more. */
static bool state_format(const struct snap_transfer *t, int w, char out[CELL_SIZE])
{
    const char *word = t->state == SNAP_TRANSFER_QUEUED                         ? "queued"
                       : t->state == SNAP_TRANSFER_SAVING                       ? "saving"
                       : t->state == SNAP_TRANSFER_ACTIVE && t->have_bytes == 0 ? "requested"
                                                                                : "";

    snprintf(out, CELL_SIZE, "%s", word);
    if (t->state == SNAP_TRANSFER_FAILED)
        failed_format(t, w, out);
    return *out != '\0';
}

#define PERCENT_CELLS 5

static void draw_progress(const void *row, int y, int x, int w, unsigned style)
{
    const struct snap_transfer *t = row;
    unsigned reverse = style & STYLE_REVERSE;
    char text[CELL_SIZE];

    if (state_format(t, w, text)) {
        unsigned as = t->state == SNAP_TRANSFER_FAILED   ? STYLE_BAD
                      : t->state == SNAP_TRANSFER_SAVING ? STYLE_BUSY
                                                         : STYLE_DIM;

        draw_field(y, x, w, as | reverse, text, false, NULL);
        return;
    }

    bool done = t->state == SNAP_TRANSFER_DONE;
    uint64_t percent = t->size_bytes > 0 ? t->have_bytes * 100 / t->size_bytes : 0;
    int bar = w - PERCENT_CELLS >= 4 ? w - PERCENT_CELLS : 0;

    snprintf(text, sizeof(text), "%u%%", (unsigned)(percent < 100 ? percent : 100));
    /* The bar keeps its colours in the selected row: in reverse, a full one would look empty. */
    draw_bar(y, x, bar, done ? STYLE_GOOD : STYLE_BUSY, done ? 1 : t->have_bytes,
             done ? 1 : t->size_bytes);
    draw_field(y, x + bar, w - bar, STYLE_TEXT | reverse, done ? "done" : text, true, NULL);
}

/*
 * The order of the list: active ones that have bytes, active ones that have none, queued, failed,
 * done. Within each the latest comes first; queued ones go by number.
 */
static uint64_t progress_key(const void *row)
{
    const uint64_t latest = (UINT64_C(1) << 59) - 1;
    const struct snap_transfer *t = row;
    uint64_t state = (uint64_t)t->state << 60;
    uint64_t at = (uint64_t)(t->end_us != 0 ? t->end_us : t->start_us);

    if (t->state == SNAP_TRANSFER_QUEUED)
        return state | t->rfc;
    if (t->state == SNAP_TRANSFER_ACTIVE && t->have_bytes == 0)
        state |= UINT64_C(1) << 59;
    return state | (latest - (at & latest));
}

static void wire_format(const struct moment *m, const void *row, char out[CELL_SIZE])
{
    const struct snap_transfer *t = row;

    (void)m;
    if (t->wire_bytes > 0 && bytes_here(t) > 0)
        snprintf(out, CELL_SIZE, "%.1fx", (double)bytes_here(t) / (double)t->wire_bytes);
}

static uint64_t wire_key(const void *row)
{
    const struct snap_transfer *t = row;

    return t->wire_bytes > 0 ? t->have_bytes * 1000 / t->wire_bytes : 0;
}

static uint64_t rate_of(const struct snap_transfer *t, int64_t now_us)
{
    int64_t us = duration_us(t, now_us);

    return us > 0 ? (uint64_t)((double)bytes_here(t) * 1e6 / (double)us) : 0;
}

static void rate_format(const struct moment *m, const void *row, char out[CELL_SIZE])
{
    format_rate(out, rate_of(row, m->now_us));
}

/* Only finished ones are sorted by rate and time: the others would change places all the time. */
static uint64_t rate_key(const void *row)
{
    return ((const struct snap_transfer *)row)->end_us != 0 ? rate_of(row, 0) : 0;
}

static void time_format(const struct moment *m, const void *row, char out[CELL_SIZE])
{
    int64_t us = duration_us(row, m->now_us);

    if (us > 0) /* 0: nobody could be asked */
        text_human_duration_us(us, out);
}

static uint64_t time_key(const void *row)
{
    const struct snap_transfer *t = row;

    return t->end_us != 0 ? (uint64_t)duration_us(t, 0) : 0;
}

/* The time since the run began. */
static void total_format(const struct moment *m, const void *row, char out[CELL_SIZE])
{
    const struct snap_transfer *t = row;
    int64_t begin = m->content->peer.run_start_us;
    int64_t end = t->end_us != 0 && t->end_us >= begin ? t->end_us
                  : t->state == SNAP_TRANSFER_ACTIVE   ? m->now_us
                                                       : 0;

    if (begin != 0 && end != 0)
        text_human_duration_us(end - begin, out);
}

static void describe(const void *row, char out[ROW_TEXT_SIZE])
{
    static const char *const states[] = {"active", "saving", "queued", "failed", "done"};
    const struct snap_transfer *t = row;
    char host[CELL_SIZE];

    host_format(t->name, &t->addr, CELL_SIZE, host);
    snprintf(out, ROW_TEXT_SIZE, "%u %s %s %s %s", t->rfc, shared_text_str(t->title),
             states[t->state], host, shared_text_str(t->why));
}

static bool fits(const void *row, struct slice filter)
{
    const struct snap_transfer *t = row;

    return pattern_fits(filter, t->rfc, shared_text_str(t->title));
}

static const struct column columns[] = {
    {"rfc", 5, .rank = 9, .right = true, FIELD(NUMBER, snap_transfer, rfc)},
    {"title", 18, .most = COLUMN_TITLE, .rank = 7, .whole = true,
     FIELD(TEXT, snap_transfer, title)},
    {"progress", COLUMN_FLEX_MIN, .most = 16, .rank = 8, .draw = draw_progress,
     .key = progress_key},
    {"from", 15, .most = 27, .rank = 5, FIELD(ADDR, snap_transfer, addr), .draw = draw_holder,
     .about = "the peer that it comes from"},
    {"size", 6, .rank = 3, .right = true, .falling = true, FIELD(BYTES, snap_transfer, size_bytes)},
    {"wire", 5, .rank = 1, .right = true, .falling = true, .format = wire_format, .key = wire_key,
     .about = "3.0x: compressed to a third; 1.0x: not compressed"},
    {"rate", 8, .rank = 4, .right = true, .falling = true, .format = rate_format, .key = rate_key,
     .about = "bytes a second"},
    {"time", 7, .rank = 6, .right = true, .format = time_format, .key = time_key,
     .about = "from its first request to its last byte"},
    {"total", 7, .rank = 2, .right = true, FIELD(NUMBER, snap_transfer, end_us),
     .format = total_format, .about = "from the start of all downloads until this one was saved"},
};

static const struct legend states[] = {
    {"requested", 0, "a peer was asked for it, and nothing has come yet"},
    {"saving", 0, "all of it is here and is being written to the disk"},
    {"queued", 0, "it waits until other downloads end"},
    {"failed", 0, "nobody could send it: Enter says why"},
    {"5 of 60", 0, "the last get, or all that overlap; the log has each by itself"},
    {"sum", 0, "the times of all documents, added up"},
    {0}};

const struct table_type view_transfers = {
    .columns = TABLE_COLUMNS(columns),
    .sort = 2,
    .identity = &columns[0],
    .of_rfcs = true,
    .hint = "no downloads yet: d gets an RFC, D all",
    .describe = describe,
    .fits = fits,
    .legend = states,
};
