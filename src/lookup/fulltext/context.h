/* Chooses the lines that a result shows of a passage. Pure. */
#ifndef P2PDI_FULLTEXT_CONTEXT_H
#define P2PDI_FULLTEXT_CONTEXT_H

#include "p2pdi/lookup/fulltext/fulltext.h"

struct context_wish {
    const struct search_query *query;
    const double *weights; /* of its terms */
    unsigned known; /* the terms in the title and the heading, which a sentence need not repeat */
    struct slice heading; /* its title, if the passage begins with one; else p is NULL */
};

/* Writes the passage from the sentence on that answers best. DI_NOMEM. */
enum di_err context_write(const struct context_wish *wish, struct slice passage,
                          char out[HIT_TEXT_SIZE]) DI_MUST_CHECK;

#endif
