/*
 * `p2pdi check`: collects the citations of RFCs in some files, looks each RFC up once, and prints the
 * citations that need attention. Main thread.
 */
#include "p2pdi/front/cli/commands.h"
#include "p2pdi/front/console/event_format.h"
#include "p2pdi/front/console/signals.h"
#include "p2pdi/front/setup/inquiry.h"
#include "source_files.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/json.h"
#include "p2pdi/rfc/citations.h"
#include "p2pdi/rfc/errata_place.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct cited {
    struct rfc_citation at;
    size_t order;    /* among all citations */
    size_t path;     /* where its name begins in check.paths */
    size_t from, to; /* its finding in check.findings; may be empty */
};

struct check {
    struct events *events;
    struct cited *cited;
    size_t count, cap;
    const char *path; /* of the file that is being read, until it is in paths */
    size_t path_at;   /* and then there */
    struct buf paths; /* each with its NUL */
    struct buf findings;
    size_t rfcs;
    bool lacks_memory, lacks_index, lacks_errata, is_unchecked;
    enum cli_exit code; /* why something was not checked */
};

/* What is known about the RFC whose citations are being judged. */
struct known {
    struct consult_rfc doc; /* has no text if no section is cited */
    struct rfc_anchors anchors;
};

/* ---- collecting ------------------------------------------------------------------------------ */

static void add_citation(void *arg, const struct rfc_citation *at)
{
    struct check *c = arg;

    if (c->path != NULL) {
        c->path_at = c->paths.len;
        buf_append(&c->paths, c->path, strlen(c->path) + 1);
        c->path = NULL;
    }
    c->lacks_memory |= buf_status(&c->paths) != DI_OK || !ARRAY_ROOM(c->cited, c->count, c->cap);
    if (!c->lacks_memory) {
        c->cited[c->count] = (struct cited){.at = *at, .order = c->count, .path = c->path_at};
        c->count++;
    }
}

static void add_file(void *arg, const char *path, const char *text)
{
    struct check *c = arg;

    c->path = path;
    rfc_citations_find(text, add_citation, c);
}

static int by_order(const void *a, const void *b)
{
    const struct cited *x = a, *y = b;

    return (x->order > y->order) - (x->order < y->order);
}

static int by_rfc(const void *a, const void *b)
{
    const struct cited *x = a, *y = b;

    return x->at.rfc == y->at.rfc ? by_order(a, b)
                                  : (x->at.rfc > y->at.rfc) - (x->at.rfc < y->at.rfc);
}

/* ---- judging --------------------------------------------------------------------------------- */

struct verdict {
    const char *kind; /* NULL: all is well */
    char section[RFC_SECTION_SIZE];
    const struct rfc_finding *successor;
    struct number_set errata;
};

/* Does a line begin with "4.2"? Then it may be a heading or a numbered paragraph all the same. */
static bool begins_line(const struct rfc_text *t, const char *number)
{
    const size_t n = strlen(number);

    for (const struct rfc_line *l = t->lines; l < t->lines + t->count; l++) {
        const char *s = l->text + l->indent;

        if (strncmp(s, number, n) == 0 && strchr(" ", s[n + (s[n] == '.')]) != NULL &&
            (l == t->lines || l[-1].len == 0))
            return strchr(number, '.') != NULL || t->numbered_count == 0;
    }
    return false;
}

static void judge(struct known *k, const struct rfc_citation *at, struct verdict *v)
{
    const struct rfc_text *t = k->doc.text;
    struct rfc_section place;
    const struct rfc_section *s =
        t != NULL && rfc_anchor_lines_among(t, at->anchor, &k->anchors, &place)
            ? rfc_text_section_at(t, place.line)
            : NULL;

    if (k->doc.info.absence == RFC_NOT_ISSUED) {
        v->kind = "not_issued";
    } else if (s != NULL) {
        memcpy(v->section, s->number, sizeof(v->section));
        v->successor = rfc_notes_successor(&k->doc.notes, (size_t)(s - t->sections));
    } else if (!at->is_sure || !rfc_anchor_number(at->anchor, v->section)) {
        v->section[0] = '\0';
    } else if (t != NULL && !begins_line(t, v->section)) {
        v->kind = "no_section";
    }
    for (size_t i = 0; s != NULL && i < k->doc.notes.errata_count; i++) {
        const struct rfc_erratum_place *p = &k->doc.places[i];

        if (p->erratum->state == RFC_ERRATUM_VERIFIED && p->erratum->technical &&
            p->how != RFC_PLACED_AT_TOP && rfc_text_section_at(t, p->line) == s)
            (void)number_set_add(&v->errata, p->erratum->id);
    }
    if (v->kind == NULL && k->doc.notes.current.count > 0)
        v->kind = "obsolete";
    else if (v->kind == NULL && v->errata.count > 0)
        v->kind = "erratum";
}

