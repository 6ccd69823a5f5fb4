/* Formats a finding of `check` in each output format. Pure. */
#include "finding.h"

#include "p2pdi/front/console/event_format.h"

#include "p2pdi/common/base/json_write.h"
#include "p2pdi/common/base/version.h"
#include "p2pdi/common/html/html.h"

#define SENTENCE_MAX ((size_t)64 << 10)

static const struct {
    const char *name, *level, *meaning;
} finding_kinds[] = {
#define X(KIND, name, level, meaning) {name, level, meaning},
    FINDING_MAP(X)
#undef X
};

const char *finding_kind_name(enum finding_kind kind)
{
    return finding_kinds[kind].name;
}

void finding_append_uri(struct buf *out, const char *path)
{
    buf_append_str(out, path[0] == '/' ? "file://" : "");
    for (struct slice rest = slice_of(path); rest.p != NULL;) {
        html_url_component(out, slice_split(rest, '/', &rest));
        buf_append_str(out, rest.p != NULL ? "/" : "");
    }
}

static void append_description(struct buf *out, const struct finding *f)
{
    const bool is_obsolete = f->notes->current_replacements.count > 0;

    buf_printf(out, "RFC %u", f->rfc);
    if (f->section[0] != '\0')
        buf_printf(out, " %s %s", text_is_digit(f->section[0]) ? "section" : "appendix",
                   f->section);
    if (f->kind == FINDING_NOT_ISSUED)
        buf_append_str(out, " was never issued");
    else if (f->kind == FINDING_UNKNOWN)
        buf_append_str(out, " is not in the index");
    else if (f->kind == FINDING_NO_SECTION)
        buf_printf(out, " does not exist%s", is_obsolete ? ", and the RFC" : "");
    if (is_obsolete) {
        buf_append_str(out, " is obsolete; in force: ");
        if (f->successor != NULL) {
            (void)rfc_notes_list_successors(out, f->notes, f->successor->old_section, true);
            buf_append_str(out, " (found by comparing the texts)");
        } else {
            rfc_notes_append_rfcs(out, &f->notes->current_replacements);
        }
    } else if (f->errata.count > 0) {
        buf_printf(out, " has %s",
                   f->errata.count == 1 ? "a verified technical erratum:"
                                        : "verified technical errata:");
        for (size_t i = 0; i < f->errata.count; i++)
            buf_printf(out, "%s %u", i > 0 ? "," : "", f->errata.numbers[i]);
    }
    if (f->is_unchecked)
        buf_append_str(out, " (unchecked)");
}

void finding_append_line(struct buf *out, const struct finding *f)
{
    event_append_clean(out, slice_of(f->path));
    buf_printf(out, ":%zu: ", f->line);
    append_description(out, f);
    buf_append_char(out, '\n');
}

void finding_append_event(struct buf *out, const struct finding *f, int64_t since_start_us)
{
    event_json_begin(out, "finding", since_start_us);
    json_write_text(out, "file", f->path);
    json_write_u64(out, "line", f->line);
    json_write_u64(out, "rfc", f->rfc);
    json_write_text(out, "section", f->section);
    json_write_text(out, "kind", finding_kinds[f->kind].name);
    json_write_numbers(out, "current", f->notes->current_replacements.rfcs,
                       f->notes->current_replacements.count);
    if (f->successor != NULL)
        rfc_notes_successors_json(out, f->notes, f->successor->old_section);
    json_write_numbers(out, "errata", f->errata.numbers, f->errata.count);
    if (f->is_unchecked)
        json_write_bool(out, "unchecked", true);
    event_json_end(out);
}

/* ---- SARIF ----------------------------------------------------------------------------------- */

static void write_sarif_message(struct buf *out, const char *key, struct slice text)
{
    json_write_object_begin(out, key);
    json_write_slice(out, "text", text);
    json_write_object_end(out);
}

void finding_begin_sarif(struct buf *out)
{
    json_write_object_begin(out, NULL);
    json_write_text(out, "version", "2.1.0");
    json_write_text(out, "$schema",
                    "https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/"
                    "sarif-schema-2.1.0.json");
    json_write_array_begin(out, "runs");
    json_write_object_begin(out, NULL);
    json_write_object_begin(out, "tool");
    json_write_object_begin(out, "driver");
    json_write_text(out, "name", "p2pdi");
    json_write_text(out, "version", p2pdi_version());
    json_write_array_begin(out, "rules");
    for (enum finding_kind k = 0; k < FINDING_NONE; k++) {
        json_write_object_begin(out, NULL);
        json_write_text(out, "id", finding_kinds[k].name);
        write_sarif_message(out, "shortDescription", slice_of(finding_kinds[k].meaning));
        write_sarif_message(out, "fullDescription", slice_of(finding_kinds[k].meaning));
        write_sarif_message(out, "help", slice_of(FINDING_HELP));
        json_write_object_end(out);
    }
    json_write_array_end(out);
    json_write_object_end(out);
    json_write_object_end(out);
    json_write_array_begin(out, "results");
    buf_append_char(out, '\n');
}

static void write_sarif_location(struct buf *out, const struct finding *f)
{
    struct buf uri;

    buf_init(&uri, SENTENCE_MAX);
    finding_append_uri(&uri, f->relative_path);
    json_write_object_begin(out, NULL);
    json_write_object_begin(out, "physicalLocation");
    json_write_object_begin(out, "artifactLocation");
    json_write_slice(out, "uri", buf_slice(&uri));
    json_write_object_end(out);
    json_write_object_begin(out, "region");
    json_write_u64(out, "startLine", f->line);
    json_write_u64(out, "endLine", f->line);
    json_write_object_end(out);
    json_write_object_end(out);
    json_write_object_end(out);
    buf_fini(&uri);
}

void finding_append_sarif(struct buf *out, const struct finding *f)
{
    struct buf sentence;

    buf_init(&sentence, SENTENCE_MAX);
    append_description(&sentence, f);
    json_write_object_begin(out, NULL);
    json_write_text(out, "ruleId", finding_kinds[f->kind].name);
    json_write_text(out, "level", finding_kinds[f->kind].level);
    write_sarif_message(out, "message", buf_slice(&sentence));
    json_write_array_begin(out, "locations");
    write_sarif_location(out, f);
    json_write_array_end(out);
    json_write_object_end(out);
    buf_append_char(out, '\n');
    buf_fini(&sentence);
}

void finding_end_sarif(struct buf *out, bool is_complete)
{
    json_write_array_end(out);
    json_write_array_begin(out, "invocations");
    json_write_object_begin(out, NULL);
    json_write_bool(out, "executionSuccessful", is_complete);
    json_write_object_end(out);
    json_write_array_end(out);
    json_write_object_end(out);
    json_write_array_end(out);
    json_write_object_end(out);
    buf_append_char(out, '\n');
}
