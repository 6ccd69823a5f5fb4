/*
 * Formats the results of MCP tool calls. Every quotation from an RFC follows a header that shows
 * whether the RFC is still current. Main thread.
 */
#include "p2pdi/front/mcp/tool_results.h"

#include "p2pdi/rfc/cite/location.h"
#include "p2pdi/rfc/extract/requirements.h"

#include <stdlib.h>

#define PAGE_BYTES 8000 /* about 2,000 tokens */
#define DIFF_COLUMNS 100

struct tool_result {
    struct lookup_session *session;
    const struct mcp_call *call;
    struct buf *out;
    enum cli_exit exit_code;

    /* The RFC being described. A search reuses this field for each hit. */
    struct lookup_rfc doc;

    uint32_t
        current_page; /* the page that the next line falls on; only the requested page is written */
    size_t page_bytes;
    const struct rfc_section *last_section; /* the last section whose heading was written */
};

/* ---- one RFC --------------------------------------------------------------------------------- */

static void close_rfc(struct tool_result *a)
{
    lookup_session_close_rfc(a->session, &a->doc);
    *a = (struct tool_result){
        .session = a->session, .call = a->call, .out = a->out, .exit_code = a->exit_code};
}

static enum di_err open_rfc(struct tool_result *a, unsigned parts)
{
    return lookup_open(a->session->lookup, parts, &a->doc);
}

static size_t count_verified_errata(const struct tool_result *a)
{
    return a->doc.notes.errata_count - rfc_notes_count_unverified(&a->doc.notes);
}

static void write_rfc_list(struct tool_result *a, const char *label, const uint32_t *rfcs,
                           size_t count)
{
    for (size_t i = 0; i < count; i++)
        buf_printf(a->out, "%s%u", i == 0 ? label : ", ", rfcs[i]);
    if (count > 0)
        buf_append_char(a->out, '\n');
}

/* Is `inner` the section `outer` or one of its subsections? NULL matches only NULL. */
static bool is_within_section(const struct rfc_section *inner, const struct rfc_section *outer)
{
    if (inner == NULL || outer == NULL)
        return inner == outer;
    return inner->line >= outer->line && inner->line < outer->end;
}

/* Is the erratum in section s, or in no section if s is NULL? Sets *home to where it first appears. */
static bool is_erratum_within(const struct tool_result *a, const struct rfc_erratum *e,
                              const struct rfc_section *s, const struct rfc_section **home)
{
    const struct rfc_erratum_place *p = a->doc.erratum_places;
    while (p != NULL && p->erratum != NULL &&
           (p->erratum != e || !is_within_section(p->section, s)))
        p++;
    *home = p != NULL ? p->section : NULL;
    return p != NULL ? p->erratum != NULL : s == NULL;
}

/* Lists the verified errata in section s. If s is NULL, lists the errata whose section is unknown. */
static void write_errata(struct tool_result *a, const char *label, const struct rfc_section *s)
{
    size_t count = 0;
    for (size_t i = 0; i < a->doc.notes.errata_count; i++) {
        const struct rfc_erratum *e = &a->doc.notes.errata[i];
        const struct rfc_section *home = NULL;
        if (e->state != RFC_ERRATUM_VERIFIED || !is_erratum_within(a, e, s, &home))
            continue;
        buf_append_str(a->out, count == 0 ? label : ", ");
        count++;
        buf_printf(a->out, "%u (%s", e->id, e->is_technical ? "technical" : "editorial");
        if (home != s)
            buf_printf(a->out, ", in %s", home->number[0] != '\0' ? home->number : home->title);
        buf_append_char(a->out, ')');
    }
    if (count > 0)
        buf_append_char(a->out, '\n');
}

