/* The log pane, which receives log lines while the dashboard is shown. */
#include "views.h"

#include <stdio.h>

static const char *const levels[] = {[SNAP_ERROR] = "E", [SNAP_WARN] = "W",    [SNAP_RESULT] = "I",
                                     [SNAP_INFO] = "I",  [SNAP_MESSAGE] = "M", [SNAP_DEBUG] = "D"};

static unsigned level_style(const void *row)
{
    static const unsigned styles[] = {[SNAP_ERROR] = STYLE_BAD,   [SNAP_WARN] = STYLE_BUSY,
                                      [SNAP_RESULT] = STYLE_TEXT, [SNAP_INFO] = STYLE_TEXT,
                                      [SNAP_MESSAGE] = STYLE_DIM, [SNAP_DEBUG] = STYLE_DIM};

    return styles[((const struct snap_log_line *)row)->level];
}

static void format_search_text(const void *row, char out[ROW_TEXT_SIZE])
{
    const struct snap_log_line *line = row;

    snprintf(out, ROW_TEXT_SIZE, "%s%s", line->level <= SNAP_WARN ? "problem " : "",
             shared_text_str(line->text));
}

static const struct column columns[] = {
    {"time", 8, .priority = 1, FIELD(TIME, snap_log_line, time_s)},
    {"", 1, .priority = 2, FIELD(WORD, snap_log_line, level), .value_names = levels,
     .style = level_style},
    {"message", COLUMN_FLEX_MIN, .max_width = COLUMN_ALL, .priority = 3,
     FIELD(TEXT, snap_log_line, text)},
};

static const struct legend_entry signs[] = {
    {"E", 0, "error"},
    {"W", 0, "warning"},
    {"I", 0, "informational message"},
    {"M", 0, "request sent (->) or received (<-), and its response; press Enter to see both"},
    {"D", 0, "debug message (shown with --verbose)"},
    {"polls", 0, POLLS_LEGEND},
    {0}};

const struct table_type view_log = {
    .columns = TABLE_COLUMNS(columns),
    .default_sort_column = COLUMN_NONE,
    .empty_hint = "no log messages yet",
    .hides_headings = true,
    .follows_tail = true,
    .format_search_text = format_search_text,
    .legend = signs,
};
