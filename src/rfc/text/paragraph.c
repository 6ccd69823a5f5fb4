/*
 * Distinguishes prose from code and drawings by a paragraph's layout, characters and words. Pure.
 */
#include "paragraph.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/text/scan_helpers.h"

#include <stdlib.h>
#include <string.h>

#define RAGGED_LINE_MIN                                                                            \
    40 /* a line this long counts as wrapped if its sentence clearly continues */

/* Counts of the characters and words in some lines. */
struct text_counts {
    size_t letters, non_letters;
    size_t code_symbols; /* such as "=" and "{"; also counted in `non_letters` */
    bool has_drawing_chars;
    size_t words, stop_words;
};

/* ---- lines ----------------------------------------------------------------------------------- */

size_t line_marker_length(const struct rfc_line *l)
{
    const char *s = line_after_indent(l);
    size_t n = strcspn(s, " ");

    if (*s == '[' && l->part == RFC_PART_REFERENCES)
        return s[strcspn(s, "]")] == ']' ? strcspn(s, "]") + 1 : 0;
    if (s[n] != ' ')
        return 0;
    if ((n == 1 && strchr("*o-+", *s) != NULL) || (n == 3 && strncmp(s, "\xe2\x80\xa2", n) == 0))
        return n;
    if (n < 2 || n > 4 || (s[n - 1] != ')' && s[n - 1] != '.'))
        return 0;
    return n == 2 || *s == '(' || text_is_digit(*s) ? n : 0;
}

/* Does s begin with symbols that occur only in code and drawings? */
static bool starts_with_drawing_chars(const char *s)
{
    if (s[1] == '\0')
        return strchr("|{}\\", *s) != NULL;
    if (*s == '|')
        return true;

    const bool is_punctuation =
        *s == ',' || *s == '"' || *s == ')' || s[1] == ' ' || is_alnum(s[1]);

    return !is_punctuation && scan_word(s, "::=|+-|+=+|---|___|===|....|*/|-->|<--") > 0;
}

/*
 * Counts a line's characters by class. Returns false if the line is a code comment, or has a run of
 * at least `gap_limit` spaces.
 */
static bool count_chars(const char *s, size_t gap_limit, struct text_counts *n)
{
    size_t letters = 0, digits = 0;

    if (*s != '\0' && (!is_alnum(*s) || s[1] == ':') &&
        (*s == '|' || scan_word(s, "--|//|/*|#|;|C: |S: ") > 0))
        return false;
    /*
     * This hot loop runs over every byte of the RFC, so it counts letters and digits without
     * branching.
     */
    for (; *s != '\0'; s++) {
        const unsigned is_letter = (uint8_t)((*s | 0x20) - 'a') < 26;
        const unsigned is_digit = text_is_digit(*s);

        letters += is_letter;
        digits += is_digit;
        if (is_letter | is_digit | (unsigned)((*s == ' ') & (s[1] != ' ')))
            continue;
        if (*s == ' ' && strspn(s, " ") >= gap_limit)
            return false;
        if (*s == ' ')
            continue;
        if ((*s & 0x80) != 0) {
            letters++;
            continue;
        }
        n->has_drawing_chars |= starts_with_drawing_chars(s);
        if (strchr("=;{}<>_*", *s) != NULL)
            n->code_symbols++;
        n->non_letters++;
    }
    n->letters += letters;
    n->non_letters += digits;
    return true;
}

/*
 * Counts all words, and stop words such as "the", which are frequent in sentences but rare in code.
 */
static void count_words(const char *s, struct text_counts *n)
{
    static const char stop_word_list[] =
        " a all an and any are as at be by can for from has have if in is it"
        " its may must no not of on or see that the this to was when which"
        " will with ";
    char word[8] = " ";

    for (size_t len; (len = strcspn(s += strspn(s, " "), " ")) > 0; s += len) {
        n->words++;
        if (len > sizeof(word) - 3 || text_is_digit(*s) || (len > 1 ? !is_lower(s[1]) : *s != 'a'))
            continue;
        memcpy(word + 1, s, len);
        memcpy(word + 1 + len, " ", 2);
        word[1] = text_lower(word[1]);
        if (strstr(stop_word_list, word) != NULL)
            n->stop_words++;
    }
}

