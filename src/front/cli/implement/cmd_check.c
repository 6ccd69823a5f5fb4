/*
 * `p2pdi check`: collects the citations of RFCs in some files, looks each RFC up once, and prints the
 * citations that need attention. Main thread.
 */
#include "baseline.h"
#include "check_summary.h"
#include "p2pdi/front/cli/commands.h"
#include "p2pdi/front/console/signals.h"
#include "p2pdi/front/setup/lookup_session.h"
#include "source_files.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/text_file.h"
#include "p2pdi/rfc/cite/citations.h"
#include "p2pdi/rfc/cite/rfc_set.h"
#include "p2pdi/rfc/notes/errata_place.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BASELINE_MAX ((size_t)64 << 20)
#define SARIF_HEAD_BYTES 400 /* a log names its tool within this many bytes */
/* The parts of an RFC that are needed to check a citation of a section. */
#define SECTION_PARTS (LOOKUP_TEXT | LOOKUP_PLACES | LOOKUP_SUCCESSORS)

struct citation_entry {
    struct rfc_citation citation;
    size_t read_order;  /* sequence number in reading order */
    size_t path_offset; /* offset of the path in check_state.paths; the relative name follows */
    uint32_t line_hash;
    enum finding_kind kind;
    /*
     * Offsets in check_state.findings: start of the baseline entry, and start and end of the
     * formatted finding.
     */
    size_t baseline_offset, output_offset, end_offset;
};

struct check_state {
    struct events *events;
    enum check_format format;
    struct baseline baseline;
    const char *accepted_rfcs; /* the value of --accept, or NULL */
    struct check_summary summary;
    struct citation_entry *citations;
    size_t citation_count, cap;
    const char *current_path; /* the file being read; NULL once its path is stored in `paths` */
    size_t path_offset;       /* offset of the current file's path in `paths` */
    const char *current_text; /* the contents of the file being read */
    struct buf paths; /* path and relative name of each file with citations, NUL-terminated */
    struct buf findings;
    struct source_file_counts file_counts;
    size_t rfc_count, ignored_count, accepted_count;
    bool has_only_unknown_rfcs; /* the only failures are RFCs missing from rfc-index.txt */
    bool has_rfc_index, is_out_of_memory, is_index_missing, is_errata_missing,
        has_unsigned_metadata;
    struct lookup_gaps unknown_gaps; /* sources that were unavailable for the last unknown RFC */
    enum cli_exit exit_code;         /* the exit code, if something could not be checked */
};

/* Data about the RFC whose citations are being checked. */
struct cited_rfc {
    struct lookup_rfc doc; /* the text is loaded only if a section is cited */
    struct rfc_anchors anchors;
    bool is_unknown;
};

/* ---- collecting ------------------------------------------------------------------------------ */

/*
 * Returns the path relative to the working directory, if the file is below it. This keeps baselines
 * and SARIF independent of how the user spelt the path.
 */
static const char *relative_name(const char *path, char absolute[PATH_MAX])
{
    char cwd[PATH_MAX];

    if (strcmp(path, "-") != 0 && realpath(".", cwd) != NULL && realpath(path, absolute) != NULL) {
        const size_t n = strlen(cwd);

        if (strncmp(absolute, cwd, n) == 0 && (absolute[n] == '/' || absolute[n] == '\0'))
            return absolute + n + strspn(absolute + n, "/");
    }
    return path;
}

static bool is_accepted(const struct check_state *c, uint32_t rfc)
{
    struct slice rest = slice_of(c->accepted_rfcs != NULL ? c->accepted_rfcs : ""), word;
    struct rfc_range range;

    while (rfc_set_next(&rest, RFC_NUMBER_MAX, &range, &word) == RFC_SET_RANGE)
        if (rfc >= range.first && rfc <= range.last)
            return true;
    return false;
}

