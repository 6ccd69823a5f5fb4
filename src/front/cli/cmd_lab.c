/* `p2pdi experiment` and `p2pdi demo`: run the experiment and print its report. Main thread. */
#include "commands.h"
#include "p2pdi/front/console/event_format.h"
#include "p2pdi/front/console/progress.h"
#include "p2pdi/front/console/signals.h"
#include "p2pdi/front/dashboard/demo.h"

#include "p2pdi/front/widget/terminal.h"
#include "p2pdi/lab/lab.h"
#include "p2pdi/lab/report/report.h"
#include "p2pdi/peer/sched/sched.h"

#include <errno.h> /* program_invocation_name */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define BARS_MAX ((size_t)64 << 10)

/* Shows a progress bar for each peer, as far as the terminal has lines. */
static void draw_bars(void *arg, const struct experiment_progress *progress)
{
    struct buf text;
    size_t columns = 0, rows = 0;

    buf_init(&text, BARS_MAX);
    progress_terminal_size(&columns, &rows);
    report_progress(&text, progress, columns, rows - 1);
    if (buf_status(&text) == DI_OK)
        events_bar(arg,
                   (struct slice){buf_bytes(&text), text.len - 1}); /* without the last newline */
    buf_fini(&text);
}

static enum cli_exit code_of(enum di_err err)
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

/* Sets a hint about the temporary directory (lab/lab.c) if that is full, missing or read-only. */
static void hint_at_directory(const struct options *o, enum di_err err, const char *why,
                              struct problem *p)
{
    static const char unmade[] = "cannot make a temporary directory";
    const char *command = command_info(o->command)->name;
    const char *dir = getenv("TMPDIR");

    /* A peer that runs out of space says so in its own words. */
    if (err == DI_NO_SPACE || strstr(why, sched_why_text(SCHED_LOCAL)) != NULL)
        problem_hint(p, "df -h '%.150s', or TMPDIR=OTHER-DIR p2pdi %s",
                     dir != NULL && *dir == '/' ? dir : "/tmp", command);
    else if (err == DI_READ_ONLY || strncmp(why, unmade, strlen(unmade)) == 0)
        problem_hint(p, "TMPDIR=OTHER-DIR p2pdi %s", command);
    else
        problem_hint(p, "p2pdi %s --help", command);
}

/* Changes the defaults of the experiment as the options say. */
static void configure(const struct options *o, struct events *e, struct lab_config *cfg)
{
    if (options_text(o, OPT_RFCS) != NULL)
        cfg->rfcs = options_text(o, OPT_RFCS);
    if (options_text(o, OPT_PEERS) != NULL)
        cfg->peers = (size_t)options_number(o, OPT_PEERS);
    if (options_text(o, OPT_FILES) != NULL)
        cfg->files = (size_t)options_number(o, OPT_FILES);
    cfg->seed = options_number(o, OPT_SEED);
    cfg->up_bps = options_number(o, OPT_UP);
    cfg->interrupt_fd = signals_fd();
    if (!e->json && e->level != EVENTS_QUIET && progress_is_wanted()) {
        cfg->on_progress = draw_bars;
        cfg->arg = e;
    }
}

/* Runs the experiment, on a screen or with a line of progress for each peer. */
static enum cli_exit run(const struct options *o, struct events *e, const struct lab_config *cfg,
                         struct experiment *x, bool on_screen)
{
    char why[512] = "";
    struct problem p;
    enum di_err err = on_screen ? demo_show(cfg, x, why) : lab_experiment(cfg, x, why);

    events_bar(e, SLICE(""));
    if (err == DI_OK || signals_exit_code() != 0)
        return signals_exit_or(code_of(err));
    if (err == DI_CANCELLED && on_screen) {
        /* The user has quit. The report has the tasks that were finished. */
        events_say(e, "left before the end; tasks done: %zu", experiment_runs(x));
        return CLI_EXIT_OK;
    }
    problem_set(&p, "", *why != '\0' ? why : di_err_text(err), "the %s failed",
                on_screen ? "demo" : "experiment");
    hint_at_directory(o, err, why, &p);
    events_problem(e, &p);
    return signals_exit_or(code_of(err));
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
        report_demo(&out, x, program_invocation_name);
    } else {
        report_text(&out, x, e->level == EVENTS_VERBOSE);
    }
    events_result(e, &out);
    buf_fini(&out);
}

/* Leaves what an interrupted experiment has measured on the terminal. Scripts get no half results. */
static void print_rest(struct events *e, const struct experiment *x, bool is_demo)
{
    if (x->interrupted == NULL && signals_exit_code() == 0)
        return;
    if (x->interrupted == NULL && experiment_runs(x) == 0)
        events_say(e, "interrupted before the first document came");
    else if (!e->json)
        print_report(e, x, is_demo);
}

static enum cli_exit fail_report(struct events *e, const char *why)
{
    return events_fail(e, CLI_EXIT_OPEN, "p2pdi experiment --out DIR", why,
                       "the report could not be written");
}

enum cli_exit cmd_experiment(const struct options *o, struct events *e)
{
    struct experiment x = {0};
    struct lab_config cfg;
    const char *dir = options_text(o, OPT_OUT);
    char why[512] = "";
    bool made = false;

    lab_config_init(&cfg);
    if (!experiment_parse_tasks(slice_of(options_text(o, OPT_TASK)), &cfg.tasks))
        return CLI_EXIT_USAGE; /* cannot happen: options_load has checked it */
    if (dir != NULL && report_prepare(dir, &made, why) != DI_OK)
        return fail_report(e, why);
    configure(o, e, &cfg);
    enum cli_exit code = run(o, e, &cfg, &x, false);
    if (code != CLI_EXIT_OK && made)
        (void)rmdir(dir);
    if (code != CLI_EXIT_OK) {
        print_rest(e, &x, false);
    } else {
        print_report(e, &x, false);
        if (dir != NULL && report_write(&x, dir, why) != DI_OK)
            code = fail_report(e, why);
        else if (dir != NULL)
            events_say(e, "report, tables and plots are in %s", dir);
    }
    experiment_fini(&x);
    return code;
}

/* Is there a terminal that can show the demo? Otherwise it is printed as text. */
static bool is_shown(const struct events *e)
{
    char why[256];

    return !e->json && e->level != EVENTS_QUIET &&
           screen_is_usable(STDIN_FILENO, STDOUT_FILENO, why);
}

enum cli_exit cmd_demo(const struct options *o, struct events *e)
{
    struct experiment x = {0};
    struct lab_config cfg;

    lab_config_init_demo(&cfg);
    configure(o, e, &cfg);
    enum cli_exit code = run(o, e, &cfg, &x, is_shown(e));
    if (code == CLI_EXIT_OK && experiment_runs(&x) > 0)
        print_report(e, &x, true);
    else
        print_rest(e, &x, true);
    experiment_fini(&x);
    return code;
}
