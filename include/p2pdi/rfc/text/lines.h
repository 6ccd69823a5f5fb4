/* Turns the bytes of a text into clean lines. Pure. */
#ifndef P2PDI_RFC_LINES_H
#define P2PDI_RFC_LINES_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/rfc/text/text.h"

/*
 * Returns a text without its byte-order mark, and decoded if it is UTF-16 or its lines end with CR
 * alone. The result is valid until buf_fini(plain). buf_status(plain) tells a lack of memory.
 */
struct slice lines_plain(struct slice bytes, struct buf *plain);
/*
 * Takes the next line of a decoded text, cleans it as for rfc_line.text, and returns its length.
 * Sets *page_ends if the line had a form feed.
 */
size_t lines_next(struct slice *rest, char out[RFC_LINE_SIZE], bool *page_ends);

/* Until pages_fold has run, this value of rfc_line.part marks a form feed. */
#define LINE_PAGE_BREAK RFC_PART_HEAD

/*
 * Limits for the arrays of a parsed text. Real RFCs stay far below them. The memory is at most, in
 * multiples of the file's size: 2 for the decoded file while it is read, 2 for the bytes of the
 * lines, 2 for the lines, 1 for the links and 0.5 for the references. The headings take 4 MB at
 * most.
 */
#define BYTES_MAX(t) (counted_size(t) * 2)
#define LINES_MAX(t) (counted_size(t) / 12)
#define LINKS_MAX(t) (counted_size(t) / 64)
#define REFERENCES_MAX(t) (counted_size(t) / 144)
#define HEADINGS_MAX 8192

static inline size_t counted_size(const struct rfc_text *t)
{
    const size_t least = (size_t)1 << 20;

    return t->size_bytes > least ? t->size_bytes : least;
}

/* Makes room for one more item, like ARRAY_ROOM. DI_LIMIT: the array has `most` items. DI_NOMEM. */
#define ROOM_UP_TO(most, items, count, cap)                                                        \
    ((count) < (cap) ? DI_OK : grow_up_to(most, (void *)&(items), &(cap), sizeof(*(items))))
enum di_err grow_up_to(size_t most, void *items, size_t *cap, size_t item_size) DI_MUST_CHECK;

/*
 * Splits a file into lines: fills size_bytes, lines, count and bytes. DI_LIMIT: only the first
 * lines were stored. DI_NOMEM, DI_CANCELLED.
 */
enum di_err lines_read(struct rfc_text *t, struct slice bytes) DI_MUST_CHECK;

/* The words of a line, without its indentation. */
static inline const char *line_words(const struct rfc_line *l)
{
    return l->text + l->indent;
}

#endif
