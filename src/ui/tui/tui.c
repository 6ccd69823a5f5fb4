/*
 * The UI's event loop: waits for keys, changes and signals, takes snapshots and draws. Key presses
 * are drawn immediately, other changes at most ten times per second, and clocks once per second.
 */
#include "p2pdi/ui/tui/tui.h"

#include "command.h"
#include "input.h"
#include "navigate.h"
#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/common/base/timeout.h"
#include "p2pdi/common/system/system.h"
#include "p2pdi/ui/widget/terminal.h"
#include "settings.h"
#include "views.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define FRAME_US (100 * CLOCK_US_PER_MS)
/* How often a background job checks for the foreground, since `fg` may not send a signal. */
#define BACKGROUND_POLL_US (250 * CLOCK_US_PER_MS)
/* A pause of this length ends a paste whose end marker is missing. */
#define PASTE_PAUSE_US CLOCK_US_PER_S

static int64_t now_us(const struct app *a)
{
    return a->cfg->mono_us != NULL ? a->cfg->mono_us(a->cfg->ctx) : clock_mono_us();
}

static int64_t wall_s(const struct app *a)
{
    return a->cfg->wall_s != NULL ? a->cfg->wall_s(a->cfg->ctx) : clock_wall_s();
}

/* Did a long download end between two snapshots? */
static bool has_long_download_ended(const struct snap_peer_status *before,
                                    const struct snap_peer_status *now)
{
    return before->job_start_us != 0 && before->job_end_us == 0 && now->job_end_us != 0 &&
           now->job_end_us - now->job_start_us >= TUI_BELL_US;
}

/* Fetches the latest snapshot. Returns true if anything has changed. */
static bool refresh_snapshot(struct app *a)
{
    struct snapshot *s = a->cfg->get_snapshot(a->cfg->ctx);

    a->draw_ctx.now_us = now_us(a);
    if (s == NULL)
        return false;
    if (a->snapshot != NULL && s->version == a->snapshot->version) {
        snapshot_unref(s);
        return false;
    }

    struct snapshot *old = a->snapshot;

    a->snapshot = s;
    a->draw_ctx.content = &s->content;
    dash_update(&a->dash, &a->draw_ctx);
    if (old == NULL) /* load settings once the columns are known */
        settings_load(a);
    if (a->cfg->should_ring_bell && old != NULL &&
        has_long_download_ended(&old->content.peer, &s->content.peer))
        terminal_beep();
    snapshot_unref(old); /* safe: the tables now use the new snapshot */
    return true;
}

/* Collects the results of background lookups. Returns true if there were any. */
static bool collect_lookup_results(struct app *a)
{
    const struct tui_config *cfg = a->cfg;
    const struct snap_content *c = a->draw_ctx.content;

    if (cfg->poll_briefs == NULL || c == NULL)
        return false;

    bool has_briefs =
        cfg->poll_briefs(cfg->lookup_ctx, c->rfcs.count + c->peer.held_count, &a->briefs);

    if (has_briefs) /* the index may be sorted by year or status */
        a->dash.table[PANE_INDEX].is_order_stale = true;
    if (!a->hits.is_open || a->hits.status.is_done ||
        !cfg->poll_search(cfg->lookup_ctx, &a->hits.status))
        return has_briefs;
    if (hits_selected(&a->hits) == NULL ||
        a->hits.selected_section >= hits_selected(&a->hits)->section_count)
        a->hits.cursor = a->hits.selected_section = 0;
    return true;
}

/* Other threads block these signals, so the handler runs on the UI thread. */
static const int caught_signals[] = {SIGTSTP, SIGCONT, SIGWINCH};
#define CAUGHT_COUNT ARRAY_COUNT(caught_signals)
static atomic_bool is_signal_pending[CAUGHT_COUNT];
static struct wake_fd signal_wake;

static void record_signal(int sig)
{
    for (size_t i = 0; i < CAUGHT_COUNT; i++)
        if (caught_signals[i] == sig)
            is_signal_pending[i] = true;
        else if (caught_signals[i] == SIGTSTP &&
                 sig == SIGCONT) /* SIGCONT cancels a pending stop */
            is_signal_pending[i] = false;
    wake_fd_signal(signal_wake);
}

