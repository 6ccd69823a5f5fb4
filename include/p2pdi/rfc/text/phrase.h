/*
 * Finds words in a text, however its lines are broken. A blank between two of them stands for any
 * blanks and line ends. ASCII letters match in either case. The work grows with the size of the
 * lines times that of the words. Pure.
 */
#ifndef P2PDI_RFC_PHRASE_H
#define P2PDI_RFC_PHRASE_H

#include "p2pdi/rfc/text/text.h"

struct rfc_phrase {
    size_t line, from;    /* its first line, and its first byte there */
    size_t last_line, to; /* its last line, and the byte behind it there */
};

/* Finds the next place where the words begin in a line, from that byte on. */
bool rfc_phrase_find(const struct rfc_text *t, size_t line, size_t from, struct slice words,
                     struct rfc_phrase *out);

#define RFC_PHRASE_GAP " [...] " /* stands where the context of a hit leaves out sentences */

/*
 * Finds the sentence with which the context of a hit begins, in the lines from first to before end.
 * The context may be cut anywhere. Errata that quote it do not count. false: it is not there.
 */
bool rfc_phrase_of_hit(const struct rfc_text *t, size_t first, size_t end, struct slice context,
                       struct rfc_phrase *out);

#endif
