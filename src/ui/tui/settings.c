/*
 * Loads and saves the user's dashboard settings. They are stored by name, not by index, so that a
 * later version with different columns can read them. UI thread only.
 */
#include "settings.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/text.h"
#include "p2pdi/ui/widget/terminal.h"
#include "views.h"

#include <stdio.h>
#include <string.h>

#define REVERSED_SUFFIX " reversed"

/*
 * The saved settings. Each applies only to dashboards that have `table`. An empty value means the
 * default.
 */
static const struct {
    const char *name;
    const struct table_type *table;
    enum { SETTING_ORDER, SETTING_FILTER, SETTING_THEME, SETTING_MOUSE } kind;
} settings[] = {
    {"peers.order", &view_peers, SETTING_ORDER},
    {"index.order", &view_index, SETTING_ORDER},
    {"index.filter", &view_index, SETTING_FILTER},
    {"transfers.order", &view_transfers, SETTING_ORDER},
    {"records.order", &view_records, SETTING_ORDER},
    {"records.filter", &view_records, SETTING_FILTER},
    {"requests.order", &view_requests, SETTING_ORDER},
    {"theme", &view_log, SETTING_THEME},
    {"mouse", &view_log, SETTING_MOUSE},
};
static_assert(ARRAY_COUNT(settings) == SETTING_COUNT, "app.h has their number");

static const char *column_name(const struct table_type *type, size_t column)
{
    const char *title = column < type->column_count ? type->columns[column].title : "none";

    if (title[0] == '\0')
        return "state";
    return strcmp(title, "held by") == 0 ? "peers" : title;
}

static void format_setting(const struct app *a, const struct grid *t, size_t setting,
                           char value[TUI_SETTING_SIZE])
{
    const char *text = "", *end = "";

    switch (settings[setting].kind) {
    case SETTING_ORDER:
        if (t->criteria.sort_column != t->type->default_sort_column || t->criteria.is_reversed)
            text = column_name(t->type, t->criteria.sort_column);
        end = t->criteria.is_reversed ? REVERSED_SUFFIX : "";
        break;
    case SETTING_FILTER:
        text = t->criteria.filter;
        break;
    case SETTING_THEME:
        text = cells_theme() != THEME_DARK ? cells_theme_name(cells_theme()) : "";
        break;
    case SETTING_MOUSE:
        text = a->is_mouse_enabled ? "on" : "";
        break;
    }
    snprintf(value, TUI_SETTING_SIZE, "%s%s", text, end);
}

static void apply_sort_order(struct grid *t, const char *value)
{
    size_t n = strlen(value), end = sizeof(REVERSED_SUFFIX) - 1;
    bool reverse = n > end && strcmp(value + n - end, REVERSED_SUFFIX) == 0;

    if (reverse)
        n -= end;
    for (size_t i = 0; i <= t->type->column_count; i++) {
        const char *name = column_name(t->type, i);

        if (strlen(name) != n || strncmp(name, value, n) != 0)
            continue;
        grid_set_sort(t, i < t->type->column_count ? i : COLUMN_NONE, reverse);
        return;
    }
}

/*
 * Puts a saved filter in the prompt history. Applying it would hide rows, and limit what `D`
 * downloads.
 */
static void add_filter_to_history(struct app *a, const struct grid *t, const char *value)
{
    char clean[sizeof(t->criteria.filter)];

    text_sanitise(clean, sizeof(clean), slice_of(value));
    prompt_add_history(&a->prompt, PROMPT_FILTER, clean);
}

/* Applies a saved value. Ignores values that this dashboard does not know. */
static void apply_setting(struct app *a, struct grid *t, size_t setting, const char *value)
{
    switch (settings[setting].kind) {
    case SETTING_ORDER:
        apply_sort_order(t, value);
        break;
    case SETTING_FILTER:
        add_filter_to_history(a, t, value);
        break;
    case SETTING_THEME:
        for (enum theme theme = THEME_DARK; theme < THEME_COUNT; theme++)
            if (strcmp(cells_theme_name(theme), value) == 0)
                cells_set_theme(theme);
        break;
    case SETTING_MOUSE:
        a->is_mouse_enabled = strcmp(value, "on") == 0 && terminal_set_mouse(true);
        break;
    }
}

void settings_load(struct app *a)
{
    for (size_t i = 0; i < SETTING_COUNT && a->cfg->load_setting != NULL; i++) {
        struct grid *t = dash_find_table(&a->dash, settings[i].table);
        char *value = a->saved_settings[i];

        if (t == NULL)
            continue;
        a->cfg->load_setting(a->cfg->settings_ctx, settings[i].name, value);
        if (value[0] != '\0')
            apply_setting(a, t, i, value);
        format_setting(a, t, i, value); /* so an ignored value is not overwritten */
    }
}

void settings_save(struct app *a)
{
    if (a->prompt.kind != PROMPT_CLOSED)
        return; /* do not save a half-typed filter */
    for (size_t i = 0; i < SETTING_COUNT && a->cfg->save_setting != NULL; i++) {
        struct grid *t = dash_find_table(&a->dash, settings[i].table);
        char value[TUI_SETTING_SIZE];

        if (t == NULL)
            continue;
        format_setting(a, t, i, value);
        const bool is_cleared_filter = settings[i].kind == SETTING_FILTER && value[0] == '\0';
        if (is_cleared_filter || strcmp(value, a->saved_settings[i]) == 0)
            continue;
        snprintf(a->saved_settings[i], sizeof(a->saved_settings[i]), "%s", value);
        a->cfg->save_setting(a->cfg->settings_ctx, settings[i].name, value);
    }
}
