/* Merges the index that another peer has sent into the catalog. Any thread. */
#ifndef P2PDI_DISCOVER_INDEX_MERGE_H
#define P2PDI_DISCOVER_INDEX_MERGE_H

#include "p2pdi/common/wire/rows.h"
#include "p2pdi/peer/discover/query.h"

/*
 * Merges the index in a 200 response into the catalog, and sets *rows to its number of rows. `own`
 * means that all rows are the sender's own documents (Scope: own).
 *
 *    DI_PROTOCOL    The index is malformed, and is discarded.
 *    DI_LONG_INDEX  The index exceeds a limit, and is discarded.
 *    DI_BUSY        The index was merged, but the sender is still scanning its library.
 *    DI_LIMIT       The catalog is full, and has dropped rows about the sender.
 *    DI_NOT_FOUND   The index has only RFC numbers, for unknown editions. Request full rows.
 */
enum di_err merge_response(struct query_context *q, const struct addr *from, bool own,
                           struct reply *reply, size_t *rows);

/*
 * Records that the peer's index equals a known index with this digest, and sets *rows to its row
 * count. Errors: DI_NOT_FOUND if the catalog has no index with this digest, DI_NOMEM.
 */
enum di_err merge_digest(struct query_context *q, const struct addr *from,
                         const struct sha256 *digest, size_t *rows);

/* Merges a single row that row->holder has just sent about one of its own documents. */
void merge_document(struct query_context *q, struct wire_index_row *row);

#endif
