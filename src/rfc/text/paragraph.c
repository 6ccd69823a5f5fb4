/* Tells prose from code and drawings, by a paragraph's layout, characters and words. Pure. */
#include "paragraph.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/rfc/text/parse.h"

#include <stdlib.h>
#include <string.h>

#define RAGGED_MIN 40 /* a line this long counts as wrapped if its sentence clearly continues */

/* Counts of the characters and words in some lines. */
struct tally {
    size_t letters, others;
    size_t signs; /* characters that are common in code, such as "=" and "{"; also in `others` */
    bool is_drawn;
    size_t words, small_words;
};

/* ---- lines ----------------------------------------------------------------------------------- */

size_t line_marker_length(const struct rfc_line *l)
{
    const char *s = line_words(l);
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

/* Do signs begin here that only code and drawings have? */
static bool is_drawn(const char *s)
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
 * Counts a line's characters by class. Returns false for a code comment, or a gap of gap_limit
 * blanks.
 */
static bool count_bytes(const char *s, size_t gap_limit, struct tally *n)
{
    size_t letters = 0, digits = 0;

    if (*s != '\0' && (!is_alnum(*s) || s[1] == ':') &&
        (*s == '|' || scan_word(s, "--|//|/*|#|;|C: |S: ") > 0))
        return false;
    /* This loop sees every byte of a text, so it counts letters and digits without branching. */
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
        n->is_drawn |= is_drawn(s);
        if (strchr("=;{}<>_*", *s) != NULL)
            n->signs++;
        n->others++;
    }
    n->letters += letters;
    n->others += digits;
    return true;
}

/* Counts all words, and small ones such as "the". Sentences have many of those; code has few. */
static void count_words(const char *s, struct tally *n)
{
    static const char small[] =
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
        if (strstr(small, word) != NULL)
            n->small_words++;
    }
}

bool line_ends_sentence(const struct rfc_line *l)
{
    const char *end = l->text + l->len - 1;

    if (end > l->text && strchr(")\"", *end) != NULL)
        end--;
    return strchr(".:?!", *end) != NULL;
}

bool line_is_caption(const struct rfc_line *l)
{
    const char *s = line_words(l);
    size_t n = scan_word(s, "Figure |Table |Fig. ");
    char next = s[n + strspn(s + n, "0123456789.- ")];

    return n > 0 && text_is_digit(s[n]) && (next == ':' || next == '\0' || is_upper(next));
}

/*
 * Does a short line have characters that are typical of code? "<...>" around an address is allowed.
 */
static bool has_code(const char *s)
{
    bool has_address = strstr(s, "<http") != NULL || (strchr(s, '@') != NULL && is_upper(*s));
    bool begins_as_text = is_alnum(*s) || strchr("(\"*", *s) != NULL || (*s & 0x80) != 0 ||
                          (*s == '+' && text_is_digit(s[1]));

    return !begins_as_text || strpbrk(s, has_address ? "={}^" : "={}^<>") != NULL ||
           s[strlen(s) - 1] == ';';
}

bool line_is_filled(const struct rfc_line *l, size_t width)
{
    return l->len + 1 + strcspn(line_words(l + 1), " ") > width;
}

/* ---- paragraphs ------------------------------------------------------------------------------ */

size_t line_term_length(const struct rfc_line *l)
{
    const char *s = line_words(l), *gap = strstr(s, "    ");
    size_t n = gap != NULL ? (size_t)(gap - s) : 0;
    size_t letters = 0;

    for (size_t i = 0; i < n; i++) {
        if (strchr("=;{}|+\\", s[i]) != NULL || (s[i] == ' ' && s[i + 1] == ' '))
            return 0;
        if (is_alnum(s[i]))
            letters++;
    }
    return n < HANGING_MAX && letters * 2 > n ? n : 0;
}

/* Is the line after l indented as a further line of paragraph b, which begins at `first`? */
static bool next_is_aligned(const struct rfc_block *b, const struct rfc_line *first,
                            const struct rfc_line *l)
{
    if (l > first)
        return l[1].indent == l->indent;
    if (b->has_term)
        return l[1].indent == l->indent + b->marker + strspn(line_words(l) + b->marker, " ");
    return abs(l[1].indent - l->indent) <= HANGING_MAX;
}

