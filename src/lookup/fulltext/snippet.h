/* Chooses the snippet of a passage to show in a search result. Pure. */
#ifndef P2PDI_FULLTEXT_SNIPPET_H
#define P2PDI_FULLTEXT_SNIPPET_H

#include "p2pdi/lookup/fulltext/fulltext.h"

struct snippet_request {
    const struct search_query *query;
    const double *weights; /* one for each term of the query */
    unsigned
        title_terms; /* the terms in the title and the heading, which a sentence need not repeat */
    struct slice heading; /* the heading that begins the passage; p is NULL if none */
};

/*
 * Quotes the passage starting at its best sentence or, for a question, quotes its best sentences.
 * Sets out->snippet and out->best_sentence, and adds to out->score. DI_NOMEM.
 */
enum di_err snippet_write(const struct snippet_request *request, struct slice passage,
                          struct hit_section *out) DI_MUST_CHECK;

#endif