bool line_ends_sentence(const struct rfc_line *l)
{
    const char *end = l->text + l->len - 1;

    if (end > l->text && strchr(")\"", *end) != NULL)
        end--;
    return strchr(".:?!", *end) != NULL;
}

bool line_is_header_field(const struct rfc_line *l)
{
    const char *end = line_after_indent(l) + strcspn(line_after_indent(l), " ");

    return end[-1] == ':' && end[0] == ' ' && end[1] != ' ';
}

bool line_is_caption(const struct rfc_line *l)
{
    const char *s = line_after_indent(l);
    size_t n = scan_word(s, "Figure |Table |Fig. ");
    char next = s[n + strspn(s + n, "0123456789.- ")];

    return n > 0 && text_is_digit(s[n]) && (next == ':' || next == '\0' || is_upper(next));
}

/*
 * Does a short line have characters that are typical of code? "<...>" around an address is allowed.
 */
static bool has_code_chars(const char *s)
{
    bool has_address = strstr(s, "<http") != NULL || (strchr(s, '@') != NULL && is_upper(*s));
    bool begins_as_text = is_alnum(*s) || strchr("(\"*", *s) != NULL || (*s & 0x80) != 0 ||
                          (*s == '+' && text_is_digit(s[1]));

    return !begins_as_text || strpbrk(s, has_address ? "={}^" : "={}^<>") != NULL ||
           s[strlen(s) - 1] == ';';
}

bool line_is_wrapped(const struct rfc_line *l, size_t width)
{
    return l->len + 1 + strcspn(line_after_indent(l + 1), " ") > width;
}

/* ---- paragraphs ------------------------------------------------------------------------------ */

size_t line_term_length(const struct rfc_line *l)
{
    const char *s = line_after_indent(l), *gap = strstr(s, "    ");
    size_t n = gap != NULL ? (size_t)(gap - s) : 0;
    size_t letters = 0;

    for (size_t i = 0; i < n; i++) {
        if (strchr("=;{}|+\\", s[i]) != NULL || (s[i] == ' ' && s[i + 1] == ' '))
            return 0;
        if (is_alnum(s[i]))
            letters++;
    }
    return n < HANGING_INDENT_MAX && letters * 2 > n ? n : 0;
}

/* Is the line after l indented as a continuation of paragraph b, which begins at `first`? */
static bool next_line_is_aligned(const struct rfc_block *b, const struct rfc_line *first,
                                 const struct rfc_line *l)
{
    if (l > first)
        return l[1].indent == l->indent;
    if (b->has_term)
        return l[1].indent ==
               l->indent + b->marker_len + strspn(line_after_indent(l) + b->marker_len, " ");
    return abs(l[1].indent - l->indent) <= HANGING_INDENT_MAX;
}

/* Does the line after l begin a new list item, field or numbered row, and so end paragraph b? */
static bool next_line_begins_item(const struct rfc_block *b, const struct rfc_line *first,
                                  const struct rfc_line *l)
{
    const bool has_marker = line_marker_length(l + 1) > 0;

    if (has_marker && (line_ends_sentence(l) || l[1].indent != l->indent))
        return true;
    if (l[1].indent != first->indent)
        return false;
    if (b->marker_len > 0)
        return has_marker;
    if (line_is_header_field(first) && (line_is_header_field(l) || line_ends_sentence(l)) &&
        line_is_header_field(l + 1) && is_upper(*line_after_indent(l + 1)))
        return true;
    return text_is_digit(*line_after_indent(first)) && text_is_digit(*line_after_indent(l + 1));
}

static bool breaks_within_sentence(const struct rfc_line *l)
{
    return l->len >= RAGGED_LINE_MIN && is_lower(l->text[l->len - 1]) &&
           is_lower(*line_after_indent(l + 1)) && l[1].indent >= l->indent;
}

struct rfc_block paragraph_read(const struct rfc_text *t, const struct line_run *r, size_t line)
{
    const struct rfc_line *first = &t->lines[line], *l = first;
    struct rfc_block b = {.kind = RFC_BLOCK_PARAGRAPH, .line = line};