/* Does the line after l begin a new list item or numbered row, and so end paragraph b? */
static bool next_begins_item(const struct rfc_block *b, const struct rfc_line *first,
                             const struct rfc_line *l)
{
    const bool has_marker = line_marker_length(l + 1) > 0;

    if (has_marker && (line_ends_sentence(l) || l[1].indent != l->indent))
        return true;
    if (l[1].indent != first->indent)
        return false;
    if (b->marker > 0)
        return has_marker;
    return text_is_digit(*line_words(first)) && text_is_digit(*line_words(l + 1));
}

static bool breaks_within_sentence(const struct rfc_line *l)
{
    return l->len >= RAGGED_MIN && is_lower(l->text[l->len - 1]) && is_lower(*line_words(l + 1)) &&
           l[1].indent >= l->indent;
}

struct rfc_block paragraph_read(const struct rfc_text *t, const struct run *r, size_t line)
{
    const struct rfc_line *first = &t->lines[line], *l = first;
    struct rfc_block b = {.kind = RFC_BLOCK_PARAGRAPH, .line = line};

    b.marker = (uint16_t)line_marker_length(first);
    if (b.marker == 0) {
        b.marker = (uint16_t)line_term_length(first);
        b.has_term = b.marker > 0;
    }
    for (; l + 1 < &t->lines[r->end]; l++) {
        const bool is_wrapped = line_is_filled(l, r->width) || breaks_within_sentence(l);

        if (!is_wrapped || !next_is_aligned(&b, first, l) || next_begins_item(&b, first, l))
            break;
    }
    b.end = (size_t)(l - t->lines) + 1;
    b.indent = (uint16_t)DI_MIN(l->indent, first->indent);
    b.hanging = (uint16_t)(l->indent - b.indent);
    return b;
}

/*
 * Counts a paragraph's characters from `words` on. Returns false if it has code comments or
 * columns.
 */
static bool count_paragraph(const struct rfc_line *first, const struct rfc_line *last,
                            const char *words, struct tally *n)
{
    bool is_justified = last - first >= 2;

    for (const struct rfc_line *l = first; l < last; l++)
        is_justified &= l->len == first->len;
    for (const struct rfc_line *l = first; l <= last; l++) {
        const char *s = l == first ? words : line_words(l);
        bool has_dash = l > first && l->indent == first->indent && strncmp(s, "-- ", 3) == 0;

        if (has_dash)
            s += 3;
        if (!count_bytes(s, is_justified ? GAP + 2 : GAP, n))
            return false;
    }
    return true;
}

/* ---- grading --------------------------------------------------------------------------------- */

/* What the grading rules know about a paragraph. */
struct paragraph {
    const struct rfc_block *block;
    const struct rfc_line *first, *last;
    const char *words;  /* the first line, after its bullet or term */
    bool is_assignment; /* the paragraph begins with "name =" */
    bool is_ended;      /* the paragraph has several words, and ends like a sentence */
    struct tally n;
};

/* Counts digits and punctuation. Characters that are common in code count three times. */
static size_t weigh_non_letters(const struct paragraph *p)
{
    return p->n.others + 2 * p->n.signs;
}

static bool has_assignment_arrow(const struct paragraph *p)
{
    return p->n.signs > 0 && strstr(p->words, " <- ") != NULL;
}

static bool is_plain_caption(const struct paragraph *p)
{
    return line_is_caption(p->first) && !p->n.is_drawn;
}

static bool is_plain_prose(const struct paragraph *p)
{
    if (p->n.is_drawn || p->is_assignment || p->block->has_term)
        return false;
    if (p->is_ended)
        return weigh_non_letters(p) * 2 <= p->n.letters;
    return p->first < p->last && weigh_non_letters(p) * 8 <= p->n.letters;
}

static bool is_list_item(const struct paragraph *p)
{
    if (p->block->marker == 0 || p->block->has_term || p->n.letters <= p->n.signs)
        return false;

    const bool is_mostly_text = is_alnum(*p->words) && p->n.others * 2 <= p->n.letters;
    const bool ends_as_code = strchr("|{}", p->last->text[p->last->len - 1]) != NULL;

    return (!p->n.is_drawn || is_mostly_text) && !ends_as_code;
}

static bool is_grammar_rule(const struct paragraph *p)
{
    return p->is_assignment && strpbrk(p->words, ";/") != NULL;
}

static bool is_sentence_with_code(const struct paragraph *p)
{
    const bool has_many_small_words = p->n.small_words >= 3 && p->n.small_words * 7 >= p->n.words;

    return p->is_ended && has_many_small_words && weigh_non_letters(p) * 2 <= p->n.letters;
}

