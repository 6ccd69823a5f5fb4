/* `p2pdi experiment` and `p2pdi demo`: run the experiment and print its report. Main thread. */
#include "classroom.h"
#include "p2pdi/front/cli/commands.h"
#include "p2pdi/front/console/event_format.h"
#include "p2pdi/front/console/output.h"
#include "p2pdi/front/console/progress.h"
#include "p2pdi/front/console/signals.h"
#include "p2pdi/front/dashboard/demo.h"
#include "p2pdi/front/dashboard/screen.h"
#include "p2pdi/front/setup/setup.h"
#include "p2pdi/front/setup/unusable_files.h"

#include "p2pdi/common/net/stream.h"
#include "p2pdi/common/system/host.h"
#include "p2pdi/experiment/experiment.h"
#include "p2pdi/experiment/report/report.h"
#include "p2pdi/ui/widget/terminal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define BARS_MAX ((size_t)64 << 10)

/* The state of one run of `experiment` or `demo`. */
struct experiment_session {
    const struct options *options;
    struct events *events;
    struct experiment_runner *runner;
    char why[DI_LONG_WHY_SIZE];
    char last_step[REPORT_STEP_SIZE]; /* the last progress step printed */
    char fair_up_rate_text[32];       /* the --up rate of a repeat, such as "500k", or "" */
    bool has_printed_estimate;        /* the estimated duration of this attempt was printed */
    bool has_joined;
    bool has_tmpdir_failed; /* the temporary directory could not be created */
    bool wants_own_peer;    /* the user wants to try their own peer after the demo */
};

/* Draws a progress bar for each peer, up to the height of the terminal. */
static void draw_progress_bars(struct events *e, const struct experiment_progress *progress)
{
    struct buf text;
    size_t columns = 0, rows = 0;

    buf_init(&text, BARS_MAX);
    progress_terminal_size(&columns, &rows);
    report_progress(&text, progress, columns, rows - 1);
    if (buf_status(&text) == DI_OK)
        events_set_bar(
            e, (struct slice){buf_bytes(&text), text.len - 1}); /* without the last newline */
    buf_fini(&text);
}

/* Draws progress bars or, without a terminal, prints a line for each step. */
static void show_progress(void *arg, const struct experiment_progress *progress)
{
    struct experiment_session *s = arg;
    char step[REPORT_STEP_SIZE], time[EXPERIMENT_TIME_SIZE];

    if (progress->min_duration_us > 0 && !s->has_printed_estimate)
        events_info(s->events, "The runs will take at least %s in total.",
                    experiment_format_duration(progress->min_duration_us, time));
    s->has_printed_estimate = progress->min_duration_us > 0;
    if (s->events->json || s->events->level == EVENTS_QUIET)
        return;
    report_format_step(step, progress);
    if (progress->run_number == 1 && progress->phase == EXPERIMENT_RUNNING &&
        strcmp(step, s->last_step) != 0)
        classroom_report_tunnelled(progress, s->events);
    if (progress_is_supported())
        draw_progress_bars(s->events, progress);
    else if (strcmp(step, s->last_step) != 0)
        events_info(s->events, "%s", step);
    memcpy(s->last_step, step, sizeof(step));
}

static enum cli_exit exit_code_for(enum di_err err)
{
    switch (err) {
    case DI_OK:
        return CLI_EXIT_OK;
    case DI_INVALID:
    case DI_NOT_FOUND:
        return CLI_EXIT_USAGE;
    case DI_MISMATCH:
        return CLI_EXIT_MISMATCH;
    case DI_ACCESS:
    case DI_READ_ONLY:
    case DI_IN_USE:
    case DI_NO_SPACE:
    case DI_IO:
    case DI_DIRECTORY:
        return CLI_EXIT_OPEN;
    default:
        return CLI_EXIT_INCOMPLETE;
    }
}

/*
 * Sets a hint about the temporary directory (experiment/workspace.c) if it is full, missing or
 * read-only.
 */
