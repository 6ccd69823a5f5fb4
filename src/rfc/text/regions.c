/*
 * Classifies the lines of a text as body, header, abstract, boilerplate, contents or references.
 * Pure.
 */
#include "p2pdi/rfc/text/scan_helpers.h"

#include <string.h>

#define FRONT_LINES_MAX 50 /* maximum lines of an abstract or notice in an RFC's first half */
#define PROSE_LINE_MIN 45  /* a longer line in a table of contents may be prose */
/*
 * If no section begins within this many lines, the first page's header ends at the first empty
 * line.
 */
#define HEAD_LINES_MAX 60

/* Accepts "Normative References", but not "Relative References" or "Reference Model". */
bool is_references_title(const char *title)
{
    static const char kinds[] =
        "Normative|Non-normative|Informative|Informational|Non-informative|Other|Additional|"
        "Further|General|Selected|Annotated|Related|Cited|Document|List of|Notes|Acknowledgments|"
        "Acknowledgements|and|&|/|,| ";
    size_t n;

    while ((n = scan_word(title, kinds)) > 0)
        title += n;
    n = scan_word(title, "References|Reference|Bibliography|Citations");
    title += n + strspn(title + n, " .:-(/,");
    return n > 0 && (*title == '\0' || scan_word(title, "and |Normative|Inform|Non-|Cited") > 0);
}

/*
 * Is it a title such as "Authors' Addresses and Acknowledgments"? Every word must be a boilerplate
 * word: "Acknowledgment Frequency" and "Copyrighted Copies" are technical content.
 */
static bool is_boilerplate_title(const char *title)
{
    static const char beginnings[] =
        "Status of this|Status of Memo|Copyright|Full Copyright|Intellectual Property|"
        "Disclaimer of Validity|Acknowledgment|Acknowledgement|Contributors|Author's|Authors'|"
        "Authors Addr|Author Addr|Editor's Addr|Editors' Addr|Chair's Addr";
    static const char words[] =
        "Acknowledgment|Acknowledgement|Address|Author|Chair|Consideration|Contact|Contribution|"
        "Contributor|Copyright|Disclaimer|Disclosure|Document|Editor|Full|Information|Intellectual|"
        "IPR|License|List|Memo|Note|Notice|Present|Previous "
        "Work|Property|Reference|RFC|Right|Significant|"
        "Specification|Statement|Status|Update|Validity|and|for|from|of|this|to";

    if (scan_word(title, beginnings) == 0)
        return false;
    while (*title != '\0' && *title != '(') {
        bool is_word = is_upper(*title) || is_lower(*title);
        size_t n = is_word ? scan_word(title, words) : 1;

        if (n == 0)
            return false;
        title += n;
        if (is_word)
            title += scan_word(title, "'s|es|s");
    }
    return true;
}

/*
 * Is an "Acknowledgments" section about a protocol's ACKs? It is if its text mentions them twice
 * and thanks nobody. For a subsection one mention is enough, since credits are rarely a subsection.
 */
static bool is_about_acknowledgments(const struct rfc_text *t, const struct rfc_section *s,
                                     size_t end)
{
    const size_t needed = s->depth > 0 ? 1 : 2;
    size_t mentions = 0;

    if (scan_word(s->title, "Acknowledg") == 0)
        return false;
    for (size_t i = s->line + s->heading_lines; i < end; i++) {
        const char *line = t->lines[i].text;

        if (strcasestr(line, "thank") != NULL || strcasestr(line, "contribut") != NULL)
            return false;
        if (strcasestr(line, "acknowledgment") != NULL ||
            strcasestr(line, "acknowledgement") != NULL || strstr(line, " ACK") != NULL)
            mentions++;
    }
    return mentions >= needed;
}

/* Classifies a section, mostly by its title. `end` is the line of the next heading. */
static enum rfc_part classify_section(const struct rfc_text *t, const struct rfc_section *s,
                                      size_t end)
{
    size_t n = scan_word(s->title, "Abstract|Index|Contents");
    bool is_exact_match = n > 0 && s->title[n + strspn(s->title + n, ".:")] == '\0';

    if (is_references_title(s->title))
        return RFC_PART_REFERENCES;
    if (is_exact_match && text_lower(s->title[0]) == 'a')
        return RFC_PART_ABSTRACT;
    if ((is_exact_match && text_lower(s->title[0]) == 'c') ||
        scan_word(s->title, "Table of Contents") > 0)
        return RFC_PART_CONTENTS;
    if (is_exact_match || (is_boilerplate_title(s->title) && !is_about_acknowledgments(t, s, end)))
        return RFC_PART_BOILERPLATE;
    return RFC_PART_BODY;
}

static void mark_lines(struct rfc_text *t, size_t line, size_t end, enum rfc_part part)
{
    for (; line < end; line++)
        t->lines[line].part = part;
}

/* Returns the line where a part such as the abstract ends. The body may follow without a heading. */
static size_t part_end(const struct rfc_text *t, enum rfc_part part, size_t line, size_t next)
{
    if (part != RFC_PART_CONTENTS)
        return line < t->count / 2 && next - line > FRONT_LINES_MAX ? line + FRONT_LINES_MAX : next;
    for (size_t i = line, prose = 0; i < next; i++) {
        const struct rfc_line *l = &t->lines[i];

        if (l->len - l->indent > PROSE_LINE_MIN && !text_is_digit(l->text[l->len - 1]))
            prose++;
        else
            prose = 0;
        if (prose >= 2 && is_lower(*line_after_indent(l)) && l->indent == l[-1].indent &&
            l->indent < 8)
            return i + 1 - prose;
    }
    return next;
}

void regions_mark(struct rfc_text *t)
{
    size_t head = t->section_count > 0 ? t->sections[0].line : SIZE_MAX;

    if (head > HEAD_LINES_MAX)
        for (head = 0; head < t->count && head < HEAD_LINES_MAX && t->lines[head].len > 0;)
            head++;
    mark_lines(t, 0, head, RFC_PART_HEAD);
    for (size_t i = 0; i < t->section_count; i++) {
        const struct rfc_section *s = &t->sections[i];
        size_t next = i + 1 < t->section_count ? s[1].line : t->count;
        enum rfc_part part = classify_section(t, s, next);

        if (t->lines[s->line].part == RFC_PART_REFERENCES)
            continue; /* subsections of the references are already marked */
        mark_lines(t, s->line,
                   part == RFC_PART_REFERENCES ? s->end : part_end(t, part, s->line, next), part);
        if (part == RFC_PART_BODY)
            mark_lines(t, s->line, s->line + s->heading_lines, RFC_PART_HEADING);
        else if (part == RFC_PART_ABSTRACT)
            mark_lines(t, s->line, s->line + s->heading_lines, RFC_PART_BOILERPLATE);
    }
}
