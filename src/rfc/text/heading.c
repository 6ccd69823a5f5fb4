/* Reads the number and title of a possible heading, and scores how much it looks like one. Pure. */
#include "heading.h"

#include "p2pdi/common/base/array.h"

#include <stdlib.h>
#include <string.h>

#define PAGE_WIDTH 72
#define CENTRED_INDENT_MIN 10
#define OFF_CENTRE_MAX 12
#define FULL_LINE_MIN 58 /* a line counts as wrapped if the next word would reach this column */
#define TITLE_LINES_MAX 3
#define RUN_IN_TITLE_MAX 40 /* longest title, in bytes, with body text on the same line */
#define UPPER "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define LOWER "abcdefghijklmnopqrstuvwxyz"

static const struct rfc_line *line_at(const struct rfc_text *t, size_t line)
{
    static const struct rfc_line empty = {.text = ""};

    return line < t->count ? &t->lines[line] : &empty;
}

/* Is the line an underline such as "-----" or "====="? */
static bool is_underline(const struct rfc_line *l)
{
    return l->len >= l->indent + 3 && l->text[strspn(l->text, " -=_~*")] == '\0';
}

static bool is_empty_or_underline(const struct rfc_line *l)
{
    return l->len == 0 || is_underline(l);
}

static bool is_centred(const struct rfc_line *l)
{
    return l->indent >= CENTRED_INDENT_MIN &&
           abs(PAGE_WIDTH - l->len - l->indent) <= OFF_CENTRE_MAX;
}

static int roman_value(const char *s)
{
    int sum = 0;

    for (; *s != '\0' && strchr("IVX", *s) != NULL; s++) {
        if (*s == 'I')
            sum += s[1] == 'V' || s[1] == 'X' ? -1 : 1;
        else
            sum += *s == 'V' ? 5 : 10;
    }
    return sum;
}

/* Parses h->number into h->level[]. "12.0" is section 12. */
static bool read_levels(struct heading *h, bool roman, bool is_appendix)
{
    char *s = h->number;

    if (roman ? roman_value(s) <= 0 : is_upper(s[0]) && is_upper(s[1]))
        return false;
    if (is_upper(*s)) {
        h->level[h->level_count++] = roman ? roman_value(s) : *s - 'A' + 1;
        is_appendix |= !roman;
        s += strcspn(s, ".-");
    }
    while (*s != '\0') {
        if (!text_is_digit(*s))
            s++;

        unsigned long n = strtoul(s, &s, 10);

        if (h->level_count == HEADING_LEVELS || n >= HEADING_APPENDIX)
            return false;
        h->level[h->level_count++] = (int)n;
    }
    if (h->level_count > 1 && h->level[h->level_count - 1] == 0)
        h->level_count--;
    if (is_appendix)
        h->level[0] += HEADING_APPENDIX;
    return true;
}

/* Counts the lines of a heading whose title is wrapped, or appears below "APPENDIX A". */
static size_t count_heading_lines(const struct rfc_text *t, const struct heading *h)
{
    const struct rfc_line *l = &t->lines[h->line];
    char number[RFC_SECTION_SIZE];
    size_t n = 1;

    if (l->text[h->title_offset] == '\0') {
        while (n < TITLE_LINES_MAX && is_empty_or_underline(line_at(t, h->line + n)))
            n++;
        l = line_at(t, h->line + n);

        bool is_title = h->has_keyword && !is_empty_or_underline(l) &&
                        is_empty_or_underline(line_at(t, h->line + n + 1)) &&
                        is_upper(*line_after_indent(l)) &&
                        strchr(".:", l->text[l->len - 1]) == NULL &&
                        scan_section(line_after_indent(l), number) < 2;

        return is_title ? n + 1 : 1;
    }
    for (; !is_empty_or_underline(line_at(t, h->line + n)); n++)
        if (n == TITLE_LINES_MAX ||
            l[n - 1].len + 1 + strcspn(line_after_indent(l + n), " ") < FULL_LINE_MIN ||
            l[n].text[l[n].len - 1] == ':')
            return 1;

    const bool is_sentence =
        n > 1 && l[n - 1].text[l[n - 1].len - 1] == '.' && l[1].indent != h->title_offset;

    return is_sentence ? 1 : n;
}

