/*
 * Loads and saves the user's settings of the screen. Names and values are words, so that a later
 * version with other columns can read them. In the thread of tui_run.
 */
#include "settings.h"

#include "p2pdi/common/base/text.h"
#include "p2pdi/ui/widget/terminal.h"
#include "views.h"

#include <stdio.h>
#include <string.h>

#define REVERSED " reversed"

/* The saved settings. Each applies only to dashboards with its table. An empty value is the default. */
static const struct {
    const char *name;
    const struct table_type *table;
    enum { ORDER, FILTER, THEME, MOUSE } what;
} settings[] = {
    {"peers.order", &view_peers, ORDER},
    {"index.order", &view_index, ORDER},
    {"index.filter", &view_index, FILTER},
    {"transfers.order", &view_transfers, ORDER},
    {"records.order", &view_records, ORDER},
    {"records.filter", &view_records, FILTER},
    {"requests.order", &view_requests, ORDER},
    {"theme", &view_log, THEME},
    {"mouse", &view_log, MOUSE},
};
_Static_assert(sizeof(settings) / sizeof(settings[0]) == KEPT_SETTINGS, "app.h has their number");

static const char *column_name(const struct table_type *type, size_t column)
{
    const char *title = column < type->column_count ? type->columns[column].title : "none";

    if (title[0] == '\0')
        return "state";
    return strcmp(title, "held by") == 0 ? "peers" : title;
}

static void format(const struct app *a, const struct grid *t, size_t setting,
                   char value[TUI_KEPT_SIZE])
{
    const char *text = "", *end = "";

    switch (settings[setting].what) {
    case ORDER:
        if (t->by.sort != t->type->sort || t->by.reverse)
            text = column_name(t->type, t->by.sort);
        end = t->by.reverse ? REVERSED : "";
        break;
    case FILTER:
        text = t->by.filter;
        break;
    case THEME:
        text = cells_theme() != THEME_DARK ? cells_theme_name(cells_theme()) : "";
        break;
    case MOUSE:
        text = a->mouse ? "on" : "";
        break;
    }
    snprintf(value, TUI_KEPT_SIZE, "%s%s", text, end);
}

static void set_order(struct grid *t, const char *value)
{
    size_t n = strlen(value), end = sizeof(REVERSED) - 1;
    bool reverse = n > end && strcmp(value + n - end, REVERSED) == 0;

    if (reverse)
        n -= end;
    for (size_t i = 0; i <= t->type->column_count; i++) {
        const char *name = column_name(t->type, i);

        if (strlen(name) != n || strncmp(name, value, n) != 0)
            continue;
        t->by.sort = i < t->type->column_count ? i : COLUMN_NONE;
        t->by.reverse = reverse;
        t->stale = true;
        return;
    }
}

/* Offers a saved filter at the prompt. Applying it would hide rows, and limit what `D` downloads. */
static void offer_filter(struct app *a, const struct grid *t, const char *value)
{
    char clean[sizeof(t->by.filter)];

    text_clean(clean, sizeof(clean), slice_of(value));
    prompt_remember(&a->prompt, PROMPT_FILTER, clean);
}

/* Applies a saved value. Ignores values that this dashboard does not know. */
static void set(struct app *a, struct grid *t, size_t setting, const char *value)
{
    switch (settings[setting].what) {
    case ORDER:
        set_order(t, value);
        break;
    case FILTER:
        offer_filter(a, t, value);
        break;
    case THEME:
        for (enum theme theme = THEME_DARK; theme < THEMES; theme++)
            if (strcmp(cells_theme_name(theme), value) == 0)
                cells_set_theme(theme);
        break;
    case MOUSE:
        a->mouse = strcmp(value, "on") == 0 && terminal_set_mouse(true);
        break;
    }
}

void settings_load(struct app *a)
{
    for (size_t i = 0; i < KEPT_SETTINGS && a->cfg->kept != NULL; i++) {
        struct grid *t = dash_table_for(&a->dash, settings[i].table);
        char *value = a->kept[i];

        if (t == NULL)
            continue;
        a->cfg->kept(a->cfg->keeper, settings[i].name, value);
        if (value[0] != '\0')
            set(a, t, i, value);
        format(a, t, i, value); /* a value that was ignored stays stored for other dashboards */
    }
}

void settings_save(struct app *a)
{
    if (a->prompt.kind != PROMPT_CLOSED)
        return; /* a filter is saved only when the user has finished typing it */
    for (size_t i = 0; i < KEPT_SETTINGS && a->cfg->keep != NULL; i++) {
        struct grid *t = dash_table_for(&a->dash, settings[i].table);
        char value[TUI_KEPT_SIZE];

        if (t == NULL)
            continue;
        format(a, t, i, value);
        const bool is_cleared_filter = settings[i].what == FILTER && value[0] == '\0';
        if (is_cleared_filter || strcmp(value, a->kept[i]) == 0)
            continue;
        snprintf(a->kept[i], sizeof(a->kept[i]), "%s", value);
        a->cfg->keep(a->cfg->keeper, settings[i].name, value);
    }
}
