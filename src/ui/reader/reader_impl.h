/* Internals of reader.c that reader_draw.c uses. UI thread only. */
#ifndef P2PDI_READER_READER_IMPL_H
#define P2PDI_READER_READER_IMPL_H

#include "p2pdi/ui/reader/reader.h"

#define ROW_SIZE (RFC_TITLE_SIZE + RFC_SECTION_SIZE + 16)

size_t reader_max_top_line(const struct reader *r);
bool reader_is_line_visible(const struct reader *r, size_t line);
/* Formats a section's row in the table of contents, and returns `out`. */
const char *reader_format_toc_row(const struct rfc_section *s, char out[ROW_SIZE]);
/*
 * Finds the next match that begins in `line`, at or after `from`. Returns a mask of the matching
 * query terms, UINT_MAX for a plain-text search, or 0 if there is no match.
 */
unsigned reader_find_in_line(const struct reader *r, size_t line, size_t from,
                             struct rfc_phrase *out);

#endif
