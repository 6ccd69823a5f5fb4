/* Finds the headings of a text. Pure. */
#include "parse.h"

#include "p2pdi/common/base/array.h"

#include <stdio.h>
#include <string.h>

#define HEADING_WIDTH_MAX 76

static const char known_titles[] =
    "Abstract|Status of|Copyright|Table of Contents|Introduction|References|Normative Ref|"
    "Informative|Acknowledg|Author|Contributors|Security Cons|IANA Cons|Index|Full Copyright|"
    "Editors' Addr|Editor's Addr|IESG Note|Intellectual";

static bool read_heading(const char *s, struct rfc_section *out)
{
    size_t word = scan_word(s, "Appendix "), n = scan_section(s + word, out->number);
    const char *title = s + word + n;

    if (n > 0 && (word > 0 || text_is_digit(*s) || s[1] == '.')) {
        title += *title == '.' || *title == ':';
        if (word == 0 && *title != ' ')
            return false;
        out->is_appendix = !text_is_digit(*s);
        for (const char *p = out->number; *p != '\0'; p++)
            out->depth += *p == '.';
    } else if (scan_word(s, known_titles) > 0) {
        out->number[0] = '\0';
        title = s;
    } else {
        return false;
    }
    snprintf(out->title, sizeof(out->title), "%s", title + strspn(title, " "));
    return true;
}

/* A heading stands at the margin, after an empty line. */
enum di_err sections_find(struct rfc_text *t)
{
    size_t cap = 0;

    for (size_t i = 1; i < t->count; i++) {
        const struct rfc_line *l = &t->lines[i];

        if (l->len == 0 || l->indent > 0 || l->len > HEADING_WIDTH_MAX || l[-1].len > 0 ||
            is_contents_row(l))
            continue;

        struct rfc_section s = {.line = i, .heading_lines = 1, .end = t->count};

        if (!read_heading(l->text, &s))
            continue;
        for (size_t k = t->section_count; k-- > 0 && t->sections[k].depth >= s.depth;) {
            if (t->sections[k].end == t->count)
                t->sections[k].end = i;
            if (t->sections[k].depth == s.depth)
                break;
        }
        if (!ARRAY_ROOM(t->sections, t->section_count, cap))
            return DI_NOMEM;
        t->sections[t->section_count++] = s;
    }
    return DI_OK;
}

const struct rfc_section *rfc_text_section(const struct rfc_text *t, const char *number)
{
    for (size_t i = 0; i < t->section_count && *number != '\0'; i++)
        if (strcasecmp(t->sections[i].number, number) == 0)
            return &t->sections[i];
    return NULL;
}

const struct rfc_section *rfc_text_section_at(const struct rfc_text *t, size_t line)
{
    size_t low = 0, high = t->section_count;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if (t->sections[middle].line <= line)
            low = middle + 1;
        else
            high = middle;
    }
    return low > 0 ? &t->sections[low - 1] : NULL;
}
