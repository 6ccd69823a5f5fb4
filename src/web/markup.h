/* HTML fragments for RFC text that several pages share. Pure. */
#ifndef P2PDI_WEB_MARKUP_H
#define P2PDI_WEB_MARKUP_H

#include "tooltips.h"

#include "p2pdi/common/html/html.h"

/* Returns "Section" or "Appendix". */
const char *markup_section_word(const char *number);
/*
 * Writes a URL fragment such as "#section-8.3" or "#appendix-A". Writes nothing if `number` is "".
 */
void markup_fragment(struct buf *out, const char *number);
/*
 * Begins a link to a section of an RFC, or to its top if `section` is "". The link is relative, so
 * the page's URL must be under read/.
 */
void markup_begin_link(struct buf *out, uint32_t rfc, const char *section,
                       const struct tooltips *cited);
/*
 * Begins a <pre> whose longest line is `columns` wide. Each name in `classes`, which may be "",
 * must be preceded by a space.
 */
void markup_begin_pre(struct buf *out, size_t columns, const char *classes);

#endif
