/*
 * Divides a text into paragraphs, which may be reflowed, and shapes, which keep their layout. Pure.
 * A run is the lines between two empty ones. It flows or keeps its shape as a whole. If it flows,
 * each line that was not filled up to the margin ends a paragraph. Labels, such as "Type" or
 * "Example:", are judged by what stands around them.
 */
#include "p2pdi/rfc/text/blocks.h"

#include "p2pdi/common/base/array.h"
#include "p2pdi/rfc/text/parse.h"
#include "p2pdi/rfc/text/table.h"

#include <stdlib.h>
#include <string.h>

#define WIDTH_MIN 56  /* the narrowest width at which paragraphs are assumed to be wrapped */
#define STRICT_MIN 64 /* replaces WIDTH_MIN in a run of lines that has several paragraphs */
#define RAGGED_MIN 40 /* a line this long counts as wrapped if its sentence clearly continues */
#define SLACK 8       /* columns that a filled line may leave unused */
#define HANGING_MAX 32
#define GAP 4 /* so many blanks separate columns */

enum grade {
    GRADE_SHAPE, /* a drawing or table, whose layout must stay */
    GRADE_CODE,  /* looks like code, but can be reflowed without harm */
    GRADE_LABEL,
    GRADE_PROSE
};

/* Counts of the characters and words in some lines. */
struct tally {
    size_t letters, others;
    size_t signs; /* characters that are common in code, such as "=" and "{"; also in `others` */
    bool is_drawn;
    size_t words, small_words;
};

struct run {
    size_t line, end;
    size_t width; /* the estimated column at which the lines were wrapped */
};

struct finder {
    const struct rfc_text *t;
    struct rfc_block *all;
    size_t count, cap;
    enum di_err err; /* the first error; it ends the work */
    size_t settled;  /* blocks before this index are final; later ones may still be merged */
    size_t section;  /* index of the next section whose heading is still to come */
    bool in_module, in_table;
};

/* ---- lines ----------------------------------------------------------------------------------- */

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

static bool is_reference(const struct rfc_line *l)
{
    return l->part == RFC_PART_REFERENCES && *line_words(l) == '[' && marker_of(l) > 0;
}

/* Do signs begin here that only code and drawings have? */
static bool is_drawn(const char *s)
{
    if (s[1] == '\0')
        return strchr("|{}\\", *s) != NULL;
    return *s == '|' || (*s != ',' && *s != '"' && *s != ')' && s[1] != ' ' && !is_alnum(s[1]) &&
                         scan_word(s, "::=|+-|+=+|---|___|===|....|*/|-->|<--") > 0);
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
    /* All bytes of a text pass this loop. Letters, digits and single blanks take one branch. */
    for (; *s != '\0'; s++) {
        const unsigned is_letter = (uint8_t)((*s | 0x20) - 'a') < 26;
        const unsigned is_digit = text_is_digit(*s);

        letters += is_letter;
        digits += is_digit;
        if (is_letter | is_digit | (unsigned)((*s == ' ') & (s[1] != ' ')))
            continue;
        if (*s == ' ' && strspn(s, " ") >= gap_limit)
            return false;
        letters += (*s & 0x80) != 0;
        if (*s == ' ' || (*s & 0x80) != 0)
            continue;
        n->is_drawn |= is_drawn(s);
        n->signs += strchr("=;{}<>_*", *s) != NULL;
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
        n->small_words += strstr(small, word) != NULL;
    }
}

static bool ends_sentence(const struct rfc_line *l)
{
    const char *end = l->text + l->len - 1;

    return strchr(".:?!", end[end > l->text && strchr(")\"", *end) != NULL ? -1 : 0]) != NULL;
}

static bool is_caption(const struct rfc_line *l)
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

/* Does the sentence go on in the next line, because its next word had no room in this one? */
static bool is_filled(const struct rfc_line *l, size_t width)
{
    return l->len + 1 + strcspn(line_words(l + 1), " ") > width;
}

/* ---- paragraphs ------------------------------------------------------------------------------ */

