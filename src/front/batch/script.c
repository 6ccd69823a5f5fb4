/* Runs batch scripts. */
#include "p2pdi/front/batch/script.h"

#include "p2pdi/front/console/signals.h"

#include "p2pdi/common/base/clock.h"

#include <string.h>
#include <unistd.h>

#define NEXT_LINE_TIMEOUT_US                                                                       \
    (10 * CLOCK_US_PER_MS) /* how long a failed script waits for more input */

static enum cli_exit report_syntax_error(const struct batch_session *s, const char *name,
                                         unsigned line, const char *why, const char *hint)
{
    if (hint == NULL)
        hint = s->at_prompt ? "help" : "p2pdi help batch";
    if (s->at_prompt)
        return events_fail(s->events, CLI_EXIT_USAGE, hint, "", "%s", why);
    /* A script from -c usually has only one line, so its number is left out. */
    if (line == 1 && strcmp(name, SCRIPT_OPTION) == 0)
        return events_fail(s->events, CLI_EXIT_USAGE, hint, why, "%s", name);
    return events_fail(s->events, CLI_EXIT_USAGE, hint, why, "%.150s:%u", name, line);
}

/* Gets the next command from `t`, or else from input already waiting in a pipe or file. */
static bool find_next_command(const struct batch_session *s, struct batch_iter *t,
                              struct slice *command)
{
    const int64_t until_us = clock_mono_us() + NEXT_LINE_TIMEOUT_US;
    const bool has_input = s->input != NULL && s->input->should_buffer && isatty(STDIN_FILENO) != 1;

    while (!batch_iter_next(t, command))
        if (!has_input ||
            input_line_timeout(s->input, until_us - clock_mono_us(), &t->rest) != INPUT_LINE)
            return false;
    return true;
}

/* Reports the first command that was skipped because of a failure. */
static void report_skipped(const struct batch_session *s, struct batch_iter *t)
{
    struct slice next = {0};

    if (s->peer != NULL && !s->at_prompt && signals_exit_code() == 0 &&
        find_next_command(s, t, &next))
        events_info(
            s->events,
            "skipped '%.*s' and any later commands; prefix a command with '-' to ignore its "
            "failure",
            quote_len(next), next.p);
}

enum cli_exit script_run_text(struct batch_session *s, const char *name, unsigned line,
                              struct slice text)
{
    struct batch_iter t = {.rest = text};
    struct slice command = {0};
    enum cli_exit code = CLI_EXIT_OK;

    while (code == CLI_EXIT_OK && !s->should_quit && batch_iter_next(&t, &command)) {
        struct batch_command c;
        char why[BATCH_WHY_SIZE] = "";
        const char *hint = NULL;
        enum di_err err = batch_command_parse(command, &c, why, &hint);
        if (err == DI_OK && s->peer != NULL)
            code = batch_run(s, &c);
        else if (err != DI_OK)
            code = report_syntax_error(s, name, line + t.line_number - 1,
                                       *why != '\0' ? why : di_err_text(err), hint);
        /* Print this after running the command, since a dashboard shows only the last message. */
        if (t.suspect_comment.n > 0 && s->peer != NULL && code == CLI_EXIT_OK)
            events_info(s->events,
                        "'%.*s' was treated as a comment; to specify RFC numbers, omit the '#'",
                        quote_len(t.suspect_comment), t.suspect_comment.p);
        batch_command_fini(&c);
    }
    if (code != CLI_EXIT_OK)
        report_skipped(s, &t);
    return code;
}

enum cli_exit script_run_input(struct batch_session *s)
{
    enum cli_exit code = CLI_EXIT_OK;
    struct slice line = {0};
    /* Work on a copy of the line, since `hold` reads more input while the line is in use. */
    struct buf copy;

    buf_init(&copy, INPUT_MAX);
    for (unsigned number = 1; code == CLI_EXIT_OK && !s->should_quit; number++) {
        enum input_event ev = input_line(s->input, &line);
        if (ev == INPUT_TOO_LONG)
            code = batch_report_input_too_long(s->events);
        if (ev == INPUT_NOT_UTF8) {
            code = events_fail(s->events, CLI_EXIT_USAGE, "", TEXT_NOT_UTF8,
                               "cannot read standard input");
        } else if (ev == INPUT_LINE) {
            buf_clear(&copy);
            buf_append(&copy, line.p, line.n);
            code = script_run_text(s, "standard input", number, buf_slice(&copy));
        } else {
            break;
        }
        if (isatty(STDIN_FILENO) == 1) /* a user at a terminal can retype a failed command */
            code = CLI_EXIT_OK;
    }
    buf_fini(&copy);
    return signals_exit_or(code);
}
