/* The steps of query_parse. */
#ifndef P2PDI_FULLTEXT_QUERY_IMPL_H
#define P2PDI_FULLTEXT_QUERY_IMPL_H

#include "p2pdi/library/fulltext/query.h"

/* What stands between blanks or in quotes. */
struct piece {
    struct slice text;
    bool is_quoted;
    bool is_name; /* of an RFC or a section, so it is no term */
};

/* Finds the RFCs, the section and the series that the pieces name (query_names.c). */
void query_read_names(struct search_query *q, struct piece *pieces, size_t count);

/* These are in query_forms.c. */

/* Adds a form, unless there is no room. */
void query_add_form(struct search_query *q, const char *words, unsigned terms, bool is_prefix);
/* Adds the other ways to write the terms. */
void query_add_variants(struct search_query *q);
/* Lets each long word stand for all that have its stem: "escape" for "escaped". Only for query_find. */
void query_stem(struct search_query *q);
/* Writes the American spelling of a folded word. false: no rule fits. The result may be no word. */
bool query_americanize(const char *word, char out[QUERY_BYTES_MAX + 1]);

#endif
