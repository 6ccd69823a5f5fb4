/*
 * Distinguishes tables from drawings, and finds their rows and cells. Pure. A table has a header
 * row, and the same columns on every line. A packet diagram may have these too, so more evidence is
 * needed.
 */
#include "p2pdi/rfc/text/table.h"

#include "p2pdi/rfc/text/scan_helpers.h"

#include <string.h>

#define COLUMNS_MAX 16
#define FULL_WIDTH 70   /* a narrower table has no need to wrap cells */
#define LIST_ROWS_MIN 3 /* minimum rows without borders between them for a table to be assumed */

static bool has_only_chars(const struct rfc_line *l, const char *bytes)
{
    return line_after_indent(l)[strspn(line_after_indent(l), bytes)] == '\0';
}

/* Does the line have a "+" or "|" wherever the top border has a "+", and nowhere else? */
static bool aligns_with_top(const struct rfc_line *l, const struct rfc_line *top)
{
    const char *s = line_after_indent(l), *rule = line_after_indent(top),
               edge = has_only_chars(l, "+-=") ? '+' : '|';

    for (; *s != '\0' && *rule != '\0' && (*s == edge) == (*rule == '+'); rule++)
        for (s++; (*s & 0xc0) == 0x80;)
            s++;
    return l->indent == top->indent && *s == '\0' && *rule == '\0';
}

static struct slice untrimmed_cell(const struct rfc_line *l, size_t column)
{
    const char *s = line_after_indent(l) + 1;

    for (; column > 0; column--)
        s += strcspn(s, "|") + 1;
    return (struct slice){s, strcspn(s, "|")};
}

struct slice rfc_table_cell(const struct rfc_line *l, size_t column)
{
    return slice_trim(untrimmed_cell(l, column));
}

bool rfc_table_cell_is_wrapped(const struct rfc_line *l, size_t column)
{
    const size_t above = rfc_table_cell(l - 1, column).n;
    const size_t spaces = 4; /* padding at both borders, plus up to two between the words */

    return above > 0 && above + strcspn(rfc_table_cell(l, column).p, " |") + spaces >
                            untrimmed_cell(l - 1, column).n;
}

static bool is_row_separator(const struct rfc_table *t, const struct rfc_line *l)
{
    return *line_after_indent(l) != '|' ||
           (t->row_style == RFC_ROWS_SPACED && has_only_chars(l, "| "));
}

size_t rfc_table_row_height(const struct rfc_table *t, const struct rfc_line *l)
{
    const bool is_compact = t->row_style == RFC_ROWS_COMPACT && l > t->header_border;
    size_t n = 0;

    while (!is_row_separator(t, l + n) &&
           (n == 0 || !is_compact || rfc_table_cell(l + n, 0).n == 0))
        n++;
    return n;
}

/* Is the cell preformatted, with inner columns, a drawing or indentation? */
static bool is_cell_preformatted(const struct rfc_line *l, size_t column)
{
    const struct slice all = untrimmed_cell(l, column), words = slice_trim(all);
    const size_t left = (size_t)(words.p - all.p), right = all.n - words.n - left;

    return words.n > 0 &&
           (memmem(words.p, words.n, "   ", 3) != NULL ||
            memmem(words.p, words.n, "+-", 2) != NULL || (left > 2 && right > left + 2));
}

