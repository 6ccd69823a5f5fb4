/*
 * Runs the loop of the screen: waits for keys, changes and signals, takes snapshots and draws. It
 * draws the effect of a key at once, other changes at most ten times a second, and clocks once a
 * second.
 */
#include "p2pdi/ui/tui/tui.h"

#include "command.h"
#include "input.h"
#include "open.h"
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
/* A background job polls for the terminal at this interval, since `fg` need not send a signal. */
#define BACKGROUND_US (250 * CLOCK_US_PER_MS)
/* A pause of this length ends a paste that lacks its end mark. */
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
static bool has_ended(const struct snap_peer_status *before, const struct snap_peer_status *now)
{
    return before->run_start_us != 0 && before->run_end_us == 0 && now->run_end_us != 0 &&
           now->run_end_us - now->run_start_us >= TUI_BELL_US;
}

/* Takes the newest snapshot. Returns whether anything has changed. */
static bool take_snapshot(struct app *a)
{
    struct snapshot *s = a->cfg->snapshot(a->cfg->ctx);

    a->moment.now_us = now_us(a);
    if (s == NULL)
        return false;
    if (a->snapshot != NULL && s->version == a->snapshot->version) {
        snapshot_unref(s);
        return false;
    }

    struct snapshot *old = a->snapshot;

    a->snapshot = s;
    a->moment.content = &s->content;
    dash_update(&a->dash, &a->moment);
    if (old == NULL) /* the first snapshot decides which columns there are */
        settings_load(a);
    if (a->cfg->bell && old != NULL && has_ended(&old->content.peer, &s->content.peer))
        terminal_ring();
    snapshot_unref(old); /* the tables point into the new snapshot */
    return true;
}

/* Takes what was looked up in the background. Returns whether there was anything. */
static bool take_answers(struct app *a)
{
    const struct tui_config *cfg = a->cfg;
    const struct snap_content *c = a->moment.content;

    if (cfg->briefs == NULL || c == NULL)
        return false;

    bool has_briefs = cfg->briefs(cfg->library, c->rfcs.count + c->peer.held, &a->briefs);

    if (has_briefs) /* the index may be sorted by year or status */
        a->dash.table[PANE_INDEX].stale = true;
    if (!a->hits.is_open || a->hits.found.is_over || !cfg->found(cfg->library, &a->hits.found))
        return has_briefs;
    if (hits_chosen(&a->hits) == NULL || a->hits.section >= hits_chosen(&a->hits)->section_count)
        a->hits.at = a->hits.section = 0;
    return true;
}

/* Other threads block these signals, so their handler runs in this one. */
static const int caught[] = {SIGTSTP, SIGCONT, SIGWINCH};
#define CAUGHT (sizeof(caught) / sizeof(caught[0]))
static atomic_bool has_come[CAUGHT];
static struct wake_fd signals;

static void note_signal(int sig)
{
    for (size_t i = 0; i < CAUGHT; i++)
        if (caught[i] == sig)
            has_come[i] = true;
        else if (caught[i] == SIGTSTP && sig == SIGCONT) /* SIGCONT cancels a pending stop */
            has_come[i] = false;
    wake_fd_signal(signals);
}

static void on_signals(struct app *a)
{
    wake_fd_clear(signals);
    for (size_t i = 0; i < CAUGHT; i++) {
        if (!atomic_exchange(&has_come[i], false))
            continue;
        if (caught[i] == SIGTSTP) {
            input_suspend(a);
        } else if (caught[i] == SIGCONT) {
            /* The shell may have changed the terminal's modes, so they are set again. */
            terminal_leave();
            terminal_return();
        } else if (terminal_is_shown()) {
            terminal_repaint();
            terminal_fit();
        }
        a->dirty = true;
    }
}

/* Does the process have no work left, except to show the screen? */
static bool has_only_screen_left(const struct tui_config *cfg)
{
    if (cfg->kind != TUI_DEMO)
        return cfg->elsewhere;
    struct snapshot *s = cfg->snapshot(cfg->ctx);
    const bool has_result = s != NULL && s->content.demo.comparison != NULL;

    snapshot_unref(s);
    return has_result;
}

/* Waits while the process is in the background. The other threads work on. false: the screen ends. */
static bool await_foreground(const struct tui_config *cfg)
{
    while (terminal_is_in_background(cfg->out_fd)) {
        if (cfg->stopping(cfg->ctx) || (isatty(cfg->out_fd) != 1 && has_only_screen_left(cfg)))
            return false;
        (void)system_poll(NULL, 0, BACKGROUND_US);
    }
    return true;
}

/* If another job has the terminal, waits and then takes it back. false: the screen ends instead. */
static bool keep_shown(struct app *a)
{
    if (terminal_is_shown())
        return true;
    terminal_leave();
    if (!await_foreground(a->cfg))
        return false;
    terminal_return();
    a->dirty = true;
    return true;
}

static bool is_over(const struct app *a)
{
    return a->over ||
           (a->cfg->read_rfc != 0 && a->cfg->kind != TUI_LIBRARY && a->reader.document == NULL);
}

static int next_key(const struct app *a, uint32_t *ch)
{
    if (prompt_takes_text(&a->prompt) && !a->pasting)
        return terminal_line_key(ch);
    return terminal_key(ch);
}

/* Carries out all keys that wait. false: the terminal is gone. */
static bool on_keys(struct app *a)
{
    uint32_t ch;
    int key;

    a->pasting = a->pasting && a->moment.now_us - a->keys_us < PASTE_PAUSE_US;
    while (!is_over(a) && terminal_is_shown() && (key = next_key(a, &ch)) != -1) {
        if (key == -2)
            return false;
        input_key(a, key, ch);
    }
    a->keys_us = now_us(a);
    return true;
}

