/* Finds the terms of a query in a text. Pure. */
#include "p2pdi/lookup/query/query.h"

#include "p2pdi/common/base/minmax.h"
#include "p2pdi/lookup/cards/words.h"

#include <string.h>

/* Does the text begin with these words? If so, advances *text past them. */
static bool match_words(const char *words, bool is_prefix, struct slice *text)
{
    struct slice wanted = slice_of(words), rest = *text;
    while (wanted.p != NULL) {
        struct slice word = slice_split(wanted, ' ', &wanted);
        struct slice near = {rest.p, DI_MIN(rest.n, (size_t)QUERY_BYTES_MAX)};
        char folded[QUERY_BYTES_MAX + 1];
        const char *begin = NULL;
        size_t len = words_next(&near, folded, &begin);
        bool may_continue = is_prefix && wanted.p == NULL;
        if (len < word.n || (len > word.n && !may_continue) || memcmp(folded, word.p, word.n) != 0)
            return false;
        rest = (struct slice){near.p, rest.n - (size_t)(near.p - rest.p)};
    }
    *text = rest;
    return true;
}

/* Do the first two letters of `words` match the folded word? This quick test rejects most words. */
static inline bool first_letters_match(const char *words, const char *folded, size_t len)
{
    return words[0] == folded[0] && (len == 1 || words[1] == folded[1]);
}

/* Returns the terms that the text begins with, and advances *text past the longest of them. */
static unsigned match_terms(const struct search_query *q, const char *folded, size_t len,
                            struct slice *text)
{
    const struct slice from = *text;
    unsigned terms = 0;
    for (size_t i = 0; i < q->form_count; i++) {
        const struct query_form *form = &q->forms[i];
        const char *words = query_form_words(q, i);
        struct slice rest = from;
        if (first_letters_match(words, folded, len) && match_words(words, form->is_prefix, &rest)) {
            terms |= form->terms;
            if (rest.p > text->p)
                *text = rest;
        }
    }
    return terms;
}

unsigned query_find_next_term(const struct search_query *q, struct slice *rest, struct slice *found)
{
    while (rest->n > 0) {
        struct slice near = {rest->p, DI_MIN(rest->n, (size_t)QUERY_BYTES_MAX)};
        char folded[QUERY_BYTES_MAX + 1];
        const char *begin = NULL, *end = rest->p + rest->n;
        size_t len = words_next(&near, folded, &begin);
        if (len > 0) {
            *rest = (struct slice){begin, (size_t)(end - begin)};
            unsigned terms = match_terms(q, folded, len, rest);
            *found = (struct slice){begin, (size_t)(rest->p - begin)};
            if (terms != 0)
                return terms;
        }
        *rest = (struct slice){near.p, (size_t)(end - near.p)};
    }
    return 0;
}

unsigned query_find_terms(const struct search_query *q, struct slice text)
{
    struct slice found;
    unsigned terms = 0;
    for (unsigned more; (more = query_find_next_term(q, &text, &found)) != 0;)
        terms |= more;
    return terms;
}