static void set_temp_directory_hint(const struct experiment_session *s, enum di_err err,
                                    struct problem *p)
{
    const char *command = command_info(s->options->command)->name;
    const char *dir = getenv("TMPDIR");

    if (dir == NULL || *dir != '/')
        dir = "/tmp";
    /* A peer that runs out of space reports it only as text, in `why`. */
    if (err == DI_NO_SPACE || strstr(s->why, EXPERIMENT_STORE_FAILED) != NULL)
        problem_set_hint(p,
                         "check the free space with `df -h %s`, or run `TMPDIR=OTHER-DIR p2pdi %s`",
                         shell_quote_path(dir, "DIR").text, command);
    else if (err == DI_READ_ONLY || s->has_tmpdir_failed)
        problem_set_hint(p, "TMPDIR=OTHER-DIR p2pdi %s", command);
    else
        problem_set_hint(p, "p2pdi %s --help", command);
}

static enum cli_exit fail_experiment(struct experiment_session *s, enum di_err err)
{
    struct problem p;

    problem_set(&p, "", *s->why != '\0' ? s->why : di_err_text(err), "the %s failed",
                command_info(s->options->command)->name);
    if (err != DI_REMOTE)
        set_temp_directory_hint(s, err, &p);
    events_report_problem(s->events, &p);
    return signals_exit_or(exit_code_for(err));
}

/* Creates the experiment runner from the defaults in cfg, overridden by the options. */
static enum cli_exit open_runner(struct experiment_session *s, struct experiment_config *cfg)
{
    const struct options *o = s->options;

    if (options_text(o, OPT_RFCS) != NULL)
        cfg->rfc_dir = options_text(o, OPT_RFCS);
    if (options_text(o, OPT_PEERS) != NULL)
        cfg->peers = (size_t)options_number(o, OPT_PEERS);
    if (options_text(o, OPT_FILES) != NULL) {
        cfg->files_per_peer = (size_t)options_number(o, OPT_FILES);
        cfg->may_reduce_files = false;
    }
    cfg->machines = (size_t)options_number(o, OPT_MACHINES);
    cfg->repeat_count = (size_t)options_number(o, OPT_REPEAT);
    cfg->seed = options_number(o, OPT_SEED);
    cfg->size_bytes = options_number(o, OPT_SIZE);
    cfg->up_bps = options_number(o, OPT_UP);
    if (o->command == COMMAND_EXPERIMENT && options_text(o, OPT_UP) == NULL && cfg->machines <= 1)
        experiment_config_derive_limit(cfg);

    enum di_err err = experiment_open(cfg, &s->runner, &s->has_tmpdir_failed, s->why);

    if (err == DI_NOT_FOUND && options_text(o, OPT_RFCS) != NULL)
        unusable_files_report(s->events, cfg->rfc_dir);
    return err == DI_OK ? CLI_EXIT_OK : fail_experiment(s, err);
}

/* Can the terminal show the experiment full-screen? Otherwise its progress is printed as text. */
static bool can_use_full_screen(const struct events *e)
{
    return !e->json && e->level != EVENTS_QUIET &&
           terminal_prefers_full_screen(STDIN_FILENO, STDOUT_FILENO);
}

/*
 * Runs the tasks. The demo and the leader of a multi-computer experiment use the full-screen view
 * if possible.
 */
static enum di_err run_tasks(struct experiment_session *s, struct experiment *x)
{
    bool is_demo = s->options->command == COMMAND_DEMO;

    if ((is_demo || options_number(s->options, OPT_MACHINES) > 1) &&
        can_use_full_screen(s->events)) {
        bool *wants_own_peer =
            is_demo && options_flag(s->options, OPT_TRY) ? &s->wants_own_peer : NULL;

        return demo_show(s->runner, is_demo ? DEMO_STANDALONE : DEMO_LEADER, x, wants_own_peer,
                         s->why);
    }
    experiment_set_observer(s->runner, signals_fd(), show_progress, s);

    enum di_err err = experiment_execute(s->runner, x, s->why);

    events_set_bar(s->events, SLICE(""));
    return err;
}