static void handle_pending_signals(struct app *a)
{
    wake_fd_clear(signal_wake);
    for (size_t i = 0; i < CAUGHT_COUNT; i++) {
        if (!atomic_exchange(&is_signal_pending[i], false))
            continue;
        if (caught_signals[i] == SIGTSTP) {
            input_suspend_process(a);
        } else if (caught_signals[i] == SIGCONT) {
            /* The shell may have changed the terminal's modes, so set them again. */
            terminal_release();
            terminal_reacquire();
        } else if (terminal_is_owned()) {
            terminal_repaint();
            terminal_update_size();
            navigate_rewrap_help(a);
        }
        a->needs_redraw = true;
    }
}

/* Is the process only displaying data, with no work of its own left to do? */
static bool is_display_only(const struct tui_config *cfg)
{
    if (cfg->kind != TUI_DEMO)
        return cfg->is_attached;
    struct snapshot *s = cfg->get_snapshot(cfg->ctx);
    const bool has_result = s != NULL && s->content.demo.comparison != NULL;

    snapshot_unref(s);
    return has_result;
}

/*
 * Waits while the process is in the background; other threads keep running. Returns false if the UI
 * should exit.
 */
static bool await_foreground(const struct tui_config *cfg)
{
    while (terminal_is_in_background(cfg->out_fd)) {
        if (cfg->should_stop(cfg->ctx) || (isatty(cfg->out_fd) != 1 && is_display_only(cfg)))
            return false;
        (void)system_poll(NULL, 0, BACKGROUND_POLL_US);
    }
    return true;
}

/*
 * If another job owns the terminal, waits and then reacquires it. Returns false if the UI should
 * exit.
 */
static bool reclaim_terminal(struct app *a)
{
    if (terminal_is_owned())
        return true;
    terminal_release();
    if (!await_foreground(a->cfg))
        return false;
    terminal_reacquire();
    a->needs_redraw = true;
    return true;
}

static bool should_exit(const struct app *a)
{
    return a->should_quit ||
           (a->cfg->initial_rfc != 0 && a->cfg->kind != TUI_LIBRARY && a->reader.document == NULL);
}

static int next_key(const struct app *a, uint32_t *ch)
{
    if (prompt_accepts_text(&a->prompt) && !a->is_pasting)
        return terminal_read_editing_key(ch);
    return terminal_read_key(ch);
}

/* Handles all pending keys. Returns false if the terminal is gone. */
static bool handle_pending_keys(struct app *a)
{
    uint32_t ch;
    int key;

    a->is_pasting = a->is_pasting && a->draw_ctx.now_us - a->last_key_at_us < PASTE_PAUSE_US;
    while (!should_exit(a) && terminal_is_owned() && (key = next_key(a, &ch)) != -1) {
        if (key == -2)
            return false;
        input_handle_key(a, key, ch);
    }
    a->last_key_at_us = now_us(a);
    return true;
}

/* Returns the redraw period: one second for TTLs, a tenth of a second for running timers. */
static int64_t redraw_period_us(const struct app *a)
{
    const struct snap_content *c = a->draw_ctx.content;
    const bool has_timers = c != NULL && (c->peer.active_count > 0 || c->demo.is_running ||
                                          navigate_is_awaiting_download(a));

    return has_timers ? FRAME_US : CLOCK_US_PER_S;
}

static void redraw(struct app *a)
{
    a->draw_ctx.now_us = now_us(a);
    a->draw_ctx.wall_s = wall_s(a);
    if (navigate_poll_download(a))
        app_draw(a);
    settings_save(a);
}

enum poll_source { FROM_KEYS, FROM_SIGNALS, FROM_WAKE, SOURCES };

static enum di_err event_loop(struct app *a)
{
    int64_t began_us = clock_mono_us();
    int64_t drawn_us = 0, snapshot_us = 0; /* times of the last draw and the last snapshot */
    bool has_changes = true;               /* there may be a new snapshot */

