/*
 * Parses a user's selection of RFCs. All commands and the dashboard filter accept the same syntax:
 * "8609", "RFC 8609", "rfc8609.txt", "8600-8610", "8600 .. 8610", "9000-", "-100", "all", URLs with
 * any "#...", and lists of these. Pure.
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
 * Parses the next item of a list. `max` is the highest number, and ends an open range such as
 * "9000-". *word is set to the item as typed, and points into the text.
 */
enum rfc_set_part rfc_set_next(struct slice *rest, uint32_t max, struct rfc_range *out,
                               struct slice *word);

/* Could the number be a year in which an RFC was published? */
static inline bool rfc_set_is_year(uint32_t number)
{
    return number >= 1968 && number < 2040;
}

#define RFC_SET_WHY_SIZE 160
/*
 * Explains why an RFC_SET_WORD is not a valid number or range, and suggests a correction. Returns
 * false if the word does not resemble a number.
 */
bool rfc_set_explain_invalid(struct slice word, char why[RFC_SET_WHY_SIZE]);

#endif
