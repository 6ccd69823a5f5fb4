/*
 * Scores how likely a line is to be a heading, based on its layout. sections.c makes the final
 * choice. Pure.
 */
#ifndef P2PDI_RFC_HEADING_H
#define P2PDI_RFC_HEADING_H

#include "p2pdi/rfc/text/scan_helpers.h"

#define HEADING_LEVELS 8
#define HEADING_APPENDIX 1000 /* added to level[0] of an appendix, so that appendices sort last */

#define HEADING_GOOD_SCORE 10 /* the score of a typical heading */

struct heading {
    size_t line, line_count;
    size_t title_offset; /* byte offset of the title in the line */
    /*
     * If body text follows on the same line: the offsets where the title ends and the body begins.
     * Otherwise 0.
     */
    size_t title_end, body_offset;
    char number[RFC_SECTION_SIZE];
    int level[HEADING_LEVELS], level_count; /* "4.2" has level = {4, 2} and level_count = 2 */
    int indent;
    bool is_centred, is_roman;
    bool has_keyword; /* the heading begins with a word such as "Appendix" */
    int score;        /* negative if probably not a heading */
};

/*
 * Parses a line that begins with a section number. `roman` selects whether "I" is a numeral or a
 * letter. Returns false if the line is not a possible heading.
 */
bool heading_parse_numbered(const struct rfc_text *t, size_t line, bool roman, struct heading *out);
/* Does the line stand alone and look like a title? Sets *is_common if many RFCs use this title. */
bool heading_parse_unnumbered(const struct rfc_text *t, size_t line, struct heading *out,
                              bool *is_common);

#endif
