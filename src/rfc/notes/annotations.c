/* Stores an RFC's errata and successors, formats them, and inserts them between its lines. Pure. */
#include "p2pdi/rfc/notes/annotations.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/json_write.h"
#include "p2pdi/rfc/cite/draft.h"
#include "p2pdi/rfc/notes/errata_place.h"
#include "p2pdi/rfc/notes/word_diff.h"
#include "p2pdi/rfc/text/scan_helpers.h"

#include <stdlib.h>
#include <string.h>

#define WRAP_COLUMN 76 /* notes are wrapped at this column */
#define ERRATA_MAX 2000
#define FINDINGS_MAX 5000

void rfc_notes_fini(struct rfc_notes *n)
{
    for (size_t i = 0; i < n->errata_count; i++)
        free(n->errata_strings[i]);
    free((void *)n->errata_strings);
    free(n->errata);
    free(n->findings);
    *n = (struct rfc_notes){0};
}

bool rfc_notes_add_erratum(void *notes, const struct rfc_erratum *e)
{
    struct rfc_notes *n = notes;
    struct rfc_erratum copy = *e;
    const char **strings[] = {&copy.section, &copy.original_text, &copy.corrected_text,
                              &copy.notes,   &copy.submit_date,   &copy.submitter};
    size_t count = ARRAY_COUNT(strings), size = 0;

    if (e->state == RFC_ERRATUM_REJECTED || n->errata_count == ERRATA_MAX)
        return true;
    for (size_t i = 0; i < n->errata_count; i++)
        if (n->errata[i].id == e->id)
            return true;
    for (size_t i = 0; i < count; i++)
        size += strlen(*strings[i]) + 1;
    if (!ARRAY_ROOM(n->errata, n->errata_count, n->errata_cap) ||
        !ARRAY_ROOM(n->errata_strings, n->errata_count, n->errata_strings_cap))
        return false;

    char *block = malloc(size);

    if (block == NULL)
        return false;
    n->errata_strings[n->errata_count] = block;
    for (size_t i = 0; i < count; i++, block += size) {
        size = strlen(*strings[i]) + 1;
        *strings[i] = memcpy(block, *strings[i], size);
    }
    n->errata[n->errata_count++] = copy;
    return true;
}

size_t rfc_notes_count_unverified(const struct rfc_notes *n)
{
    size_t count = 0;

    for (size_t i = 0; i < n->errata_count; i++)
        if (n->errata[i].state != RFC_ERRATUM_VERIFIED)
            count++;
    return count;
}

void rfc_notes_append_rfcs(struct buf *out, const struct rfc_relatives *list)
{
    for (size_t i = 0; i < list->count; i++)
        buf_printf(out, "%sRFC %u", i > 0 ? ", " : "", list->rfcs[i]);
}

/*
 * A year of 0 means that the index does not list the document, such as a draft, so it is never
 * reported as current.
 */
enum rfc_standing rfc_notes_standing(const struct rfc_notes *n)
{
    return rfc_standing_of(n->current_replacements.count > 0, n->updated_by.count > 0,
                           n->has_index && n->year != 0);
}

void rfc_notes_standing_text(struct buf *out, uint32_t rfc, const struct rfc_notes *n)
{
    const bool is_obsolete = rfc_notes_standing(n) == RFC_STANDING_OBSOLETE;

    if (rfc_notes_standing(n) < RFC_STANDING_UPDATED)
        return;
    buf_printf(out, "RFC %u is %s ", rfc,
               is_obsolete ? "obsolete. In force in its place:" : "updated by");
    rfc_notes_append_rfcs(out, is_obsolete ? &n->current_replacements : &n->updated_by);
    buf_append_char(out, '\n');
}

void rfc_notes_standing_json(struct buf *out, const struct rfc_notes *n)
{
    json_write_text(out, "standing", rfc_standing_word(rfc_notes_standing(n)));
    json_write_numbers(out, "current", n->current_replacements.rfcs, n->current_replacements.count);
    json_write_numbers(out, "updated_by", n->updated_by.rfcs, n->updated_by.count);
}

/* ---- findings -------------------------------------------------------------------------------- */

