/* Chooses the snippet that a search result shows of a passage. Pure. */
#ifndef P2PDI_FULLTEXT_CONTEXT_H
#define P2PDI_FULLTEXT_CONTEXT_H

#include "p2pdi/lookup/fulltext/fulltext.h"

struct context_request {
    const struct search_query *query;
    const double *weights; /* one for each term of the query */
    unsigned known; /* the terms in the title and the heading, which a sentence need not repeat */
    struct slice heading; /* the title of the heading that begins the passage; p NULL: none */
};

/*
 * Quotes the passage from its best sentence on; for a question, its best sentences. Sets out->text
 * and out->best, and adds to out->score. DI_NOMEM.
 */
enum di_err context_write(const struct context_request *request, struct slice passage,
                          struct hit_section *out) DI_MUST_CHECK;

#endif
