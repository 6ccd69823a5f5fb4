/* Asks a neighbour about individual documents, for query_many. */
#ifndef P2PDI_DISCOVER_QUERY_DOCUMENTS_H
#define P2PDI_DISCOVER_QUERY_DOCUMENTS_H

#include "p2pdi/peer/discover/query.h"

/* Asks the peer which of query->probe_rfcs it holds. Records the outcome in the neighbour table. */
void query_documents(struct query_context *q, const struct addr *peer, const struct query *query);

#endif
