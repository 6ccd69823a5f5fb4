/* Judges by its look whether a line is a heading. sections.c decides. Pure. */
#ifndef P2PDI_RFC_HEADING_H
#define P2PDI_RFC_HEADING_H

#include "p2pdi/rfc/text/parse.h"

#define HEADING_LEVELS 8
#define HEADING_APPENDIX 1000 /* is added to the first level, so that appendices come last */

#define HEADING_GOOD 10 /* the score of a line that looks as headings do */

struct heading {
    size_t line, lines;
    size_t title_at;           /* the byte of the line where the title begins */
    size_t title_end, text_at; /* if the text runs on in this line: where it does; else both 0 */
    char number[RFC_SECTION_SIZE];
    int level[HEADING_LEVELS], levels; /* "4.2" is {4, 2}, and 2 */
    int indent;
    bool is_centred, is_roman;
    bool is_named; /* it begins with a word such as "Appendix" */
    int score;     /* below 0: it is rather something else */
};

/* Does the line begin with the number of a section? "I" may be read as roman, or as a letter. */
bool heading_numbered(const struct rfc_text *t, size_t line, bool roman, struct heading *out);
/* Does the line stand alone, and look like a title? *is_usual: many RFCs have this title. */
bool heading_plain(const struct rfc_text *t, size_t line, struct heading *out, bool *is_usual);

#endif
