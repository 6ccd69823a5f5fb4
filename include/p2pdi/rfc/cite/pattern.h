/* Selects RFCs by number or by words in their titles. Accents are ignored. Pure. */
#ifndef P2PDI_RFC_PATTERN_H
#define P2PDI_RFC_PATTERN_H

#include "p2pdi/common/base/text.h"
#include "p2pdi/rfc/cite/rfc_set.h"

/*
 * Does an RFC match the pattern? A pattern is a set of RFCs (rfc_set.h), a bound such as ">8645",
 * or words that the title must contain, in any order. A "*" in a word matches any text. Everything
 * after "title" is treated as words: "title 802" does not mean RFC 802.
 */
bool pattern_matches(struct slice pattern, uint32_t rfc, const char *title);
/*
 * How well a word matches: "NAT" is a whole word in "NAT44" and "NATs", a prefix of "National", and
 * a substring of "Coordination".
 */
enum pattern_grade { PATTERN_WHOLE, PATTERN_PREFIX, PATTERN_SUBSTRING, PATTERN_GRADES };
/* Grades a matching title by its worst word. Numbers and words with "*" count as whole words. */
enum pattern_grade pattern_grade(struct slice pattern, uint32_t rfc, const char *title);
/* Is "Nottingham", "Mark Nottingham" or "Nottingham, M." one of these authors (card.h)? */
bool pattern_matches_author(struct slice name, const char *authors);
/*
 * Converts a command's argument to a pattern. White space, "all" and "all RFCs" give "", which
 * matches everything.
 */
struct slice pattern_from_argument(struct slice typed);
/*
 * Is the pattern "missing", which selects the RFCs that are not in the library? pattern_matches
 * treats it as a title word.
 */
bool pattern_selects_missing(struct slice pattern);
/*
 * Explains why a pattern matched nothing, if it looks like a mistyped list of numbers. Returns
 * false if there is no explanation.
 */
bool pattern_explain_no_match(struct slice pattern, char why[RFC_SET_WHY_SIZE]);

#endif
