/*
 * Connects a peer or RS to its dashboard. The main thread draws; other threads wake it after a
 * change. While the dashboard is shown, all output goes to its log and to a file. Without a
 * terminal, other processes draw (viewers.h), and output goes to the standard streams and to the
 * viewers' log.
 */
#include "p2pdi/front/dashboard/screen.h"

#include "p2pdi/front/batch/batch.h"
#include "p2pdi/front/console/holder_totals.h"
#include "p2pdi/front/console/log_file.h"
#include "p2pdi/front/console/signals.h"
#include "p2pdi/front/dashboard/search_worker.h"
#include "p2pdi/front/dashboard/viewers.h"
#include "reader_fetch.h"
#include "saved_settings.h"
#include "screen_commands.h"

#include "p2pdi/common/base/program.h"
#include "p2pdi/common/base/user_text.h"
#include "p2pdi/common/stats/snapshot.h"
#include "p2pdi/common/system/host.h"
#include "p2pdi/peer/download/download.h"
#include "p2pdi/peer/view/view.h"
#include "p2pdi/ui/tui/tui.h"
#include "p2pdi/ui/widget/terminal.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static const char cannot_show_message[] = "cannot show the dashboard";

struct screen {
    const char
        *key_option; /* the --key of the command line, passed on to `p2pdi top`; may be NULL */
    struct events *events;
    struct peer_view *view; /* builds the snapshots of a peer */
    struct peer *peer;      /* NULL for a server's dashboard */
    struct rs *rs;
    struct screen_commands *commands; /* NULL unless the dashboard shows a peer */
    _Atomic(struct reader_fetch *) reader_fetch;
    const char *state_root; /* the state directory (--state) */
    const char *library;
    bool has_search_index; /* local RFCs are indexed for full-text search */
    bool should_ring_bell; /* ring the bell when a long download ends */
    bool is_manual;        /* --manual: the peer sends requests only on the user's command */
    struct wake_fd wake;
    struct wake_fd wake_viewers; /* wakes the viewers when the local dashboard uses `wake` */
    _Atomic(bool) should_quit;   /* a `quit` command has run */
    struct log_file log;         /* guarded by events->lock */
    bool is_hidden;              /* not on a terminal; only `p2pdi top` shows it */
    bool is_nested;              /* started by the demo; see SCREEN_NESTED_ENV */
    struct viewers *viewers;
    _Atomic(bool) has_viewer;
    struct events viewer_events; /* sends all lines to the viewers' log, not to a stream */
    char display_dir[512];       /* the directory that identifies this peer or server */
    char *socket_dir;            /* the absolute path of the directory for the viewers' socket */
};

/* ---- events ---------------------------------------------------------------------------------- */

void screen_on_change(void *arg)
{
    struct screen *s = arg;

    wake_fd_signal(s->wake);
    if (!s->is_hidden)
        wake_fd_signal(s->wake_viewers);
}

void screen_on_event(void *arg, const struct peer_event *ev)
{
    struct screen *s = arg;

    struct reader_fetch *fetches = atomic_load(&s->reader_fetch);
    struct peer_event shown = *ev;

    peer_view_on_event(s->view, ev);
    if (fetches != NULL)
        reader_fetch_on_event(fetches, ev);
    /* For a bulk cancellation, JSON output lists every document; text output gives only a total. */
    if (ev->kind == PEER_EV_DROPPED && ev->count > 1 && !s->events->json)
        return;
    if (s->is_hidden)
        events_on_peer_event(s->events, ev);
    const bool has_screen = !s->is_hidden || atomic_load(&s->has_viewer);
    /*
     * While no viewer is attached, keep start and done events out of the viewers' log: there may be
     * thousands, and the transfers table shows them.
     */
    if (!has_screen && (ev->kind == PEER_EV_START || ev->kind == PEER_EV_DONE)) {
        events_count_silently(&s->viewer_events, ev);
        return;
    }
    if (ev->kind == PEER_EV_COMPLETE && !peer_view_summarise_downloads(s->view, &shown))
        return;
    events_on_peer_event(s->is_hidden ? &s->viewer_events : s->events, &shown);
}

void screen_on_queue_change(struct screen *s)
{
    peer_view_on_queue_change(s->view);
}

void screen_on_trace(void *arg, bool received, const struct addr *remote, const char *bytes,
                     size_t len)
{
    events_trace(((struct screen *)arg)->events, received, remote, bytes, len);
}

