/* The pieces of HTML that several pages need for the text of an RFC. Pure. */
#ifndef P2PDI_WEB_MARKUP_H
#define P2PDI_WEB_MARKUP_H

#include "tooltips.h"

#include "p2pdi/common/html/html.h"

/* Returns "Section" or "Appendix". */
const char *markup_section_word(const char *number);
/* Writes "#section-8.3" or "#appendix-A" for the end of a link; nothing for the number "". */
void markup_fragment(struct buf *out, const char *number);
/* Begins a link to a section of an RFC, or with "" to its top. The page must be in read/. */
void markup_begin_link(struct buf *out, uint32_t rfc, const char *section,
                       const struct tooltips *cited);
/* Begins a <pre> whose longest line is `columns` wide. classes: "", or each with a blank before it. */
void markup_begin_pre(struct buf *out, size_t columns, const char *classes);

#endif
