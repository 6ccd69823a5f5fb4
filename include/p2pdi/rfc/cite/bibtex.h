/* Formats an RFC's card as a BibTeX entry. Pure. */
#ifndef P2PDI_RFC_BIBTEX_H
#define P2PDI_RFC_BIBTEX_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/rfc/metadata/card.h"

/*
 * Appends an entry such as "rfc9110" in UTF-8. Escapes titles and names, so they cannot inject TeX.
 */
void rfc_bibtex_append(struct buf *out, const struct rfc_card *card);

#endif