    while (!should_exit(a)) {
        if (!reclaim_terminal(a))
            return DI_OK;

        int64_t now = clock_mono_us();
        int64_t period_us = redraw_period_us(a);
        bool due = now - drawn_us >= period_us;

        if ((has_changes && now - snapshot_us >= FRAME_US) ||
            (due && now - snapshot_us >= period_us)) {
            if (refresh_snapshot(a))
                a->needs_redraw = true;
            if (collect_lookup_results(a))
                a->needs_redraw = true;
            snapshot_us = now;
            has_changes = false;
        }
        if ((a->needs_redraw || due) && a->snapshot != NULL) {
            redraw(a);
            drawn_us = clock_mono_us();
        }

        int64_t next = drawn_us + period_us;

        if (a->snapshot == NULL || (has_changes && snapshot_us + FRAME_US < next))
            next = snapshot_us + FRAME_US;

        int64_t wait_us = next - clock_mono_us();
        struct pollfd fds[SOURCES] = {
            [FROM_KEYS] = {.fd = a->snapshot == NULL ? -1 : a->cfg->in_fd, .events = POLLIN},
            [FROM_SIGNALS] = {.fd = signal_wake.fd, .events = POLLIN},
            /* Ignore further wake-ups while a snapshot is already due. */
            [FROM_WAKE] = {.fd = has_changes ? -1 : a->cfg->wake_fd, .events = POLLIN},
        };

        if (system_poll(fds, SOURCES, DI_MAX(wait_us, 0)) < 0 && errno != EINTR)
            return DI_IO;
        if (fds[FROM_WAKE].revents != 0) {
            wake_fd_clear((struct wake_fd){.fd = a->cfg->wake_fd});
            has_changes = true;
        }
        if (a->cfg->should_stop(a->cfg->ctx))
            return DI_OK;
        handle_pending_signals(a);
        if (a->snapshot == NULL) {
            if (clock_mono_us() - began_us >= timeout_scaled(WAIT_DAEMON))
                return DI_NOMEM;
            has_changes = true;
        } else if (fds[FROM_KEYS].revents != 0) {
            a->draw_ctx.now_us = now_us(a);
            if (!handle_pending_keys(a) ||
                isatty(a->cfg->in_fd) != 1) /* the terminal has hung up */
                return DI_CLOSED;
        }
    }
    return a->is_interrupted ? DI_CANCELLED : DI_OK;
}

enum di_err tui_run(const struct tui_config *cfg, char why[DI_WHY_SIZE])
{
    if (!await_foreground(cfg))
        return DI_OK;

    struct app *a = calloc(1, sizeof(*a));
    struct sigaction action = {.sa_handler = record_signal, .sa_flags = SA_RESTART},
                     before[CAUGHT_COUNT];
    enum di_err err = DI_NOMEM;

    snprintf(why, DI_WHY_SIZE, "out of memory");
    if (a == NULL || wake_fd_open(&signal_wake) != 0) {
        free(a);
        return err;
    }
    a->cfg = cfg;
    a->demo.can_continue = cfg->should_continue != NULL;
    sigemptyset(&action.sa_mask);
    for (size_t i = 0; i < CAUGHT_COUNT; i++)
        sigaction(caught_signals[i], &action, &before[i]);
    err = terminal_start(cfg->in_fd, cfg->out_fd, why);
    if (err != DI_OK)
        goto out;
    dash_init(&a->dash, cfg);
    view_index_set_briefs(&a->briefs);
    reader_init(&a->reader);
    reader_init(&a->help);
    prompt_init(&a->prompt, command_complete, a);
    a->draw_ctx.now_us = now_us(a);
    /* Show any TERM warning here, unless an in-process peer or RS has already logged it. */
    if (why[0] != '\0' && (cfg->is_attached || cfg->kind == TUI_DEMO))
        app_show_message(a, "%s", why);
    if (cfg->initial_rfc != 0 && cfg->kind == TUI_LIBRARY)
        app_show_message(a, "%s consists of several RFCs: press q to list them", cfg->title);
    if (cfg->initial_rfc != 0)
        navigate_to_rfc(a, cfg->initial_rfc, cfg->initial_section);
    err = event_loop(a);
    settings_save(a);
    snprintf(why, DI_WHY_SIZE, "%s", di_err_text(err));
    terminal_end();
    prompt_fini(&a->prompt);
    reader_close(&a->reader);
    reader_close(&a->help);
    hits_close(&a->hits);
    hits_close(&a->previous_hits);
    dash_fini(&a->dash);
    view_index_set_briefs(NULL);
    briefs_fini(&a->briefs);
    snapshot_unref(a->snapshot);
    free(a->commands_to_confirm);
out:
    for (size_t i = 0; i < CAUGHT_COUNT; i++)
        sigaction(caught_signals[i], &before[i], NULL);
    wake_fd_close(signal_wake);
    free(a);
    return err;
}
