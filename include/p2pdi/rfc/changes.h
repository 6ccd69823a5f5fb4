/* Finds the words that an erratum changes. Pure. */
#ifndef P2PDI_RFC_CHANGES_H
#define P2PDI_RFC_CHANGES_H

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

#endif
