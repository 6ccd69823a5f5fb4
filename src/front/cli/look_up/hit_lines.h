/* Formats the hits of `p2pdi search` for a terminal, in the style of the dashboard. Main thread. */
#ifndef P2PDI_CLI_HIT_LINES_H
#define P2PDI_CLI_HIT_LINES_H

#include "p2pdi/common/base/buf.h"

struct search_results;

/*
 * Appends as many of the best hits as fit in `rows`, but at least one. SIZE_MAX shows all of
 * them. Returns the number appended.
 */
size_t hit_lines_format(struct buf *out, const struct search_results *r, size_t rows);

#endif
