/*
 * `p2pdi search`: prints the RFCs that best match a query, each with its best sections. Main
 * thread.
 */
#include "hit_lines.h"
#include "p2pdi/front/cli/commands.h"
#include "p2pdi/front/console/event_format.h"
#include "p2pdi/front/console/output.h"
#include "p2pdi/front/console/signals.h"
#include "p2pdi/front/setup/lookup_session.h"

#include <stdio.h>
#include <stdlib.h>

#define MARGIN "    "
#define SECTION_BULLET "  - " /* precedes the second and third section */
#define RESERVED_ROWS 3       /* rows for the command line, the final hint and the prompt */

struct search_command {
    struct search_request request;
    enum cli_exit exit_code;
};

/* ---- for pipes and files --------------------------------------------------------------------- */

static void append_snippet(struct buf *out, const struct hit_section *s)
{
    char updates[HIT_UPDATES_SIZE];
    struct hit_excerpt excerpt;
    hit_join_quotes(s, HIT_QUOTES_ALL, &excerpt);
    if (excerpt.text[0] != '\0')
        buf_printf(out, MARGIN "%s\n", excerpt.text);
    if (hit_updates_describe(s, true, updates))
        buf_printf(out, MARGIN RFC_NOTE_MARK "%s\n", updates);
    if (hit_updates_describe(s, false, updates))
        buf_printf(out, MARGIN "%s\n", updates);
}

/* Appends the section in the form that `read` accepts, such as "9110#8.3", and its title. */
static void append_location(struct buf *out, uint32_t rfc, const struct hit_section *s)
{
    if (s->number[0] != '\0')
        buf_printf(out, "%u#%s ", rfc, s->number);
    buf_append_str(out, s->title);
}

static void append_hit(struct buf *out, const struct search_hit *hit)
{
    char name[RFC_TITLE_SIZE + 32];
    (void)snprintf(name, sizeof name, "RFC %u  %s", hit->rfc, hit->title);
    const struct slice trimmed = slice_trim(slice_of(name));
    buf_append(out, trimmed.p, trimmed.n);
    buf_append_str(out, "\n" MARGIN);
    if (hit->is_obsolete) {
        buf_append_str(out, "OBSOLETE");
        for (size_t i = 0; i < hit->current_count; i++)
            buf_printf(out, "%s%u", i == 0 ? ", see RFC " : ", ", hit->current_rfcs[i]);
        buf_append_str(out, "; ");
    }
    buf_append_str(out,
                   hit->status == RFC_STATUS_UNKNOWN ? "No status" : rfc_status_text(hit->status));
    if (hit->year != 0)
        buf_printf(out, ", %u", hit->year);
    if (hit->sections[0].number[0] != '\0' || hit->sections[0].title[0] != '\0')
        buf_append_str(out, "; ");
    append_location(out, hit->rfc, &hit->sections[0]);
    if (hit->is_unchecked)
        buf_append_str(out, " (unchecked)");
    buf_append_char(out, '\n');
    append_snippet(out, &hit->sections[0]);
    for (size_t i = 1; i < hit->section_count; i++) {
        buf_append_str(out, SECTION_BULLET);
        append_location(out, hit->rfc, &hit->sections[i]);
        if (hit->sections[i].number[0] == '\0' && hit->sections[i].title[0] == '\0')
            buf_append_str(out, "First page");
        buf_append_char(out, '\n');
        append_snippet(out, &hit->sections[i]);
    }
}

static enum cli_exit print_hits(struct events *e, const struct search_results *r)
{
    struct buf out;
    buf_init(&out, EVENTS_RESULT_MAX);
    for (size_t i = 0; i < r->count; i++) {
        if (e->json) {
            event_json_begin(&out, "hit", events_since_start_us(e));
            search_json_write_hit(&out, &r->hits[i]);
            search_json_write_correction(&out, r);
            event_json_end(&out);
        } else {
            buf_append_str(&out, i > 0 ? "\n" : "");
            append_hit(&out, &r->hits[i]);
        }
    }
    enum cli_exit code = events_print_table(e, &out, true);
    struct number_set updated = {0};
    for (size_t i = 0; i < r->count; i++)
        if (r->hits[i].standing == RFC_STANDING_UPDATED)
            (void)number_set_add(&updated, r->hits[i].rfc);
    lookup_session_report_updated_rfcs(e, &updated);
    buf_fini(&out);
    return code;
}

/* ---- on a terminal --------------------------------------------------------------------------- */

static size_t rows_needed(size_t bytes)
{
    return (bytes + output_columns() - 1) / output_columns();
}

