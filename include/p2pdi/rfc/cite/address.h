/* The URL paths of RFCs at the RFC Editor and the IETF. Pure. */
#ifndef P2PDI_RFC_ADDRESS_H
#define P2PDI_RFC_ADDRESS_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/rfc/metadata/card.h"

#define RFC_PUBLIC_LINK "https://www.rfc-editor.org/rfc/rfc%u.html"

struct rfc_address {
    enum rfc_series series; /* RFC_SERIES_NONE if `number` is an RFC number */
    uint32_t number;
    const char *format; /* such as "txt" or "pdf" if the path names a file; else NULL */
};

/*
 * Parses a path such as "/doc/html/rfc9110" and its query. Returns false if it names neither an RFC
 * nor a series.
 */
bool rfc_address_parse(struct slice path, struct slice query, struct rfc_address *out);
/* Appends the path of a peer's own web page for the address: "read/9110" or "search?q=bcp+14". */
void rfc_address_append_page_path(struct buf *out, const struct rfc_address *a);
/* Returns "rfc-index.txt" or "errata.json" if the path refers to that file, or NULL. */
const char *rfc_address_metadata_file(struct slice path);

#endif
