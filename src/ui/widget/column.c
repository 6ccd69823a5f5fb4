/* Formats the cells of a table, and fits its columns to the width. UI thread only. */
#include "p2pdi/ui/widget/column.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

const char *const reachable_words[] = {[SNAP_REACHABLE_UNKNOWN] = "?",
                                       [SNAP_REACHABLE_YES] = "yes",
                                       [SNAP_REACHABLE_NO] = "no",
                                       [SNAP_REACHABLE_TUNNEL] = "tunnel"};

void format_time_left(char out[FORMAT_SIZE], int64_t left_us)
{
    long long s = left_us <= 0 ? 0 : (left_us + 999999) / 1000000;

    snprintf(out, FORMAT_SIZE, "%lld:%02d:%02d", s / 3600, (int)(s / 60 % 60), (int)(s % 60));
}

void format_duration(char out[TEXT_HUMAN_SIZE], int64_t us)
{
    const unsigned s = (unsigned)DI_MIN(DI_MAX(us, 0) / CLOCK_US_PER_S, INT32_MAX);

    if (s >= 3600)
        snprintf(out, TEXT_HUMAN_SIZE, "%uh%02um", s / 3600, s / 60 % 60);
    else if (s >= 600)
        snprintf(out, TEXT_HUMAN_SIZE, "%um%02us", s / 60, s % 60);
    else if (us > 59990 * CLOCK_US_PER_MS) /* the experiment compares totals of about a minute */
        format_seconds(out, us, 2);
    else
        text_format_duration_us(us, out);
}

const char *format_status(enum rfc_status status)
{
    return status == RFC_STATUS_STANDARDS_TRACK ? "Std" : rfc_status_abbreviation(status);
}

void format_seconds(char out[TEXT_HUMAN_SIZE], int64_t us, int decimals)
{
    const double s = (double)DI_MAX(us, 0) / CLOCK_US_PER_S;

    while (snprintf(out, TEXT_HUMAN_SIZE, "%.*fs", decimals, s) > SECONDS_CELLS && decimals > 0)
        decimals--;
}

void format_finished_time(char out[TEXT_HUMAN_SIZE], int64_t us)
{
    if (us < CLOCK_US_PER_MS / 10)
        snprintf(out, TEXT_HUMAN_SIZE, "<0.1ms");
    else
        format_seconds(out, us, 4);
}

void format_server_error(char out[ROW_TEXT_SIZE], const struct snap_peer_status *s)
{
    /* In a public view, the hint is an explanation rather than advice. */
    const char *separator = s->is_remote_view ? "; " : "; try: ";

    snprintf(out, ROW_TEXT_SIZE, "%s%s%s", shared_text_str(s->rs_error),
             s->rs_hint != NULL ? separator : "", shared_text_str(s->rs_hint));
}

bool server_error_explains_empty_pane(const struct snap_peer_status *s)
{
    return s->rs_error != NULL && (s->server_count <= 1 || s->registered_server_count == 0);
}

void format_rate(char out[FORMAT_SIZE], uint64_t bytes_per_s)
{
    char rate[TEXT_HUMAN_SIZE];

    out[0] = '\0';
    if (bytes_per_s == 0)
        return;
    text_format_bytes(bytes_per_s, rate);
    snprintf(out, FORMAT_SIZE, "%s/s", rate);
}

void format_clock(char out[FORMAT_SIZE], int64_t wall_s, bool date)
{
    time_t t = (time_t)wall_s;
    struct tm tm;

    out[0] = '\0';
    if (wall_s > 0 && localtime_r(&t, &tm) != NULL)
        strftime(out, FORMAT_SIZE, date ? "%Y-%m-%d %H:%M:%S" : "%H:%M:%S", &tm);
}

void format_time_or_day(char out[FORMAT_SIZE], int64_t wall_s, const struct draw_context *m)
{
    const time_t then = (time_t)wall_s, now = (time_t)m->wall_s;
    struct tm day, today;

    if (wall_s > 0 && localtime_r(&then, &day) != NULL && localtime_r(&now, &today) != NULL &&
        (day.tm_yday != today.tm_yday || day.tm_year != today.tm_year))
        strftime(out, FORMAT_SIZE, "%b %e", &day);
    else
        format_clock(out, wall_s, false);
}