struct rfc_finding rfc_finding_make(const struct rfc_text *later, const struct rfc_section *s,
                                    enum rfc_finding_kind kind, size_t from)
{
    struct rfc_finding f = {.old_section = from, .kind = kind, .rfc = later->rfc};

    if (s != NULL) {
        memcpy(f.section, s->number, sizeof(f.section));
        memcpy(f.title, s->title, sizeof(f.title));
    }
    return f;
}

bool rfc_notes_add_finding(struct rfc_notes *n, const struct rfc_finding *f)
{
    if (n->finding_count == FINDINGS_MAX)
        return true;
    if (!ARRAY_ROOM(n->findings, n->finding_count, n->finding_cap))
        return false;
    n->findings[n->finding_count++] = *f;
    return true;
}

const struct rfc_finding *rfc_notes_findings(const struct rfc_notes *n, size_t from, size_t *count)
{
    size_t first = 0;

    while (first < n->finding_count && n->findings[first].old_section < from)
        first++;
    for (*count = 0;
         first + *count < n->finding_count && n->findings[first + *count].old_section == from;)
        ++*count;
    return *count > 0 ? &n->findings[first] : NULL;
}

const struct rfc_finding *rfc_notes_successor(const struct rfc_notes *n, size_t from)
{
    size_t count;
    const struct rfc_finding *f = rfc_notes_findings(n, from, &count);

    return f != NULL && f->kind == RFC_FINDING_SUCCESSOR ? f : NULL;
}

size_t rfc_notes_list_successors(struct buf *out, const struct rfc_notes *n, size_t from,
                                 bool has_titles)
{
    size_t count, i = 0;
    const struct rfc_finding *f = rfc_notes_findings(n, from, &count);

    for (; i < count && f[i].kind == RFC_FINDING_SUCCESSOR; i++) {
        buf_printf(out, "%s%u#%s", i > 0 ? ", " : "", f[i].rfc, f[i].section);
        if (has_titles && f[i].title[0] != '\0')
            buf_printf(out, " %s", f[i].title);
    }
    return i;
}

void rfc_finding_json(struct buf *out, const char *key, const struct rfc_finding *f)
{
    json_write_object_begin(out, key);
    rfc_name_json(out, f->rfc);
    json_write_text(out, "section", f->section);
    json_write_text(out, "title", f->title);
    json_write_object_end(out);
}

void rfc_notes_successors_json(struct buf *out, const struct rfc_notes *n, size_t from)
{
    size_t count;
    const struct rfc_finding *f = rfc_notes_findings(n, from, &count);

    if (rfc_notes_successor(n, from) == NULL)
        return;
    json_write_array_begin(out, "successors");
    for (size_t i = 0; i < count && f[i].kind == RFC_FINDING_SUCCESSOR; i++)
        rfc_finding_json(out, NULL, &f[i]);
    json_write_array_end(out);
    rfc_finding_json(out, "successor", f);
}

void rfc_notes_describe_section(struct buf *out, const struct rfc_notes *n,
                                const struct rfc_text *t, const struct rfc_section *s)
{
    size_t count;
    const struct rfc_finding *all = rfc_notes_findings(n, (size_t)(s - t->sections), &count);

    for (size_t i = 0; i < count; i++) {
        const struct rfc_finding *f = &all[i];
        const bool is_successor = f->kind == RFC_FINDING_SUCCESSOR;

        if (is_successor)
            buf_append_str(out,
                           i == 0 ? "In force, " RFC_COMPARISON_DISCLAIMER ": " : "and partly in ");
        else if (i == 0 || f[-1].kind != f->kind)
            buf_append_str(
                out,
                "Mentioned in RFCs that update this one (found by p2pdi; there may be more): ");
        buf_printf(out, "RFC %u%s%s", f->rfc, f->section[0] != '\0' ? "#" : "", f->section);
        if (is_successor && f->title[0] != '\0')
            buf_printf(out, " (%s)", f->title);
        buf_append_str(out, is_successor || i + 1 == count ? "\n" : ", ");
    }
}

/* ---- formatting the notes -------------------------------------------------------------------- */

/*
 * Collects the lines to insert, in text order. Their text pointers are set last, because `bytes`
 * may be reallocated.
 */
