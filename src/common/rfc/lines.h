/* Turns the bytes of a text into clean lines. Pure. */
#ifndef P2PDI_RFC_LINES_H
#define P2PDI_RFC_LINES_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/rfc/text.h"

/*
 * Returns a text without its byte-order mark, and decoded if it is UTF-16 or its lines end with CR
 * alone. The result is valid until buf_fini(plain). buf_status(plain) tells a lack of memory.
 */
struct slice lines_plain(struct slice bytes, struct buf *plain);
/*
 * Takes the next line of a plain text, and writes it as struct rfc_line describes. Returns its
 * length. *page_ends: it had a form feed.
 */
size_t lines_next(struct slice *rest, char out[RFC_LINE_SIZE], bool *page_ends);

/* Until the pages are folded, a line with this part stands for a form feed. */
#define LINE_PAGE_BREAK RFC_PART_HEAD

/* Fills lines, count and bytes. DI_NOMEM. */
enum di_err lines_read(struct rfc_text *t, struct slice bytes) DI_MUST_CHECK;

/* The words of a line, without its indentation. */
static inline const char *line_words(const struct rfc_line *l)
{
    return l->text + l->indent;
}

#endif