static void add_citation(void *arg, const struct rfc_citation *citation)
{
    struct check_state *c = arg;

    if (citation->is_suppressed || is_accepted(c, citation->rfc)) {
        c->ignored_count++;
        return;
    }
    if (c->current_path != NULL) {
        char absolute[PATH_MAX];
        const char *name = relative_name(c->current_path, absolute);

        c->path_offset = c->paths.len;
        buf_append(&c->paths, c->current_path, strlen(c->current_path) + 1);
        buf_append(&c->paths, name, strlen(name) + 1);
        c->current_path = NULL;
    }
    if (buf_status(&c->paths) != DI_OK || !ARRAY_ROOM(c->citations, c->citation_count, c->cap))
        c->is_out_of_memory = true;
    if (!c->is_out_of_memory) {
        c->citations[c->citation_count] = (struct citation_entry){
            .citation = *citation,
            .read_order = c->citation_count,
            .path_offset = c->path_offset,
            .line_hash = baseline_hash_line(c->current_text, citation->offset),
            .kind = FINDING_NONE};
        c->citation_count++;
    }
}

/* Is the text a SARIF log of ours? Another tool may have indented it. */
static bool is_own_sarif(const char *text)
{
    const size_t n = strnlen(text, SARIF_HEAD_BYTES);

    return text[0] == '{' && memmem(text, n, "\"driver\"", 8) != NULL &&
           memmem(text, n, "\"p2pdi\"", 7) != NULL;
}

static void add_file(void *arg, const char *path, const char *text)
{
    struct check_state *c = arg;

    c->current_path = path;
    c->current_text = text;
    /* Skip our own output: SARIF repeats citations, and a baseline's paths may resemble them. */
    if (!baseline_has_header(text) && !is_own_sarif(text))
        rfc_citations_find(text, add_citation, c);
}

static int compare_by_order(const void *a, const void *b)
{
    const struct citation_entry *x = a, *y = b;

    if (x->read_order == y->read_order)
        return 0;
    return x->read_order < y->read_order ? -1 : 1;
}

static int compare_by_rfc(const void *a, const void *b)
{
    const struct citation_entry *x = a, *y = b;

    if (x->citation.rfc == y->citation.rfc)
        return compare_by_order(a, b);
    return x->citation.rfc < y->citation.rfc ? -1 : 1;
}

/* ---- classifying ----------------------------------------------------------------------------- */

/*
 * Does a paragraph begin with this number, such as "4.2"? Then it may be a heading that the parser
 * has missed, or a numbered paragraph.
 */
static bool has_numbered_paragraph(const struct rfc_text *t, const char *number)
{
    const size_t n = strlen(number);

    for (const struct rfc_line *l = t->lines; l < t->lines + t->count; l++) {
        const char *s = l->text + l->indent;

        if (strncmp(s, number, n) != 0)
            continue;
        s += n;
        if (*s == '.')
            s++;
        const bool is_whole_number = *s == ' ' || *s == '\0';
        const bool follows_empty_line = l == t->lines || l[-1].len == 0;

        if (is_whole_number && follows_empty_line)
            return strchr(number, '.') != NULL || t->numbered_count == 0;
    }
    return false;
}

/* Adds the IDs of the section's verified technical errata to `out`. */
static void collect_errata(const struct lookup_rfc *doc, const struct rfc_section *s,
                           struct number_set *out)
{
    for (const struct rfc_erratum_place *p = doc->erratum_places; p->erratum != NULL; p++) {
        if (p->erratum->state != RFC_ERRATUM_VERIFIED || !p->erratum->is_technical)
            continue;
        if (p->section == s || p->listed_section == s)
            (void)number_set_add(out, p->erratum->id);
    }
}

static void classify_citation(struct cited_rfc *k, const struct rfc_citation *citation,
                              struct finding *v)
{
    const struct rfc_text *t = k->doc.text;
    struct rfc_section place;
    const struct rfc_section *s = NULL;

