/* Writes an RFC's card as an entry for BibTeX. Pure. */
#ifndef P2PDI_RFC_BIBTEX_H
#define P2PDI_RFC_BIBTEX_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/rfc/metadata/card.h"

/* Appends the entry "rfc9110" in UTF-8. No title or name can end a field, or be a command of TeX. */
void rfc_bibtex(struct buf *out, const struct rfc_card *card);

#endif
