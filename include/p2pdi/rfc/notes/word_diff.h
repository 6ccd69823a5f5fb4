/* Finds the words that an erratum or a later RFC changes. Pure. */
#ifndef P2PDI_NOTES_WORD_DIFF_H
#define P2PDI_NOTES_WORD_DIFF_H

#include "p2pdi/common/base/text.h"

#define RFC_CHANGED '^'

/*
 * Writes a byte for each byte of the two texts, and no NUL: RFC_CHANGED under what changes, and a
 * blank elsewhere. It marks nothing if most words change, if the change is very long, or if there is
 * no memory. A line ends with "\n" or a NUL. It ignores where lines end, "|" and "!" in
 * their margin, and the "^^^" with which people point to a word.
 */
void rfc_changes_mark(struct slice before, struct slice after, char *before_marks,
                      char *after_marks);

/* The words of a text, each as its rfc_changes_key. */
struct rfc_words {
    const uint64_t *keys;
    bool *stays; /* output: is each word unchanged? The caller passes all false. */
    size_t count;
};

uint64_t rfc_changes_key(struct slice word);
/*
 * Finds the longest common subsequence, and sets `stays`. *pairs limits the word comparisons
 * between the first change and the last, and receives their count. DI_LIMIT: more are needed.
 * DI_NOMEM.
 */
enum di_err rfc_changes_align(struct rfc_words a, struct rfc_words b, uint64_t *pairs)
    DI_MUST_CHECK;

#endif