    if (t != NULL && rfc_anchor_find_lines_cached(t, citation->anchor, &k->anchors, &place))
        s = rfc_text_section_at(t, place.line);
    if (k->is_unknown) {
        v->kind = k->doc.info.absence == RFC_NOT_ISSUED ? FINDING_NOT_ISSUED : FINDING_UNKNOWN;
    } else if (s != NULL) {
        memcpy(v->section, s->number, sizeof(v->section));
        v->successor = rfc_notes_successor(&k->doc.notes, (size_t)(s - t->sections));
    } else if (!citation->is_anchor_certain ||
               !rfc_anchor_parse_number(citation->anchor, v->section)) {
        v->section[0] = '\0';
    } else if (t != NULL && !has_numbered_paragraph(t, v->section)) {
        v->kind = FINDING_NO_SECTION;
    }
    if (s != NULL)
        collect_errata(&k->doc, s, &v->errata);
    if (v->kind != FINDING_NONE)
        return;
    if (rfc_notes_standing(&k->doc.notes) == RFC_STANDING_OBSOLETE)
        v->kind = FINDING_OBSOLETE;
    else if (v->errata.count > 0)
        v->kind = FINDING_ERRATUM;
}

/*
 * Formats a finding at once, because f->notes is freed before the next RFC. The findings are
 * printed later, in the order of the files.
 */
static void store_finding(struct check_state *c, struct citation_entry *x, const struct finding *f)
{
    struct buf *out = &c->findings;

    x->kind = f->kind;
    x->baseline_offset = out->len;
    baseline_append_entry(out, f);
    x->output_offset = out->len;
    if (c->format == FORMAT_SARIF)
        finding_append_sarif(out, f);
    else if (c->format == FORMAT_JSON)
        finding_append_event(out, f, events_since_start_us(c->events));
    else
        finding_append_line(out, f);
    x->end_offset = out->len;
}

/*
 * Is citation x redundant, because `other` on the same line cites the same location or a more
 * precise one? A URL often appears next to a textual citation.
 */
static bool is_covered_by(const struct citation_entry *x, const struct citation_entry *other)
{
    if (x->path_offset != other->path_offset || x->citation.line != other->citation.line)
        return false;
    if (x->citation.anchor[0] == '\0')
        return other->citation.anchor[0] != '\0' || other < x;
    if (other->citation.anchor[0] == '\0')
        return false;

    char ours[RFC_SECTION_SIZE], theirs[RFC_SECTION_SIZE];

    return other < x && rfc_anchor_parse_number(x->citation.anchor, ours) &&
           rfc_anchor_parse_number(other->citation.anchor, theirs) && strcmp(ours, theirs) == 0;
}

/* ---- looking up ------------------------------------------------------------------------------ */

/* Checks the citations in [first, end), which all refer to the same RFC. */
static enum di_err check_rfc(struct lookup_session *session, struct check_state *c,
                             struct citation_entry *first, struct citation_entry *end)
{
    const uint32_t rfc = first->citation.rfc;
    struct cited_rfc k = {.doc.rfc = rfc};
    struct lookup_rfc *doc = &k.doc;
    bool needs_text = false;

    for (const struct citation_entry *x = first; x < end; x++)
        needs_text |= x->citation.anchor[0] != '\0';

    enum di_err err =
        lookup_open(session->lookup, needs_text ? SECTION_PARTS : LOOKUP_STANDING, doc);

