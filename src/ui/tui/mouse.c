/* Handles clicks and the mouse wheel. UI thread only. */
#include "mouse.h"

#include "navigate.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/ui/widget/terminal.h"

#define DOUBLE_CLICK_US (400 * CLOCK_US_PER_MS)
#define WHEEL_ROWS 3

void mouse_toggle(struct app *a)
{
    bool wanted = !a->is_mouse_enabled;

    a->is_mouse_enabled = terminal_set_mouse(wanted);
    if (a->is_mouse_enabled)
        app_show_message(a, "mouse on");
    else if (wanted)
        app_show_message(a, "this terminal does not support the mouse");
    else
        app_show_message(a, "mouse off");
}

static void handle_wheel(struct app *a, struct grid *hovered, bool up)
{
    enum key_action action = up ? KEY_DO_UP : KEY_DO_DOWN;
    struct reader *document = app_top_reader(a);

    if (app_key_context(a) == KEY_IN_HITS) {
        (void)hits_handle_key(&a->hits, action);
        return;
    }
    for (int i = 0; i < WHEEL_ROWS; i++)
        if (document != NULL)
            reader_handle_key(document, action);
        else if (a->cfg->kind == TUI_DEMO)
            demo_handle_key(&a->demo, action);
        else if (hovered != NULL)
            grid_move_cursor(hovered, up ? -1 : 1);
}

static bool is_double_click(struct app *a, const struct mouse_press *ev)
{
    int64_t now_us = clock_mono_us();
    bool is_double = now_us - a->last_click_at_us < DOUBLE_CLICK_US && ev->y == a->click_y &&
                     ev->x == a->click_x;

    a->last_click_at_us = is_double ? 0 : now_us;
    a->click_y = ev->y;
    a->click_x = ev->x;
    return is_double;
}

static void click_in_document(struct app *a, const struct mouse_press *ev)
{
    /* Ignore the second click of a double click: the first may have opened another document. */
    if (a->help.document == NULL && !is_double_click(a, ev) &&
        reader_handle_click(&a->reader, ev->y, ev->x))
        navigate_follow_link(a);
}

void mouse_handle_press(struct app *a)
{
    const struct mouse_press ev = terminal_mouse_press();
    size_t position;

    /* Ignore the mouse during a prompt: a click could change what the prompt refers to. */
    if (a->prompt.kind != PROMPT_CLOSED)
        return;

    enum pane p = dash_pane_at(&a->dash, ev.y, ev.x);
    struct grid *t = dash_pane_table(&a->dash, p);

    a->message[0] = '\0';
    if (ev.button != MOUSE_LEFT) {
        handle_wheel(a, t, ev.button == MOUSE_WHEEL_UP);
    } else if (app_top_reader(a) != NULL) {
        click_in_document(a, &ev);
    } else if (a->hits.is_open) {
        if (hits_handle_click(&a->hits, ev.y) && is_double_click(a, &ev))
            navigate_to_selected_hit(a);
    } else if (t != NULL) {
        a->dash.focus = p;
        if (grid_sort_by_clicked_heading(t, ev.y, ev.x) || !grid_position_at(t, ev.y, &position))
            return;
        /* A double click opens the row selected by its first click, as the rows may have moved. */
        if (is_double_click(a, &ev))
            navigate_to_selected_row(a);
        else
            grid_move_to(t, position);
    }
}
