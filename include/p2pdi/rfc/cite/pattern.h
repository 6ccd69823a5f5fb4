/* Selects RFCs by their numbers, or by words of their titles. Pure. */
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
/* How well a title fits "NAT": "NAT44" and "NATs", "National", "Coordination". */
enum pattern_grade { PATTERN_WHOLE, PATTERN_BEGINS, PATTERN_WITHIN, PATTERN_GRADES };
/* Grades a title that fits, by its worst word. Numbers and words with "*" count as whole. */
enum pattern_grade pattern_grade(struct slice pattern, uint32_t rfc, const char *title);
/* Is "Nottingham", "Mark Nottingham" or "Nottingham, M." one of these authors (card.h)? */
bool pattern_is_author(struct slice name, const char *authors);
/* The pattern of a command: empty, which fits everything, if it is blank, "all" or "RFCs". */
struct slice pattern_of_command(struct slice typed);
/* Does it ask for what others have and this peer lacks? pattern_fits takes it for a word. */
bool pattern_is_missing(struct slice pattern);
/*
 * Explains a pattern that nothing fits, if it looks like numbers but is none, and says how to write
 * these. Otherwise false.
 */
bool pattern_explain(struct slice pattern, char why[RFC_SET_WHY_SIZE]);

#endif
