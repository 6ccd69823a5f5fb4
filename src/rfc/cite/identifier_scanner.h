/*
 * Distinguishes an identifier, such as DateTime::RFC850, from a citation with the same spelling.
 * Pure.
 */
#ifndef P2PDI_CITE_IDENTIFIER_SCANNER_H
#define P2PDI_CITE_IDENTIFIER_SCANNER_H

#include "p2pdi/common/base/text.h"

/* The state of the scanner. The caller sets `text`, and leaves the rest zero. */
struct identifier_scanner {
    const char *text;
    size_t
        scanned_bytes; /* bytes scanned so far; comment_end and is_in_string describe this offset */
    const char *comment_end; /* the delimiter that ends the open comment; NULL outside comments */
    bool is_in_string;
    struct slice
        last_assigned_name; /* the last lower-case name that was assigned to, as in "rfc822 = ..." */
};

/* Is this word, such as "RFC850", an identifier? Words must be passed in text order. */
bool identifier_scanner_matches(struct identifier_scanner *n, struct slice word);

#endif
