/* Tells a name in code, such as DateTime::RFC850, from a citation that is spelled the same. Pure. */
#ifndef P2PDI_RFC_CODE_NAMES_H
#define P2PDI_RFC_CODE_NAMES_H

#include "p2pdi/common/base/text.h"

/* Set text, and leave the rest zero. */
struct code_names {
    const char *text;
    size_t read;             /* the next two hold at this offset */
    const char *comment_end; /* what will end the comment; NULL: there is none */
    bool is_in_string;
    struct slice variable; /* the last name in lower case that got a value */
};

/* Is this word of the text, such as "RFC850", a name? Ask in the order of the text. */
bool code_names_has(struct code_names *n, struct slice word);

#endif
