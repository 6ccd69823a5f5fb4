/*
 * Removes the page breaks of old RFCs. Footer, form feed and header may fall in the middle of a
 * paragraph. They are removed with the surrounding empty lines, and one empty line is restored
 * unless the sentence continues. Most footers and headers have the standard form; others are
 * recognised because they also appear on nearby pages. Pure.
 */
#include "p2pdi/rfc/text/scan_helpers.h"

#include "p2pdi/common/base/array.h"

#include <string.h>

#define HEADER_LINES_MAX 4
#define FOOTER_LINES_MAX 2
#define PAGES_MAX 4096
#define NEARBY_PAGES                                                                               \
    4 /* pages searched each way for the same header; odd and even pages may differ */

/* Is the line like "Kempf   Standards Track   [Page 12]", or with these parts in reverse order? */
static bool is_standard_footer(const struct rfc_line *l)
{
    const char *words = line_after_indent(l), *at;

    if (l->len == 0 || (*words != '[' && l->text[l->len - 1] != ']'))
        return false;
    at = strrchr(words, '[');
    return at != NULL && scan_word(at, "[Page ") > 0 && strcspn(at, "]") < 13 &&
           (at == words || strstr(words, "  ") != NULL || l->len >= 70);
}

/* Is the line like "RFC 8609   CCNx TLV   July 2019"? */
static bool is_standard_header(const struct rfc_line *l)
{
    uint32_t rfc;

    return scan_rfc(l->text, &rfc) > 0 &&
           (strstr(l->text, "  ") != NULL || text_is_digit(l->text[l->len - 1]));
}

/*
 * Hashes a line's letters, ignoring their order and the values of numbers. Returns 0 if it has no
 * letters or digits.
 */
static uint64_t hash_letters(const struct rfc_line *l)
{
    uint64_t sum = 0;
    unsigned numbers = 0;

    for (const char *s = line_after_indent(l); *s != '\0'; s++) {
        uint64_t x = (uint64_t)*s * 0x9e3779b97f4a7c15U;

        if (is_upper(*s) || is_lower(*s))
            sum += x * (x >> 32);
        if (text_is_digit(*s) && !text_is_digit(s[1]))
            numbers++;
    }
    /* Without letters, the count of numbers distinguishes a page number from a telephone number. */
    if (sum == 0)
        return numbers;
    return numbers > 0 ? sum + 1 : sum;
}

/* Returns the next page break in direction `step` (+1 or -1), or t->count if there is none. */
static size_t next_page_break(const struct rfc_text *t, size_t at, int step)
{
    do
        at += (size_t)step;
    while (at < t->count && t->lines[at].part != LINE_PAGE_BREAK);
    return at < t->count ? at : t->count;
}

/* Returns the nth line of the text block before (step -1) or after (+1) a page break, or NULL. */
static struct rfc_line *line_beside_page_break(const struct rfc_text *t, size_t at, int step,
                                               int nth)
{
    do
        at += (size_t)step;
    while (at < t->count && t->lines[at].len == 0 && t->lines[at].part != LINE_PAGE_BREAK);
    for (; at < t->count && t->lines[at].len > 0; at += (size_t)step)
        if (nth-- == 0)
            return &t->lines[at];
    return NULL;
}

/*
 * Is a possible header or footer line repeated in the same position on two nearby pages? Numbered
 * headings do not count. For a header's later lines, one page is enough, since they may name a
 * short chapter.
 */
static bool repeats_on_nearby_pages(const struct rfc_text *t, size_t page_break, int step, int nth)
{
    const struct rfc_line *line = line_beside_page_break(t, page_break, step, nth);
    uint64_t letters = hash_letters(line);
    char number[RFC_SECTION_SIZE];
    size_t n = scan_section(line_after_indent(line), number);
    int matches_needed = nth > 0 ? 1 : 2;

    if (n > 0 && text_is_digit(*number) &&
        (strchr(number, '.') != NULL || line_after_indent(line)[n] == '.'))
        return false;
    for (int direction = -1; direction <= 1 && letters != 0; direction += 2) {
        size_t at = page_break;

        for (int i = 0; i < NEARBY_PAGES && (at = next_page_break(t, at, direction)) < t->count;
             i++) {
            const struct rfc_line *l = line_beside_page_break(t, at, step, nth);

            if (l != NULL && hash_letters(l) == letters && --matches_needed == 0)
                return true;
        }
    }
    return false;
}