static void write_rfc_header(struct tool_result *a, const char *title)
{
    const struct rfc_notes *n = &a->doc.notes;
    buf_printf(a->out, "# RFC %u: %s\nStatus: %s", a->doc.rfc, title, rfc_status_text(n->status));
    if (n->year != 0)
        buf_printf(a->out, ", %u", n->year);
    if (rfc_notes_standing(n) == RFC_STANDING_OBSOLETE)
        write_rfc_list(a, ". OBSOLETE. Current replacement: RFC ", n->current_replacements.rfcs,
                       n->current_replacements.count);
    /* a note at the end of the result explains why rfc-index.txt is missing */
    else if (!n->has_index)
        buf_append_str(a->out, ". It may be obsolete.\n");
    else if (a->doc.gaps.old_index_date[0] != '\0')
        buf_printf(a->out, ". Not obsolete as of %s.\n", a->doc.gaps.old_index_date);
    else
        buf_append_str(a->out, ". Not obsolete.\n");
    write_rfc_list(a, "Updated by: RFC ", n->updated_by.rfcs, n->updated_by.count);
    if (a->doc.gaps.is_unchecked || a->doc.info.is_unchecked)
        buf_append_str(a->out,
                       "UNCHECKED: some of this information is not covered by the signed list.\n");
    if (count_verified_errata(a) > 0 || n->has_errata)
        buf_printf(a->out, "Verified errata in the whole RFC: %zu\n", count_verified_errata(a));
    else
        buf_append_str(a->out,
                       "Verified errata: unknown, because errata.json is missing or damaged.\n");
    write_errata(
        a, "Verified errata not assigned to a section (call read without a section to see them): ",
        NULL);
}

/* Writes a section heading in the form that the `read` tool accepts: "9110#8.3". */
static void write_heading(struct tool_result *a, const char *number, const char *title)
{
    buf_printf(a->out, "## %u#%s%s%s\n", a->doc.rfc, number, number[0] != '\0' ? " " : "", title);
}

/* Writes a section's heading, its successor and its errata, unless they were just written. */
static void write_section_header(struct tool_result *a, const struct rfc_section *s)
{
    if (s == NULL || s == a->last_section)
        return;
    a->last_section = s;
    write_heading(a, s->number, s->title);
    rfc_notes_describe_section(a->out, &a->doc.notes, a->doc.text, s);
    if (a->doc.notes.current_replacements.count > 0 &&
        rfc_notes_successor(&a->doc.notes, (size_t)(s - a->doc.text->sections)) == NULL)
        buf_append_str(a->out, "No replacement for this section was found in the current RFCs. Try "
                               "searching with current=true.\n");
    write_errata(a, "Verified errata in this section: ", s);
}

/* ---- pages ----------------------------------------------------------------------------------- */

/*
 * Counts a line towards the current page, and returns whether it is on the requested page. Pages
 * break between paragraphs where possible.
 */
static bool paginate_line(struct tool_result *a, size_t bytes, bool begins_paragraph)
{
    if (a->page_bytes >= (begins_paragraph ? PAGE_BYTES : 2 * PAGE_BYTES)) {
        a->current_page++;
        a->page_bytes = 0;
    }
    a->page_bytes += bytes + 1;
    return a->current_page == a->call->page;
}

static void write_page_footer(struct tool_result *a)
{
    const uint32_t page = a->call->page;
    if (page > a->current_page)
        a->exit_code =
            events_fail(a->session->events, CLI_EXIT_USAGE, "", "",
                        "there is no page %u; the last page is %u", page, a->current_page);
    else if (page < a->current_page)
        buf_printf(a->out, "\n[Page %u of %u. To continue, repeat the call with page=%u.]\n", page,
                   a->current_page, page + 1);
    else if (page > 1)
        buf_printf(a->out, "\n[Page %u of %u. This is the last page.]\n", page, page);
}

static void write_paged(struct tool_result *a, const struct buf *text)
{
    for (struct slice rest = {buf_bytes(text), text->len}; rest.n > 0;) {
        const struct slice line = slice_split(rest, '\n', &rest);
        if (paginate_line(a, line.n, line.n == 0 || *line.p != ' '))
            buf_printf(a->out, "%.*s\n", (int)line.n, line.p);
    }
}

/* ---- the tools ------------------------------------------------------------------------------- */

static enum di_err write_lines(struct tool_result *a, const struct rfc_section *within)
{
    const struct rfc_text *t = a->doc.text;
    const enum di_err err = rfc_notes_insert(a->doc.text, &a->doc.notes, RFC_NOTES_VERIFIED);
    const size_t first = within != NULL ? within->line : 0;
    const size_t end = within != NULL ? within->end : t->count;