static void on_line(void *arg, enum log_level level, struct slice line)
{
    struct screen *s = arg;
    enum snap_level shown = screen_commands_snap_level(level);

    if (s->rs != NULL)
        rs_view_log(s->rs, (int)shown, line);
    else
        peer_view_log(s->view, (int)shown, line);
    log_file_write(&s->log, level, line);
}

static void on_log(void *arg, enum log_level level, const char *line)
{
    on_line(arg, level, slice_of(line));
}

static void on_signal(void *arg)
{
    struct screen *s = arg;

    if (s->peer != NULL)
        peer_cancel(s->peer);
    screen_on_change(s);
}

static void on_quit(void *arg)
{
    struct screen *s = arg;

    atomic_store(&s->should_quit, true);
    screen_on_change(s);
}

/* ---- dashboard callbacks --------------------------------------------------------------------- */

static struct snapshot *get_peer_snapshot(void *ctx)
{
    struct screen *s = ctx;
    struct downloads *downloads = peer_modules(s->peer).downloads;
    const size_t parked = downloads_parked_count(downloads);

    /* If all remaining downloads wait for a holder that has left, their summary may never come. */
    if (parked > 0 && parked >= downloads_pending_count(downloads))
        events_report_holders(s->is_hidden ? &s->viewer_events : s->events);
    return peer_view_snapshot(s->view, s->peer);
}

static struct snapshot *get_rs_snapshot(void *ctx)
{
    return rs_snapshot(((struct screen *)ctx)->rs);
}

static bool is_stopping(void *ctx)
{
    return signals_exit_code() != 0 || atomic_load(&((struct screen *)ctx)->should_quit);
}

static void on_command(void *ctx, const char *text)
{
    screen_commands_submit(((struct screen *)ctx)->commands, text, true);
}

static struct tui_cancel_result on_cancel(void *ctx, const struct rfc_range *ranges, size_t count)
{
    struct tui_cancel_result c = {0};

    c.count = peer_cancel_downloads(((struct screen *)ctx)->peer, ranges, count, &c.ends_get_all);
    return c;
}

static void on_select_peer(void *ctx, uint32_t peer)
{
    peer_view_select_peer(((struct screen *)ctx)->view, peer);
}

static enum di_err on_read_document(void *ctx, uint32_t rfc, char **bytes, size_t *len)
{
    return peer_read(((struct screen *)ctx)->peer, rfc, bytes, len);
}

static void on_fetch(void *ctx, uint32_t rfc)
{
    reader_fetch_begin(((struct screen *)ctx)->reader_fetch, rfc);
}

static void on_fetch_status(void *ctx, uint32_t rfc, struct tui_fetch_status *out)
{
    reader_fetch_status(((struct screen *)ctx)->reader_fetch, rfc, out);
}

/* Runs `p2pdi top` on the server address `rs`, and waits for it. Returns true on success. */
static bool run_top(struct screen *s, const char *rs)
{
    pid_t pid = 0;
    const char *argv[] = {
        host_program_path(), "top",         rs,
        "--state",           s->state_root, s->key_option != NULL ? "--key" : NULL,
        s->key_option,       NULL};
    return program_start(argv, &(struct program_options){0}, &pid) == 0 &&
           program_wait(pid, is_stopping, s) == 0;
}

static bool on_show_server(void *ctx, char why[DI_WHY_SIZE])
{
    struct screen *s = ctx;
    char rs[ADDR_TEXT_SIZE];
    struct peer_status status;
    struct rs_error error;

    peer_status(s->peer, &status);
    addr_format(&status.rs, rs);
    if (status.rs.port != 0 && run_top(s, rs))
        return true;
    peer_rs_error(s->peer, &error);
    if (!error.is_any_usable)
        (void)text_sanitise(why, DI_WHY_SIZE, slice_of(error.why));
    else
        snprintf(why, DI_WHY_SIZE, "`p2pdi top %s` has failed; press p to test the server", rs);
    return false;
}

/* Words that the prompt completes. */
static const char *const peer_commands[] = {
#define X(ID, word, arguments, help) word,
    BATCH_MAP(X)
#undef X
        NULL};
static const char *const arguments[] = {"all",     "missing", "from", "serial", "peers", "rfcs",
                                        "timeout", "up",      "down", "off",    NULL};
static const char *const rs_commands[] = {"peers", "quit", NULL};