    if (err == DI_OK && doc->notes.year == 0) {
        err = lookup_open(session->lookup, LOOKUP_ABSENCE, doc);
        k.is_unknown = doc->text == NULL || doc->info.absence == RFC_NOT_ISSUED;
    }
    if (k.is_unknown) {
        c->unknown_gaps = doc->gaps;
    } else if (err == DI_OK) {
        if (doc->text_err != DI_OK)
            c->exit_code = lookup_session_fail_no_text(session, doc);
        c->has_rfc_index |= doc->notes.has_index;
        c->is_index_missing |= !doc->notes.has_index;
        c->is_errata_missing |= needs_text && !doc->notes.has_errata;
        c->has_unsigned_metadata |= doc->gaps.is_unchecked;
    }
    for (struct citation_entry *x = first; x < end && err == DI_OK; x++) {
        const char *path = buf_bytes(&c->paths) + x->path_offset;
        struct finding f = {.path = path,
                            .relative_path = path + strlen(path) + 1,
                            .line = x->citation.line,
                            .line_hash = x->line_hash,
                            .rfc = rfc,
                            .kind = FINDING_NONE,
                            .notes = &doc->notes,
                            .is_unchecked = doc->gaps.is_unchecked};

        if ((x > first && is_covered_by(x, x - 1)) || (x + 1 < end && is_covered_by(x, x + 1)))
            continue;
        classify_citation(&k, &x->citation, &f);
        if (f.kind != FINDING_NONE)
            store_finding(c, x, &f);
        number_set_fini(&f.errata);
    }
    free(k.anchors.items);
    lookup_session_close_rfc(session, doc);
    return err;
}

static void accept_by_baseline(struct check_state *c, bool needs_hash)
{
    for (struct citation_entry *x = c->citations; x < c->citations + c->citation_count; x++) {
        const struct slice line = {buf_bytes(&c->findings) + x->baseline_offset,
                                   x->output_offset - x->baseline_offset};

        if (x->kind != FINDING_NONE && baseline_accepts(&c->baseline, line, needs_hash)) {
            x->kind = FINDING_NONE;
            c->accepted_count++;
        }
    }
}

/*
 * Reports each unknown RFC at its first citation. A new baseline lists such RFCs instead, unless
 * rfc-index.txt is missing: then any RFC may be unknown, and that baseline would check nothing. In
 * SARIF, each citation is also a result, since GitHub ignores the results of a failed run.
 */
static void report_unknown_rfcs(struct lookup_session *session, struct check_state *c)
{
    uint32_t reported = 0;

    c->has_only_unknown_rfcs = c->has_rfc_index && c->exit_code == CLI_EXIT_OK;
    for (struct citation_entry *x = c->citations; x < c->citations + c->citation_count; x++) {
        char what[256];

        if (x->kind != FINDING_UNKNOWN || (c->format == FORMAT_BASELINE && c->has_rfc_index))
            continue;
        if (c->format != FORMAT_SARIF)
            x->kind = FINDING_NONE;
        snprintf(what, sizeof(what), "%.200s:%zu: cannot look up RFC %u",
                 buf_bytes(&c->paths) + x->path_offset, x->citation.line, x->citation.rfc);
        if (x->citation.rfc != reported && c->exit_code != CLI_EXIT_RS)
            c->exit_code = lookup_session_fail_not_found(session, &c->unknown_gaps, what);
        reported = x->citation.rfc;
    }
}

/* The citations must be sorted by RFC. */
static void summarise_findings(struct check_state *c, struct lookup *lookup)
{
    const struct citation_entry *end = c->citations + c->citation_count;
    size_t count = 0;

    for (const struct citation_entry *x = c->citations; x < end; x++) {
        if (x->kind != FINDING_NONE)
            count++;
        if (x + 1 == end || x[1].citation.rfc != x->citation.rfc) {
            check_summary_add(&c->summary, x->citation.rfc, count);
            count = 0;
        }
    }
    check_summary_describe(&c->summary, lookup);
}

/* Announces what check_rfc will look up, so that peers are asked about many RFCs at once. */
static enum di_err announce_rfcs(struct lookup *lookup, const struct check_state *c)
{
    const struct citation_entry *end = c->citations + c->citation_count;
    struct lookup_rfc doc = {0};
    enum di_err err = DI_OK;

