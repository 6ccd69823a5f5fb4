/* Prints the results of the checks of `p2pdi doctor`. Main thread. */
#include "doctor.h"

#include "p2pdi/common/base/json_write.h"
#include "p2pdi/front/console/event_format.h"
#include "p2pdi/front/console/events.h"
#include "p2pdi/front/console/output.h"
#include "p2pdi/front/console/signals.h"

#include <stdarg.h>
#include <stdio.h>

static const char *result_word(int result)
{
    if (result == CLI_EXIT_OK)
        return "ok";
    return result == NOTE ? "note" : "failed";
}

void doctor_report(struct doctor *d, int result, const char *name, const char *hint,
                   const char *fmt, ...)
{
    const char *word = result_word(result);
    const struct full_hint full_hint = events_full_hint(d->events, hint);
    struct buf out;
    char finding[1024];
    va_list ap;

    if (signals_exit_code() != 0)
        return; /* the check may have failed because of the signal */
    /* CLI_EXIT_OPEN takes precedence over CLI_EXIT_RS (manual, "EXIT STATUS"). */
    if (result > CLI_EXIT_OK && d->exit_code != CLI_EXIT_OPEN)
        d->exit_code = (enum cli_exit)result;
    va_start(ap, fmt);
    vsnprintf(finding, sizeof(finding), fmt, ap);
    va_end(ap);
    buf_init(&out, EVENTS_RESULT_MAX);
    if (d->events->json) {
        event_json_begin(&out, "check", events_since_start_us(d->events));
        json_write_text(&out, "name", name);
        json_write_text(&out, "result", word);
        json_write_text(&out, "what", finding);
        json_write_text(&out, "hint", full_hint.text);
        event_json_end(&out);
    } else {
        struct buf clean;

        buf_init(&clean, EVENTS_RESULT_MAX);
        event_append_clean(&clean, slice_of(finding));
        buf_printf(&out, "%-7s %-10s ", word, name);
        output_wrap(&out, out.len, buf_slice(&clean));
        buf_fini(&clean);
        if (*hint != '\0')
            buf_printf(&out, "\n%18s try: ", "");
        event_append_clean(&out, slice_of(full_hint.text));
        buf_append_char(&out, '\n');
    }
    events_print_result(d->events, &out);
    buf_fini(&out);
}

void doctor_report_problem(struct doctor *d, enum cli_exit code, const char *name,
                           const struct problem *p)
{
    doctor_report(d, (int)code, name, p->hint, "%s: %s", p->what, p->why);
}
