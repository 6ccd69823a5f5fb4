/* The hits of `p2pdi search` on a terminal, in the look of the dashboard. Main thread. */
#ifndef P2PDI_CLI_HIT_LINES_H
#define P2PDI_CLI_HIT_LINES_H

#include "p2pdi/common/base/buf.h"

struct search_results;

/* Appends the best hits that fit into so many rows, and at least one. Returns how many. */
size_t hit_lines_format(struct buf *out, const struct search_results *r, size_t rows);

#endif
