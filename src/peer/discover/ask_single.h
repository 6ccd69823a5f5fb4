/* Asks a neighbour for single documents, for query_many. */
#ifndef P2PDI_DISCOVER_ASK_SINGLE_H
#define P2PDI_DISCOVER_ASK_SINGLE_H

#include "p2pdi/peer/discover/query.h"

/* Asks which of query->few it holds. The table of neighbours keeps how that went. */
void ask_for_documents(struct queries *q, const struct addr *peer, const struct query *query);

#endif