/* Does s begin like a sentence: with a capital, two lower-case words, and no wide gaps? */
static bool begins_a_sentence(const char *s)
{
    size_t small_words = 0;

    if (!is_upper(*s) && *s != '"')
        return false;
    while ((s = strchr(s + 1, ' ')) != NULL) {
        if (s[1] == ' ' && strchr(".:?", s[-1]) == NULL)
            return false;
        if (is_lower(s[1]))
            small_words++;
    }
    return small_words >= 2;
}

/* Does the heading end like a sentence, or continue like a paragraph? */
static bool continues_as_prose(const struct rfc_text *t, const struct heading *h)
{
    const struct rfc_line *l = &t->lines[h->line], *last = l + h->line_count - 1;

    if (is_empty_or_underline(line_at(t, h->line + h->line_count)))
        return strchr(".:", last->text[last->len - 1]) != NULL;
    return l->len + 1 + strcspn(line_after_indent(l + 1), " ") >= FULL_LINE_MIN;
}

/*
 * Returns the end of a short title that is followed by body text: a gap, a dash, or the space after
 * a dot or colon. Returns NULL if there is none.
 */
static const char *find_run_in_title_end(const char *title)
{
    for (const char *s = title; (s = strchr(s, ' ')) != NULL && s - title <= RUN_IN_TITLE_MAX;
         s++) {
        bool follows_a_mark = s[-1] == '.' || s[-1] == ':';
        const char *last = follows_a_mark ? s - 2 : s - 1;
        bool is_abbreviation = last - title < 2 || !is_alnum(last[-1]) || !is_alnum(last[-2]);

        if (text_is_digit(*last) && (follows_a_mark || s[1] == '-'))
            return NULL; /* the number is part of the title: "Example 2:  A title" */
        if (s[1] == ' ' || scan_word(s, " - | -- ") > 0 || (follows_a_mark && !is_abbreviation))
            return s;
    }
    return NULL;
}

/* Finds body text that follows the title on the same line: "1. LIT   A lamp is called so while". */
static void find_run_in_text(const struct rfc_text *t, struct heading *h)
{
    const char *line = t->lines[h->line].text, *title = line + h->title_offset;

    if (!is_upper(*title) || !is_empty_or_underline(line_at(t, h->line - 1)) ||
        !continues_as_prose(t, h))
        return;

    const char *end = find_run_in_title_end(title),
               *text = end == NULL ? "" : end + strspn(end, " -");

    if (!begins_a_sentence(text))
        return;
    h->title_end = (size_t)(end - line);
    h->body_offset = (size_t)(text - line);
    h->line_count = 1;
}

/* ---- scoring --------------------------------------------------------------------------------- */

/* A numbered line with its surroundings: the input of the scoring rules below. */
struct numbered_line {
    const struct heading *heading;
    const struct rfc_line *line, *prev_line;
    const char *title;
    bool stands_alone; /* followed by an empty line, an underline, or body text on the same line */
};

static bool has_text_above(const struct numbered_line *k)
{
    return !is_empty_or_underline(k->prev_line);
}

static bool has_full_line_above(const struct numbered_line *k)
{
    return has_text_above(k) && k->prev_line->indent <= k->line->indent &&
           k->prev_line->len >= FULL_LINE_MIN - 10;
}

static bool has_run_in_text(const struct numbered_line *k)
{
    return k->heading->body_offset > 0;
}

/* Does text follow the title as in a list item: after a full stop, or after a single space? */
static bool has_list_item_layout(const struct numbered_line *k)
{
    const char *end = k->line->text + k->heading->title_end;

    return has_run_in_text(k) && (end[-1] == '.' || end[1] != ' ');
}

static bool has_text_below(const struct numbered_line *k)
{
    return !k->stands_alone;
}

static bool begins_a_paragraph(const struct numbered_line *k)
{
    return has_text_below(k) && k->line->len >= FULL_LINE_MIN;
}

static bool is_indented_and_wrapped(const struct numbered_line *k)
{
    return k->line->indent > 0 && k->heading->line_count > 1;
}

static bool ends_as_a_sentence(const struct numbered_line *k)
{
    const struct rfc_line *last = k->line + k->heading->line_count - 1;

    return k->stands_alone && !has_run_in_text(k) && *k->title != '\0' &&
           strchr(".,;", last->text[last->len - 1]) != NULL;
}

static bool has_no_initial_capital(const struct numbered_line *k)
{
    return !is_upper(*k->title) && !(k->heading->has_keyword && *k->title == '\0');
}

static bool is_justified(const struct numbered_line *k)
{
    return k->line->len >= FULL_LINE_MIN && !has_run_in_text(k) && strstr(k->title, "  ") != NULL;
}