struct note_writer {
    struct buf bytes, marks; /* the lines' text, and a change mark for each of its bytes */
    struct added_line {
        size_t insert_before; /* the line of the RFC before which this line is inserted */
        struct rfc_line line;
    } *lines;
    size_t count, cap;
    size_t insert_before;
    enum rfc_note note_kind;
    bool has_failed;
};

static void add_line(struct note_writer *w, const char *margin, struct slice words)
{
    size_t start = w->bytes.len, margin_len = strlen(margin);

    while (words.n == 0 && margin_len > 0 && margin[margin_len - 1] == ' ')
        margin_len--;
    buf_printf(&w->bytes, "%.*s%.*s%c", (int)margin_len, margin, (int)words.n, words.p, '\0');
    buf_printf(&w->marks, "%*s", (int)(w->bytes.len - start), "");
    w->has_failed |= buf_status(&w->bytes) != DI_OK || buf_status(&w->marks) != DI_OK ||
                     !ARRAY_ROOM(w->lines, w->count, w->cap);
    if (!w->has_failed)
        w->lines[w->count++] = (struct added_line){
            w->insert_before, {.len = (uint16_t)(w->bytes.len - start - 1), .note = w->note_kind}};
}

/*
 * Returns where to wrap s: at the last space within `width`, or else at the first. Never splits
 * "RFC 793".
 */
static size_t find_wrap_point(const char *s, size_t width)
{
    size_t n = strlen(s), cut = n;

    if (n <= width)
        return n;
    for (size_t i = strspn(s, " ") + 1; i < n && (i <= width || cut == n); i++) {
        const bool ends_word = s[i] == ' ' && s[i - 1] != ' ';

        if (ends_word && (i < 3 || strncmp(s + i - 3, "RFC", 3) != 0))
            cut = i;
    }
    return cut;
}

/* Adds untrusted text, cleaned and wrapped, without leading and trailing empty lines. */
static void add_text(struct note_writer *w, const char *margin, struct slice text)
{
    char line[RFC_LINE_SIZE];
    bool page_ends, has_gap = false, has_begun = false;

    while (text.n > 0) {
        if (lines_next(&text, line, &page_ends) == 0) {
            has_gap = has_begun;
            continue;
        }
        if (has_gap)
            add_line(w, margin, SLICE(""));
        for (const char *s = line; *s != '\0'; s += strspn(s, " ")) {
            size_t n = find_wrap_point(s, WRAP_COLUMN - strlen(RFC_NOTE_MARK));

            add_line(w, margin, (struct slice){s, n});
            s += n;
        }
        has_gap = false;
        has_begun = true;
    }
}

/* Adds a title and an indented quotation. Returns the quotation's offset in w->bytes. */
static size_t add_titled_quote(struct note_writer *w, const char *title, const char *text)
{
    if (text[strspn(text, " \r\n")] != '\0')
        add_line(w, RFC_NOTE_MARK, slice_of(title));

    const size_t start = w->bytes.len;

    add_text(w, RFC_NOTE_MARK " ", slice_of(text));
    return start;
}

static void add_erratum_quotes(struct note_writer *w, const struct rfc_erratum *e)
{
    const size_t old = add_titled_quote(w, "The RFC says:", e->original_text),
                 old_end = w->bytes.len;
    const size_t corrected = add_titled_quote(w, "It should say:", e->corrected_text);

    if (!w->has_failed)
        word_diff_mark_changes((struct slice){w->bytes.data + old, old_end - old},
                               (struct slice){w->bytes.data + corrected, w->bytes.len - corrected},
                               w->marks.data + old, w->marks.data + corrected);
}

static void add_and_free_text(struct note_writer *w, struct buf *text)
{
    add_text(w, RFC_NOTE_MARK, buf_slice(text));
    w->has_failed |= buf_status(text) != DI_OK;
    buf_fini(text);
}

static void add_rfc_list(struct note_writer *w, const char *title, const struct rfc_relatives *list)
{
    struct buf text;

    if (list->count == 0)
        return;
    buf_init(&text, SIZE_MAX / 2);
    buf_append_str(&text, title);
    rfc_notes_append_rfcs(&text, list);
    add_and_free_text(w, &text);
}

