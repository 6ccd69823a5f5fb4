/* Draws the topmost layer of the user interface, and its messages and questions. UI thread only. */
#include "app.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/ui/widget/terminal.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MESSAGE_US (4 * INT64_C(1000000))

enum key_context app_key_context(const struct app *a)
{
    static const enum key_context contexts[] = {[TUI_PEER] = KEY_IN_PEER,
                                                [TUI_RS] = KEY_IN_RS,
                                                [TUI_DEMO] = KEY_IN_DEMO,
                                                [TUI_LIBRARY] = KEY_IN_LIBRARY};

    if (a->help.document != NULL)
        return KEY_IN_HELP;
    if (a->reader.document != NULL)
        return KEY_IN_READER;
    if (a->hits.is_open)
        return KEY_IN_HITS;
    return contexts[a->cfg->kind];
}

struct reader *app_top_reader(struct app *a)
{
    if (a->help.document != NULL)
        return &a->help;
    return a->reader.document != NULL ? &a->reader : NULL;
}

/* ---- messages -------------------------------------------------------------------------------- */

void app_show_message(struct app *a, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(a->message, sizeof(a->message), fmt, ap);
    va_end(ap);
    a->message_level = SNAP_RESULT;
    a->is_message_provisional = false;
    a->message_duration_us = MESSAGE_US;
    a->message_drawn_at_us = 0;
    a->needs_redraw = true;
}

void app_show_provisional_message(struct app *a, const char *text)
{
    app_show_message(a, "%s", text);
    a->is_message_provisional = true;
}

void app_show_sticky_message(struct app *a, enum snap_level level, const char *text)
{
    app_show_message(a, "%s", text);
    a->message_level = level;
    a->message_duration_us = INT64_MAX;
}

void app_confirm(struct app *a, const char *lines, const char *message, const char *fmt, ...)
{
    char question[sizeof(a->prompt.label) - sizeof(" (y/n) ")];
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(question, sizeof(question), fmt, ap);
    va_end(ap);
    free(a->commands_to_confirm);
    a->commands_to_confirm = lines != NULL ? strdup(lines) : NULL;
    snprintf(a->confirmed_message, sizeof(a->confirmed_message), "%s", message);
    if (lines != NULL && a->commands_to_confirm == NULL)
        app_show_message(a, "out of memory");
    else
        prompt_open(&a->prompt, PROMPT_QUESTION, question);
}

static bool has_message(const struct app *a)
{
    return a->message[0] != '\0' &&
           (a->message_drawn_at_us == 0 ||
            a->draw_ctx.now_us - a->message_drawn_at_us < a->message_duration_us);
}

/*
 * May a log line replace the current message? Only if it is more severe, or if it is equally severe
 * and the message is provisional.
 */
static bool should_replace_message(const struct app *a, enum snap_level level)
{
    if (!has_message(a) || level < a->message_level)
        return true;
    return a->is_message_provisional && level == a->message_level;
}

/* Is the log pane focused, unfiltered and scrolling with each new line? */
static bool is_following_log(const struct app *a)
{
    const struct grid *log = &a->dash.table[PANE_LOG];

    return a->dash.focus == PANE_LOG && log->is_cursor_pinned && log->criteria.filter[0] == '\0';
}

/*
 * Shows new warnings, errors and command results at the bottom, since they could quickly scroll out
 * of the log pane. Does nothing while the user is following the log.
 */
static void show_new_log_lines(struct app *a)
{
    const struct rows *log = &a->draw_ctx.content->log;
    const uint64_t end = log->first_row_number + log->count;
    const uint64_t seen = a->log_examined_count > 0 ? a->log_examined_count - 1 : 0;
    /* Show only warnings and errors from before start-up, and on dashboards other than a peer's. */
    bool quiet = a->cfg->kind != TUI_PEER || a->log_examined_count == 0;
    const enum snap_level mildest = quiet ? SNAP_WARN : SNAP_RESULT;
    const struct snap_log_line *worst = NULL;

    a->log_examined_count = end + 1;
    if (is_following_log(a) && app_key_context(a) != KEY_IN_READER && !a->hits.is_open)
        return;
    if (a->reader.document != NULL && a->reader.document->is_placeholder)
        return; /* the download page shows the problem itself */
    for (uint64_t i = DI_MAX(seen, log->first_row_number); i < end; i++) {
        const struct snap_log_line *line = rows_at(log, (size_t)(i - log->first_row_number));

        if (line->level <= mildest && (worst == NULL || line->level <= worst->level))
            worst = line;
    }
    if (worst == NULL || !should_replace_message(a, worst->level))
        return;
    app_show_provisional_message(a, shared_text_str(worst->text));
    a->message_level = worst->level;
    if (worst->level <= SNAP_WARN)
        a->message_duration_us = 2 * MESSAGE_US;
}

static unsigned message_style(enum snap_level level)
{
    if (level == SNAP_ERROR)
        return STYLE_BAD;
    return level == SNAP_WARN ? STYLE_BUSY : STYLE_TEXT | STYLE_BOLD;
}

/* Returns the reader's cursor row: the selected section, link or match, or else row 0. */
static size_t cursor_row(const struct reader *r)
{
    if (r->is_toc_open)
        return r->toc_cursor - r->toc_top;
    if (r->location.has_selected_link && r->location.link_line >= r->location.top_line)
        return r->location.link_line - r->location.top_line;
    if (r->has_match && r->match_line >= r->location.top_line)
        return r->match_line - r->location.top_line;
    return 0;
}

void app_draw(struct app *a)
{
    struct rect all = terminal_begin_frame();
    struct reader *document = app_top_reader(a);

    dash_update(&a->dash, &a->draw_ctx);
    show_new_log_lines(a);

    const char *message = a->prompt.kind == PROMPT_CLOSED && has_message(a) ? a->message : NULL;
    const unsigned style = message_style(a->message_level);

    if (message != NULL && a->message_drawn_at_us == 0)
        a->message_drawn_at_us = a->draw_ctx.now_us;
    if (document != NULL) {
        reader_draw(document, all);
        size_t line = cursor_row(document);
        terminal_set_cursor(document->body.y + (int)(line < document->page_lines ? line : 0),
                            all.x);
    } else if (a->hits.is_open)
        hits_draw(&a->hits, all, &a->draw_ctx, &a->briefs, a->cfg->kind == TUI_PEER);
    else if (a->cfg->kind == TUI_DEMO)
        demo_draw(&a->demo, all, &a->dash.curves, &a->draw_ctx);
    else
        dash_draw(&a->dash, all, &a->draw_ctx, message, style);
    if (a->prompt.kind != PROMPT_CLOSED)
        prompt_draw(&a->prompt, a->hits.is_typing ? 0 : all.h - 1, all.w);
    else if (message != NULL && (app_key_context(a) & KEY_IN_TABLE) == 0)
        draw_at_bottom(all.h, all.w, style, message);
    terminal_show_frame();
    a->needs_redraw = false;
}