    for (const struct citation_entry *x = c->citations; x < end && err == DI_OK; x++) {
        doc.rfc = x->citation.rfc;
        err = lookup_open(lookup, LOOKUP_STANDING | LOOKUP_ANNOUNCE, &doc);
    }
    doc.rfc = 0;
    for (const struct citation_entry *x = c->citations; x < end && err == DI_OK; x++) {
        if (x->citation.anchor[0] != '\0' && x->citation.rfc != doc.rfc) {
            doc.rfc = x->citation.rfc;
            err = lookup_open(lookup, SECTION_PARTS | LOOKUP_ANNOUNCE, &doc);
        }
    }
    return err;
}

static enum di_err check_all_citations(struct lookup_session *session, void *arg)
{
    struct check_state *c = arg;

    qsort(c->citations, c->citation_count, sizeof(*c->citations), compare_by_rfc);

    enum di_err err = announce_rfcs(session->lookup, c);

    for (size_t i = 0, end = 0;
         i < c->citation_count && err == DI_OK && c->exit_code != CLI_EXIT_RS; i = end) {
        while (end < c->citation_count &&
               c->citations[end].citation.rfc == c->citations[i].citation.rfc)
            end++;
        if (signals_exit_code() != 0)
            err = DI_CANCELLED;
        else
            err = check_rfc(session, c, c->citations + i, c->citations + end);
        c->rfc_count++;
    }
    if (err != DI_OK || buf_status(&c->findings) != DI_OK)
        return err;
    accept_by_baseline(c, true);
    accept_by_baseline(c, false);
    report_unknown_rfcs(session, c);
    if (c->format == FORMAT_TEXT)
        summarise_findings(c, session->lookup);
    qsort(c->citations, c->citation_count, sizeof(*c->citations), compare_by_order);
    lookup_session_report_gaps(session);
    return DI_OK;
}

/* ---- the command ----------------------------------------------------------------------------- */

static enum cli_exit print_findings(const struct check_state *c, bool is_complete, size_t *found)
{
    struct buf out;

    buf_init(&out, EVENTS_RESULT_MAX);
    if (c->format == FORMAT_SARIF)
        finding_begin_sarif(&out);
    else if (c->format == FORMAT_BASELINE)
        buf_append_str(&out, BASELINE_HEAD);
    for (size_t i = 0; i < c->citation_count; i++) {
        const struct citation_entry *x = &c->citations[i];

        if (x->kind == FINDING_NONE)
            continue;
        if (c->format == FORMAT_SARIF && *found > 0)
            buf_append_char(&out, ',');
        if (c->format == FORMAT_BASELINE)
            buf_append(&out, buf_bytes(&c->findings) + x->baseline_offset,
                       x->output_offset - x->baseline_offset);
        else
            buf_append(&out, buf_bytes(&c->findings) + x->output_offset,
                       x->end_offset - x->output_offset);
        (*found)++;
    }
    if (c->format == FORMAT_SARIF)
        finding_end_sarif(&out, is_complete);

    const enum cli_exit code = events_print_table(
        c->events, &out, !c->is_out_of_memory && buf_status(&c->findings) == DI_OK);

    buf_fini(&out);
    return code;
}

static void report_unused_baseline(struct check_state *c, const struct options *o)
{
    char absolute[PATH_MAX];
    size_t count = 0;

    for (int i = 0; i < o->arg_count && c->baseline.lines.count > 0; i++)
        count += baseline_count_unused(&c->baseline, relative_name(o->args[i], absolute));
    if (count > 0)
        events_info(c->events, "%zu %s any finding; use --format baseline to create a new baseline",
                    count,
                    count == 1 ? "baseline entry does not match" : "baseline entries do not match");
}

static enum cli_exit print_results(struct check_state *c, const struct options *o)
{
    struct events *e = c->events;
    const bool has_gaps = c->is_index_missing || c->is_errata_missing || c->has_unsigned_metadata;
    const bool is_complete =
        !has_gaps && (c->exit_code == CLI_EXIT_OK ||
                      (c->exit_code == CLI_EXIT_NOBODY && c->has_only_unknown_rfcs));
    size_t found = 0;
    const enum cli_exit code = print_findings(c, is_complete, &found);
    const bool fails = found > 0 && c->format != FORMAT_BASELINE;