/* Reports how the tasks ended, unless they succeeded or a signal stopped them. */
static enum cli_exit report_outcome(struct experiment_session *s, enum di_err err,
                                    const struct experiment *x)
{
    if (err == DI_OK || signals_exit_code() != 0)
        return signals_exit_or(exit_code_for(err));
    if (err != DI_CANCELLED)
        return fail_experiment(s, x->lost_computer != 0 && err != DI_MISMATCH ? DI_REMOTE : err);
    /* The user quit the dashboard. The report covers the tasks that had finished. */
    events_info(s->events, "stopped early; tasks completed: %zu", experiment_completed_count(x));
    return CLI_EXIT_OK;
}

static void print_report(struct events *e, const struct experiment *x, bool is_demo)
{
    struct buf out;

    buf_init(&out, EVENTS_RESULT_MAX);
    if (e->json) {
        event_json_begin(&out, "experiment", events_since_start_us(e));
        report_json_members(&out, x);
        event_json_end(&out);
    } else if (is_demo) {
        report_demo_summary(&out, x, shell_word(host_program_name(), "p2pdi").text, true);
    } else {
        report_text(&out, x, e->level == EVENTS_VERBOSE);
    }
    events_print_result(e, &out);
    buf_fini(&out);
}

/*
 * Prints the partial results of an interrupted experiment, but not as JSON: scripts get only
 * complete results.
 */
static void print_partial_report(struct events *e, const struct experiment *x, bool is_demo)
{
    if (x->interrupted_run == NULL && signals_exit_code() == 0 &&
        experiment_completed_count(x) == 0)
        return;
    if (x->interrupted_run == NULL && experiment_completed_count(x) == 0)
        events_info(e, "interrupted before the first document arrived");
    else if (!e->json)
        print_report(e, x, is_demo);
}

static enum cli_exit fail_report_write(struct events *e, const char *why)
{
    return events_fail(e, CLI_EXIT_OPEN, "p2pdi experiment --out DIR", why,
                       "cannot write the report");
}

/*
 * Writes the report into the --out directory. An incomplete attempt (`attempt` > 0) and a repeat at
 * a lower upload rate each get a subdirectory.
 */
static enum cli_exit write_report(struct experiment_session *s, const struct experiment *x,
                                  unsigned attempt)
{
    const char *out = options_text(s->options, OPT_OUT);
    char dir[PATH_MAX], kept[PATH_MAX], why[DI_LONG_WHY_SIZE];

    if (out == NULL)
        return CLI_EXIT_OK;
    if (attempt > 0)
        snprintf(dir, sizeof(dir), "%s/incomplete-%u", out, attempt);
    else if (s->fair_up_rate_text[0] != '\0')
        snprintf(dir, sizeof(dir), "%s/up-%s", out, s->fair_up_rate_text);
    else
        snprintf(dir, sizeof(dir), "%s", out);
    if (report_archive_previous(dir, kept, why) != DI_OK)
        return fail_report_write(s->events, why);
    if (kept[0] != '\0')
        events_info(s->events, "the previous report was moved to %s", kept);
    if (report_write(x, dir, why) != DI_OK)
        return fail_report_write(s->events, why);
    events_info(s->events,
                "saved the report, tables and plots in %s; open report.html to view them", dir);
    if (x->recording != NULL && x->recording->failure[0] != '\0') {
        char text[sizeof(x->recording->failure) + 80];

        snprintf(text, sizeof(text),
                 "the indexes and the protocol messages could not be recorded: %s",
                 x->recording->failure);
        events_notice(s->events, text);
    }
    return CLI_EXIT_OK;
}

/*
 * Should only the result be printed? A run on several computers is hard to repeat, so its details
 * are printed unless they are saved.
 */
static bool should_print_brief(const struct experiment_session *s, const struct experiment *x)
{
    return output_columns() > 0 && !s->events->json && s->events->level != EVENTS_VERBOSE &&
           (options_text(s->options, OPT_OUT) != NULL || x->computer_count == 0);
}

