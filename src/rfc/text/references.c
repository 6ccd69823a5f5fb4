/*
 * Reads the lists of references. Pure. An entry looks like this:
 *
 *     [CDDL]  Birkholz, H., "Concise Data Definition Language", RFC 8610, June 2019.
 */
#include "p2pdi/rfc/text/scan_helpers.h"

#include "p2pdi/common/base/array.h"

#include <stdio.h>
#include <string.h>

#define ENTRY_SIZE 2048

/*
 * Parses a label such as "[HTTP]", or "12." in old lists. Returns its length, or 0 if there is
 * none.
 */
static size_t scan_label(const char *s, char out[RFC_LABEL_SIZE])
{
    bool bracket = *s == '[';
    size_t n = bracket ? strcspn(s + 1, "[]") : strspn(s, "0123456789");

    if (n == 0 || n >= RFC_LABEL_SIZE)
        return 0;
    if (bracket ? s[n + 1] != ']' : n > 3 || s[n] != '.' || s[n + 1] != ' ')
        return 0;
    memcpy(out, bracket ? s + 1 : s, n);
    out[n] = '\0';
    return bracket ? n + 2 : n + 1;
}

/* Returns the kind of reference that a heading names, or `otherwise` if it names none. */
static enum rfc_reference_kind kind_from_title(const char *title, enum rfc_reference_kind otherwise)
{
    const char *normative = strcasestr(title, "normative");
    bool informative = strcasestr(title, "informati") != NULL;

    if (strcasestr(title, "non-normative") != NULL || strcasestr(title, "non normative") != NULL)
        return RFC_INFORMATIVE;
    if (informative == (normative != NULL))
        return otherwise;
    return informative ? RFC_INFORMATIVE : RFC_NORMATIVE;
}

/*
 * Does the line begin with a label, and not just continue a sentence, as "[A], and [B]." does? It
 * must not be the text's first line.
 */
static bool begins_entry(const struct rfc_line *l)
{
    char label[RFC_LABEL_SIZE];
    const char *s = line_after_indent(l);
    const size_t n = scan_label(s, label);

    if (n == 0 || l[-1].len == 0 || l[-1].text[l[-1].len - 1] == '.')
        return n > 0;
    return scan_word(s + n, ",|.|;|)| and | or | as | for | in | is | which | that ") == 0;
}

/*
 * Returns the first line after an entry: an empty line, or a line that begins another entry and is
 * not indented further.
 */
static size_t entry_end(const struct rfc_text *t, size_t first)
{
    char label[RFC_LABEL_SIZE];
    bool has_label = scan_label(line_after_indent(&t->lines[first]), label) > 0;
    size_t end = first + 1;

    for (; end < t->count && t->lines[end].part == RFC_PART_REFERENCES; end++) {
        const struct rfc_line *l = &t->lines[end];

        /*
         * An entry continues after an empty line if the following text is indented under the label.
         */
        if (l->len == 0 &&
            (end + 1 == t->count || l[1].len == 0 || l[1].indent <= t->lines[first].indent + 1 ||
             !has_label || scan_label(line_after_indent(l + 1), label) > 0))
            break;
        if (l->indent <= t->lines[first].indent + 1 && begins_entry(l))
            break;
    }
    return end;
}

/* Finds the next "RFC n" that is not part of a title. Returns the text after it, or NULL. */
static const char *next_cited_rfc(const char *s, uint32_t *rfc)
{
    for (; (s = strpbrk(s, "\"R")) != NULL; s++) {
        const char *closing = *s == '"' ? strchr(s + 1, '"') : NULL;
        size_t n = scan_rfc(s, rfc);

        if (n > 0)
            return s + n;
        if (closing != NULL)
            s = closing;
    }
    return NULL;
}

static enum di_err add_reference(struct rfc_text *t, size_t *cap, const struct rfc_reference *r)
{
    enum di_err err = ARRAY_ROOM_UP_TO(REFERENCES_MAX(t), t->references, t->reference_count, *cap);

    if (err == DI_OK)
        t->references[t->reference_count++] = *r;
    return err;
}

static enum di_err add_entry(struct rfc_text *t, size_t *cap, struct rfc_reference r)
{
    char text[ENTRY_SIZE];
    uint32_t rfc;

