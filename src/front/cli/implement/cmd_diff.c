/* `p2pdi diff`: compares an RFC or section with its successor, or with a given one. Main thread. */
#include "p2pdi/common/base/json_write.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/front/cli/commands.h"
#include "p2pdi/front/console/event_format.h"
#include "p2pdi/front/console/output.h"
#include "p2pdi/front/setup/drafts.h"
#include "p2pdi/front/setup/lookup_session.h"
#include "p2pdi/rfc/cite/location.h"

#include <string.h>

#define COLUMNS_DEFAULT 80
#define COLUMNS_MAX 100     /* longer lines are hard to read */
#define SECTION_MAX 99      /* in "7231 6", a second number up to this limit is a section */
#define QUOTED_BYTES_MAX 80 /* maximum bytes of arguments quoted in a message */

struct diff_request {
    struct rfc_location old_location, new_location;
    enum cli_exit exit_code;
};

static void append_colored(struct buf *out, enum rfc_diff_mark mark, struct slice text)
{
    static const enum output_style styles[] = {[RFC_DIFF_PLAIN] = OUTPUT_PLAIN,
                                               [RFC_DIFF_REMOVED] = OUTPUT_ERROR,
                                               [RFC_DIFF_ADDED] = OUTPUT_MATCH};

    if (mark == RFC_DIFF_PLAIN)
        buf_append(out, text.p, text.n);
    else
        output_styled(out, styles[mark], text);
}

static enum cli_exit print_diff(struct events *e, const struct lookup_rfc *doc)
{
    const size_t columns = output_columns() > 0 ? output_columns() : COLUMNS_DEFAULT;
    struct buf out;

    buf_init(&out, EVENTS_RESULT_MAX);
    for (size_t i = 0; i < doc->diff.count; i++) {
        if (!e->json) {
            rfc_diff_write(&out, &doc->diff, i, DI_MIN(columns, COLUMNS_MAX), append_colored);
            continue;
        }
        event_json_begin(&out, "difference", events_since_start_us(e));
        rfc_diff_json(&out, &doc->diff.items[i]);
        if (doc->gaps.is_unchecked)
            json_write_bool(&out, "unchecked", true);
        event_json_end(&out);
    }

    const enum cli_exit code = events_print_table(e, &out, true);

    buf_fini(&out);
    return code;
}

static enum di_err run_diff(struct lookup_session *session, void *arg)
{
    struct diff_request *p = arg;
    struct lookup_rfc doc = {
        .rfc = p->old_location.rfc,
        .diff_request = {p->old_location.anchor, p->new_location.rfc, p->new_location.anchor}};
    const enum di_err err = lookup_open(session->lookup, LOOKUP_DIFF, &doc);

    if (err == DI_OK && doc.text == NULL)
        p->exit_code = lookup_session_fail_no_text(session, &doc);
    else if (err == DI_OK && doc.diff.is_text_missing)
        p->exit_code = lookup_session_fail_not_found(session, &doc.gaps, doc.diff.failure);
    else if (err == DI_OK && doc.diff.failure[0] != '\0')
        p->exit_code = events_fail(session->events, CLI_EXIT_USAGE, "p2pdi help diff", "", "%s",
                                   doc.diff.failure);
    else if (err == DI_OK)
        p->exit_code = print_diff(session->events, &doc);
    lookup_session_close_rfc(session, &doc);
    if (err == DI_OK)
        lookup_session_report_gaps(session);
    return err;
}

static bool parse_location(struct slice text, enum rfc_location_match min_fit,
                           struct rfc_location *out)
{
    return rfc_location_parse(text, out) >= min_fit && out->rfc != 0;
}

/*
 * Parses one or two locations, such as "7231 section 6". A location may consist of several words,
 * so each space is tried as the boundary.
 */
static bool parse_locations(struct slice words, struct diff_request *p)
{
    for (size_t i = words.n < RFC_LINE_SIZE ? words.n : 0; i-- > 0;) {
        const struct slice second = {words.p + i + 1, words.n - i - 1};
        uint32_t section = 0;

        if (words.p[i] != ' ' || text_parse_u32(second, SECTION_MAX, &section))
            continue;
        if (parse_location((struct slice){words.p, i}, RFC_LOCATION_SURE, &p->old_location) &&
            strchr(p->old_location.anchor, ' ') == NULL &&
            parse_location(second, RFC_LOCATION_SURE, &p->new_location))
            return true;
    }
    p->new_location = (struct rfc_location){0};
    return parse_location(words, RFC_LOCATION_MAYBE, &p->old_location);
}

static bool has_file_argument(const struct options *o)
{
    for (int i = 0; i < o->arg_count; i++)
        if (drafts_is_file(o->args[i]))
            return true;
    return false;
}

/*
 * Parses arguments that include a file. A file has no successor to compare with, so two arguments
 * are needed.
 */
static enum cli_exit parse_file_arguments(const struct options *o, struct events *e,
                                          struct diff_request *p)
{
    enum cli_exit code = CLI_EXIT_OK;

    for (int i = 0; i < 2 && code == CLI_EXIT_OK; i++) {
        struct rfc_location *location = i == 0 ? &p->old_location : &p->new_location;

        if (o->arg_count == 2 && drafts_is_file(o->args[i]))
            code = drafts_read(e, o->args[i], location);
        else if (o->arg_count != 2 ||
                 !parse_location(slice_of(o->args[i]), RFC_LOCATION_SURE, location))
            code = events_fail(
                e, CLI_EXIT_USAGE, "p2pdi diff 7234 ./draft-x-04.txt",
                "expected two RFCs, sections or existing files, with the older one first",
                "invalid arguments");
    }
    return code;
}

enum cli_exit cmd_diff(struct cmd_context *w, struct events *e)
{
    enum cli_exit code = CLI_EXIT_OK;
    struct diff_request p = {0};
    struct buf text;

    drafts_compare_with_rfcs(w, e);
    buf_init(&text, EVENTS_RESULT_MAX);

    const struct slice words = options_join_args(w->options, &text);

    if (has_file_argument(w->options))
        code = parse_file_arguments(w->options, e, &p);
    else if (!parse_locations(words, &p))
        code =
            events_fail(e, CLI_EXIT_USAGE, "p2pdi diff 7231#6.5.1, or p2pdi diff 2616 7231",
                        "expected one or two RFCs, sections or existing files",
                        "cannot compare `%.*s`", (int)DI_MIN(words.n, QUOTED_BYTES_MAX), words.p);
    /*
     * If both arguments parse as the same RFC and one also names a file, compare the RFC with that
     * file.
     */
    for (int i = 1; i >= 0 && code == CLI_EXIT_OK && w->options->arg_count == 2; i--)
        if (p.old_location.rfc == p.new_location.rfc && p.new_location.anchor[0] == '\0' &&
            drafts_path_length(w->options->args[i]) > 0)
            code = drafts_read(e, w->options->args[i], i == 0 ? &p.old_location : &p.new_location);
    if (code == CLI_EXIT_OK)
        code = lookup_session_run(w, e, run_diff, &p);
    buf_fini(&text);
    return code != CLI_EXIT_OK ? code : p.exit_code;
}