void format_host_label(const struct shared_text *name, const struct addr *a, int w,
                       char out[CELL_SIZE])
{
    char host[ADDR_HOST_SIZE];

    static_assert(CELL_SIZE >= SNAP_HOST_SIZE, "a cell has room for the longest form");
    snap_format_host(name, a, out);
    if (text_width_cells(out) <= w)
        return;
    addr_format_host(a, host);
    if (name == NULL) {
        snprintf(out, CELL_SIZE, "%s", host);
        return;
    }
    snprintf(out, CELL_SIZE, "%s %s", name->str, host);
    if (text_width_cells(out) > w)
        snprintf(out, CELL_SIZE, "%s", name->str);
}

void format_peer_label(uint32_t id, const struct shared_text *name, const struct addr *a, int w,
                       char out[CELL_SIZE])
{
    if (id == 0) {
        snap_format_host(NULL, a, out);
        if (text_width_cells(out) > w && a->port != 0)
            snprintf(out, CELL_SIZE, ":%u", a->port);
        return;
    }
    snprintf(out, CELL_SIZE, "peer %u %s", id, shared_text_str(name));
    if (name == NULL || text_width_cells(out) > w)
        snprintf(out, CELL_SIZE, "peer %u", id);
    if (text_width_cells(out) > w)
        snprintf(out, CELL_SIZE, "%u", id);
}

/* Reads the column's unsigned field of 1, 2, 4 or 8 bytes. */
static uint64_t read_numeric_field(const struct column *c, const void *row)
{
    const void *field = (const char *)row + c->offset;

    switch (c->size) {
    case 1:
        return *(const uint8_t *)field;
    case 2:
        return *(const uint16_t *)field;
    case 4:
        return *(const uint32_t *)field;
    default:
        return *(const uint64_t *)field;
    }
}

/* Returns a sort key made of six bytes of the address, and the port. */
static uint64_t addr_sort_key(const struct addr *a)
{
    size_t from = addr_is_ipv4(a) ? 10 : 2;
    uint64_t key = 0;

    for (size_t i = from; i < from + 6; i++)
        key = key << 8 | a->ip[i];
    return key << 16 | a->port;
}

uint64_t column_sort_key(const struct column *c, const void *row)
{
    if (c->sort_key != NULL)
        return c->sort_key(row);
    if (c->kind == KIND_ADDR)
        return addr_sort_key((const void *)((const char *)row + c->offset));
    return c->kind == KIND_TEXT ? 0 : read_numeric_field(c, row);
}

const char *column_sort_text(const struct column *c, const void *row)
{
    const struct shared_text *text;

    if (c->sort_key != NULL || c->kind != KIND_TEXT)
        return NULL;
    memcpy(&text, (const char *)row + c->offset, sizeof(text));
    return shared_text_str(text);
}

void column_format(const struct column *c, const struct draw_context *m, const void *row,
                   char out[CELL_SIZE])
{
    out[0] = '\0';
    if (c->format != NULL) {
        c->format(m, row, out);
        return;
    }
    switch (c->kind) {
    case KIND_NUMBER:
    case KIND_PEER:
        if (c->kind == KIND_NUMBER || read_numeric_field(c, row) != 0)
            snprintf(out, CELL_SIZE, "%llu", (unsigned long long)read_numeric_field(c, row));
        else
            snprintf(out, CELL_SIZE, "-");
        break;
    case KIND_BYTES:
        if (read_numeric_field(c, row) > 0)
            text_format_bytes(read_numeric_field(c, row), out);
        break;
    case KIND_RATE:
        format_rate(out, read_numeric_field(c, row));
        break;
    case KIND_TEXT:
        snprintf(out, CELL_SIZE, "%s", column_sort_text(c, row));
        break;
    case KIND_ADDR:
        addr_format((const void *)((const char *)row + c->offset), out);
        break;
    case KIND_TIME:
        format_time_or_day(out, (int64_t)read_numeric_field(c, row), m);
        break;
    case KIND_DATE:
        format_clock(out, (int64_t)read_numeric_field(c, row), true);
        break;
    case KIND_LEFT:
        if (read_numeric_field(c, row) != 0)
            format_time_left(out, (int64_t)read_numeric_field(c, row) - m->now_us);
        break;
    case KIND_WORD:
        snprintf(out, CELL_SIZE, "%s", c->value_names[read_numeric_field(c, row)]);
        break;
    }
}