    for (size_t i = first; i < end; i++) {
        const struct rfc_line *line = &t->lines[i];
        /* An erratum stays with the paragraph that it corrects. */
        const bool begins_paragraph = i > 0 && line[-1].len == 0 && line->note == RFC_NOTE_NONE;

        if (!paginate_line(a, line->len, begins_paragraph))
            continue;
        write_section_header(a, rfc_text_section_at(t, i));
        buf_printf(a->out, "%s\n", line->text);
    }
    return err;
}

static void write_requirement(void *arg, const struct rfc_requirement *r)
{
    struct tool_result *a = arg;
    if (!paginate_line(a, strlen(r->text), true))
        return;
    write_section_header(a, r->section);
    rfc_requirement_markdown(a->out, r);
}

static enum di_err write_requirements(struct tool_result *a, const struct rfc_section *within)
{
    write_section_header(a, within);
    const enum di_err err =
        rfc_requirements_find(a->doc.text, within, &a->doc.notes, write_requirement, a);
    if (a->page_bytes == 0)
        buf_append_str(a->out,
                       "No sentences with uppercase BCP 14 keywords (such as MUST) were found. The "
                       "RFC may word its requirements differently; call read to see the text.\n");
    return err;
}

static void write_grammar(struct tool_result *a)
{
    const char *rule = a->call->rule;
    if (a->doc.grammar.abnf.len == 0)
        a->exit_code =
            events_fail(a->session->events, CLI_EXIT_NOBODY, "call the search tool",
                        buf_bytes(&a->doc.grammar.omitted_rules), "RFC %u has no %s%s", a->doc.rfc,
                        rule[0] != '\0' ? "rule named " : "ABNF rules in the requested text", rule);
    write_paged(a, &a->doc.grammar.abnf);
}

static void write_info(struct tool_result *a, const struct rfc_info *info)
{
    const struct rfc_card *card = &info->card;
    const struct number_set *lists = info->related_rfcs;
    if (card->series != RFC_SERIES_NONE)
        buf_printf(a->out, "Part of: %s %u\n", rfc_series_text(card->series), card->series_number);
    write_rfc_list(a, "Obsoletes: RFC ", lists[INFO_OBSOLETES].numbers,
                   lists[INFO_OBSOLETES].count);
    write_rfc_list(a, "Updates: RFC ", lists[INFO_UPDATES].numbers, lists[INFO_UPDATES].count);
    for (const struct rfc_finding *f = info->changes.items;
         f < info->changes.items + info->changes.count; f++)
        buf_printf(a->out, "Changes are listed in: %u#%s %s\n", f->rfc, f->section, f->title);
    write_errata(a, "Verified errata: ", &(struct rfc_section){.end = SIZE_MAX});
    buf_printf(a->out, "Authors: %s\n\nContents:", card->authors);
    if (info->absence != RFC_NOT_ABSENT)
        buf_printf(a->out, " RFC %u %s\n", a->doc.rfc, rfc_absence_text(info->absence));
    else
        buf_append_str(a->out, a->doc.text == NULL
                                   ? " unknown, because the RFC's text is not available\n"
                                   : "\n");
    if (a->doc.notes.current_replacements.count > 0)
        buf_append_str(a->out, "(-> points to the section's current replacement, as "
                               "determined " RFC_COMPARISON_DISCLAIMER ")\n");
    for (size_t i = 0; a->doc.text != NULL && i < a->doc.text->section_count; i++) {
        const struct rfc_section *s = &a->doc.text->sections[i];
        if (!paginate_line(a, strlen(s->number) + strlen(s->title), true))
            continue;
        buf_printf(a->out, "%s%s%s", s->number, s->number[0] != '\0' ? " " : "", s->title);
        if (rfc_notes_successor(&a->doc.notes, i) != NULL)
            buf_append_str(a->out, " -> ");
        (void)rfc_notes_list_successors(a->out, &a->doc.notes, i, false);
        buf_append_char(a->out, '\n');
    }
}

