/* Finds the section that the "#..." of a link names. Pure. */
#ifndef P2PDI_RFC_ANCHOR_H
#define P2PDI_RFC_ANCHOR_H

#include "p2pdi/common/rfc/text.h"

#define RFC_ANCHOR_SIZE 96

/*
 * Reads the number in "4.2", "section-4.2", "section-4.2-3" (a paragraph of it) or "appendix-A".
 * false: the anchor names no number.
 */
bool rfc_anchor_number(const char *anchor, char out[RFC_SECTION_SIZE]);
/* Finds a section by such a number, or by its title: "name-freshness", "abstract". NULL: none. */
const struct rfc_section *rfc_anchor_find(const struct rfc_text *t, const char *anchor);

#endif