#define TITLE_PRIORITY_WIDTH 30 /* the column of RFC titles grows to this width before the others */

static bool can_grow(const struct column *c, int width)
{
    return width > 0 && width < c->max_width;
}

/* Gives the spare width to the columns that can grow: first to RFC titles, then in equal shares. */
static void distribute_spare_width(const struct table_type *type, int rest, int widths[COLUMNS_MAX])
{
    for (size_t c = 0; c < type->column_count; c++) {
        const int extra = DI_MIN(TITLE_PRIORITY_WIDTH - widths[c], rest);

        if (type->columns[c].expands_when_selected && widths[c] > 0 && extra > 0) {
            widths[c] += extra;
            rest -= extra;
        }
    }
    while (rest > 0) {
        int growable = 0;

        for (size_t c = 0; c < type->column_count; c++)
            if (can_grow(&type->columns[c], widths[c]))
                growable++;
        if (growable == 0)
            return;

        const int share = DI_MAX(rest / growable, 1);

        for (size_t c = 0; c < type->column_count && rest > 0; c++) {
            if (!can_grow(&type->columns[c], widths[c]))
                continue;
            const int taken = DI_MIN(type->columns[c].max_width - widths[c], share);

            widths[c] += taken;
            rest -= taken;
        }
    }
}

/*
 * Widens gaps to two cells, using at most `rest` cells, and returns the cells left. The gaps after
 * right-aligned columns come first, since a value always touches them. A one-cell marker stays close
 * to the column that it marks.
 */
static int widen_gaps(const struct table_type *type, int rest, const int widths[COLUMNS_MAX],
                      int gaps[COLUMNS_MAX])
{
    size_t last = type->column_count - 1;

    while (last > 0 && widths[last] == 0)
        last--;
    for (int pass = 0; pass < 2; pass++) {
        for (size_t c = 0; c < last && rest > 0; c++) {
            if (widths[c] > 1 && type->columns[c].is_right_aligned == (pass == 0)) {
                gaps[c]++;
                rest--;
            }
        }
    }
    return rest;
}

bool column_is_unused(const struct column *c, const struct rows *rows)
{
    return c->is_unused != NULL && c->is_unused(rows);
}

bool columns_fit(const struct table_type *type, const struct rows *rows, int shift, size_t pinned,
                 int w, int widths[COLUMNS_MAX], int gaps[COLUMNS_MAX])
{
    const struct column *columns = type->columns;
    int needed = -1; /* start at -1: there is no gap after the last column */
    size_t shown = 0;
    bool narrow = false;

    for (size_t c = 0; c < type->column_count; c++) {
        const bool is_scrolled_away = c > 0 && (int)c <= shift;

        widths[c] = columns[c].width;
        gaps[c] = 1;
        if (c != pinned && (is_scrolled_away || column_is_unused(&columns[c], rows)))
            widths[c] = 0;
        if (widths[c] > 0) {
            needed += widths[c] + 1;
            shown++;
        }
    }
    for (; needed > w && shown > 1; shown--) {
        size_t worst = COLUMN_NONE;

        for (size_t c = 0; c < type->column_count; c++)
            if (widths[c] > 0 && c != pinned &&
                (worst == COLUMN_NONE || columns[c].priority < columns[worst].priority))
                worst = c;
        needed -= widths[worst] + 1;
        widths[worst] = 0;
        narrow = true;
    }
    distribute_spare_width(type, widen_gaps(type, w - needed, widths, gaps), widths);
    for (size_t c = 0; c < type->column_count; c++)
        if (widths[c] > w)
            widths[c] = w;
    return narrow;
}
