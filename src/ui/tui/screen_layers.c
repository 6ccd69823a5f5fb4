/* Draws the topmost layer of the screen, and the messages and questions. In the thread of tui_run. */
#include "app.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/ui/widget/terminal.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MESSAGE_US (4 * INT64_C(1000000))

enum key_context app_context(const struct app *a)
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

struct reader *app_document(struct app *a)
{
    if (a->help.document != NULL)
        return &a->help;
    return a->reader.document != NULL ? &a->reader : NULL;
}

/* ---- messages -------------------------------------------------------------------------------- */

void app_say(struct app *a, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(a->message, sizeof(a->message), fmt, ap);
    va_end(ap);
    a->message_level = SNAP_RESULT;
    a->message_waits = false;
    a->message_us = MESSAGE_US;
    a->message_drawn_us = 0;
    a->dirty = true;
}

void app_expect(struct app *a, const char *text)
{
    app_say(a, "%s", text);
    a->message_waits = true;
}

void app_show_line(struct app *a, enum snap_level level, const char *text)
{
    app_say(a, "%s", text);
    a->message_level = level;
    a->message_us = INT64_MAX;
}

void app_ask(struct app *a, const char *lines, const char *doing, const char *fmt, ...)
{
    char question[sizeof(a->prompt.label) - sizeof(" (y/n) ")];
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(question, sizeof(question), fmt, ap);
    va_end(ap);
    free(a->on_yes);
    a->on_yes = lines != NULL ? strdup(lines) : NULL;
    snprintf(a->on_yes_doing, sizeof(a->on_yes_doing), "%s", doing);
    if (lines != NULL && a->on_yes == NULL)
        app_say(a, "out of memory");
    else
        prompt_open(&a->prompt, PROMPT_QUESTION, question);
}

static bool has_message(const struct app *a)
{
    return a->message[0] != '\0' &&
           (a->message_drawn_us == 0 || a->moment.now_us - a->message_drawn_us < a->message_us);
}

/* May a log line replace the message? It must be more severe, or as severe as a provisional one. */
static bool replaces_message(const struct app *a, enum snap_level level)
{
    if (!has_message(a) || level < a->message_level)
        return true;
    return a->message_waits && level == a->message_level;
}

/* Does the log have the focus, and does it show each new line? */
static bool follows_log(const struct app *a)
{
    const struct grid *log = &a->dash.table[PANE_LOG];

    return a->dash.focus == PANE_LOG && log->pinned && log->by.filter[0] == '\0';
}

/*
 * Shows new warnings, errors and answers to commands at the bottom, unless the user follows the log.
 * In the log pane, other lines may push them out of sight at once.
 */
static void tell_log(struct app *a)
{
    const struct rows *log = &a->moment.content->log;
    const uint64_t end = log->first + log->count;
    const uint64_t seen = a->log_seen > 0 ? a->log_seen - 1 : 0;
    /* Of what was logged before there was a screen, only problems are of interest. */
    bool quiet = a->cfg->kind != TUI_PEER || a->log_seen == 0;
    const enum snap_level mildest = quiet ? SNAP_WARN : SNAP_RESULT;
    const struct snap_line *told = NULL;

    a->log_seen = end + 1;
    if (follows_log(a) && app_context(a) != KEY_IN_READER && !a->hits.is_open)
        return;
    if (a->reader.document != NULL && a->reader.document->is_placeholder)
        return; /* the page about the download shows the problem itself */
    for (uint64_t i = DI_MAX(seen, log->first); i < end; i++) {
        const struct snap_line *line = rows_at(log, (size_t)(i - log->first));

        if (line->level <= mildest && (told == NULL || line->level <= told->level))
            told = line;
    }
    if (told == NULL || !replaces_message(a, told->level))
        return;
    app_expect(a, shared_text_str(told->text));
    a->message_level = told->level;
    if (told->level <= SNAP_WARN)
        a->message_us = 2 * MESSAGE_US;
}

static unsigned message_style(enum snap_level level)
{
    if (level == SNAP_ERROR)
        return STYLE_BAD;
    return level == SNAP_WARN ? STYLE_BUSY : STYLE_TEXT | STYLE_BOLD;
}

/* Returns the reader's row for the cursor: the chosen section, link or match, or else row 0. */
static size_t chosen_line(const struct reader *r)
{
    if (r->is_contents_open)
        return r->contents_cursor - r->contents_top;
    if (r->location.has_link && r->location.link_line >= r->location.top)
        return r->location.link_line - r->location.top;
    if (r->has_match && r->match_line >= r->location.top)
        return r->match_line - r->location.top;
    return 0;
}

void app_draw(struct app *a)
{
    struct rect all = terminal_begin();
    struct reader *document = app_document(a);

    dash_update(&a->dash, &a->moment);
    tell_log(a);

    const char *message = a->prompt.kind == PROMPT_CLOSED && has_message(a) ? a->message : NULL;
    const unsigned style = message_style(a->message_level);

    if (message != NULL && a->message_drawn_us == 0)
        a->message_drawn_us = a->moment.now_us;
    if (document != NULL) {
        reader_draw(document, all);
        size_t line = chosen_line(document);
        terminal_cursor(document->body.y + (int)(line < document->page_lines ? line : 0), all.x);
    } else if (a->hits.is_open)
        hits_draw(&a->hits, all, &a->moment, &a->briefs, a->cfg->kind == TUI_PEER);
    else if (a->cfg->kind == TUI_DEMO)
        demo_draw(&a->demo, all, &a->dash.curves, &a->moment);
    else
        dash_draw(&a->dash, all, &a->moment, message, style);
    if (a->prompt.kind != PROMPT_CLOSED)
        prompt_draw(&a->prompt, a->hits.is_typed ? 0 : all.h - 1, all.w);
    else if (message != NULL && (app_context(a) & KEY_IN_TABLE) == 0)
        draw_at_bottom(all.h, all.w, style, message);
    terminal_show();
    a->dirty = false;
}
