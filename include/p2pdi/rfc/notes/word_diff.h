/* Finds the words that an erratum or a later RFC changes. Pure. */
#ifndef P2PDI_NOTES_WORD_DIFF_H
#define P2PDI_NOTES_WORD_DIFF_H

#include "p2pdi/common/base/text.h"

#define RFC_CHANGED '^'

/*
 * Writes one mark for each byte of the two texts, with no terminating NUL: RFC_CHANGED for changed
 * bytes, and a space elsewhere. Marks nothing if most words change, if the change is very long, or
 * if out of memory. A line ends with "\n" or a NUL. Ignores the position of line breaks, "|" and
 * "!" in the margin, and the "^^^" that people use to point at a word.
 */
void word_diff_mark_changes(struct slice before, struct slice after, char *before_marks,
                            char *after_marks);

/* The words of a text, as hashes from word_diff_hash_word. */
struct hashed_words {
    const uint64_t *hashes;
    bool *is_unchanged; /* output, one per word; the caller initialises it to false */
    size_t count;
};

uint64_t word_diff_hash_word(struct slice word);
/*
 * Finds the longest common subsequence, and sets `is_unchanged`. On entry, *pairs is the maximum
 * number of word comparisons between the first change and the last; on return, it is the number
 * used. Errors: DI_LIMIT if more are needed, DI_NOMEM.
 */
enum di_err word_diff_align(struct hashed_words a, struct hashed_words b, uint64_t *pairs);

#endif