/* Returns how often clocks are drawn: TTLs each second, running timers ten times a second. */
static int64_t redraw_period_us(const struct app *a)
{
    const struct snap_content *c = a->moment.content;
    const bool has_timers =
        c != NULL && (c->peer.active > 0 || c->demo.is_running || open_is_waiting(a));

    return has_timers ? FRAME_US : CLOCK_US_PER_S;
}

static void redraw(struct app *a)
{
    a->moment.now_us = now_us(a);
    a->moment.wall_s = wall_s(a);
    if (open_update(a))
        app_draw(a);
    settings_save(a);
}

enum source { FROM_KEYS, FROM_SIGNALS, FROM_WAKE, SOURCES };

static enum di_err loop(struct app *a)
{
    int64_t began_us = clock_mono_us();
    int64_t drawn_us = 0, snapshot_us = 0; /* the times of the last drawing and the last snapshot */
    bool news = true;                      /* there may be a new snapshot */

    while (!is_over(a)) {
        if (!keep_shown(a))
            return DI_OK;

        int64_t now = clock_mono_us();
        int64_t period_us = redraw_period_us(a);
        bool due = now - drawn_us >= period_us;

        if ((news && now - snapshot_us >= FRAME_US) || (due && now - snapshot_us >= period_us)) {
            if (take_snapshot(a))
                a->dirty = true;
            if (take_answers(a))
                a->dirty = true;
            snapshot_us = now;
            news = false;
        }
        if ((a->dirty || due) && a->snapshot != NULL) {
            redraw(a);
            drawn_us = clock_mono_us();
        }

        int64_t next = drawn_us + period_us;

        if (a->snapshot == NULL || (news && snapshot_us + FRAME_US < next))
            next = snapshot_us + FRAME_US;

        int64_t wait_us = next - clock_mono_us();
        struct pollfd fds[SOURCES] = {
            [FROM_KEYS] = {.fd = a->snapshot == NULL ? -1 : a->cfg->in_fd, .events = POLLIN},
            [FROM_SIGNALS] = {.fd = signals.fd, .events = POLLIN},
            /* While a new snapshot is pending, further wake-ups add nothing. */
            [FROM_WAKE] = {.fd = news ? -1 : a->cfg->wake_fd, .events = POLLIN},
        };

        if (system_poll(fds, SOURCES, DI_MAX(wait_us, 0)) < 0 && errno != EINTR)
            return DI_IO;
        if (fds[FROM_WAKE].revents != 0) {
            wake_fd_clear((struct wake_fd){.fd = a->cfg->wake_fd});
            news = true;
        }
        if (a->cfg->stopping(a->cfg->ctx))
            return DI_OK;
        on_signals(a);
        if (a->snapshot == NULL) {
            if (clock_mono_us() - began_us >= timeout_scaled(WAIT_DAEMON))
                return DI_NOMEM;
            news = true;
        } else if (fds[FROM_KEYS].revents != 0) {
            a->moment.now_us = now_us(a);
            if (!on_keys(a) || isatty(a->cfg->in_fd) != 1) /* the terminal has hung up */
                return DI_CLOSED;
        }
    }
    return a->interrupted ? DI_CANCELLED : DI_OK;
}

enum di_err tui_run(const struct tui_config *cfg, char why[DI_WHY_SIZE])
{
    if (!await_foreground(cfg))
        return DI_OK;

    struct app *a = calloc(1, sizeof(*a));
    struct sigaction note = {.sa_handler = note_signal, .sa_flags = SA_RESTART}, before[CAUGHT];
    enum di_err err = DI_NOMEM;

    snprintf(why, DI_WHY_SIZE, "out of memory");
    if (a == NULL || wake_fd_open(&signals) != 0) {
        free(a);
        return err;
    }
    a->cfg = cfg;
    a->demo.goes_on = cfg->goes_on != NULL;
    sigemptyset(&note.sa_mask);
    for (size_t i = 0; i < CAUGHT; i++)
        sigaction(caught[i], &note, &before[i]);
    err = terminal_start(cfg->in_fd, cfg->out_fd, why);
    if (err != DI_OK)
        goto out;
    dash_init(&a->dash, cfg);
    view_index_use(&a->briefs);
    reader_init(&a->reader);
    reader_init(&a->help);
    prompt_init(&a->prompt, command_word, a);
    a->moment.now_us = now_us(a);
    /* Only a peer or RS in this process writes the notice about TERM into its log. */
    if (why[0] != '\0' && (cfg->elsewhere || cfg->kind == TUI_DEMO))
        app_say(a, "%s", why);
    if (cfg->read_rfc != 0 && cfg->kind == TUI_LIBRARY)
        app_say(a, "%s consists of several RFCs: press q to list them", cfg->title);
    if (cfg->read_rfc != 0)
        open_rfc(a, cfg->read_rfc, cfg->read_section);
    err = loop(a);
    settings_save(a);
    snprintf(why, DI_WHY_SIZE, "%s", di_err_text(err));
    terminal_end();
    prompt_fini(&a->prompt);
    reader_close(&a->reader);
    reader_close(&a->help);
    hits_close(&a->hits);
    hits_close(&a->hits_before);
    dash_fini(&a->dash);
    view_index_use(NULL);
    briefs_fini(&a->briefs);
    snapshot_unref(a->snapshot);
    free(a->on_yes);
out:
    for (size_t i = 0; i < CAUGHT; i++)
        sigaction(caught[i], &before[i], NULL);
    wake_fd_close(signals);
    free(a);
    return err;
}