static enum di_err run_info(struct tool_result *a)
{
    const enum di_err err =
        open_rfc(a, LOOKUP_TEXT | LOOKUP_CHANGES | LOOKUP_PLACES | LOOKUP_SUCCESSORS);
    if (err != DI_OK)
        return err;
    /* The metadata is useful even without the text; only the table of contents is then missing. */
    if (a->doc.info_err != DI_OK && a->doc.text == NULL) {
        a->exit_code = lookup_session_fail_no_text(a->session, &a->doc);
        return DI_OK;
    }
    write_rfc_header(a, a->doc.info.card.title);
    write_info(a, &a->doc.info);
    write_page_footer(a);
    return DI_OK;
}

/* Handles the `read`, `requirements` and `grammar` tools. */
static enum di_err run_section_tool(struct tool_result *a)
{
    const char *anchor = a->call->anchor;
    char title[RFC_TITLE_SIZE];
    enum di_err err = open_rfc(a, LOOKUP_TEXT);
    if (err == DI_OK && a->doc.text == NULL)
        a->exit_code = lookup_session_fail_no_text(a->session, &a->doc);
    if (a->doc.text == NULL)
        return err;
    if (rfc_anchor_is_range(a->doc.text, anchor)) {
        a->exit_code =
            events_fail(a->session->events, CLI_EXIT_USAGE, "call the tool once for each section",
                        "", "'%s' is not a single section", anchor);
        return DI_OK;
    }
    const struct rfc_section *s = rfc_anchor_find(a->doc.text, anchor);
    if (s == NULL && anchor[0] != '\0') {
        a->exit_code = events_fail(a->session->events, CLI_EXIT_USAGE,
                                   "call the info tool to list the sections", "",
                                   "RFC %u has no section %s", a->doc.rfc, anchor);
        return DI_OK;
    }
    (void)lookup_title(a->session->lookup, a->doc.rfc, true, title);
    const bool is_grammar = a->call->tool == MCP_GRAMMAR;
    a->doc.grammar = (struct rfc_grammar){.rule_name = a->call->rule, .section = s};
    err = open_rfc(a, LOOKUP_PLACES | (is_grammar ? LOOKUP_GRAMMAR : LOOKUP_FINDINGS));
    if (err != DI_OK)
        return err;
    write_rfc_header(a, title);
    buf_append_char(a->out, '\n');
    if (is_grammar)
        write_grammar(a);
    else if (a->call->tool == MCP_READ)
        err = write_lines(a, s);
    else
        err = write_requirements(a, s);
    write_page_footer(a);
    return err;
}

/*
 * Writes the requested page of the diff. It is paged by lines, since one section may fill several
 * pages.
 */
static enum di_err write_diff(struct tool_result *a)
{
    struct buf text;
    buf_init(&text, SIZE_MAX / 2);
    for (size_t i = 0; i < a->doc.diff.count; i++)
        rfc_diff_write(&text, &a->doc.diff, i, DIFF_COLUMNS, NULL);
    write_paged(a, &text);
    const enum di_err err = buf_status(&text);
    buf_fini(&text);
    write_page_footer(a);
    return err;
}

static enum di_err run_diff(struct tool_result *a)
{
    const struct rfc_diff *diff = &a->doc.diff;
    struct rfc_location against = {0};
    char title[RFC_TITLE_SIZE];
    if (a->call->compare_with[0] != '\0' &&
        (rfc_location_parse(slice_of(a->call->compare_with), &against) == RFC_LOCATION_NONE ||
         against.rfc == 0)) {
        a->exit_code = events_fail(
            a->session->events, CLI_EXIT_USAGE, "", "",
            "the 'against' argument must be an RFC or section, such as 9110 or 9110#8.3");
        return DI_OK;
    }
    a->doc.diff_request = (struct rfc_diff_request){a->call->anchor, against.rfc, against.anchor};
    const enum di_err err = open_rfc(a, LOOKUP_DIFF | LOOKUP_PLACES);
    if (err != DI_OK)
        return err;
    if (a->doc.text == NULL)
        a->exit_code = lookup_session_fail_no_text(a->session, &a->doc);
    else if (diff->is_text_missing)
        a->exit_code = lookup_session_fail_not_found(a->session, &a->doc.gaps, diff->failure);
    else if (diff->failure[0] != '\0')
        a->exit_code =
            events_fail(a->session->events, CLI_EXIT_USAGE,
                        "call the info tool to list the sections", "", "%s", diff->failure);
    if (diff->count == 0)
        return DI_OK;
    (void)lookup_title(a->session->lookup, a->doc.rfc, true, title);
    write_rfc_header(a, title);
    buf_append_str(a->out, "Changes are marked as [-removed-] and {+added+}.\n\n");
    return write_diff(a);
}

