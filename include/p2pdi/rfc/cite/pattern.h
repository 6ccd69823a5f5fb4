/* Selects RFCs by their numbers, or by words of their titles. Accents do not matter. Pure. */
#ifndef P2PDI_RFC_PATTERN_H
#define P2PDI_RFC_PATTERN_H

#include "p2pdi/common/base/text.h"
#include "p2pdi/rfc/cite/rfc_set.h"

/*
 * Does an RFC fit? The pattern is a set of RFCs (rfc_set.h), a bound such as ">8645", or words that
 * the title has, in any order. A "*" in a word stands for any text.
 * After "title" there are only words: "title 802" does not mean RFC 802.
 */
bool pattern_fits(struct slice pattern, uint32_t rfc, const char *title);
/*
 * How a word matches: "NAT" is whole in "NAT44" and "NATs", begins "National", is within
 * "Coordination".
 */
enum pattern_grade { PATTERN_WHOLE, PATTERN_BEGINS, PATTERN_WITHIN, PATTERN_GRADES };
/* Grades a title that fits, by its worst word. Numbers and words with "*" count as whole. */
enum pattern_grade pattern_grade(struct slice pattern, uint32_t rfc, const char *title);
/* Is "Nottingham", "Mark Nottingham" or "Nottingham, M." one of these authors (card.h)? */
bool pattern_is_author(struct slice name, const char *authors);
/*
 * Returns a command's argument as a pattern. Blank, "all" and "all RFCs" give "", which matches
 * all.
 */
struct slice pattern_of_command(struct slice typed);
/*
 * Is the pattern "missing", for the RFCs that this peer lacks? pattern_fits treats that as a title
 * word.
 */
bool pattern_is_missing(struct slice pattern);
/*
 * Explains why a pattern matched nothing, if it looks like a mistyped list of numbers. Returns
 * false if there is no explanation.
 */
bool pattern_explain(struct slice pattern, char why[RFC_SET_WHY_SIZE]);

#endif