/* Prints and saves the report of a complete experiment. */
static enum cli_exit print_and_save_result(struct experiment_session *s, const struct experiment *x)
{
    struct buf out;

    if (!should_print_brief(s, x)) {
        print_report(s->events, x, false);
        return write_report(s, x, 0);
    }
    buf_init(&out, EVENTS_RESULT_MAX);
    report_brief(&out, x);
    events_print_result(s->events, &out);
    buf_fini(&out);
    if (options_text(s->options, OPT_OUT) == NULL)
        events_info(s->events, "use -v to print the full report, or --out DIR to save it");

    const enum cli_exit code = write_report(s, x, 0);

    if (code != CLI_EXIT_OK) /* the measurements would otherwise be lost */
        print_report(s->events, x, false);
    return code;
}

static bool should_offer_fair_repeat(const struct experiment_session *s, const struct experiment *x)
{
    return experiment_fair_up_bps(x) != 0 && s->fair_up_rate_text[0] == '\0' && !s->events->json &&
           s->events->level != EVENTS_QUIET && isatty(STDIN_FILENO) && isatty(STDERR_FILENO);
}

static void send_result_to_guests(struct experiment_session *s, const struct experiment *x)
{
    struct buf text;

    buf_init(&text, EVENTS_RESULT_MAX);
    if (x->lost_computer != 0)
        buf_printf(&text, "The experiment is incomplete: %s.\n", x->failure);
    report_guest_summary(&text, x);
    if (x->lost_computer != 0 || should_offer_fair_repeat(s, x))
        buf_append_str(
            &text, "\nWaiting in case the leader repeats the experiment. Press Ctrl-C to leave.\n");
    experiment_broadcast_text(s->runner, buf_slice(&text));
    buf_fini(&text);
}

/* Runs the tasks, then prints and saves the measurements. */
static enum cli_exit run_attempt(struct experiment_session *s, struct experiment *x,
                                 unsigned number)
{
    enum di_err err = run_tasks(s, x);

    classroom_format_fair_command(s->options, x);
    if (err == DI_OK || x->lost_computer != 0)
        send_result_to_guests(s, x);
    if (err == DI_OK)
        return signals_exit_or(print_and_save_result(s, x));
    print_partial_report(s->events, x, false);
    if (err == DI_CANCELLED)
        snprintf(s->why, sizeof(s->why), "the leader interrupted the experiment");

    enum cli_exit code = report_outcome(s, err, x);

    if (x->lost_computer == 0 && experiment_completed_count(x) == 0)
        return code;

    const enum cli_exit written = write_report(s, x, number);

    return code != CLI_EXIT_OK ? code : written;
}

static enum cli_exit prepare_fair_repeat(struct experiment_session *s, const struct experiment *x)
{
    const enum di_err err = experiment_apply_fair_settings(s->runner, x, s->why);

    if (err != DI_OK)
        return fail_experiment(s, err);
    snprintf(s->fair_up_rate_text, sizeof(s->fair_up_rate_text), "%juk",
             (uintmax_t)experiment_fair_up_bps(x) / 1000);
    return CLI_EXIT_OK;
}

/* Leads the experiment: waits for any other computers, runs it, and offers to repeat it. */
static enum cli_exit lead_experiment(struct experiment_session *s, size_t machines)
{
    enum cli_exit code = CLI_EXIT_OK;
    struct input in;

    input_init(&in, true);

    bool should_continue =
        machines <= 1 || classroom_wait_for_guests(s->runner, machines, s->events, &in);

    if (!should_continue)
        snprintf(s->why, sizeof(s->why), "the leader cancelled the experiment");
    for (unsigned number = 1; should_continue; number++) {
        struct experiment x = {0};

        code = run_attempt(s, &x, number);

        const bool offers_fair =
            code == CLI_EXIT_OK && s->why[0] == '\0' && should_offer_fair_repeat(s, &x);

        should_continue = (x.lost_computer != 0 || offers_fair) &&
                          classroom_ask_to_repeat(s->runner, machines, &x, s->events, &in);
        if (should_continue && offers_fair) {
            code = prepare_fair_repeat(s, &x);
            should_continue = code == CLI_EXIT_OK;
        }
        experiment_fini(&x);
    }
    input_fini(&in);
    return signals_exit_or(code);
}