/* Within pages_remove_breaks, this value of rfc_line.part marks a footer or header. */
#define LINE_PAGE_MARGIN RFC_PART_BOILERPLATE

/*
 * Marks the footer and header at a page break. Non-standard ones must be short, set apart and
 * repeated.
 */
static void mark_footer_and_header(struct rfc_text *t, size_t page_break)
{
    struct rfc_line *l = line_beside_page_break(t, page_break, -1, 0);
    bool is_apart = line_beside_page_break(t, page_break, -1, FOOTER_LINES_MAX) == NULL;

    if (l != NULL &&
        (is_standard_footer(l) || (is_apart && strpbrk(l->text, "0123456789") != NULL &&
                                   repeats_on_nearby_pages(t, page_break, -1, 0))))
        l->part = LINE_PAGE_MARGIN;
    /*
     * Some RFCs put form feeds around single words, so a page of up to three lines is assumed to
     * have no header.
     */
    is_apart = line_beside_page_break(t, page_break, 1, HEADER_LINES_MAX) == NULL &&
               next_page_break(t, page_break, 1) - page_break > 3;
    for (int i = 0;
         i < HEADER_LINES_MAX && (l = line_beside_page_break(t, page_break, 1, i)) != NULL; i++) {
        if (!(i == 0 && is_standard_header(l)) &&
            !(is_apart && repeats_on_nearby_pages(t, page_break, 1, i)))
            break;
        l->part = LINE_PAGE_MARGIN;
    }
}

/* Does the sentence continue across the page break? */
static bool sentence_continues(const struct rfc_line *before, const struct rfc_line *after)
{
    const char *words = line_after_indent(after);
    bool is_full = before->len + 1 + strcspn(words, " ") > 69 && strstr(words, "   ") == NULL;

    if (strchr(".:;!?", before->text[before->len - 1]) != NULL)
        return false;
    if (before->indent != after->indent || !is_alnum(*words))
        return false;
    if (is_lower(*words))
        return after->indent > 0 || is_full;

    const bool follows_columns = strstr(line_after_indent(before), "   ") != NULL;
    const bool is_numbered = words[strspn(words, "0123456789")] == '.';

    return after->indent > 0 && is_full && !follows_columns && !is_numbered;
}

enum di_err pages_find(struct rfc_text *t)
{
    size_t cap = 0;

    for (size_t i = 0; i < t->count && t->page_count < PAGES_MAX; i++) {
        if (!is_standard_footer(&t->lines[i]))
            continue;
        if (ARRAY_ROOM_UP_TO(PAGES_MAX, t->pages, t->page_count, cap) != DI_OK)
            return DI_NOMEM;

        const char *number = strrchr(t->lines[i].text, '[') + strlen("[Page ");
        struct rfc_page *page = &t->pages[t->page_count++];

        page->footer_line = t->lines[i].source_line;
        (void)text_sanitise(page->number, sizeof(page->number),
                            slice_trim((struct slice){number, strcspn(number, "]")}));
    }
    return DI_OK;
}

void pages_remove_breaks(struct rfc_text *t)
{
    struct rfc_line *lines = t->lines;
    size_t kept = 0, empty = 0;
    bool after_break = false, expects_header = false;
    char *end = t->bytes;

    for (size_t i = 0; i < t->count; i++)
        if (lines[i].part == LINE_PAGE_BREAK)
            mark_footer_and_header(t, i);
    /* Compact the remaining lines and their bytes in place. */
    for (size_t i = 0; i < t->count; i++) {
        struct rfc_line l = lines[i];
        bool is_footer = is_standard_footer(&l); /* some files have lost their form feeds */

        if (l.len == 0 || (l.part == LINE_PAGE_MARGIN && kept > 0) || is_footer ||
            (expects_header && is_standard_header(&l))) {
            after_break |= l.len > 0 || l.part == LINE_PAGE_BREAK;
            if (l.len > 0)
                expects_header = is_footer;
            empty++;
            continue;
        }
        if (kept == 0)
            empty = 0;
        else if (after_break)
            empty = sentence_continues(&lines[kept - 1], &l) ? 0 : 1;
        for (size_t k = 0; k < empty && k < 2; k++) {
            lines[kept++] = (struct rfc_line){.text = end, .source_line = l.source_line - 1};
            *end++ = '\0';
        }
        l.text = memmove(end, l.text, l.len + 1U);
        l.part = RFC_PART_BODY;
        end += l.len + 1;
        lines[kept++] = l;
        after_break = expects_header = false;
        empty = 0;
    }
    t->count = kept;
}
