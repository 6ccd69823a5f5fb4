/* The steps of query_parse. */
#ifndef P2PDI_QUERY_QUERY_IMPL_H
#define P2PDI_QUERY_QUERY_IMPL_H

#include "p2pdi/lookup/query/forms.h"

/* A piece of a query: the text between two blanks, or in quotes. */
struct piece {
    struct slice text;
    bool is_quoted;
    bool is_name; /* the piece names an RFC or a section, so it is no search term */
};

/* Finds the RFCs, the section and the series that the pieces name (query_names.c). */
void query_read_names(struct search_query *q, struct piece *pieces, size_t count);

#endif
