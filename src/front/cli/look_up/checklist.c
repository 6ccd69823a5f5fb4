/* Prints the requirements of an RFC as a Markdown checklist, or as JSON events. Main thread. */
#include "checklist.h"

#include "p2pdi/front/console/event_format.h"

#include "p2pdi/common/base/json_write.h"
#include "p2pdi/rfc/cite/draft.h"
#include "p2pdi/rfc/extract/requirements.h"

#include <stdio.h>

struct checklist {
    struct events *events;
    struct buf out;
    const struct rfc_notes *notes;
    const struct rfc_section *last_section; /* the section whose heading was written last */
    bool is_unchecked;
};

/* Begins the checklist with the RFC's updates or replacements, since it may be saved and passed on. */
static void add_standing_notice(struct checklist *c, uint32_t rfc)
{
    if (rfc_notes_standing(c->notes) < RFC_STANDING_UPDATED)
        return;
    buf_append_str(&c->out, "> ");
    rfc_notes_standing_text(&c->out, rfc, c->notes);
}

static void add_requirement(void *arg, const struct rfc_requirement *r)
{
    struct checklist *c = arg;

    if (!c->events->json) {
        const bool is_first = c->out.len == 0;
        const bool has_heading = r->section != NULL && r->section != c->last_section;

        if (is_first)
            add_standing_notice(c, r->rfc);
        if ((is_first || has_heading) && c->out.len > 0)
            buf_append_char(&c->out, '\n');
        if (has_heading)
            rfc_requirement_markdown_heading(&c->out, r);
        c->last_section = r->section;
        rfc_requirement_markdown(&c->out, r);
        return;
    }
    event_json_begin(&c->out, "requirement", events_since_start_us(c->events));
    rfc_name_json(&c->out, r->rfc);
    json_write_text(&c->out, "section", r->section == NULL ? "" : r->section->number);
    json_write_text(&c->out, "level", r->level);
    json_write_text(&c->out, "text", r->text);
    json_write_text(&c->out, "section_title", r->section == NULL ? "" : r->section->title);
    json_write_numbers(&c->out, "errata", r->errata, r->erratum_count);
    rfc_notes_standing_json(&c->out, c->notes);
    if (c->is_unchecked)
        json_write_bool(&c->out, "unchecked", true);
    event_json_end(&c->out);
}

enum cli_exit checklist_print(struct lookup_session *session, const struct lookup_rfc *doc,
                              const struct rfc_section *s)
{
    const struct rfc_text *t = doc->text;
    const struct rfc_notes *notes = &doc->notes;
    struct checklist c = {
        .events = session->events, .notes = notes, .is_unchecked = doc->gaps.is_unchecked};
    char none[LOOKUP_SENTENCE_SIZE + DRAFT_NAME_SIZE];

    buf_init(&c.out, EVENTS_RESULT_MAX);

    const enum di_err err = rfc_requirements_find(t, s, notes, add_requirement, &c);
    const enum cli_exit code = events_print_table(session->events, &c.out, err == DI_OK);

    snprintf(none, sizeof(none),
             "%s%s contains no uppercase BCP 14 keywords (such as MUST); it may word its "
             "requirements differently",
             s != NULL ? "this section of " : "", rfc_name(t->rfc).text);
    if (code == CLI_EXIT_OK && c.out.len == 0)
        events_notice(session->events, none);
    else if (!notes->has_errata)
        events_notice(session->events,
                      "results may be incomplete: errata.json is missing or damaged");
    buf_fini(&c.out);
    return code;
}