/* Returns the length of a term that stands in a column of its own; 0: there is none. */
static size_t term_of(const struct rfc_line *l)
{
    const char *s = line_words(l), *gap = strstr(s, "    ");
    size_t n = gap != NULL ? (size_t)(gap - s) : 0;
    struct tally term = {0};

    for (size_t i = 0; i < n; i++) {
        term.signs += strchr("=;{}|+\\", s[i]) != NULL || (s[i] == ' ' && s[i + 1] == ' ');
        term.letters += is_alnum(s[i]);
    }
    return n < HANGING_MAX && term.signs == 0 && term.letters * 2 > n ? n : 0;
}

/* Finds the end and indentation of the paragraph that begins at `line`, assuming that it is prose. */
static struct rfc_block read_paragraph(const struct rfc_text *t, const struct run *r, size_t line)
{
    const struct rfc_line *first = &t->lines[line], *l = first;
    size_t marker = marker_of(first);
    struct rfc_block b = {.kind = RFC_BLOCK_PARAGRAPH, .line = line};

    if (marker == 0)
        b.has_term = (marker = term_of(first)) > 0;

    size_t text_at = first->indent + marker + strspn(line_words(first) + marker, " ");

    for (; l + 1 < &t->lines[r->end]; l++) {
        bool is_aligned = l > first || b.has_term ? l[1].indent == (l > first ? l->indent : text_at)
                                                  : abs(l[1].indent - l->indent) <= HANGING_MAX;
        bool runs_on = l->len >= RAGGED_MIN && is_lower(l->text[l->len - 1]) &&
                       is_lower(*line_words(l + 1)) && l[1].indent >= l->indent;
        bool is_next_row =
            l[1].indent == first->indent &&
            (marker > 0 ? marker_of(l + 1) > 0
                        : text_is_digit(*line_words(first)) && text_is_digit(*line_words(l + 1)));

        if (!is_aligned || !(is_filled(l, r->width) || runs_on) || is_next_row ||
            (marker_of(l + 1) > 0 && (ends_sentence(l) || l[1].indent != l->indent)))
            break;
    }
    b.end = (size_t)(l - t->lines) + 1;
    b.marker = (uint16_t)marker;
    b.indent = l->indent < first->indent ? l->indent : first->indent;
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

        if (!count_bytes(has_dash ? s + 3 : s, is_justified ? GAP + 2 : GAP, n))
            return false;
    }
    return true;
}

/* The first rule that fits decides. */
static enum grade grade_paragraph(const struct rfc_text *t, const struct rfc_block *b)
{
    const struct rfc_line *first = &t->lines[b->line], *last = &t->lines[b->end - 1];
    const char *marker_end = line_words(first) + b->marker;
    const char *words = marker_end + strspn(marker_end, " "), *second = words + strcspn(words, " ");
    const bool is_item = b->marker > 0 && !b->has_term;
    const bool is_rule = second[strspn(second, " ")] == '='; /* "name = value" */
    const bool is_ended = ends_sentence(last) && (first < last || *second == ' ');
    struct tally n = {0};

    if (!count_paragraph(first, last, words, &n) || (n.signs > 0 && strstr(words, " <- ") != NULL))
        return GRADE_SHAPE;
    if (is_caption(first) && !n.is_drawn)
        return GRADE_LABEL;

    const size_t odd = n.others + 2 * n.signs;

    /* Nearly all prose ends here, before its words are counted. */
    if (!n.is_drawn && !is_rule && !b->has_term &&
        (is_ended ? odd * 2 <= n.letters : first < last && odd * 8 <= n.letters))
        return GRADE_PROSE;
    /* "o  a | b: a divides b" */
    if (is_item && n.letters > n.signs &&
        (!n.is_drawn || (is_alnum(*words) && n.others * 2 <= n.letters)) &&
        strchr("|{}", last->text[last->len - 1]) == NULL)
        return GRADE_PROSE;
    /* A rule of a grammar may end with a sentence, as its comment. */
    if (is_rule && strpbrk(words, ";/") != NULL)
        return GRADE_SHAPE;
    for (const struct rfc_line *l = first; l <= last; l++)
        count_words(l == first ? words : line_words(l), &n);
    /* A sentence may quote some code or an arrow, */
    if (is_ended && n.small_words >= 3 && n.small_words * 7 >= n.words && odd * 2 <= n.letters)
        return GRADE_PROSE;
    if (n.is_drawn || (n.letters == 0 && !text_is_digit(*words)))
        return GRADE_SHAPE;
    /* or list many numbers. */
    if (!is_rule && n.small_words >= (is_ended ? 1U : 2U) && n.signs * 8 <= n.letters)
        return GRADE_PROSE;
    /* "MX      Mail Exchanger" is a row of a table. */
    if (b->has_term && !is_ended && first == last && marker_end[-1] != ':')
        return GRADE_SHAPE;
    /* A dump has many digits, or one word in each line. */
    if (first < last && (n.others * 3 > n.letters * 2 || n.words <= b->end - b->line))
        return GRADE_SHAPE;
    return is_rule || n.signs * 6 > n.letters || has_code(words) ? GRADE_CODE : GRADE_LABEL;
}