/* ---- joining an experiment ------------------------------------------------------------------- */

static void on_joined(void *arg, const char *dir, uint64_t bytes)
{
    struct experiment_session *s = arg;
    char size[TEXT_HUMAN_SIZE];

    s->has_joined = true;
    text_format_bytes(bytes, size);
    events_info(s->events,
                "Joined. None of your files will be shared. The experiment uses at most %s\n"
                "of disk space in a temporary directory, which will be removed afterwards:\n%s\n"
                "Other computers may tunnel through the leader to reach this computer's peers.\n"
                "Waiting for the experiment to start. Press Ctrl-C to leave.",
                size, dir);
}

static void on_result(void *arg, const char *line)
{
    struct experiment_session *s = arg;
    struct buf out;

    events_set_bar(s->events, SLICE(""));
    buf_init(&out, EVENTS_RESULT_MAX);
    buf_printf(&out, "%s\n", line);
    if (!s->events->json)
        events_print_result(s->events, &out);
    buf_fini(&out);
}

static void on_signal(void *arg)
{
    net_waker_wake(arg);
}

static enum di_err join_once(struct experiment_session *s, bool *was_dropped)
{
    struct experiment_join_config cfg = {.invitation = options_text(s->options, OPT_JOIN),
                                         .on_joined = on_joined,
                                         .on_progress = show_progress,
                                         .on_result = on_result,
                                         .arg = s};
    enum di_err err = net_waker_new(&cfg.cancel);

    s->has_joined = *was_dropped = false;
    if (err != DI_OK)
        return err;
    signals_set_exit_callback(on_signal, cfg.cancel);
    err = experiment_join(&cfg, was_dropped, &s->has_tmpdir_failed, s->why);
    signals_set_exit_callback(NULL, NULL);
    net_waker_free(cfg.cancel);
    return err;
}

static const char *join_hint(enum di_err err, const char *why)
{
    if (err != DI_ACCESS)
        return "check the address and the leader's firewall";
    return strcmp(why, EXPERIMENT_WRONG_CODE) == 0 ? "ask the leader for the exact --join command"
                                                   : "";
}

static enum cli_exit join_experiment(struct experiment_session *s)
{
    struct slice host, code;
    uint16_t port;
    bool was_dropped;

    if (!experiment_split_invitation(options_text(s->options, OPT_JOIN), &host, &port, &code) ||
        s->options->settings[OPT_MACHINES].source == SOURCE_COMMAND_LINE)
        return events_fail(
            s->events, CLI_EXIT_USAGE, "p2pdi experiment --join 192.0.2.7:40001/k7m2x9",
            "copy the full command printed by the leader (the computer using --machines)",
            "--join requires HOST:PORT/CODE and cannot be combined with --machines");

    enum di_err err = join_once(s, &was_dropped);
    bool joins_again = was_dropped;

    while (was_dropped) {
        events_info(
            s->events,
            "This computer was suspended or lost contact with the leader. Trying to rejoin.");
        err = join_once(s, &was_dropped);
    }
    events_set_bar(s->events, SLICE(""));
    if (err == DI_OK || signals_exit_code() != 0)
        return signals_exit_or(CLI_EXIT_OK);
    if (!s->has_joined && joins_again)
        return events_fail(s->events, CLI_EXIT_INCOMPLETE, "", s->why,
                           "cannot rejoin the experiment");
    if (!s->has_joined && !s->has_tmpdir_failed)
        return events_fail(s->events, err == DI_ACCESS ? CLI_EXIT_USAGE : CLI_EXIT_INCOMPLETE,
                           join_hint(err, s->why), s->why, "cannot join %.*s", quote_len(host),
                           host.p);
    return fail_experiment(s, exit_code_for(err) == CLI_EXIT_INCOMPLETE ? DI_REMOTE : err);
}

/* ---- the commands ---------------------------------------------------------------------------- */

