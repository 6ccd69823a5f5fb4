/*
 * Describes what each key does in the current view, where that differs from the key table. UI
 * thread only.
 */
#include "view_keys.h"

#include "app.h"

#include <string.h>

static bool is_in_section(const struct key_binding *key, const char *section)
{
    return strcmp(key->help_section, section) == 0;
}

/* Describes a key on the download page, which has no text yet. */
static const char *describe_on_download_page(const struct app *a, const struct key_binding *key)
{
    switch (key->action) {
    case KEY_DO_CANCEL:
        return "cancel this download";
    case KEY_DO_FOLLOW:
        return "retry this download if it has failed";
    case KEY_DO_PAGER:
        return a->draw_ctx.content->peer.is_remote_view ? NULL : keys[KEY_DO_PAUSE - 1].description;
    case KEY_DO_RETURN:
    case KEY_DO_CLOSE:
        return key->description;
    default:
        return is_in_section(key, KEYS_READER) ? NULL : key->description;
    }
}

static const char *describe_on_server(const struct app *a, const struct key_binding *key)
{
    const bool needs_rows = is_in_section(key, KEYS_TABLE) || is_in_section(key, KEYS_SEARCH);
    const bool is_public_record =
        a->dash.focus == PANE_REQUESTS && a->draw_ctx.content->rs.is_remote_view;

    if (needs_rows && (a->dash.focus == PANE_RATES || is_public_record))
        return NULL;
    if (key->action == KEY_DO_OPEN && a->dash.focus == PANE_REQUESTS)
        return "show the selected request and its response";
    if (key->action == KEY_DO_OPEN)
        return "show the details of the selected peer, or the selected log line in full";
    if (a->cfg->is_nested && (key->action == KEY_DO_QUIT || key->action == KEY_DO_QUIT_TOO))
        return "go back to the peer's dashboard";
    return key->description;
}

const char *view_keys_describe(const void *arg, const struct key_binding *key)
{
    const struct app *a = arg;
    const enum key_context context = app_key_context(a);
    const enum key_action action = key->action;
    const bool runs_commands =
        a->cfg->kind == TUI_PEER && !a->draw_ctx.content->peer.is_remote_view;

    if ((key->contexts & context) == 0)
        return NULL;
    if (context == KEY_IN_READER && a->reader.document->is_placeholder)
        return describe_on_download_page(a, key);
    if (is_in_section(key, KEYS_PEER) && (!runs_commands || context == KEY_IN_READER))
        return NULL;
    if ((action == KEY_DO_FIND && a->cfg->start_search == NULL) ||
        (action == KEY_DO_SERVER && a->cfg->show_server == NULL))
        return NULL;
    if (action == KEY_DO_PLOT && !runs_commands)
        return NULL;
    if (action >= KEY_DO_PANE_1 && action <= KEY_DO_PANE_4 &&
        !dash_has_pane(&a->dash, (enum pane)(action - KEY_DO_PANE_1), &a->draw_ctx))
        return NULL;
    if (action >= KEY_DO_PANE_NEXT && action <= KEY_DO_ZOOM &&
        dash_has_one_pane(&a->dash, &a->draw_ctx))
        return NULL;
    if (action == KEY_DO_COMMAND && !runs_commands)
        return "enter the command 'peers [PATTERN]' or 'quit'";
    return a->cfg->kind == TUI_RS ? describe_on_server(a, key) : key->description;
}