/* ---- runs ------------------------------------------------------------------------------------ */

/* Reads consecutive lines up to an empty line, a heading or the next entry of the references. */
static struct run read_run(const struct rfc_text *t, size_t line, size_t next_heading)
{
    const struct rfc_line *first = &t->lines[line];
    struct run r = {.line = line};
    size_t longest = 0;
    bool is_entry = is_reference(first);

    for (line++; line < next_heading && t->lines[line].len > 0; line++) {
        const struct rfc_line *l = &t->lines[line];

        if (is_entry && l->indent == first->indent && is_reference(l))
            break;
        longest = l[-1].len > longest ? l[-1].len : longest;
    }
    r.end = line;
    r.width = longest > WIDTH_MIN + SLACK ? longest - SLACK : WIDTH_MIN;
    /*
     * A short line may begin a list. Assume a greater width, so that long items do not look
     * wrapped.
     */
    for (const struct rfc_line *l = first; l + 1 < &t->lines[r.end]; l++)
        if (!is_filled(l, r.width) && marker_of(l + 1) == 0 &&
            (l > first || l[1].indent <= l->indent))
            r.width = longest > STRICT_MIN ? longest : STRICT_MIN;
    return r;
}

/* Is a code module (ASN.1, <CODE BEGINS>) open after these lines? Its comments look like prose. */
static bool is_module_after(const struct rfc_text *t, size_t line, size_t end, bool in_module)
{
    for (; line < end; line++) {
        const char *s = line_words(&t->lines[line]);

        if (scan_word(s, "<CODE BEGINS>") > 0 || strstr(s, "::= BEGIN") != NULL ||
            strcmp(s, "BEGIN") == 0)
            in_module = true;
        else if (scan_word(s, "<CODE ENDS>|END --") > 0 || strcmp(s, "END") == 0)
            in_module = false;
    }
    return in_module;
}

/* Do these lines have the "-----  -----" below the head of a table? */
static bool has_table_head(const struct rfc_text *t, size_t line, size_t end)
{
    for (; line < end; line++) {
        const char *s = line_words(&t->lines[line]);

        if (t->lines[line].len - t->lines[line].indent > GAP && s[strspn(s, "-=+ ")] == '\0' &&
            *s != '+')
            return true;
    }
    return false;
}

/* Is it prose with a bar at its left, as xml2rfc prints notes and quotations? */
static bool is_aside(const struct rfc_text *t, size_t line, size_t end)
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

/* Is it a field of a message, as "Subject: Hello"? In a form, two blanks follow the colon. */
static bool is_field(const struct rfc_line *l)
{
    const char *end = line_words(l) + strcspn(line_words(l), " ");

    return end[-1] == ':' && end[0] == ' ' && end[1] != ' ';
}

/* Could it be a line of an address, a list or a form? */
static bool is_name(const struct rfc_line *l)
{
    return is_upper(line_words(l)[0]) && is_lower(line_words(l)[1]) && !is_field(l);
}

/* Does the paragraph before it announce this line, as "An example is:" does? */
static bool is_example(const struct finder *f, const struct rfc_line *l)
{
    if (f->count == 0 || f->all[f->count - 1].kind != RFC_BLOCK_PARAGRAPH || is_name(l) ||
        ends_sentence(l))
        return false;

    const struct rfc_line *before = &f->t->lines[f->all[f->count - 1].end - 1];
    char end = before->text[before->len - 1];

    if (f->settled < f->count) /* the previous block is only a label */
        return end == ':' && is_field(l);
    if (end != ':' && end != ',' && !is_lower(end))
        return false;
    return is_field(l) || (l->indent > before->indent && strstr(l->text, ": ") == NULL &&
                           l->text[l->len - 1] != ',');
}