    join_lines(t, r.line, r.end, text, sizeof(text));

    const char *s = text + scan_label(text, r.label);

    /* A reference to an erratum does not count as a reference to its RFC. */
    s = strstr(s, "RFC Errata") == NULL ? next_cited_rfc(s, &r.rfc) : NULL;

    if (s == NULL && scan_rfc(r.label, &r.rfc) != strlen(r.label))
        r.rfc = 0;
    if (r.label[0] == '\0' && (r.rfc == 0 || strchr(text, '"') == NULL))
        return DI_OK; /* these lines are a remark, not a reference */

    enum di_err err = add_reference(t, cap, &r);

    /*
     * An entry may list several RFCs, such as the parts of a standard. Each follows a quoted title.
     */
    while (err == DI_OK && s != NULL && (s = strchr(s, '"')) != NULL &&
           (s = next_cited_rfc(s, &rfc)) != NULL) {
        if (rfc == r.rfc)
            continue;
        r.rfc = rfc;
        err = add_reference(t, cap, &r);
    }
    return err;
}

/*
 * Makes unclassified references informative if the text has a normative list, and otherwise
 * normative.
 */
static void classify_remaining_references(struct rfc_text *t)
{
    bool has_normative = false;

    for (size_t i = 0; i < t->reference_count; i++)
        has_normative |= t->references[i].kind == RFC_NORMATIVE;
    for (size_t i = 0; i < t->reference_count; i++)
        if (t->references[i].kind == RFC_REFERENCE_UNCLASSIFIED)
            t->references[i].kind = has_normative ? RFC_INFORMATIVE : RFC_NORMATIVE;
}

enum di_err references_find(struct rfc_text *t)
{
    enum rfc_reference_kind kind = RFC_REFERENCE_UNCLASSIFIED;
    size_t cap = 0, kind_end = 0;
    enum di_err err = DI_OK;

    for (size_t i = 0, end, step = 0; i < t->count && err == DI_OK; i = end) {
        const struct rfc_line *l = &t->lines[i];

        end = i + 1;
        if (l->part != RFC_PART_REFERENCES || l->len == 0)
            continue;
        if (rfc_text_is_cancelled(t, step++))
            return DI_CANCELLED;

        const struct rfc_section *s = rfc_text_section_at(t, i);
        /* Some lists are divided by a short line that is not a section heading. */
        bool is_title = s->line == i || (*line_after_indent(l) != '[' && l->len - l->indent < 32);
        enum rfc_reference_kind named = kind_from_title(is_title ? l->text : "", 0);

        if (i >= kind_end)
            kind = RFC_REFERENCE_UNCLASSIFIED;
        if (named != RFC_REFERENCE_UNCLASSIFIED) {
            kind = named;
            kind_end = s->end;
            t->has_split_references = true;
        }
        if (s->line == i) {
            end = i + s->heading_lines;
        } else if (named == RFC_REFERENCE_UNCLASSIFIED) {
            end = entry_end(t, i);
            err = add_entry(t, &cap, (struct rfc_reference){.kind = kind, .line = i, .end = end});
        }
    }
    if (t->has_split_references)
        classify_remaining_references(t);
    return err;
}

bool rfc_text_reference_title(const struct rfc_text *t, uint32_t rfc, char out[RFC_TITLE_SIZE])
{
    char text[ENTRY_SIZE];
    uint32_t number = 0;

    for (size_t i = 0; i < t->reference_count; i++) {
        if (t->references[i].rfc != rfc)
            continue;
        join_lines(t, t->references[i].line, t->references[i].end, text, sizeof(text));
        for (const char *from = strchr(text, '"'); from != NULL;) {
            const char *title = from + 1, *end = strchr(title, '"');

            if (end == NULL)
                break;
            if (next_cited_rfc(end + 1, &number) == NULL || number == rfc) {
                if (end[-1] == ',')
                    end--;
                return text_sanitise(out, RFC_TITLE_SIZE,
                                     (struct slice){title, (size_t)(end - title)}) > 0;
            }
            from = strchr(end + 1, '"');
        }
    }
    return false;
}