/* Writes one search hit. Unless `quotes_all` is set, only its first section gets an excerpt. */
static enum di_err write_hit(struct tool_result *a, const struct search_hit *hit, bool quotes_all)
{
    char updates[HIT_UPDATES_SIZE];
    struct hit_excerpt excerpt;
    a->doc.rfc = hit->rfc;
    enum di_err err = open_rfc(a, LOOKUP_NOTES);
    if (hit->is_unchecked)
        a->doc.info.is_unchecked = true;
    /*
     * A slow peer may not have sent the notes yet. In that case, take the RFC's current
     * replacements from the hit.
     */
    if (a->doc.notes.current_replacements.count == 0) {
        a->doc.notes.current_replacements.count = hit->current_count;
        memcpy(a->doc.notes.current_replacements.rfcs, hit->current_rfcs, sizeof hit->current_rfcs);
    }
    /* Download the text if necessary: it is needed to assign errata and successors to sections. */
    if (err == DI_OK &&
        (count_verified_errata(a) > 0 || a->doc.notes.current_replacements.count > 0))
        err = open_rfc(a, LOOKUP_TEXT | LOOKUP_PLACES | LOOKUP_SUCCESSORS);
    if (err != DI_OK)
        return err;
    write_rfc_header(a, hit->title);
    for (const struct hit_section *h = hit->sections; h < hit->sections + hit->section_count; h++) {
        const char *anchor = h->number[0] != '\0' ? h->number : h->title;
        const struct rfc_section *s =
            a->doc.text != NULL ? rfc_anchor_find(a->doc.text, anchor) : NULL;
        if (s != NULL)
            write_section_header(a, s);
        else
            write_heading(a, h->number, h->title);
        hit_join_quotes(h, HIT_QUOTES_ALL, &excerpt);
        if (quotes_all || h == hit->sections)
            buf_printf(a->out, "> %s\n", excerpt.text);
        if (hit_updates_describe(h, true, updates))
            buf_printf(a->out, "%s. Read the update before relying on this section.\n", updates);
        if (hit_updates_describe(h, false, updates))
            buf_printf(a->out, "%s.\n", updates);
    }
    return DI_OK;
}

static enum di_err run_search(struct tool_result *a)
{
    struct search_results results = {0};
    struct lookup_gaps gaps;
    enum di_err err = lookup_search(a->session->lookup, &a->call->search, &results, &gaps);
    lookup_session_add_gaps(a->session, &gaps);
    /* Finding nothing is an error only if there was nothing to search. */
    if (err == DI_OK && results.count == 0 && results.absence == RFC_NOT_ABSENT)
        a->exit_code = lookup_session_fail_not_found(a->session, &gaps, "nothing found");
    if (results.has_searched)
        a->exit_code = CLI_EXIT_OK;
    for (size_t i = 0; i < results.count && err == DI_OK; i++) {
        if (i > 0)
            buf_append_char(a->out, '\n');
        err = write_hit(a, &results.hits[i], i == 0 || results.query.is_question);
        close_rfc(a);
    }
    if (results.remark[0] != '\0')
        events_notice(a->session->events, results.remark);
    free(results.hits);
    return err;
}

enum di_err mcp_run_tool(struct lookup_session *session, const struct mcp_call *call,
                         struct buf *out, enum cli_exit *code)
{
    static enum di_err (*const handlers[])(struct tool_result *a) = {
        [MCP_SEARCH] = run_search, [MCP_READ] = run_section_tool,
        [MCP_INFO] = run_info,     [MCP_REQUIREMENTS] = run_section_tool,
        [MCP_DIFF] = run_diff,     [MCP_GRAMMAR] = run_section_tool};
    struct tool_result a = {
        .session = session, .call = call, .out = out, .doc.rfc = call->rfc, .current_page = 1};
    const enum di_err err = handlers[call->tool](&a);
    close_rfc(&a);
    lookup_session_report_gaps(session);
    *code = a.exit_code;
    return err;
}