    b.marker_len = (uint16_t)line_marker_length(first);
    if (b.marker_len == 0) {
        b.marker_len = (uint16_t)line_term_length(first);
        b.has_term = b.marker_len > 0;
    }
    for (; l + 1 < &t->lines[r->end]; l++) {
        const bool is_wrapped = line_is_wrapped(l, r->wrap_column) || breaks_within_sentence(l);

        if (!is_wrapped || !next_line_is_aligned(&b, first, l) ||
            next_line_begins_item(&b, first, l))
            break;
    }
    b.end = (size_t)(l - t->lines) + 1;
    b.indent = (uint16_t)DI_MIN(l->indent, first->indent);
    b.hanging_indent = (uint16_t)(l->indent - b.indent);
    return b;
}

/*
 * Counts a paragraph's characters from `words` on. Returns false if it has code comments or
 * columns.
 */
static bool count_paragraph_chars(const struct rfc_line *first, const struct rfc_line *last,
                                  const char *words, struct text_counts *n)
{
    bool is_justified = last - first >= 2;

    for (const struct rfc_line *l = first; l < last; l++)
        is_justified &= l->len == first->len;
    for (const struct rfc_line *l = first; l <= last; l++) {
        const char *s = l == first ? words : line_after_indent(l);
        bool has_dash = l > first && l->indent == first->indent && strncmp(s, "-- ", 3) == 0;

        if (has_dash)
            s += 3;
        if (!count_chars(s, is_justified ? COLUMN_GAP_MIN + 2 : COLUMN_GAP_MIN, n))
            return false;
    }
    return true;
}

/* ---- grading --------------------------------------------------------------------------------- */

/* The input of the grading rules. */
struct paragraph {
    const struct rfc_block *block;
    const struct rfc_line *first_line, *last_line;
    const char *text_start; /* the first line, after its bullet or term */
    bool is_assignment;     /* the paragraph begins with "name =" */
    bool ends_sentence;     /* the paragraph has several words, and ends like a sentence */
    struct text_counts counts;
};

/* Counts digits and punctuation. Characters that are common in code count three times. */
static size_t weigh_non_letters(const struct paragraph *p)
{
    return p->counts.non_letters + 2 * p->counts.code_symbols;
}

static bool has_assignment_arrow(const struct paragraph *p)
{
    return p->counts.code_symbols > 0 && strstr(p->text_start, " <- ") != NULL;
}

static bool is_plain_caption(const struct paragraph *p)
{
    return line_is_caption(p->first_line) && !p->counts.has_drawing_chars;
}

static bool is_plain_prose(const struct paragraph *p)
{
    if (p->counts.has_drawing_chars || p->is_assignment || p->block->has_term)
        return false;
    if (p->ends_sentence)
        return weigh_non_letters(p) * 2 <= p->counts.letters;
    return p->first_line < p->last_line && weigh_non_letters(p) * 8 <= p->counts.letters;
}

static bool is_list_item(const struct paragraph *p)
{
    if (p->block->marker_len == 0 || p->block->has_term ||
        p->counts.letters <= p->counts.code_symbols)
        return false;

    const bool is_mostly_text =
        is_alnum(*p->text_start) && p->counts.non_letters * 2 <= p->counts.letters;
    const bool ends_as_code = strchr("|{}", p->last_line->text[p->last_line->len - 1]) != NULL;

    return (!p->counts.has_drawing_chars || is_mostly_text) && !ends_as_code;
}

static bool is_grammar_rule(const struct paragraph *p)
{
    return p->is_assignment && strpbrk(p->text_start, ";/") != NULL;
}

static bool is_sentence_with_code(const struct paragraph *p)
{
    const bool has_many_stop_words =
        p->counts.stop_words >= 3 && p->counts.stop_words * 7 >= p->counts.words;

    return p->ends_sentence && has_many_stop_words && weigh_non_letters(p) * 2 <= p->counts.letters;
}

static bool is_drawing(const struct paragraph *p)
{
    return p->counts.has_drawing_chars ||
           (p->counts.letters == 0 && !text_is_digit(*p->text_start));
}

