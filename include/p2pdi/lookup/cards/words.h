/*
 * Folds text into the words of the search index: letters and digits, in lower case and without
 * accents. Pure.
 */
#ifndef P2PDI_CARDS_WORDS_H
#define P2PDI_CARDS_WORDS_H

#include "p2pdi/common/base/text.h"

/*
 * Writes the words of a text, each followed by a space. out must have room for text.n + 1 bytes.
 * Returns the number of bytes written, and adds the number of words to *count.
 */
size_t words_fold(struct slice text, char *out, uint32_t *count);
/* Is the text all ASCII? If so, adds the number of its words to *count. */
bool words_count_ascii(struct slice text, uint32_t *count);
/*
 * Folds the next word into out, which must have room for rest->n bytes, and advances *rest past it.
 * Sets *begin to the word's start in the text. Returns the folded length, or 0 at the end of the
 * text.
 */
size_t words_next(struct slice *rest, char *out, const char **begin);

static inline bool words_is_letter(char c)
{
    return c >= 'a' && c <= 'z';
}

#endif
