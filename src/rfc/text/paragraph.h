/* Finds where a paragraph ends, and grades it as prose, label, code or drawing, for blocks.c. Pure. */
#ifndef P2PDI_RFC_PARAGRAPH_H
#define P2PDI_RFC_PARAGRAPH_H

#include "p2pdi/rfc/text/blocks.h"

#define HANGING_MAX 32
#define GAP 4 /* so many blanks separate columns */

enum grade {
    GRADE_SHAPE, /* a drawing or table, whose layout must stay */
    GRADE_CODE,  /* looks like code, but can be reflowed without harm */
    GRADE_LABEL,
    GRADE_PROSE
};

/* Consecutive lines without an empty one. They may form several paragraphs. */
struct run {
    size_t line, end;
    size_t width; /* the estimated column at which the lines were wrapped */
};

/* Returns the length of the bullet, number or label that begins an item; 0: there is none. */
size_t line_marker_length(const struct rfc_line *l);
/* Returns the length of a term that stands in a column of its own; 0: there is none. */
size_t line_term_length(const struct rfc_line *l);
bool line_ends_sentence(const struct rfc_line *l);
bool line_is_caption(const struct rfc_line *l);
/* Does the sentence go on in the next line, because its next word had no room in this one? */
bool line_is_filled(const struct rfc_line *l, size_t width);

/* Finds the end and indentation of the paragraph that begins at `line`, assuming that it is prose. */
struct rfc_block paragraph_read(const struct rfc_text *t, const struct run *r, size_t line);
/* Grades a paragraph by the first rule in paragraph.c that fits. If none fits, it is a label. */
enum grade paragraph_grade(const struct rfc_text *t, const struct rfc_block *b);
/* Are these lines prose with a bar at the left, as xml2rfc prints notes and quotations? */
bool paragraph_is_aside(const struct rfc_text *t, size_t line, size_t end);

#endif
