/* Takes in the index that another peer sent, for query.c. */
#ifndef P2PDI_DISCOVER_MERGE_H
#define P2PDI_DISCOVER_MERGE_H

#include "p2pdi/common/wire/rows.h"
#include "p2pdi/peer/discover/query.h"

/*
 * Merges the table in an answer 200. own: all rows are the sender's own documents (Scope: own).
 * *rows: how many it has.
 * DI_PROTOCOL: it is wrong, and nothing of it is believed. DI_BUSY: the sender will have more soon.
 * DI_LONG_INDEX: it is over a limit, and nothing of it is believed. DI_NOT_FOUND: it has only
 * numbers, and the rows are needed to understand them.
 */
enum di_err merge_answer(struct queries *q, const struct addr *from, bool own, struct reply *reply,
                         size_t *rows) DI_MUST_CHECK;

/* Takes in a single document of which row->holder has just said that it holds it. */
void merge_document(struct queries *q, struct wire_index_row *row);

#endif
