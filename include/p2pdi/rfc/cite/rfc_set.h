/*
 * Reads which RFCs a user means. All commands, and the filter of a screen, take the same: "8609",
 * "RFC 8609", "rfc8609.txt", "8600-8610", "8600 .. 8610", "9000-", "-100", "all", links with any
 * "#...", and lists of these. Pure.
 */
#ifndef P2PDI_RFC_RFC_SET_H
#define P2PDI_RFC_RFC_SET_H

#include "p2pdi/common/base/text.h"

struct rfc_range {
    uint32_t first, last;
};

enum rfc_set_part {
    RFC_SET_END,
    RFC_SET_RANGE, /* a range, or a single number */
    RFC_SET_ALL,   /* "all" or "missing" */
    RFC_SET_WORD   /* any other word */
};

/*
 * Takes the next part of a list. max: the highest number, with which "9000-" ends. word gets the
 * part as it was typed; it points into the text.
 */
enum rfc_set_part rfc_set_next(struct slice *rest, uint32_t max, struct rfc_range *out,
                               struct slice *word);

/*
 * Returns the rest of a line that begins with a list marker, such as "1. " or "2) ". Returns an
 * empty slice if the line has no marker.
 */
struct slice rfc_set_after_marker(struct slice line);
/* Does the line have a quoted number with a thousands separator, as in the CSV cell "2,616"? */
bool rfc_set_has_grouped_number(struct slice line);

#define RFC_SET_WHY_SIZE 160
/*
 * Explains why an RFC_SET_WORD is no valid number or range, and suggests what to write. Returns
 * false if the word has nothing to do with numbers.
 */
bool rfc_set_explain(struct slice word, char why[RFC_SET_WHY_SIZE]);

#endif
