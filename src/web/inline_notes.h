/* Writes the notes within an RFC's page: errata, and links to the sections of later RFCs. Pure. */
#ifndef P2PDI_WEB_INLINE_NOTES_H
#define P2PDI_WEB_INLINE_NOTES_H

#include "article.h"

#include "p2pdi/rfc/notes/errata_place.h"

/* Writes an erratum. If out of memory, the changed words are not highlighted. */
void inline_notes_put_erratum(struct buf *out, const struct rfc_erratum_place *place);
/* Writes links to the sections that replace or update `s`, or explains why none is known. */
void inline_notes_put_related_sections(struct buf *out, const struct rfc_notes *notes,
                                       const struct rfc_text *t, const struct rfc_section *s,
                                       const struct article_extras *extras);

#endif