static void append_sentence(struct buf *out, uint32_t rfc, const struct known *k,
                            const struct verdict *v)
{
    const bool is_obsolete = k->doc.notes.current.count > 0;

    buf_printf(out, "RFC %u", rfc);
    if (v->section[0] != '\0')
        buf_printf(out, " %s %s", text_is_digit(v->section[0]) ? "section" : "appendix",
                   v->section);
    buf_append_str(out, k->doc.info.absence == RFC_NOT_ISSUED ? " was never issued" : "");
    if (strcmp(v->kind, "no_section") == 0)
        buf_printf(out, " does not exist%s", is_obsolete ? ", and the RFC" : "");
    if (is_obsolete) {
        buf_append_str(out, " is obsolete; in force: ");
        if (v->successor != NULL)
            buf_printf(out, "%u#%s %s", v->successor->rfc, v->successor->section,
                       v->successor->title);
        else
            rfc_notes_list(out, &k->doc.notes.current);
    } else if (v->errata.count > 0) {
        buf_printf(out, " has %s",
                   v->errata.count == 1 ? "a verified technical erratum:"
                                        : "verified technical errata:");
        for (size_t i = 0; i < v->errata.count; i++)
            buf_printf(out, "%s %u", i > 0 ? "," : "", v->errata.at[i]);
    }
    buf_append_str(out, k->doc.gaps.is_unchecked ? " (unchecked)" : "");
}

static void append_finding(struct check *c, const struct cited *cited, const struct known *k,
                           const struct verdict *v)
{
    struct buf *out = &c->findings;
    const char *path = buf_bytes(&c->paths) + cited->path;

    if (!c->events->json) {
        event_append_clean(out, slice_of(path));
        buf_printf(out, ":%zu: ", cited->at.line);
        append_sentence(out, cited->at.rfc, k, v);
        buf_append_char(out, '\n');
        return;
    }
    event_json_begin(out, "finding", events_since_start_us(c->events));
    json_text(out, "file", path);
    json_u64(out, "line", cited->at.line);
    json_u64(out, "rfc", cited->at.rfc);
    json_text(out, "section", v->section);
    json_text(out, "kind", v->kind);
    json_numbers(out, "current", k->doc.notes.current.rfcs, k->doc.notes.current.count);
    if (v->successor != NULL) {
        json_object_begin(out, "successor");
        json_u64(out, "rfc", v->successor->rfc);
        json_text(out, "section", v->successor->section);
        json_text(out, "title", v->successor->title);
        json_object_end(out);
    }
    json_numbers(out, "errata", v->errata.at, v->errata.count);
    if (k->doc.gaps.is_unchecked)
        json_bool(out, "unchecked", true);
    event_json_end(out);
}

/* A link often stands beside its words. Does its neighbour in the line say the same, or more? */
static bool is_said_by(const struct cited *x, const struct cited *other)
{
    if (x->path != other->path || x->at.line != other->at.line)
        return false;
    if (x->at.anchor[0] == '\0' || other->at.anchor[0] == '\0')
        return x->at.anchor[0] == '\0' && (other->at.anchor[0] != '\0' || other < x);

    char ours[RFC_SECTION_SIZE], theirs[RFC_SECTION_SIZE];

    return other < x && rfc_anchor_number(x->at.anchor, ours) &&
           rfc_anchor_number(other->at.anchor, theirs) && strcmp(ours, theirs) == 0;
}

/* ---- looking up ------------------------------------------------------------------------------ */

/* Judges the citations from first to end, which are all of one RFC. */
static enum di_err check_rfc(struct inquiry *in, struct check *c, struct cited *first,
                             struct cited *end)
{
    const uint32_t rfc = first->at.rfc;
    struct known k = {.doc.rfc = rfc};
    struct consult_rfc *doc = &k.doc;
    bool needs_text = false;

    for (const struct cited *x = first; x < end; x++)
        needs_text |= x->at.anchor[0] != '\0';

