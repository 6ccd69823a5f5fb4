/* Splits a file's bytes into sanitised lines. Pure. */
#ifndef P2PDI_RFC_LINES_H
#define P2PDI_RFC_LINES_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/rfc/text/text.h"

/*
 * Consumes the next line of a text, sanitises it as for rfc_line.text, and returns its
 * length. Sets *page_ends if the line had a form feed.
 */
size_t lines_next(struct slice *rest, char out[RFC_LINE_SIZE], bool *page_ends);

/* Until pages_remove_breaks has run, this value of rfc_line.part marks a form feed. */
#define LINE_PAGE_BREAK RFC_PART_HEAD

/*
 * Limits for the arrays of a parsed text. Real RFCs stay far below them. Peak memory, in multiples
 * of the file's size: 2 for the bytes of the lines, 2 for the lines, 1 for the links and 0.5 for
 * the references. The headings use at most 4 MB.
 */
#define BYTES_MAX(t) (size_for_limits(t) * 2)
#define LINES_MAX(t) (size_for_limits(t) / 12)
#define LINKS_MAX(t) (size_for_limits(t) / 64)
#define REFERENCES_MAX(t) (size_for_limits(t) / 144)
#define HEADINGS_MAX 8192

static inline size_t size_for_limits(const struct rfc_text *t)
{
    const size_t least = (size_t)1 << 20;

    return t->size_bytes > least ? t->size_bytes : least;
}

/*
 * Splits a file into lines, filling in size_bytes, lines, count and bytes. DI_LIMIT means that only
 * the first lines were stored. Other errors: DI_NOMEM, DI_CANCELLED.
 */
enum di_err lines_read(struct rfc_text *t, struct slice bytes);

static inline const char *line_after_indent(const struct rfc_line *l)
{
    return l->text + l->indent;
}

#endif