/* Do these lines clearly form exactly one row of the table? */
static bool is_single_row(const struct rfc_table *t, const struct rfc_line *first, size_t lines)
{
    for (const struct rfc_line *l = first; l < first + lines; l++) {
        size_t filled = 0, wrapped = 0, lower_case = 0;

        for (size_t c = 0; c < t->column_count; c++) {
            const struct slice cell = rfc_table_cell(l, c);

            if (is_cell_preformatted(l, c))
                return false;
            if (cell.n == 0)
                continue;
            filled++;
            if (is_lower(*cell.p))
                lower_case++;
            if (*line_after_indent(l - 1) == '|' && rfc_table_cell_is_wrapped(l, c))
                wrapped++;
        }
        if (l < t->header_border)
            continue;
        /* A continuation line with text in several cells may be a separate row. */
        if (l > first && filled > 1 && !t->is_xml2rfc_style &&
            (wrapped < filled || lower_case == 0))
            return false;
        /*
         * If the previous row's first cell was wrapped, this line might merely continue that row.
         */
        const bool may_continue =
            filled < t->column_count || (wrapped == filled && t->top_border->len >= FULL_WIDTH);

        if (l == first && t->row_style == RFC_ROWS_COMPACT && l > t->header_border + 1 &&
            (t->is_xml2rfc_style || (may_continue && !text_is_digit(*rfc_table_cell(l, 0).p))))
            return false;
    }
    return true;
}

/*
 * Finds the horizontal borders. Returns false unless all lines up to the next empty one have the
 * same columns as the top border.
 */
static bool read_grid(struct rfc_table *t, const struct rfc_line *end)
{
    for (const struct rfc_line *l = t->top_border + 1; l < end && l->len > 0;
         t->bottom_border = l++) {
        if (!aligns_with_top(l, t->top_border))
            return false;
        if (t->header_border == NULL)
            t->header_border = *line_after_indent(l) == '+' ? l : NULL;
        else if (*line_after_indent(l - 1) == '+' && l - 1 > t->header_border)
            t->row_style = RFC_ROWS_RULED;
        else if (t->row_style == RFC_ROWS_COMPACT && has_only_chars(l, "| "))
            t->row_style = RFC_ROWS_SPACED;
    }
    return t->header_border != NULL && t->bottom_border > t->header_border &&
           *line_after_indent(t->bottom_border) == '+';
}

bool rfc_table_read(const struct rfc_line *top, const struct rfc_line *end, struct rfc_table *t)
{
    size_t rows = 0;

    if (*line_after_indent(top) != '+' || top->text[top->len - 1] != '+' ||
        !has_only_chars(top, "+-="))
        return false;
    *t = (struct rfc_table){.top_border = top};
    for (const char *s = line_after_indent(top) + 1; *s != '\0'; s++)
        if (*s == '+')
            t->column_count++;
    if (t->column_count < 2 || t->column_count > COLUMNS_MAX || !read_grid(t, end))
        return false;
    t->is_xml2rfc_style = has_only_chars(top, "+=") && has_only_chars(t->header_border, "+=");
    for (const struct rfc_line *l = top + 1; l < t->bottom_border;) {
        const size_t lines = rfc_table_row_height(t, l);

        if (!is_single_row(t, l, lines))
            return false;
        if (lines > 0 && l > t->header_border)
            rows++;
        l += lines > 0 ? lines : 1;
    }

    const char *below = end - t->bottom_border > 2 ? line_after_indent(t->bottom_border + 2) : "";

    t->end = t->bottom_border + 1;
    if (scan_word(below, "Table |Figure ") > 0)
        for (t->end++; t->end < end && t->end->len > 0;)
            t->end++;
    if (*below == '|')
        return false;
    if (scan_word(below, "Table ") > 0 || (t->is_xml2rfc_style && scan_word(below, "Fig") == 0))
        return true;
    return t->row_style != RFC_ROWS_RULED && rows >= LIST_ROWS_MIN;
}

bool rfc_table_has_column(const struct rfc_line *l)
{
    if (l[0].len == l[1].len) /* in justified text, wide gaps may line up by chance */
        return false;
    for (const char *gap = line_after_indent(l); (gap = strstr(gap, "  ")) != NULL;) {
        gap += strspn(gap, " ");

        const size_t at = (size_t)(gap - l->text);
        size_t n = 0;

        /* Ignore a gap within the first four bytes, since it may just follow a bullet. */
        while (n < 3 && at > l[n].indent + 4U && at < l[n].len && l[n].text[at] != ' ' &&
               strncmp(l[n].text + at - 2, "  ", 2) == 0 && l[n].text[at - 3] != '.')
            n++;
        if (n == 3)
            return true;
    }
    return false;
}
