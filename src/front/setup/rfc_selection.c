/* Parses the RFC numbers that limit `update` and `verify`. Main thread. */
#include "p2pdi/front/setup/rfc_selection.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/rfc_attrs.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

static enum cli_exit reject_argument(const struct options *o, struct events *e, const char *command,
                                     struct slice word)
{
    char why[RFC_SET_WHY_SIZE], text[PATH_MAX];
    struct problem p;
    (void)snprintf(text, sizeof text, "%.*s", (int)word.n, word.p);
    if (!rfc_set_explain_invalid(word, why))
        (void)snprintf(why, sizeof why, "'%.80s' is not an RFC number or range",
                       hide_password(text).text);
    problem_set(&p, "", why, "%s", command);
    option_hint_rejected_argument(o, text, &p);
    events_report_problem(e, &p);
    return CLI_EXIT_USAGE;
}

static enum cli_exit parse_arguments(const struct options *o, struct events *e, const char *command,
                                     struct buf *text, struct rfc_selection *s)
{
    struct rfc_range range;
    struct slice word;
    bool has_all = false;
    for (int i = 0; i < o->arg_count; i++) {
        const char *arg = o->args[i];
        struct stat st;
        /*
         * Reject a directory such as /media/rfc2024 instead of parsing it as an RFC number: the
         * user probably forgot --share or --from.
         */
        if (arg[strspn(arg, "0123456789-")] != '\0' && stat(arg, &st) == 0 && S_ISDIR(st.st_mode))
            return reject_argument(o, e, command, slice_of(arg));
        buf_printf(text, " %s", arg);
    }
    struct slice rest = buf_slice(text);
    for (enum rfc_set_part part;
         (part = rfc_set_next(&rest, RFC_NUMBER_MAX, &range, &word)) != RFC_SET_END;) {
        if (part == RFC_SET_WORD)
            return reject_argument(o, e, command, word);
        if (buf_status(text) != DI_OK || !ARRAY_ROOM(s->ranges, s->count, s->cap))
            return events_fail(e, CLI_EXIT_INCOMPLETE, "", di_err_text(DI_NOMEM), "%s", command);
        if (part == RFC_SET_ALL)
            has_all = true;
        else
            s->ranges[s->count++] = range;
    }
    if (has_all)
        s->count = 0;
    else if (s->count == 0 && o->arg_count > 0)
        return reject_argument(o, e, command, slice_of(o->args[0]));
    return CLI_EXIT_OK;
}

enum cli_exit rfc_selection_parse(const struct options *o, struct events *e, const char *command,
                                  struct rfc_selection *out)
{
    struct buf text;
    buf_init(&text, EVENTS_RESULT_MAX);
    const enum cli_exit code = parse_arguments(o, e, command, &text, out);
    buf_fini(&text);
    return code;
}
