/* Prints an RFC, a section or a grammar for `p2pdi read`, as plain text or JSON. Main thread. */
#include "printed_rfc.h"

#include "checklist.h"

#include "p2pdi/common/base/json_write.h"
#include "p2pdi/front/console/event_format.h"
#include "p2pdi/front/console/signals.h"
#include "p2pdi/rfc/cite/draft.h"

#include <stdio.h>
#include <string.h>

static void format_lines(struct buf *out, const struct rfc_text *t, const char *anchor,
                         bool should_underline)
{
    struct rfc_section location;

    if (!rfc_anchor_find_lines(t, anchor, &location))
        location = (struct rfc_section){.end = t->count};

    size_t end = location.end;

    while (end > 0 && t->lines[end - 1].len == 0)
        end--;
    for (size_t i = location.line; i < end; i++) {
        buf_append(out, t->lines[i].text, t->lines[i].len);
        buf_append_char(out, '\n');
        if (should_underline)
            rfc_notes_underline_changes(out, t, i);
    }
}

static void format_event(struct buf *out, const struct events *e, const struct lookup_rfc *doc,
                         const struct rfc_section *s, const struct buf *lines)
{
    const struct rfc_text *t = doc->text;

    event_json_begin(out, "text", events_since_start_us(e));
    rfc_name_json(out, t->rfc);
    json_write_text(out, "section", s == NULL ? "" : s->number);
    json_write_text(out, "title", s == NULL ? "" : s->title);
    json_write_slice(out, "text", buf_slice(lines));
    if (s != NULL)
        rfc_notes_successors_json(out, &doc->notes, (size_t)(s - t->sections));
    rfc_notes_standing_json(out, &doc->notes);
    if (doc->gaps.is_unchecked)
        json_write_bool(out, "unchecked", true);
    event_json_end(out);
}

static void append_updated_sections(struct buf *out, const struct rfc_text *t,
                                    const struct rfc_notes *notes)
{
    buf_append_str(out, "RFCs that update this one refer to at least the following sections:");
    for (size_t i = 0; i < notes->finding_count; i++) {
        const struct rfc_finding *f = &notes->findings[i];

        if (i == 0 || f[-1].old_section != f->old_section)
            buf_printf(out, "\n  %u#%s:", t->rfc, t->sections[f->old_section].number);
        buf_printf(out, " %u%s%s", f->rfc, f->section[0] != '\0' ? "#" : "", f->section);
    }
    buf_append_char(out, '\n');
}

/*
 * Prints whether the RFC is obsolete or updated, and how later RFCs affect section s. If s is NULL,
 * lists the updates to all sections.
 */
static void print_rfc_status(struct events *e, const struct rfc_text *t,
                             const struct rfc_section *s, const struct rfc_notes *notes)
{
    struct buf message;

    buf_init(&message, EVENTS_RESULT_MAX);
    rfc_notes_standing_text(&message, t->rfc, notes);
    if (s != NULL)
        rfc_notes_describe_section(&message, notes, t, s);
    else if (notes->finding_count > 0)
        append_updated_sections(&message, t, notes);
    if (message.len > 0)
        events_info(e, "%.*s", (int)message.len - 1, buf_bytes(&message));
    buf_fini(&message);
}

static enum cli_exit print_text(struct lookup_session *session, struct lookup_rfc *doc,
                                const struct rfc_section *s, const char *anchor)
{
    struct events *e = session->events;
    enum cli_exit code = CLI_EXIT_OK;
    struct buf lines, event;
    bool complete = rfc_notes_insert(doc->text, &doc->notes, RFC_NOTES_VERIFIED) == DI_OK;

    buf_init(&lines, EVENTS_RESULT_MAX);
    buf_init(&event, EVENTS_RESULT_MAX);
    format_lines(&lines, doc->text, anchor, !e->json);
    complete = complete && buf_status(&lines) == DI_OK;
    if (!e->json) /* print the text first: looking up later RFCs may wait for other peers */
        code = events_print_table(e, &lines, complete);
    if (s != NULL && (e->json || e->level != EVENTS_QUIET))
        (void)lookup_open(session->lookup, LOOKUP_FINDINGS, doc);
    if (e->json) {
        format_event(&event, e, doc, s, &lines);
        code = events_print_table(e, &event, complete);
    }
    buf_fini(&event);
    buf_fini(&lines);
    return code;
}

static enum cli_exit print_checklist(struct lookup_session *session, struct lookup_rfc *doc,
                                     const struct rfc_section *s)
{
    const enum cli_exit code = checklist_print(session, doc, s);

    if (session->events->level != EVENTS_QUIET)
        (void)lookup_open(session->lookup, s != NULL ? LOOKUP_FINDINGS : LOOKUP_UPDATES, doc);
    return code;
}

enum cli_exit printed_rfc_text(struct lookup_session *session, struct lookup_rfc *doc,
                               const struct rfc_section *s, const char *anchor)
{
    /* The text is shown even if its status and errata cannot be looked up. */
    (void)lookup_open(session->lookup, LOOKUP_NOTES, doc);

    const enum cli_exit code = options_flag(session->context->options, OPT_REQUIREMENTS)
                                   ? print_checklist(session, doc, s)
                                   : print_text(session, doc, s, anchor);

    print_rfc_status(session->events, doc->text, s, &doc->notes);
    return code;
}

enum cli_exit printed_rfc_grammar(struct lookup_session *session, struct lookup_rfc *doc,
                                  const struct rfc_section *s)
{
    struct events *e = session->events;
    const char *rule = options_text(session->context->options, OPT_GRAMMAR);
    struct rfc_grammar *g = &doc->grammar;
    const bool is_all = strcmp(rule, OPTION_ALL_RULES) == 0;
    char name[RFC_ANCHOR_SIZE], text[LOOKUP_SENTENCE_SIZE];
    struct buf event;

    (void)text_sanitise(name, sizeof(name), slice_of(is_all ? "" : rule));
    *g = (struct rfc_grammar){.rule_name = name, .section = s};

    const enum di_err err = lookup_open(session->lookup, LOOKUP_GRAMMAR, doc);

    g->rule_name = NULL;
    if (err == DI_CANCELLED)
        return signals_exit_or(CLI_EXIT_OPEN);
    if (err != DI_OK)
        return events_fail(e, CLI_EXIT_OPEN, "", di_err_text(err), "cannot extract the grammar");
    if (g->abnf.len == 0 && is_all)
        return events_fail(e, CLI_EXIT_NOBODY, "", buf_bytes(&g->omitted_rules),
                           "%s%s has no ABNF rules", s != NULL ? "this section of " : "",
                           rfc_name(doc->rfc).text);
    if (g->abnf.len == 0)
        return events_fail(
            e, CLI_EXIT_NOBODY, "use --grammar without a rule name to print all rules",
            buf_bytes(&g->omitted_rules), "%s has no rule named %s", rfc_name(doc->rfc).text, name);
    buf_init(&event, EVENTS_RESULT_MAX);
    if (e->json)
        format_event(&event, e, doc, s, &g->abnf);

    const enum cli_exit code = events_print_table(e, e->json ? &event : &g->abnf, true);

    snprintf(text, sizeof(text), "rules not found: %.*s", (int)g->missing_names.len,
             buf_bytes(&g->missing_names));
    if (g->missing_names.len > 0)
        events_notice(e, text);
    if (!doc->notes.has_errata)
        events_notice(e, "results may be incomplete: errata.json is missing or damaged");
    buf_fini(&event);
    return code;
}
