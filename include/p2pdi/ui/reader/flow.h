/*
 * Reflows a document for a narrow terminal. Prose is rewrapped; diagrams, tables and code keep
 * their shape. The resulting lines are called rows. Pure.
 */
#ifndef P2PDI_READER_FLOW_H
#define P2PDI_READER_FLOW_H

#include "p2pdi/rfc/text/text.h"

/* A document reflowed for a narrow terminal. A zeroed struct is empty. */
struct flow {
    /* The rows (stored in note_bytes), sections and links. Borrows from the original text. */
    struct rfc_text text;
    size_t *source_positions; /* where each row begins in the original */
};

/* Does an RFC need reflowing at this terminal width? */
bool flow_is_needed(int cells);
/*
 * Reflows `original` into an empty flow. May fail with DI_NOMEM. Always call flow_fini, and do so
 * before the original is freed.
 */
enum di_err flow_init(struct flow *f, const struct rfc_text *original, int cells);
void flow_fini(struct flow *f);

/*
 * Convert between rows and positions in the original text, which stay valid when the width changes.
 * With an empty flow, the rows are the lines of the original.
 */
size_t flow_position_of_row(const struct flow *f, size_t row);
size_t flow_row_of_position(const struct flow *f, size_t position);
/* Returns the row in which a line of the original begins. */
size_t flow_row_of_line(const struct flow *f, size_t line);

#endif
