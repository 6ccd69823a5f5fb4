/* See blocks.h. A paragraph is known by its words, and by lines that were filled up to the margin. */
#include "p2pdi/common/rfc/blocks.h"

#include "p2pdi/common/base/array.h"
#include "parse.h"

#include <stdlib.h>
#include <string.h>

#define WIDTH_MIN 56 /* of a paragraph, with its next word */
#define SLACK 8      /* columns that a filled line may leave unused */
#define HANGING_MAX 24
#define LEAD_IN_WORDS 6 /* in lower case */

bool rfc_line_joins_next(const struct rfc_line *l)
{
    const char *end = l->text + l->len, *word = strrchr(l->text, ' ');

    word = word == NULL ? l->text : word + 1;
    return end - word > 1 &&
           ((end[-1] == '-' && end[-2] != '-') || end[-1] == '/' ||
            (*word == '<' && strstr(word, "://") != NULL && strchr(word, '>') == NULL));
}

/* Returns the length of the bullet, number or label that begins an item; 0: there is none. */
static size_t marker_of(const struct rfc_line *l)
{
    const char *s = line_words(l);
    size_t n = strcspn(s, " ");

    if (*s == '[' && l->part == RFC_PART_REFERENCES)
        return s[strcspn(s, "]")] == ']' ? strcspn(s, "]") + 1 : 0;
    if (s[n] != ' ')
        return 0;
    if ((n == 1 && strchr("*o-+", *s) != NULL) || (n == 3 && strncmp(s, "\xe2\x80\xa2", n) == 0))
        return n;
    return n >= 2 && n <= 4 && (s[n - 1] == ')' || s[n - 1] == '.') &&
                   (n == 2 || *s == '(' || text_is_digit(*s))
               ? n
               : 0;
}

/* Do signs begin here that only code and drawings have? */
static bool is_drawn(const char *s)
{
    if (s[1] == '\0')
        return strchr("|{}\\", *s) != NULL;
    return *s == '|' || (s[1] != ' ' && !is_alnum(s[1]) &&
                         scan_word(s, "::=|+-|---|___|===|....|*/|-->|<--") > 0);
}

/* Has it nothing that code and drawings have, and no gap wider than gap_max? */
static bool is_words(const char *s, size_t gap_max, size_t *letters, size_t *others)
{
    if (scan_word(s, "--|//|/*|#|;|C: |S: ") > 0)
        return false;

    size_t letters_here = 0;

    /* All bytes of a text pass this loop. Most are letters and blanks, which take no branch. */
    for (size_t gap = 0; *s != '\0'; s++) {
        bool is_blank = *s == ' ', is_letter = is_lower((char)(*s | 0x20)) | ((*s & 0x80) != 0);

        gap = (gap + 1) * is_blank;
        letters_here += is_letter;
        if (gap > gap_max)
            return false;
        if (is_letter | is_blank)
            continue;
        if (is_drawn(s))
            return false;
        *others += strchr("=;{}<>_*", *s) != NULL ? 3 : 1;
    }
    *letters += letters_here;
    return true;
}

/* Is it the beginning of a sentence that an example ends? */
static bool is_lead_in(const char *s)
{
    size_t words = 0;

    for (const char *blank = s; (blank = strchr(blank, ' ')) != NULL; blank++)
        words += is_lower(blank[1]);
    return is_upper(s[0]) && (is_lower(s[1]) || s[1] == ' ') && words >= LEAD_IN_WORDS;
}

static bool is_paragraph(const struct rfc_text *t, const struct rfc_block *b)
{
    const struct rfc_line *first = &t->lines[b->line], *last = &t->lines[b->end - 1];
    const char *words = line_words(first) + b->marker;
    size_t width = WIDTH_MIN, letters = 0, others = 0;
    bool is_justified = last - first >= 2;

    if (first->part == RFC_PART_HEAD || first->part == RFC_PART_CONTENTS)
        return false;
    if (first->part == RFC_PART_REFERENCES && b->marker > 0 && *line_words(first) == '[')
        return true;
    for (const struct rfc_line *l = first; l < last; l++) {
        width = l->len > width + SLACK ? (size_t)l->len - SLACK : width;
        is_justified &= l->len == first->len;
    }
    words += strspn(words, " ");
    for (const struct rfc_line *l = first; l <= last; l++) {
        if (!is_words(l == first ? words : line_words(l), is_justified ? 5 : 3, &letters, &others))
            return false;
        if (l > first && l->indent != last->indent)
            return false;
        if (l < last && l->len + 1 + strcspn(line_words(l + 1), " ") <= width)
            return false;
    }
    /* "name = value" begins a rule of a grammar. */
    words += strcspn(words, " ");
    if (words[strspn(words, " ")] == '=' || abs(last->indent - first->indent) > HANGING_MAX)
        return false;

    const char *end = last->text + last->len - 1;
    bool ends_sentence =
        strchr(".:?!", end[end > last->text && strchr(")\"", *end) != NULL ? -1 : 0]) != NULL;

    if (ends_sentence || b->marker > 0)
        return (first < last || *words == ' ' || b->marker > 0) && others * 2 <= letters;
    return (first < last || is_lead_in(line_words(first))) && others * 8 <= letters;
}