static bool is_drawing(const struct paragraph *p)
{
    return p->n.is_drawn || (p->n.letters == 0 && !text_is_digit(*p->words));
}

static bool is_sentence_with_numbers(const struct paragraph *p)
{
    const size_t small_words_min = p->is_ended ? 1 : 2;

    return !p->is_assignment && p->n.small_words >= small_words_min &&
           p->n.signs * 8 <= p->n.letters;
}

static bool is_table_row(const struct paragraph *p)
{
    return p->block->has_term && !p->is_ended && p->first == p->last &&
           line_words(p->first)[p->block->marker - 1] != ':';
}

/* A dump has several lines, with many digits or with one word in each. */
static bool is_dump(const struct paragraph *p)
{
    const size_t lines = p->block->end - p->block->line;

    return lines > 1 && (p->n.others * 3 > p->n.letters * 2 || p->n.words <= lines);
}

static bool is_code(const struct paragraph *p)
{
    return p->is_assignment || p->n.signs * 6 > p->n.letters || has_code(p->words);
}

struct grading_rule {
    bool (*fits)(const struct paragraph *p);
    enum grade grade;
};

/* These rules need only counts of characters, and decide nearly all prose. Each has an example. */
static const struct grading_rule character_rules[] = {
    {has_assignment_arrow, GRADE_SHAPE}, /* "count <- count + 1" */
    {is_plain_caption, GRADE_LABEL},     /* "Figure 3: The Header" */
    {is_plain_prose, GRADE_PROSE},       /* "The sender waits." */
    {is_list_item, GRADE_PROSE},         /* "o  a | b: a divides b" */
    {is_grammar_rule, GRADE_SHAPE},      /* "sign = plus / minus ; It is not in the sum." */
};

/* These rules come second, since they need counts of words, which are slow. Each has an example. */
static const struct grading_rule word_rules[] = {
    {is_sentence_with_code, GRADE_PROSE},    /* "The arrow --> is a sign for a message." */
    {is_drawing, GRADE_SHAPE},               /* "Client ---> Server" */
    {is_sentence_with_numbers, GRADE_PROSE}, /* "Use 1024, 2048 or 4096." */
    {is_table_row, GRADE_SHAPE},             /* "MX      Mail Exchanger" */
    {is_dump, GRADE_SHAPE},                  /* several full lines of "30 82 01 0a" */
    {is_code, GRADE_CODE},                   /* "close(fd);" */
};

enum grade paragraph_grade(const struct rfc_text *t, const struct rfc_block *b)
{
    const struct rfc_line *first = &t->lines[b->line], *last = &t->lines[b->end - 1];
    const char *marker_end = line_words(first) + b->marker;
    const char *words = marker_end + strspn(marker_end, " ");
    const char *word_end = words + strcspn(words, " ");
    struct paragraph p = {.block = b,
                          .first = first,
                          .last = last,
                          .words = words,
                          .is_assignment = word_end[strspn(word_end, " ")] == '=',
                          .is_ended =
                              line_ends_sentence(last) && (first < last || *word_end == ' ')};

    if (!count_paragraph(first, last, words, &p.n))
        return GRADE_SHAPE;
    for (size_t i = 0; i < sizeof(character_rules) / sizeof(character_rules[0]); i++)
        if (character_rules[i].fits(&p))
            return character_rules[i].grade;

    for (const struct rfc_line *l = first; l <= last; l++)
        count_words(l == first ? words : line_words(l), &p.n);
    for (size_t i = 0; i < sizeof(word_rules) / sizeof(word_rules[0]); i++)
        if (word_rules[i].fits(&p))
            return word_rules[i].grade;
    return GRADE_LABEL;
}

bool paragraph_is_aside(const struct rfc_text *t, size_t line, size_t end)
{
    struct tally n = {0};

    for (const struct rfc_line *l = &t->lines[line]; l < &t->lines[end]; l++) {
        const char *s = line_words(l), *words = s + 1 + strspn(s + 1, " ");

        if (*s != '|' || l->indent != t->lines[line].indent || (*words != '\0' && words < s + 3) ||
            !count_bytes(words, GAP, &n))
            return false;
        count_words(words, &n);
    }
    return !n.is_drawn && n.small_words >= 2 && n.small_words * 8 >= n.words;
}