static bool is_part_of_a_sentence(const struct numbered_line *k)
{
    return is_lower(*k->title) && is_alnum(k->title[-2]) &&
           (k->heading->has_keyword || !k->stands_alone || is_justified(k));
}

static bool has_no_letter(const struct numbered_line *k)
{
    return *k->title != '\0' && strpbrk(k->title, UPPER LOWER) == NULL;
}

static bool has_columns(const struct numbered_line *k)
{
    return !has_run_in_text(k) && strstr(k->title, "    ") != NULL;
}

/* Does the line begin like "C Grammar", with no dot after the letter? */
static bool begins_with_letter(const struct rfc_line *l)
{
    return l->len > 2 && is_upper(l->text[0]) && l->text[1] == ' ' && is_upper(l->text[2]);
}

static bool has_lone_letter(const struct numbered_line *k)
{
    return begins_with_letter(k->line);
}

static bool is_centred_in_capitals(const struct numbered_line *k)
{
    return k->heading->is_centred && k->stands_alone && strpbrk(k->title, LOWER) == NULL;
}

static bool is_indented(const struct numbered_line *k)
{
    return k->line->indent > 0 && !is_centred_in_capitals(k);
}

static bool is_indented_without_dot(const struct numbered_line *k)
{
    return is_indented(k) && line_after_indent(k->line)[strlen(k->heading->number)] == ' ';
}

/*
 * The weight that each feature adds to a line's score. List items have simple numbers such as "3",
 * so lines with such numbers are penalised more than "3.1" or "Appendix A". In the examples, "/"
 * marks a line break.
 */
static const struct {
    bool (*is_present)(const struct numbered_line *k);
    int simple_weight, other_weight;
} features[] = {
    /* clang-format off */
    {has_text_above,            -7,  -7}, /* "as follows: / 1. Open" */
    {has_full_line_above,       -7,  -7}, /* "... as described in Section / 4.2. Then" */
    {has_run_in_text,        -6,  -3}, /* "1. LIT   A lamp is called so while" */
    {has_list_item_layout,        -4,   0}, /* "1. Open the file.  Then read it" */
    {has_text_below,            -3,  -3}, /* "1. Scope / This memo" */
    {begins_a_paragraph,        -8,   0}, /* "1. The sender waits ... and then / it sends" */
    {is_indented_and_wrapped,   -6,   0}, /* "   1. A title ... so long that it / wraps" */
    {ends_as_a_sentence,        -7,  -2}, /* "1. Open the file." */
    {has_no_initial_capital,           -7,  -2}, /* "1. open" */
    {is_justified,              -6,   0}, /* "1. The  sender  waits  for ..." */
    {is_part_of_a_sentence,    -12, -12}, /* "Appendix A has more" */
    {has_no_letter,             -6,  -6}, /* "0 1 2 3" */
    {has_columns,              -11,  -6}, /* "2    Busy     Try again" */
    {has_lone_letter,           -6,   0}, /* "A Short Digression" */
    {is_centred_in_capitals,    +6,   0}, /* "            2. MODEL" */
    {is_indented,               -3,   0}, /* "   1. Open" */
    {is_indented_without_dot,   -1,   0}, /* "   1 Open" */
    /* clang-format on */
};

static int score_heading(const struct rfc_text *t, const struct heading *h)
{
    const struct numbered_line k = {.heading = h,
                                    .line = &t->lines[h->line],
                                    .prev_line = line_at(t, h->line - 1),
                                    .title = t->lines[h->line].text + h->title_offset,
                                    .stands_alone =
                                        h->body_offset > 0 ||
                                        is_empty_or_underline(line_at(t, h->line + h->line_count))};
    bool is_simple = h->level_count == 1 && !h->has_keyword;
    int score = HEADING_GOOD_SCORE;

    for (size_t i = 0; i < ARRAY_COUNT(features); i++) {
        int weight = is_simple ? features[i].simple_weight : features[i].other_weight;

        if (weight != 0 && features[i].is_present(&k))
            score += weight;
    }
    return score;
}

/* ---- headings -------------------------------------------------------------------------------- */

/*
 * Can s follow a heading's number? A lone "A" is just a word, and "1" must be followed by a space
 * or a dot.
 */