static enum grade grade_run(const struct finder *f, const struct run *r)
{
    const struct rfc_line *first = &f->t->lines[r->line];
    size_t lines[GRADE_PROSE + 1] = {0}, parts = 0, names = 0, count = r->end - r->line;
    enum grade before = GRADE_PROSE;
    struct rfc_block b = {.end = r->line};

    if (f->in_module || first->part == RFC_PART_HEAD || first->part == RFC_PART_CONTENTS ||
        (f->in_table && term_of(first) > 0))
        return GRADE_SHAPE;
    for (; b.end < r->end; parts++) {
        b = read_paragraph(f->t, r, b.end);

        const struct rfc_line *l = &f->t->lines[b.line];
        enum grade grade = grade_paragraph(f->t, &b);

        if (grade == GRADE_SHAPE)
            return GRADE_SHAPE;
        /* Long rows of a table without borders look like wrapped prose, so check for columns. */
        for (size_t i = b.line > r->line ? b.line - 1 : b.line;
             b.end > b.line + 1 && i + 1 < b.end && i + 2 < r->end; i++)
            if (rfc_table_has_column(&f->t->lines[i]))
                return GRADE_SHAPE;
        /* A term above its explanation may be a piece of code. */
        if (before == GRADE_CODE && grade == GRADE_PROSE && l->indent > l[-1].indent &&
            ends_sentence(&f->t->lines[b.end - 1]))
            lines[GRADE_CODE]--;
        lines[grade] += b.end - b.line;
        names += is_name(l);
        before = grade;
    }
    if (lines[GRADE_CODE] * 4 > count)
        return GRADE_SHAPE;
    if (lines[GRADE_PROSE] * 2 >= count || first->part == RFC_PART_BOILERPLATE ||
        first->part == RFC_PART_REFERENCES)
        return first->indent > HANGING_MAX ? GRADE_LABEL : GRADE_PROSE;
    if (is_example(f, first))
        return GRADE_SHAPE;
    /* Several short lines are probably a message or code, unless they are names or a definition. */
    bool is_definition = parts == 2 && b.indent > first->indent;

    return lines[GRADE_CODE] == 0 && (parts == 1 || is_definition || names * 2 >= parts)
               ? GRADE_LABEL
               : GRADE_SHAPE;
}

/* ---- the whole ------------------------------------------------------------------------------- */

static size_t heading_line(const struct finder *f, size_t section)
{
    return section < f->t->section_count ? f->t->sections[section].line : f->t->count;
}

static void add(struct finder *f, struct rfc_block b)
{
    if (f->err == DI_OK && ARRAY_ROOM(f->all, f->count, f->cap))
        f->all[f->count++] = b;
    else
        f->err = DI_NOMEM;
}

static struct rfc_block shape_of(const struct rfc_text *t, size_t line, size_t end)
{
    struct rfc_block b = {.line = line, .end = end, .indent = t->lines[line].indent};

    for (const struct rfc_line *l = &t->lines[line]; l < &t->lines[end]; l++)
        b.indent = l->len > 0 && l->indent < b.indent ? l->indent : b.indent;
    return b;
}

static bool belongs_to_shape(const struct rfc_text *t, const struct rfc_block *label,
                             unsigned prose_indent)
{
    const struct rfc_line *l = &t->lines[label->line];

    return label->indent > prose_indent || is_caption(l) || is_field(l);
}

/*
 * Merges the preformatted blocks since the last prose into one, with the labels that belong to
 * them. Other labels stay paragraphs. next_indent: the indentation of the prose that follows.
 */
static void settle(struct finder *f, unsigned next_indent)
{
    size_t first = f->settled, end = f->count;
    const struct rfc_block *before = first > 0 ? &f->all[first - 1] : NULL;
    unsigned indent = before != NULL && before->indent > next_indent ? before->indent : next_indent;

    while (first < end && f->all[first].kind != RFC_BLOCK_SHAPE)
        first++;
    if (first == end)
        return;
    while (f->all[end - 1].kind != RFC_BLOCK_SHAPE)
        end--;
    while (first > f->settled && belongs_to_shape(f->t, &f->all[first - 1], indent))
        first--;
    for (size_t i = end; i < f->count && belongs_to_shape(f->t, &f->all[i], indent); i++)
        end++;
    f->all[first] = shape_of(f->t, f->all[first].line, f->all[end - 1].end);
    memmove(&f->all[first + 1], &f->all[end], (f->count - end) * sizeof(*f->all));
    f->count -= end - first - 1;
}