    enum di_err err = consult_open(
        in->consult,
        needs_text ? CONSULT_TEXT | CONSULT_PLACES | CONSULT_SUCCESSORS : CONSULT_NOTES, doc);
    const bool is_unknown = err == DI_OK && doc->notes.year == 0 && doc->text == NULL;

    if (is_unknown)
        err = consult_open(in->consult, CONSULT_ABSENCE, doc);
    if (is_unknown && doc->info.absence != RFC_NOT_ISSUED) {
        char what[256];

        snprintf(what, sizeof(what), "%.200s:%zu: cannot look up RFC %u",
                 buf_bytes(&c->paths) + first->path, first->at.line, rfc);
        c->code = inquiry_nobody(in, &doc->gaps, what);
    } else if (err == DI_OK && !is_unknown) {
        c->code = doc->text_err == DI_OK ? c->code : inquiry_no_text(in, doc);
        c->lacks_index |= !doc->notes.has_index;
        c->lacks_errata |= needs_text && !doc->notes.has_errata;
        c->is_unchecked |= doc->gaps.is_unchecked;
    }
    for (struct cited *x = first; x < end && err == DI_OK; x++) {
        struct verdict v = {0};

        if ((x > first && is_said_by(x, x - 1)) || (x + 1 < end && is_said_by(x, x + 1)))
            continue;
        judge(&k, &x->at, &v);
        x->from = c->findings.len;
        if (v.kind != NULL)
            append_finding(c, x, &k, &v);
        x->to = c->findings.len;
        number_set_fini(&v.errata);
    }
    free(k.anchors.at);
    inquiry_close(in, doc);
    return err;
}

static enum di_err check_all(struct inquiry *in, void *arg)
{
    struct check *c = arg;
    enum di_err err = DI_OK;

    qsort(c->cited, c->count, sizeof(*c->cited), by_rfc);
    for (size_t i = 0, end = 0; i < c->count && err == DI_OK && c->code != CLI_EXIT_RS; i = end) {
        while (end < c->count && c->cited[end].at.rfc == c->cited[i].at.rfc)
            end++;
        err = signals_exit_code() != 0 ? DI_CANCELLED
                                       : check_rfc(in, c, c->cited + i, c->cited + end);
        c->rfcs++;
    }
    qsort(c->cited, c->count, sizeof(*c->cited), by_order);
    if (err == DI_OK)
        inquiry_tell_gaps(in);
    return err;
}

/* ---- the command ----------------------------------------------------------------------------- */

static enum cli_exit print(struct check *c, size_t files)
{
    struct events *e = c->events;
    struct buf out;
    size_t found = 0;

    buf_init(&out, EVENTS_RESULT_MAX);
    for (size_t i = 0; i < c->count; i++) {
        const struct cited *x = &c->cited[i];

        buf_append(&out, buf_bytes(&c->findings) + x->from, x->to - x->from);
        found += x->to > x->from;
    }

    const enum cli_exit code =
        events_table(e, &out, !c->lacks_memory && buf_status(&c->findings) == DI_OK);

    buf_fini(&out);
    if (c->lacks_index)
        events_gap(
            e, "something may be missing: without a whole rfc-index.txt an obsolete RFC may pass");
    if (c->lacks_errata)
        events_gap(e, "something may be missing: without a whole errata.json an erratum may pass");
    if (c->is_unchecked)
        events_gap(e, "some RFCs were judged by facts that the signed list does not vouch for");
    if (code != CLI_EXIT_OK || c->code != CLI_EXIT_OK)
        return code != CLI_EXIT_OK ? code : c->code;
    events_say(e, "files: %zu, citations: %zu, RFCs: %zu, findings: %zu", files, c->count, c->rfcs,
               found);
    if (found > 0)
        return CLI_EXIT_FINDINGS;
    return c->lacks_index || c->lacks_errata ? CLI_EXIT_INCOMPLETE : CLI_EXIT_OK;
}

enum cli_exit cmd_check(struct where *w, struct events *e)
{
    struct check c = {.events = e};
    enum cli_exit code = CLI_EXIT_OK;
    size_t files = 0;

    buf_init(&c.paths, EVENTS_RESULT_MAX);
    buf_init(&c.findings, EVENTS_RESULT_MAX);
    c.code = source_files_read(w, e, add_file, &c, &files);
    if (c.count > 0)
        code = inquiry_run(w, e, check_all, &c);
    if (code == CLI_EXIT_OK && signals_exit_code() == 0)
        code = print(&c, files);
    free(c.cited);
    buf_fini(&c.findings);
    buf_fini(&c.paths);
    return code;
}