static bool can_follow_number(const char *number, const char *s)
{
    bool has_dot = *s == '.' || *s == ':';

    if (*s == '\0' || (has_dot && s[1] == '\0'))
        return strchr(number, '.') != NULL;
    if (has_dot)
        return s[1] == ' ' || is_alnum(s[1]);
    return *s == ' ' && (strpbrk(number, "0123456789") != NULL || s[1] == ' ');
}

bool heading_parse_numbered(const struct rfc_text *t, size_t line, bool roman, struct heading *out)
{
    const struct rfc_line *l = &t->lines[line];
    const char *s = line_after_indent(l);
    /* quick filter: most lines have no keyword */
    bool may_be_named = *s == 'A' || *s == 'C' || *s == 'S' || *s == 'P';
    size_t word = may_be_named ? scan_word(s, "Appendix |Annex |Chapter |Section |Part ") : 0;
    bool is_appendix = word > 0 && *s == 'A';
    char number[RFC_SECTION_SIZE];

    if (word > 0)
        s += word + strspn(s + word, " ");

    size_t n = scan_section(s, number);

    if (n == 0)
        return false;
    *out = (struct heading){.line = line,
                            .indent = l->indent,
                            .is_centred = is_centred(l),
                            .is_roman = roman,
                            .has_keyword = word > 0};
    memcpy(out->number, number, sizeof(number));
    s += n;

    const bool is_lettered = !roman && begins_with_letter(l) && line_at(t, line + 1)->len == 0;

    if (word == 0 && !can_follow_number(number, s) && !is_lettered)
        return false;
    if (word > 0 && *s != '\0' && strchr(" .:-", *s) == NULL)
        return false;
    if (*s == '.' || *s == ':')
        s++;
    s += strspn(s, " ");
    s += scan_word(s, "-- |- |: |\xe2\x80\x94 ");
    s += word > 0 ? strspn(s, " -") : strspn(s, " ");
    out->title_offset = (size_t)(s - l->text);
    if (!read_levels(out, roman, is_appendix) || is_toc_entry(l))
        return false;
    out->line_count = count_heading_lines(t, out);
    find_run_in_text(t, out);
    out->score = score_heading(t, out);
    /* Reject a wrapped table of contents entry, whose page number is on its last line. */
    return !is_toc_entry(l + out->line_count - 1) &&
           !(strstr(line_at(t, line + 1)->text, "....") != NULL && is_toc_entry(l + 1));
}

/* Is the line short and capitalised, and free of the punctuation of code and sentences? */
static bool looks_like_title(const struct rfc_line *l)
{
    const char *s = line_after_indent(l);

    return is_upper(*s) && l->len - l->indent <= FULL_LINE_MIN && l->len - l->indent >= 4 &&
           strchr(".,;", l->text[l->len - 1]) == NULL && strpbrk(s, "={}<>|;@_[") == NULL &&
           strstr(s, "   ") == NULL;
}

bool heading_parse_unnumbered(const struct rfc_text *t, size_t line, struct heading *out,
                              bool *is_common)
{
    static const char usual[] =
        "Abstract|Status of this Memo|Status of this Document|Status of Memo|Copyright Notice|"
        "Table of Contents|Contents|Introduction|Preface|Acknowledgements|Acknowledgments|"
        "Acknowledgement|Acknowledgment|Author's Address|Authors' Addresses|Author's Addresses|"
        "Authors' Address|Authors Addresses|Editor's Address|Editors' Addresses|Chair's Address|"
        "Contributors|Security Considerations|IANA Considerations|Index|Full Copyright Statement|"
        "IESG Note|Intellectual Property Statement|Intellectual Property|Appendix|Glossary";
    const struct rfc_line *l = &t->lines[line];

    if (line == 0 || l[-1].len > 0 ||
        (l->indent > 0 && !is_empty_or_underline(line_at(t, line + 1))) || !looks_like_title(l))
        return false;

    const struct rfc_line *next = line_at(t, line + 1);
    const char *s = line_after_indent(l);
    size_t n = scan_word(s, usual);

    if (n > 0 && s[n] == ':')
        n++;
    *is_common = (n > 0 && s[n] == '\0') || is_references_title(s);
    *out = (struct heading){.line = line,
                            .line_count = 1,
                            .title_offset = l->indent,
                            .indent = l->indent,
                            .is_centred = is_centred(l)};
    if (is_underline(next) && next->indent == l->indent && abs(next->len - l->len) <= 1)
        out->score = HEADING_GOOD_SCORE;
    return is_empty_or_underline(next) || (*is_common && l->indent == 0);
}