    if (c->is_index_missing)
        events_notice(e,
                      "results may be incomplete: rfc-index.txt is missing or damaged, so obsolete "
                      "RFCs may go undetected");
    if (c->is_errata_missing)
        events_notice(e,
                      "results may be incomplete: errata.json is missing or damaged, so errata may "
                      "go undetected");
    if (c->has_unsigned_metadata)
        events_notice(
            e,
            "some citations were checked against metadata that is not covered by the signed list");
    if (code != CLI_EXIT_OK)
        return code;
    if (c->exit_code == CLI_EXIT_RS)
        return CLI_EXIT_RS;
    check_summary_print(&c->summary, e);
    if (fails)
        events_info(e, FINDING_HELP);
    if (is_complete)
        report_unused_baseline(c, o);
    events_info(e,
                "files: %zu, skipped: %zu, citations: %zu, RFCs: %zu, accepted: %zu, findings: %zu",
                c->file_counts.read_count, c->file_counts.skipped_count,
                c->citation_count + c->ignored_count, c->rfc_count,
                c->ignored_count + c->accepted_count, found);
    if (c->exit_code != CLI_EXIT_OK)
        return c->exit_code;
    if (fails)
        return CLI_EXIT_FINDINGS;
    return has_gaps ? CLI_EXIT_INCOMPLETE : CLI_EXIT_OK;
}

static enum cli_exit load_baseline(struct check_state *c, const char *path)
{
    const char *hint = "create a baseline with `p2pdi check . --format baseline >FILE`";
    char *text = NULL;
    size_t line = 0;
    enum di_err err = text_file_read(path, BASELINE_MAX, &text);

    if (err == DI_OK)
        err = baseline_init(&c->baseline, text, &line);
    if (err == DI_INVALID && line > 0)
        return events_fail(c->events, CLI_EXIT_USAGE, hint, "invalid baseline line", "%.200s:%zu",
                           path, line);
    if (err != DI_OK)
        return events_fail(c->events, CLI_EXIT_OPEN, hint, cli_read_error_text(err),
                           "cannot read %.200s", path);
    return CLI_EXIT_OK;
}

enum cli_exit cmd_check(struct cmd_context *w, struct events *e)
{
    const struct options *o = w->options;
    struct check_state c = {.events = e, .accepted_rfcs = options_text(o, OPT_ACCEPT)};
    enum cli_exit code = CLI_EXIT_OK;

    c.format = (enum check_format)options_choice_index(KIND_FORMAT, options_text(o, OPT_FORMAT));
    if (e->json && o->settings[OPT_FORMAT].source != SOURCE_COMMAND_LINE)
        c.format = FORMAT_JSON;
    events_configure(e, c.format == FORMAT_JSON, e->level);
    buf_init(&c.paths, EVENTS_RESULT_MAX);
    buf_init(&c.findings, EVENTS_RESULT_MAX);
    /*
     * Do not load the old baseline when writing a new one: the new one lists all findings, and the
     * shell's redirection may already have emptied the file.
     */
    if (options_text(o, OPT_BASELINE) != NULL && c.format != FORMAT_BASELINE)
        code = load_baseline(&c, options_text(o, OPT_BASELINE));
    if (code == CLI_EXIT_OK)
        c.exit_code = source_files_read(w, e, add_file, &c, &c.file_counts);
    if (c.citation_count > 0)
        code = lookup_session_run(w, e, check_all_citations, &c);
    if (code == CLI_EXIT_OK && signals_exit_code() == 0)
        code = print_results(&c, o);
    free(c.citations);
    baseline_fini(&c.baseline);
    buf_fini(&c.findings);
    buf_fini(&c.paths);
    return signals_exit_or(code);
}
