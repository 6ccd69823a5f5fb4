/* The text of an RFC as HTML, and its contents. Pure. */
#ifndef P2PDI_WEB_ARTICLE_H
#define P2PDI_WEB_ARTICLE_H

#include "p2pdi/common/rfc/anchor.h"
#include "p2pdi/common/rfc/notes.h"

/*
 * Writes the text with the errata at their places, and ends the <article> that the caller has begun.
 * Then writes the contents. The page must be read/N. DI_NOMEM, DI_CANCELLED.
 */
enum di_err article_write(struct buf *out, const struct rfc_text *t, const struct rfc_notes *notes)
    DI_MUST_CHECK;
/* Writes "#section-8.3" or "#appendix-A" for the end of a link; nothing for the number "". */
void article_fragment(struct buf *out, const char *number);
/* Returns "Section" or "Appendix". */
const char *article_section_word(const char *number);

#endif