static void add_erratum(struct note_writer *w, const struct rfc_erratum_place *place)
{
    const struct rfc_erratum *e = place->erratum;
    struct buf text;

    w->note_kind = RFC_NOTE_UNVERIFIED;
    if (e->state == RFC_ERRATUM_VERIFIED)
        w->note_kind = e->is_technical ? RFC_NOTE_VERIFIED : RFC_NOTE_EDITORIAL;
    w->insert_before = place->insert_before;
    if (w->insert_before > 0)
        add_line(w, "", SLICE(""));
    buf_init(&text, SIZE_MAX / 2);
    buf_printf(&text, "Erratum %u: %s, %s", e->id, rfc_erratum_state_text(e->state),
               e->is_technical ? "technical" : "editorial");
    if ((place->placement == RFC_PLACED_AT_TOP || place->listed_section != NULL) &&
        *e->section != '\0')
        buf_printf(&text, ". Section: %s", e->section);
    add_and_free_text(w, &text);
    add_erratum_quotes(w, e);
    (void)add_titled_quote(w, "Notes:", e->notes);
    if (w->insert_before == 0)
        add_line(w, "", SLICE(""));
}

/*
 * Adds the notes that go below section headings, for the sections from *next up to `line`. Advances
 * *next.
 */
static void add_section_notes(struct note_writer *w, const struct rfc_text *t,
                              const struct rfc_notes *n, size_t *next, size_t line)
{
    for (; *next < t->section_count; ++*next) {
        const struct rfc_section *s = &t->sections[*next];
        const size_t before = s->line + s->heading_lines;
        struct buf text;

        if (before > line)
            return;
        w->note_kind = RFC_NOTE_SUCCESSORS;
        w->insert_before = before;
        buf_init(&text, SIZE_MAX / 2);
        rfc_notes_describe_section(&text, n, t, s);
        add_and_free_text(w, &text);
    }
}

static enum di_err write_notes(struct note_writer *w, const struct rfc_text *t,
                               const struct rfc_notes *n, unsigned shown)
{
    struct rfc_erratum_place *places;
    const enum di_err err = rfc_errata_place(t, n->errata, n->errata_count, &places);
    size_t section = (shown & RFC_NOTES_SUCCESSORS) != 0 ? 0 : t->section_count;

    if ((shown & RFC_NOTES_SUCCESSORS) != 0) {
        add_rfc_list(w, "Obsolete. Replaced by: ", &n->current_replacements);
        add_rfc_list(w, "Updated by: ", &n->updated_by);
        if (w->count > 0)
            add_line(w, "", SLICE(""));
    }
    for (size_t i = 0; err == DI_OK && places[i].erratum != NULL; i++) {
        bool is_verified = places[i].erratum->state == RFC_ERRATUM_VERIFIED;

        add_section_notes(w, t, n, &section, places[i].insert_before);
        if ((shown & (is_verified ? RFC_NOTES_VERIFIED : RFC_NOTES_UNVERIFIED)) != 0)
            add_erratum(w, &places[i]);
    }
    add_section_notes(w, t, n, &section, t->count);
    free(places);
    return w->has_failed ? DI_NOMEM : err;
}

/* ---- inserting notes into the text ----------------------------------------------------------- */

/* Stores the links of a note's line in `out`, unless it is NULL. Returns their count. */
static size_t find_note_links(const struct rfc_text *t, const char *text, size_t line,
                              struct rfc_link *out)
{
    size_t count = 0, n;
    uint32_t rfc;

    for (const char *s = text; (s = strstr(s, "RFC")) != NULL; s++) {
        if ((n = scan_rfc(s, &rfc)) == 0 || rfc == t->rfc)
            continue;

        struct rfc_link link = {.line = line, .from = (uint16_t)(s - text), .rfc = rfc};

        if (s[n] == '#') {
            const size_t len = strcspn(s + n + 1, ", ");

            (void)text_sanitise(link.section, sizeof(link.section), (struct slice){s + n + 1, len});
            n += 1 + len;
        }
        link.to = (uint16_t)(link.from + n);
        if (out != NULL)
            out[count] = link;
        count++;
    }
    return count;
}

/*
 * Merges text and notes into `lines` and `links`, and transfers both to t. `moved` maps old line
 * indexes to new ones.
 */