static const struct tui_config rs_config = {
    .kind = TUI_RS, .get_snapshot = get_rs_snapshot, .command_completions = rs_commands};
static const struct tui_config peer_config = {.kind = TUI_PEER,
                                              .get_snapshot = get_peer_snapshot,
                                              .submit_command = on_command,
                                              .cancel_downloads = on_cancel,
                                              .show_server = on_show_server,
                                              .select_peer = on_select_peer,
                                              .read_document = on_read_document,
                                              .start_fetch = on_fetch,
                                              .fetch_status = on_fetch_status,
                                              .command_completions = peer_commands,
                                              .argument_completions = arguments};

void screen_set_completions(struct tui_config *cfg)
{
    const struct tui_config *from = cfg->kind == TUI_RS ? &rs_config : &peer_config;

    cfg->command_completions = from->command_completions;
    cfg->argument_completions = from->argument_completions;
}

struct tui_command_line screen_classify_line(const char *line)
{
    struct tui_command_line out = {0};
    struct batch_iter text = {.rest = slice_of(line)};
    struct slice rest;

    while (batch_iter_next(&text, &rest)) {
        enum batch_verb v = batch_parse_verb(&rest);
        if (v == BATCH_PEERS || v == BATCH_INDEX || v == BATCH_TRANSFERS || v == BATCH_STATUS)
            out.prints_table = true;
    }
    rest = slice_of(line); /* reparse with comments kept: a filter may be "#8609" */
    enum batch_verb verb = batch_parse_verb(&rest);
    bool is_q = user_text_equals(user_text_trim(slice_of(line)), "q"); /* ":q" quits, as in vi */
    bool is_single = strchr(line, ';') == NULL;
    out.arguments = rest;
    if (is_q || (verb == BATCH_QUIT && user_text_trim(rest).n == 0))
        out.kind = TUI_LINE_QUIT;
    else if (is_single && verb == BATCH_PEERS)
        out.kind = TUI_LINE_PEERS;
    else if (is_single && verb == BATCH_INDEX)
        out.kind = TUI_LINE_INDEX;
    else if (is_single && verb == BATCH_TRANSFERS)
        out.kind = TUI_LINE_TRANSFERS;
    return out;
}

static void set_display_dir(struct screen *s, const char *dir)
{
    char *absolute = realpath(dir, NULL);

    (void)text_sanitise(s->display_dir, sizeof(s->display_dir),
                        slice_of(absolute != NULL ? absolute : dir));
    free(absolute);
}

/* ---- on a terminal --------------------------------------------------------------------------- */

/* Redirects all output to the dashboard and, if it can be opened, to the log file. */
static void redirect_output(struct screen *s, const char *dir)
{
    enum di_err err = log_file_open(&s->log, dir);
    char note[DI_WHY_SIZE];

    events_redirect(s->events, on_line, s);
    if (err == DI_OK)
        events_info(s->events, "events, but not requests, are saved in %s", s->log.path);
    else
        log_write(LOG_WARN, "cannot open a log file in %s: %s", dir, di_err_text(err));
    if (terminal_is_usable(STDIN_FILENO, STDOUT_FILENO, note) && note[0] != '\0')
        events_info(s->events, "%s", note);
}

enum cli_exit screen_run(struct events *e, struct tui_config *cfg, const char *root)
{
    struct saved_settings saved_settings;
    char why[DI_WHY_SIZE] = "";

    cfg->in_fd = STDIN_FILENO;
    cfg->out_fd = STDOUT_FILENO;
    cfg->classify_line = screen_classify_line;
    saved_settings_open(&saved_settings, root, cfg);
    enum di_err err = tui_run(cfg, why);
    saved_settings_close(&saved_settings);
    events_report_holders(e); /* into the saved log, if the user has quit during a download */
    events_redirect(e, NULL, NULL);
    if (err == DI_CANCELLED)
        return CLI_EXIT_INTERRUPTED;
    if (err == DI_OK || err == DI_CLOSED)
        return signals_exit_or(CLI_EXIT_OK);
    return events_fail(e, CLI_EXIT_USAGE, "", why, "%s", cannot_show_message);
}

static enum cli_exit run_dashboard(struct screen *s, const struct tui_config *callbacks)
{
    struct tui_config cfg = *callbacks;

