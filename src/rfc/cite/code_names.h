/* Tells a name in code, such as DateTime::RFC850, from a citation that is spelled the same. Pure. */
#ifndef P2PDI_RFC_CODE_NAMES_H
#define P2PDI_RFC_CODE_NAMES_H

#include "p2pdi/common/base/text.h"

/* The state of the scanner. The caller sets `text`, and leaves the rest zero. */
struct code_names {
    const char *text;
    size_t read; /* bytes scanned so far; comment_end and is_in_string describe this offset */
    const char *comment_end; /* the delimiter that ends the open comment; NULL outside comments */
    bool is_in_string;
    struct slice variable; /* the last lower-case name that was assigned to, as in "rfc822 = ..." */
};

/* Is this word of the text, such as "RFC850", an identifier? Pass the words in the text's order. */
bool code_names_has(struct code_names *n, struct slice word);

#endif