static void merge_notes(struct rfc_text *t, const struct note_writer *w, struct rfc_line *lines,
                        struct rfc_link *links, size_t *moved)
{
    size_t count = 0, link_count = 0, added = 0, old_link = 0;

    for (size_t i = 0; i <= t->count; i++) {
        for (; added < w->count && w->lines[added].insert_before == i; added++, count++) {
            lines[count] = w->lines[added].line;
            lines[count].source_line = i > 0 ? t->lines[i - 1].source_line : 0;
            link_count += find_note_links(t, lines[count].text, count, links + link_count);
        }
        moved[i] = count;
        for (; old_link < t->link_count && t->links[old_link].line == i; link_count++) {
            links[link_count] = t->links[old_link++];
            links[link_count].line = count;
        }
        if (i < t->count)
            lines[count++] = t->lines[i];
    }
    for (size_t i = 0; i < link_count; i++)
        if (links[i].rfc == 0)
            links[i].target_line = moved[links[i].target_line];
    for (struct rfc_section *s = t->sections; s != NULL && s < t->sections + t->section_count;
         s++) {
        s->line = moved[s->line];
        s->end = moved[s->end];
    }
    for (size_t i = 0; i < t->reference_count; i++) {
        t->references[i].line = moved[t->references[i].line];
        t->references[i].end = moved[t->references[i].end - 1] + 1;
    }
    free(t->lines);
    free(t->links);
    t->lines = lines;
    t->count = count;
    t->links = links;
    t->link_count = link_count;
}

enum di_err rfc_notes_insert(struct rfc_text *t, const struct rfc_notes *n, unsigned shown)
{
    struct note_writer w = {.note_kind = RFC_NOTE_SUCCESSORS};
    size_t link_count = t->link_count, size;
    char *at;

    buf_init(&w.bytes, SIZE_MAX / 2);
    buf_init(&w.marks, SIZE_MAX / 2);

    enum di_err err = write_notes(&w, t, n, shown);
    char *bytes = buf_detach(&w.bytes, &at, &size);

    for (size_t i = 0; i < w.count && err == DI_OK; at += w.lines[i++].line.len + 1) {
        w.lines[i].line.text = at;
        link_count += find_note_links(t, at, 0, NULL);
    }

    struct rfc_line *lines = calloc(t->count + w.count + 1, sizeof(*lines));
    struct rfc_link *links = calloc(link_count + 1, sizeof(*links));
    size_t *moved = calloc(t->count + 1, sizeof(*moved));

    if (err == DI_OK && lines != NULL && links != NULL && moved != NULL) {
        merge_notes(t, &w, lines, links, moved);
        t->note_bytes = bytes;
        t->note_marks = buf_detach(&w.marks, &at, &size);
    } else {
        if (err == DI_OK)
            err = DI_NOMEM;
        free(links);
        free(lines);
        free(bytes);
    }
    free(moved);
    free(w.lines);
    buf_fini(&w.marks);
    return err;
}

const char *rfc_notes_change_marks(const struct rfc_text *t, size_t line)
{
    const struct rfc_line *l = &t->lines[line];

    if (l->note != RFC_NOTE_VERIFIED && l->note != RFC_NOTE_EDITORIAL &&
        l->note != RFC_NOTE_UNVERIFIED)
        return NULL;
    return t->note_marks + (l->text - t->note_bytes);
}

void rfc_notes_underline_changes(struct buf *out, const struct rfc_text *t, size_t line)
{
    const struct rfc_line *l = &t->lines[line];
    const char *marks = rfc_notes_change_marks(t, line),
               *sign = l->note == RFC_NOTE_EDITORIAL ? "~" : "^";
    const char *last = marks == NULL ? NULL : text_find_last(marks, RFC_CHANGED, l->len);

    if (last == NULL)
        return;
    buf_append_str(out, RFC_NOTE_MARK);
    for (size_t i = strlen(RFC_NOTE_MARK); marks + i <= last; i++)
        if (((uint8_t)l->text[i] & 0xC0) != 0x80) /* one mark per UTF-8 character */
            buf_append_str(out, marks[i] == RFC_CHANGED ? sign : " ");
    buf_append_char(out, '\n');
}