static void add_settled(struct finder *f, struct rfc_block b)
{
    settle(f, b.indent);
    add(f, b);
    f->settled = f->count;
}

/*
 * add_heading, add_lead_in and add_run return the first line after the blocks that they have added.
 */

static size_t add_heading(struct finder *f)
{
    const struct rfc_section *s = &f->t->sections[f->section];
    const struct rfc_line *first = &f->t->lines[s->line];
    struct rfc_block b = {.kind = RFC_BLOCK_HEADING,
                          .line = s->line,
                          .end = s->line + s->heading_lines,
                          .indent = first->indent};

    if (s->text_at > 0) {
        struct run r = read_run(f->t, s->line, heading_line(f, f->section + 1));
        struct rfc_block text = read_paragraph(f->t, &r, s->line);

        text.marker = (uint16_t)(s->text_at - first->indent);
        text.has_term = false;
        if (grade_paragraph(f->t, &text) == GRADE_PROSE && text.end > b.end)
            b.end = text.end;
    }
    f->in_module = f->in_table = false;
    add_settled(f, b);
    return b.end;
}

/* Adds a sentence that introduces an example as a paragraph, though no empty line separates them. */
static size_t add_lead_in(struct finder *f, const struct run *r)
{
    const struct rfc_line *first = &f->t->lines[r->line];
    struct rfc_block b = read_paragraph(f->t, r, r->line);
    const struct rfc_line *last = &f->t->lines[b.end - 1];

    if (f->in_module || first->part != RFC_PART_BODY || b.end == r->end || b.has_term ||
        last->text[last->len - 1] != ':' || !is_upper(*line_words(first)) ||
        last[1].indent <= b.indent || grade_paragraph(f->t, &b) != GRADE_PROSE)
        return r->line;
    add_settled(f, b);
    return b.end;
}

static size_t add_run(struct finder *f, size_t line)
{
    const struct rfc_line *first = &f->t->lines[line];
    const struct run r = read_run(f->t, line, heading_line(f, f->section));
    struct rfc_block b = shape_of(f->t, line, r.end);

    if (is_reference(first)) {
        b.kind = RFC_BLOCK_PARAGRAPH;
        b.marker = (uint16_t)marker_of(first);
        b.hanging = (uint16_t)(f->t->lines[r.end - 1].indent - b.indent);
    } else if (!f->in_module && is_aside(f->t, line, r.end)) {
        b.kind = RFC_BLOCK_ASIDE;
    }
    if (b.kind != RFC_BLOCK_SHAPE) {
        add_settled(f, b);
        return r.end;
    }

    enum grade grade = grade_run(f, &r);

    if (grade == GRADE_SHAPE) {
        add(f, shape_of(f->t, add_lead_in(f, &r), r.end));
        f->in_module = is_module_after(f->t, line, r.end, f->in_module);
        f->in_table = f->in_table || has_table_head(f->t, line, r.end);
        return r.end;
    }
    f->in_table = f->in_table && grade == GRADE_LABEL;
    for (; line < r.end; line = b.end) {
        b = read_paragraph(f->t, &r, line);
        if (grade == GRADE_PROSE)
            add_settled(f, b);
        else
            add(f, b);
    }
    return r.end;
}

enum di_err rfc_blocks_find(const struct rfc_text *t, struct rfc_block **out, size_t *count)
{
    struct finder f = {.t = t};

    for (size_t line = 0, step = 0; line < t->count && f.err == DI_OK;) {
        while (f.section < t->section_count && t->sections[f.section].line < line)
            f.section++;
        if (rfc_text_is_cancelled(t, step++))
            f.err = DI_CANCELLED;
        else if (t->lines[line].len == 0)
            line++;
        else
            line = line == heading_line(&f, f.section) ? add_heading(&f) : add_run(&f, line);
    }
    if (f.err != DI_OK) {
        free(f.all);
        return f.err;
    }
    settle(&f, 0);
    *out = f.all;
    *count = f.count;
    return DI_OK;
}
