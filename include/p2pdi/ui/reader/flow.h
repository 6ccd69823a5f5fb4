/*
 * Breaks the lines of a text anew for a narrow screen. Prose flows; diagrams, tables and code keep
 * their shape. The new lines are called rows. Pure.
 */
#ifndef P2PDI_READER_FLOW_H
#define P2PDI_READER_FLOW_H

#include "p2pdi/rfc/text/text.h"

/* A text that is wrapped for a narrow screen. A zeroed flow is empty. */
struct flow {
    /* Has the rows (in note_bytes), the sections and the links. It borrows from the original. */
    struct rfc_text text;
    size_t *spots; /* where each row begins in the original */
};

/* Must an RFC be wrapped anew on a screen of this width? */
bool flow_is_needed(int cells);
/* Fills an empty flow. Call flow_fini in any case, and before the original is freed. DI_NOMEM. */
enum di_err flow_init(struct flow *f, const struct rfc_text *original, int cells) DI_MUST_CHECK;
void flow_fini(struct flow *f);

/*
 * Convert between rows and spots. A spot is a place in the original text, so it stays valid when
 * the width changes. With an empty flow, the rows are the lines of the original.
 */
size_t flow_spot(const struct flow *f, size_t row);
size_t flow_row(const struct flow *f, size_t spot);
/* Returns the row in which a line of the original begins. */
size_t flow_row_of_line(const struct flow *f, size_t line);

#endif
