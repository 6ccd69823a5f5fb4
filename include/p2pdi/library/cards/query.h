/*
 * What somebody typed into a search, as terms. A term is what stands between blanks or in quotes; its
 * words must follow each other in the text. No text is a syntax error. Pure.
 */
#ifndef P2PDI_CARDS_QUERY_H
#define P2PDI_CARDS_QUERY_H

#include "p2pdi/common/base/text.h"

#define QUERY_BYTES_MAX 256
#define QUERY_TERMS_MAX 16 /* later ones count only as part of the whole */

struct query_term {
    char words[QUERY_BYTES_MAX + 1]; /* folded, with one blank between two */
    bool is_prefix;                  /* its last word may go on */
    bool is_quoted;
};

struct search_query {
    char typed[QUERY_BYTES_MAX + 1];
    struct query_term terms[QUERY_TERMS_MAX]; /* without words such as "the" */
    size_t count;                             /* 0: it has no letter or digit */
    struct query_term whole;                  /* all its words as one phrase */
    bool has_quotes;
    uint32_t rfc; /* it is this number, perhaps behind "RFC"; else 0 */
};

/* DI_LIMIT: it is longer than QUERY_BYTES_MAX. */
enum di_err query_parse(struct slice typed, struct search_query *out) DI_MUST_CHECK;
/*
 * Makes a query in which each word is a term: "audio/ogg" then also finds "ogg audio". Returns false
 * if that is no other query, or if something is quoted.
 */
bool query_loosen(const struct search_query *q, struct search_query *out);
/*
 * Finds the next place in *rest where a term stands, and moves *rest behind it. Returns the number
 * of the term, or -1 at the end. For marking the words of a result.
 */
int query_find(const struct search_query *q, struct slice *rest, struct slice *found);

/*
 * Writes the words of a text as the index has them, each with a blank behind it: letters and
 * digits, in lower case and without accents. out has room for text.n + 1 bytes. Returns how many it
 * wrote, and adds the number of words to *count.
 */
size_t query_fold(struct slice text, char *out, uint32_t *count);
/* Is the text all ASCII? Only then it adds the number of its words to *count. */
bool query_count_ascii(struct slice text, uint32_t *count);

#endif
