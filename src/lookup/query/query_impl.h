/* The steps of query_parse. */
#ifndef P2PDI_QUERY_QUERY_IMPL_H
#define P2PDI_QUERY_QUERY_IMPL_H

#include "p2pdi/lookup/query/forms.h"

/* A piece of a query: text delimited by spaces or quotes. */
struct query_piece {
    struct slice text;
    bool is_quoted;
    bool is_reference; /* the piece names an RFC or a section, so it is not a search term */
};

/* Parses the RFCs, section and series named in the pieces (query_references.c). */
void query_parse_references(struct search_query *q, struct query_piece *pieces, size_t count);

#endif