    cfg.wake_fd = s->wake.fd;
    cfg.ctx = s;
    cfg.should_stop = is_stopping;
    cfg.should_ring_bell = s->should_ring_bell;
    cfg.title = s->display_dir;
    const struct search_worker_config worker_config = {.state_dir = s->state_root,
                                                       .library = s->library,
                                                       .has_search_index = s->has_search_index,
                                                       .peer = s->peer,
                                                       .wake = s->wake};
    struct search_worker *search_worker =
        s->peer != NULL ? search_worker_new(&worker_config, &cfg) : NULL;
    signals_set_exit_callback(on_signal, s);
    enum cli_exit code = screen_run(s->events, &cfg, s->state_root);
    events_repeat_results(s->events);
    if (s->log.fd >= 0 && !s->is_nested)
        events_info(s->events, "the log is saved in %s", s->log.path);
    search_worker_free(search_worker);
    return code;
}

enum cli_exit screen_run_rs(struct screen *s, const char *state)
{
    redirect_output(s, state);
    enum cli_exit code = run_dashboard(s, &rs_config);
    signals_set_exit_callback(NULL, NULL);
    return code;
}

enum cli_exit screen_run_peer(struct screen *s, struct peer *peer, const char *state,
                              const char *startup_commands)
{
    s->peer = peer;
    struct reader_fetch *fetches = NULL;
    enum di_err err = reader_fetch_new(peer, &fetches);
    s->reader_fetch = fetches;
    if (err == DI_OK)
        err = screen_commands_start(s->events, peer, on_quit, s, &s->commands);
    if (err != DI_OK)
        return events_fail(s->events, CLI_EXIT_USAGE, "", di_err_text(err), "%s",
                           cannot_show_message);
    set_display_dir(s, s->library);
    redirect_output(s, state);
    peer_view_set_request_logging(s->view, peer, true);
    screen_commands_resume_downloads(s->commands, startup_commands == NULL);
    if (startup_commands != NULL) {
        screen_commands_submit(s->commands, startup_commands, false);
        peer_watch(peer); /* keep polling: the server may start after this peer */
    }
    enum cli_exit code = run_dashboard(s, &peer_config);
    screen_commands_stop(s->commands);
    reader_fetch_stop(fetches);
    return code;
}

/* ---- without a terminal ---------------------------------------------------------------------- */

/*
 * Starts the components that only viewers need. Called on the "viewers" thread at the first
 * subscription.
 */
static bool on_first_viewer(void *ctx)
{
    struct screen *s = ctx;
    struct reader_fetch *fetches = s->reader_fetch;
    enum di_err err = DI_OK;

    if (s->peer == NULL)
        return true;
    if (fetches == NULL)
        err = reader_fetch_new(s->peer, &fetches);
    s->reader_fetch = fetches;
    if (err == DI_OK)
        err = screen_commands_start(&s->viewer_events, s->peer, screen_on_change, s, &s->commands);
    if (err == DI_OK && !s->is_manual)
        peer_watch(s->peer);
    peer_view_set_request_logging(s->view, s->peer, err == DI_OK);
    atomic_store(&s->has_viewer, err == DI_OK);
    return err == DI_OK;
}

static bool on_last_viewer(void *ctx)
{
    struct screen *s = ctx;

    if (s->peer == NULL) {
        if (s->is_hidden)
            rs_stop_snapshots(s->rs);
        return true;
    }
    if (!screen_commands_try_stop(s->commands))
        return false;
    s->commands = NULL;
    atomic_store(&s->has_viewer, false);
    peer_view_set_request_logging(s->view, s->peer, false);
    peer_watch_end(s->peer);
    return true;
}

static void serve_viewers(struct screen *s, const struct tui_config *callbacks,
                          const struct addr *addr, const char *state, const char *display_dir)
{
    s->socket_dir =
        realpath(state, NULL); /* `top` reads this path from the system's list of sockets */
    struct viewers_config cfg = {.tui = *callbacks,
                                 .on_first_viewer = on_first_viewer,
                                 .on_last_viewer = on_last_viewer,
                                 .state_dir = s->socket_dir != NULL ? s->socket_dir : state,
                                 .addr = *addr,
                                 .display_dir = s->display_dir};

    set_display_dir(s, display_dir);
    cfg.tui.ctx = s;
    cfg.wake = s->is_hidden ? s->wake : s->wake_viewers;
    if (s->is_hidden)
        log_set_listener(on_log, s);
    enum di_err err = viewers_start(&cfg, &s->viewers);
    if (err != DI_OK)
        log_write(LOG_INFO,
                  "p2pdi top will not be able to attach: cannot create a socket in %s: %s", state,
                  di_err_text(err));
}

