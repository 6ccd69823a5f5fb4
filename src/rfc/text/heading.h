/* Scores by its layout whether a line is a heading. sections.c makes the final choice. Pure. */
#ifndef P2PDI_RFC_HEADING_H
#define P2PDI_RFC_HEADING_H

#include "p2pdi/rfc/text/parse.h"

#define HEADING_LEVELS 8
#define HEADING_APPENDIX 1000 /* added to level[0] of an appendix, so that appendices sort last */

#define HEADING_GOOD 10 /* the score of a line that looks as headings do */

struct heading {
    size_t line, lines;
    size_t title_at; /* the byte of the line where the title begins */
    /*
     * If body text follows in this line: the offsets where the title ends and the text begins. Else
     * 0.
     */
    size_t title_end, text_at;
    char number[RFC_SECTION_SIZE];
    int level[HEADING_LEVELS], levels; /* "4.2" has level = {4, 2} and levels = 2 */
    int indent;
    bool is_centred, is_roman;
    bool is_named; /* the heading begins with a word such as "Appendix" */
    int score;     /* below 0: probably not a heading */
};

/* Does the line begin with the number of a section? "I" may be read as roman, or as a letter. */
bool heading_numbered(const struct rfc_text *t, size_t line, bool roman, struct heading *out);
/* Does the line stand alone, and look like a title? *is_usual: many RFCs have this title. */
bool heading_plain(const struct rfc_text *t, size_t line, struct heading *out, bool *is_usual);

#endif
