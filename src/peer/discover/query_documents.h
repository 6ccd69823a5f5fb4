/* Asks a neighbour for single documents, for query_many. */
#ifndef P2PDI_DISCOVER_QUERY_DOCUMENTS_H
#define P2PDI_DISCOVER_QUERY_DOCUMENTS_H

#include "p2pdi/peer/discover/query.h"

/*
 * Asks the peer which of the documents query->few it holds. Notes the outcome in the table of
 * neighbours.
 */
void ask_for_documents(struct queries *q, const struct addr *peer, const struct query *query);

#endif