/* Returns the terminal rows available for hits, or SIZE_MAX if the user has set --limit. */
static size_t rows_for_hits(struct lookup_session *session, const struct search_results *r,
                            const struct lookup_gaps *gaps)
{
    size_t reserved = RESERVED_ROWS + rows_needed(strlen(r->remark));
    if (session->context->options->settings[OPT_LIMIT].source != SOURCE_DEFAULT)
        return SIZE_MAX;
    const size_t same = strlen(events_options_reminder(session->events, "p2pdi read").text);
    const size_t last_line = strlen("To read the top result, run `p2pdi 9111#4.2.1`.") +
                             (r->count > 1 ? strlen(" Use -n 10 to list more.") : 0);
    if (same > 0) /* the reminder to repeat options may wrap the last line */
        reserved += rows_needed(last_line + same) - 1;
    if (gaps->is_standing_unknown)
        reserved += rows_needed(strlen("(" RFC_UNKNOWN_SENTENCE ")"));
    for (size_t i = 0; i < gaps->warning_count; i++)
        reserved += rows_needed(strlen("p2pdi: ") + strlen(gaps->warnings[i]));
    return output_rows() > reserved ? output_rows() - reserved : 0;
}

static enum cli_exit print_hits_to_terminal(struct lookup_session *session,
                                            const struct search_results *r,
                                            const struct lookup_gaps *gaps)
{
    const char *section = r->hits[0].sections[0].number;
    char more[48] = "";
    struct buf out;
    buf_init(&out, EVENTS_RESULT_MAX);
    const size_t shown = hit_lines_format(&out, r, rows_for_hits(session, r, gaps));
    const enum cli_exit code = events_print_table(session->events, &out, true);
    buf_fini(&out);
    if (shown < r->count)
        (void)snprintf(more, sizeof more, " Use -n %zu to list more.", r->count);
    const struct options_reminder same = events_options_reminder(session->events, "p2pdi read");
    events_info(session->events, "To read the top result, run `p2pdi %u%s%s`%s.%s", r->hits[0].rfc,
                section[0] != '\0' ? "#" : "", section, same.text, more);
    return code;
}

/* ---- the command ----------------------------------------------------------------------------- */

static enum di_err run_search(struct lookup_session *session, void *arg)
{
    struct search_command *s = arg;
    struct search_results results = {0};
    struct lookup_gaps gaps;
    char what[QUERY_BYTES_MAX + 32];
    enum di_err err = lookup_search(session->lookup, &s->request, &results, &gaps);
    if (err == DI_OK && signals_exit_code() == 0) {
        (void)snprintf(what, sizeof what, "nothing found for %s", s->request.query.typed_text);
        const bool is_absent = results.count == 0 && results.absence != RFC_NOT_ABSENT;
        if (is_absent)
            s->exit_code =
                lookup_session_fail_absent(session, results.unsearched_rfc, results.absence);
        else if (results.count == 0)
            s->exit_code = lookup_session_fail_not_found(session, &gaps, what);
        else if (session->events->json || output_columns() == 0)
            s->exit_code = print_hits(session->events, &results);
        else
            s->exit_code = print_hits_to_terminal(session, &results, &gaps);
        if (results.remark[0] != '\0' && !is_absent)
            events_notice(session->events, results.remark);
        lookup_session_add_gaps(session, &gaps);
        lookup_session_report_gaps(session);
    }
    free(results.hits);
    return err;
}

enum cli_exit cmd_search(struct cmd_context *w, struct events *e)
{
    const struct options *o = w->options;
    struct search_command s = {.request = {.only_current = options_flag(o, OPT_CURRENT),
                                           .limit = (size_t)options_number(o, OPT_LIMIT)}};
    struct buf typed;
    buf_init(&typed, QUERY_BYTES_MAX);
    /* Restore the quotes that the shell has removed from a phrase among other arguments. */
    for (int i = 0; i < o->arg_count; i++) {
        const char *word = o->args[i];
        bool is_phrase = o->arg_count > 1 && strchr(word, ' ') != NULL && strchr(word, '"') == NULL;
        buf_append_str(&typed, i > 0 ? " " : "");
        buf_append_str(&typed, is_phrase ? "\"" : "");
        buf_append_str(&typed, word);
        buf_append_str(&typed, is_phrase ? "\"" : "");
    }
    enum di_err err = buf_status(&typed);
    if (err == DI_OK)
        err = query_parse(buf_slice(&typed), &s.request.query);
    buf_fini(&typed);
    if (err != DI_OK)
        return events_fail(e, CLI_EXIT_USAGE, "use fewer search terms", "",
                           "the query is longer than %d bytes", QUERY_BYTES_MAX);
    if (query_is_empty(&s.request.query))
        return events_fail(e, CLI_EXIT_NOBODY, "", "only letters and digits are searchable",
                           "nothing found");
    enum cli_exit code = lookup_session_run(w, e, run_search, &s);
    return code != CLI_EXIT_OK ? code : s.exit_code;
}