/* Explains the upload limit of a single-machine experiment, unless the user has chosen a rate. */
static void print_limit_notice(const struct experiment_session *s)
{
    char rate[TEXT_HUMAN_SIZE];

    text_format_bytes(experiment_up_bps(s->runner), rate);
    if (experiment_up_bps(s->runner) == 0)
        events_info(
            s->events,
            "No rate limit is set, so this run measures only CPU and disk speed.\n"
            "Use --up 1m to give each peer a slow link, or --machines 6 to use six computers.");
    else if (options_text(s->options, OPT_UP) == NULL)
        events_info(s->events,
                    "Each peer's uploads are limited to %s/s, to simulate a network link.\n"
                    "Use --up RATE to choose another limit, or --up 0 for none.",
                    rate);
}

enum cli_exit cmd_experiment(struct cmd_context *w, struct events *e)
{
    const struct options *o = w->options;
    struct experiment_session s = {.options = o, .events = e};
    struct experiment_config cfg;
    const char *dir = options_text(o, OPT_OUT);
    bool made = false;
    struct problem p;

    if (o->settings[OPT_LISTEN].source == SOURCE_COMMAND_LINE &&
        options_number(o, OPT_MACHINES) <= 1)
        return events_fail(e, CLI_EXIT_USAGE, "p2pdi experiment --machines 6 --listen :40001",
                           "only the leader of a multi-computer experiment listens on a port",
                           "--listen requires --machines");
    if (options_text(o, OPT_JOIN) != NULL)
        return join_experiment(&s);
    experiment_config_init(&cfg);
    cfg.should_record = dir != NULL; /* only the report files use the recording */
    if (!experiment_parse_tasks(slice_of(options_text(o, OPT_TASK)), &cfg.task_mask))
        return CLI_EXIT_USAGE; /* unreachable: options_load has validated --task */
    enum cli_exit code = setup_resolve_listen(w, &cfg.listen, &p);
    if (code != CLI_EXIT_OK) {
        events_report_problem(e, &p);
        return code;
    }
    if (dir != NULL && report_prepare_dir(dir, &made, s.why) != DI_OK)
        return fail_report_write(e, s.why);
    code = open_runner(&s, &cfg);
    if (code == CLI_EXIT_OK && cfg.machines <= 1 && !e->json)
        print_limit_notice(&s);
    if (code == CLI_EXIT_OK)
        code = lead_experiment(&s, cfg.machines);
    experiment_close(s.runner, s.why);
    if (made)
        (void)rmdir(dir); /* succeeds only if no report was written */
    return code;
}

/* Prints the demo's summary first, so that the peer's results are the last lines on the terminal. */
static enum cli_exit run_own_peer(struct experiment_session *s, const struct experiment *x)
{
    if (experiment_completed_count(x) > 0)
        print_report(s->events, x, true);
    event_writer_flush(&s->events->writer);
    (void)setenv(SCREEN_NESTED_ENV, "1", 1);
    experiment_set_observer(s->runner, signals_fd(), NULL, NULL);
    return report_outcome(s, experiment_run_interactive(s->runner, s->why), x);
}

enum cli_exit cmd_demo(struct cmd_context *w, struct events *e)
{
    struct experiment_session s = {.options = w->options, .events = e};
    struct experiment x = {0};
    struct experiment_config cfg;

    experiment_config_init_demo(&cfg);

    enum cli_exit code = open_runner(&s, &cfg);

    if (code != CLI_EXIT_OK)
        return code;

    const enum di_err err = run_tasks(&s, &x);

    if (s.wants_own_peer && (err == DI_OK || err == DI_CANCELLED))
        code = run_own_peer(&s, &x);
    else
        code = report_outcome(&s, err, &x);
    experiment_close(s.runner, "");
    if (!s.wants_own_peer && code == CLI_EXIT_OK && experiment_completed_count(&x) > 0)
        print_report(e, &x, true);
    else if (!s.wants_own_peer)
        print_partial_report(e, &x, true);
    experiment_fini(&x);
    return code;
}
