/* Finds where a paragraph ends, and grades it as prose, label, code or drawing, for blocks.c. Pure. */
#ifndef P2PDI_RFC_PARAGRAPH_H
#define P2PDI_RFC_PARAGRAPH_H

#include "p2pdi/rfc/text/blocks.h"

#define HANGING_INDENT_MAX 32
#define COLUMN_GAP_MIN 4 /* minimum number of spaces between columns */

enum paragraph_grade {
    GRADE_PREFORMATTED, /* a drawing or table, whose layout must be preserved */
    GRADE_CODE,         /* looks like code, but can be reflowed without harm */
    GRADE_LABEL,
    GRADE_PROSE
};

/* Consecutive non-empty lines, which may form several paragraphs. */
struct line_run {
    size_t line, end;
    size_t wrap_column; /* the estimated column at which the lines were wrapped */
};

/* Returns the length of the bullet, number or label that begins an item, or 0. */
size_t line_marker_length(const struct rfc_line *l);
/* Returns the length of a term that is set in its own column, or 0. */
size_t line_term_length(const struct rfc_line *l);
bool line_ends_sentence(const struct rfc_line *l);
bool line_is_caption(const struct rfc_line *l);
/*
 * Is the line a message header field, such as "Subject: Hello"? A field of a form does not count;
 * it has two spaces after the colon.
 */
bool line_is_header_field(const struct rfc_line *l);
/* Was the line wrapped? True if the first word of the next line would not fit within `width`. */
bool line_is_wrapped(const struct rfc_line *l, size_t width);

/* Finds the end and indentation of the paragraph that begins at `line`, assuming that it is prose. */
struct rfc_block paragraph_read(const struct rfc_text *t, const struct line_run *r, size_t line);
/* Grades a paragraph by the first matching rule in paragraph.c. If none matches, it is a label. */
enum paragraph_grade paragraph_grade(const struct rfc_text *t, const struct rfc_block *b);
/*
 * Are these lines prose with a bar on the left, which is how xml2rfc prints notes and quotations?
 */
bool paragraph_is_aside(const struct rfc_text *t, size_t line, size_t end);

#endif