void screen_serve_rs(struct screen *s, struct rs *rs, const char *state)
{
    s->rs = rs;
    serve_viewers(s, &rs_config, rs_addr(rs), state, state);
}

void screen_serve_peer(struct screen *s, struct peer *peer, const char *state, const char *library)
{
    s->peer = peer;
    serve_viewers(s, &peer_config, peer_addr(peer), state, library);
}

void screen_stop_serving(struct screen *s)
{
    log_set_listener(NULL, NULL);
    viewers_stop(s->viewers);
    s->viewers = NULL;
    screen_commands_stop(s->commands);
    s->commands = NULL;
    if (s->reader_fetch != NULL) {
        peer_cancel(s->peer);
        reader_fetch_stop(s->reader_fetch);
    }
}

/* ---- setup and teardown ---------------------------------------------------------------------- */

/* Checks that the terminal can show a dashboard, and reports an error if not. */
static enum cli_exit check_terminal(const struct options *o, struct events *e)
{
    char why[DI_WHY_SIZE] = "";
    struct problem p;

    if (terminal_is_usable(STDIN_FILENO, STDOUT_FILENO, why))
        return CLI_EXIT_OK;
    problem_set(&p, "", why, "%s", cannot_show_message);
    problem_set_hint(&p, "run without the dashboard: p2pdi %s </dev/null",
                     command_info(o->command)->name);
    events_report_problem(e, &p);
    return CLI_EXIT_USAGE;
}

enum cli_exit screen_open(const struct options *o, const char *library, struct events *e,
                          bool should_show, struct screen **out)
{
    bool is_hidden =
        !should_show || e->json || isatty(STDIN_FILENO) != 1 || isatty(STDOUT_FILENO) != 1;
    enum cli_exit code = is_hidden ? CLI_EXIT_OK : check_terminal(o, e);

    *out = NULL;
    if (code != CLI_EXIT_OK)
        return code;
    const bool is_nested = getenv(SCREEN_NESTED_ENV) != NULL;
    if (!is_hidden) /* do this early: setenv is unsafe once the peer's threads run */
        (void)setenv(SCREEN_NESTED_ENV, "1", 1);
    struct screen *s = calloc(1, sizeof(*s));
    enum di_err err = s == NULL ? DI_NOMEM : DI_OK;
    if (err == DI_OK) {
        s->events = e;
        s->is_hidden = is_hidden;
        s->is_nested = is_nested;
        s->viewer_events = (struct events){.on_line = on_line,
                                           .line_arg = s,
                                           .level = EVENTS_NORMAL,
                                           .peer_count = SIZE_MAX,
                                           .rfc_count = SIZE_MAX,
                                           .start_us = e->start_us,
                                           .reports_holders = e->reports_holders};
        lock_init(&s->viewer_events.lock);
        s->state_root = options_text(o, OPT_STATE);
        s->library = library;
        s->key_option =
            o->settings[OPT_KEY].source == SOURCE_COMMAND_LINE ? options_text(o, OPT_KEY) : NULL;
        s->has_search_index = options_flag(o, OPT_SEARCH);
        s->should_ring_bell = options_flag(o, OPT_BELL);
        s->is_manual = options_flag(o, OPT_MANUAL);
        s->wake_viewers = (struct wake_fd){-1, -1};
        s->log.fd = -1;
        if (wake_fd_open(&s->wake) != 0 || (!is_hidden && wake_fd_open(&s->wake_viewers) != 0))
            err = di_err_from_errno(errno);
        else
            err = peer_view_new(screen_on_change, s, &s->view);
    }
    if (err == DI_OK) {
        *out = s;
        return CLI_EXIT_OK;
    }
    screen_free(s);
    return events_fail(e, CLI_EXIT_OPEN, "", di_err_text(err), "%s", cannot_show_message);
}

bool screen_is_hidden(const struct screen *s)
{
    return s->is_hidden;
}

void screen_free(struct screen *s)
{
    if (s == NULL)
        return;
    log_file_close(&s->log);
    reader_fetch_free(s->reader_fetch);
    peer_view_free(s->view);
    free(s->socket_dir);
    wake_fd_close(s->wake);
    wake_fd_close(s->wake_viewers);
    holder_totals_free(&s->viewer_events.holders);
    lock_fini(&s->viewer_events.lock);
    free(s);
}