static bool is_sentence_with_numbers(const struct paragraph *p)
{
    const size_t stop_words_min = p->ends_sentence ? 1 : 2;

    return !p->is_assignment && p->counts.stop_words >= stop_words_min &&
           p->counts.code_symbols * 8 <= p->counts.letters;
}

static bool is_table_row(const struct paragraph *p)
{
    return p->block->has_term && !p->ends_sentence && p->first_line == p->last_line &&
           line_after_indent(p->first_line)[p->block->marker_len - 1] != ':';
}

/* A data dump has several lines, with many digits or only one word per line. */
static bool is_data_dump(const struct paragraph *p)
{
    const size_t lines = p->block->end - p->block->line;

    return lines > 1 &&
           (p->counts.non_letters * 3 > p->counts.letters * 2 || p->counts.words <= lines);
}

static bool is_code(const struct paragraph *p)
{
    return p->is_assignment || p->counts.code_symbols * 6 > p->counts.letters ||
           has_code_chars(p->text_start);
}

struct grading_rule {
    bool (*matches)(const struct paragraph *p);
    enum paragraph_grade grade;
};

/* These rules need only character counts, and classify nearly all prose. */
static const struct grading_rule character_rules[] = {
    {has_assignment_arrow, GRADE_PREFORMATTED}, /* "count <- count + 1" */
    {is_plain_caption, GRADE_LABEL},            /* "Figure 3: The Header" */
    {is_plain_prose, GRADE_PROSE},              /* "The sender waits." */
    {is_list_item, GRADE_PROSE},                /* "o  a | b: a divides b" */
    {is_grammar_rule, GRADE_PREFORMATTED},      /* "sign = plus / minus ; It is not in the sum." */
};

/* These rules run second, because counting words is slow. */
static const struct grading_rule word_rules[] = {
    {is_sentence_with_code, GRADE_PROSE},    /* "The arrow --> is a sign for a message." */
    {is_drawing, GRADE_PREFORMATTED},        /* "Client ---> Server" */
    {is_sentence_with_numbers, GRADE_PROSE}, /* "Use 1024, 2048 or 4096." */
    {is_table_row, GRADE_PREFORMATTED},      /* "MX      Mail Exchanger" */
    {is_data_dump, GRADE_PREFORMATTED},      /* several full lines of "30 82 01 0a" */
    {is_code, GRADE_CODE},                   /* "close(fd);" */
};

enum paragraph_grade paragraph_grade(const struct rfc_text *t, const struct rfc_block *b)
{
    const struct rfc_line *first = &t->lines[b->line], *last = &t->lines[b->end - 1];
    const char *marker_end = line_after_indent(first) + b->marker_len;
    const char *words = marker_end + strspn(marker_end, " ");
    const char *word_end = words + strcspn(words, " ");
    struct paragraph p = {.block = b,
                          .first_line = first,
                          .last_line = last,
                          .text_start = words,
                          .is_assignment = word_end[strspn(word_end, " ")] == '=',
                          .ends_sentence =
                              line_ends_sentence(last) && (first < last || *word_end == ' ')};

    if (!count_paragraph_chars(first, last, words, &p.counts))
        return GRADE_PREFORMATTED;
    for (size_t i = 0; i < ARRAY_COUNT(character_rules); i++)
        if (character_rules[i].matches(&p))
            return character_rules[i].grade;

    for (const struct rfc_line *l = first; l <= last; l++)
        count_words(l == first ? words : line_after_indent(l), &p.counts);
    for (size_t i = 0; i < ARRAY_COUNT(word_rules); i++)
        if (word_rules[i].matches(&p))
            return word_rules[i].grade;
    return GRADE_LABEL;
}

bool paragraph_is_aside(const struct rfc_text *t, size_t line, size_t end)
{
    struct text_counts n = {0};

    for (const struct rfc_line *l = &t->lines[line]; l < &t->lines[end]; l++) {
        const char *s = line_after_indent(l), *words = s + 1 + strspn(s + 1, " ");

        if (*s != '|' || l->indent != t->lines[line].indent || (*words != '\0' && words < s + 3) ||
            !count_chars(words, COLUMN_GAP_MIN, &n))
            return false;
        count_words(words, &n);
    }
    return !n.has_drawing_chars && n.stop_words >= 2 && n.stop_words * 8 >= n.words;
}