/* Is the first line a term, and are the others a paragraph below it that explains it? */
static bool begins_with_term(const struct rfc_text *t, const struct rfc_block *b)
{
    const struct rfc_line *term = &t->lines[b->line];
    size_t letters = 0, others = 0;

    return b->end - b->line > 2 && term[1].indent > term->indent && *line_words(term + 1) != '"' &&
           is_words(line_words(term), 2, &letters, &others) &&
           is_paragraph(t, &(struct rfc_block){.line = b->line + 1, .end = b->end});
}

/* Returns the line behind a run of lines. The next item of a list begins a new run. */
static size_t run_end(const struct rfc_text *t, size_t line)
{
    const struct rfc_line *first = &t->lines[line];
    bool is_item = marker_of(first) > 0;

    for (line++; line < t->count && t->lines[line].len > 0; line++) {
        const struct rfc_line *l = &t->lines[line];
        const struct rfc_section *s = rfc_text_section_at(t, line);

        if ((s != NULL && s->line == line) ||
            (is_item && l->indent == first->indent && marker_of(l) > 0))
            break;
    }
    return line;
}

/* Is the text behind these lines part of a module? Its comments would pass for paragraphs. */
static bool is_code_after(const struct rfc_text *t, const struct rfc_block *b, bool in_code)
{
    for (size_t i = b->line; i < b->end; i++) {
        const char *s = line_words(&t->lines[i]);

        if (scan_word(s, "<CODE BEGINS>") > 0 || strstr(s, "::= BEGIN") != NULL ||
            strcmp(s, "BEGIN") == 0)
            in_code = true;
        else if (scan_word(s, "<CODE ENDS>") > 0 || strcmp(s, "END") == 0)
            in_code = false;
    }
    return in_code;
}

static struct rfc_block read_heading(const struct rfc_text *t, const struct rfc_section *s)
{
    struct rfc_block b = {.kind = RFC_BLOCK_HEADING,
                          .line = s->line,
                          .end = s->line + s->heading_lines,
                          .indent = t->lines[s->line].indent};

    if (s->text_at == 0)
        return b;

    struct rfc_block run = {
        .line = s->line, .end = run_end(t, s->line), .marker = (uint16_t)(s->text_at - b.indent)};

    if (is_paragraph(t, &run))
        b.end = run.end;
    return b;
}

static struct rfc_block read_block(const struct rfc_text *t, size_t line, bool *in_code)
{
    const struct rfc_section *s = rfc_text_section_at(t, line);
    const struct rfc_line *first = &t->lines[line];
    struct rfc_block b = {.line = line, .indent = first->indent};

    if (s != NULL && s->line == line) {
        *in_code = false;
        return read_heading(t, s);
    }
    b.end = run_end(t, line);
    b.marker = (uint16_t)marker_of(first);
    for (size_t i = line; i < b.end; i++)
        b.indent = t->lines[i].indent < b.indent ? t->lines[i].indent : b.indent;
    if (!*in_code && is_paragraph(t, &b)) {
        b.kind = RFC_BLOCK_PARAGRAPH;
        b.hanging = (uint16_t)(t->lines[b.end - 1].indent - b.indent);
    } else if (!*in_code && begins_with_term(t, &b)) {
        b.kind = RFC_BLOCK_PARAGRAPH;
        b.end = line + 1;
    } else {
        b.marker = 0;
        *in_code = is_code_after(t, &b, *in_code);
    }
    return b;
}

enum di_err rfc_blocks_find(const struct rfc_text *t, struct rfc_block **out, size_t *count)
{
    struct rfc_block *all = NULL;
    size_t n = 0, cap = 0;
    bool in_code = false;

    for (size_t line = 0, step = 0; line < t->count; line++) {
        if (t->lines[line].len == 0)
            continue;
        if (rfc_text_is_cancelled(t, step++)) {
            free(all);
            return DI_CANCELLED;
        }

        struct rfc_block b = read_block(t, line, &in_code);

        if (n > 0 && b.kind == RFC_BLOCK_SHAPE && all[n - 1].kind == RFC_BLOCK_SHAPE) {
            all[n - 1].end = b.end;
            all[n - 1].indent = b.indent < all[n - 1].indent ? b.indent : all[n - 1].indent;
        } else if (ARRAY_ROOM(all, n, cap)) {
            all[n++] = b;
        } else {
            free(all);
            return DI_NOMEM;
        }
        line = b.end - 1;
    }
    *out = all;
    *count = n;
    return DI_OK;
}
