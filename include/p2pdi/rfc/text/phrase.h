/*
 * Finds a phrase in a text, regardless of line breaks. A space in the phrase matches any run of
 * spaces and line ends. ASCII letters match in either case. The running time is proportional to the
 * size of the lines times the length of the phrase. Pure.
 */
#ifndef P2PDI_RFC_PHRASE_H
#define P2PDI_RFC_PHRASE_H

#include "p2pdi/rfc/text/text.h"

struct rfc_phrase {
    size_t line, from;    /* the line and byte offset where the match begins */
    size_t last_line, to; /* the line and byte offset (exclusive) where the match ends */
};

/* Finds the next match of `words` that begins in `line`, at or after the byte offset `from`. */
bool rfc_phrase_find(const struct rfc_text *t, size_t line, size_t from, struct slice words,
                     struct rfc_phrase *out);

#define RFC_PHRASE_GAP " [...] " /* marks omitted sentences in the snippet of a search hit */

/*
 * Finds the first sentence of a search hit's snippet (`context`) in the lines [first, end). The
 * snippet may be truncated anywhere. Inserted errata are not searched. Returns false if not found.
 */
bool rfc_phrase_find_hit(const struct rfc_text *t, size_t first, size_t end, struct slice context,
                         struct rfc_phrase *out);

#endif
