/* What a page says between the lines of an RFC: errata, and what p2pdi has found out. Pure. */
#ifndef P2PDI_WEB_REMARKS_H
#define P2PDI_WEB_REMARKS_H

#include "article.h"

/* Without memory the words that change are not marked. */
void remarks_put_erratum(struct buf *out, const struct rfc_erratum *e);
/* Writes the findings of a section, or why it has no section in force. */
void remarks_put_findings(struct buf *out, const struct rfc_notes *notes, const struct rfc_text *t,
                          const struct rfc_section *s, const struct article_extras *extras);

#endif
