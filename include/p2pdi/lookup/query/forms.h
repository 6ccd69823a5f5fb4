/* Adds the variants of a query's terms, such as plurals and other spellings. Pure. */
#ifndef P2PDI_QUERY_FORMS_H
#define P2PDI_QUERY_FORMS_H

#include "p2pdi/lookup/query/query.h"

/* Adds a form, unless there is no room. */
void query_add_form(struct search_query *q, const char *words, unsigned terms, bool is_prefix);
/* Adds the other ways to write the terms. */
void query_add_variants(struct search_query *q);
/*
 * Turns each long word into a prefix, so that "escape" matches "escaped". The resulting query is
 * valid only for query_find_next_term.
 */
void query_stem(struct search_query *q);
/*
 * Writes the American spelling of a folded word, which may not be a real word. Returns false if no
 * rule applies.
 */
bool query_americanize(const char *word, char out[QUERY_BYTES_MAX + 1]);

#endif
