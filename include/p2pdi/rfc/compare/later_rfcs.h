/*
 * Analyses later RFCs to find which sections replace an RFC's sections, and which updates mention
 * them. The RFC Editor publishes neither. Pure.
 */
#ifndef P2PDI_RFC_FINDINGS_H
#define P2PDI_RFC_FINDINGS_H

#include "p2pdi/rfc/notes/annotations.h"

#define RFC_FINDINGS_ALL (RFC_FINDING_SUCCESSOR | RFC_FINDING_UPDATE)

/* Reads an RFC into the empty `out`. DI_CANCELLED and DI_NOMEM abort; other errors skip the RFC. */
typedef enum di_err rfc_read_fn(void *arg, uint32_t rfc, struct buf *out);

/* Reads and parses an RFC. Sets *out to NULL if the RFC is unavailable, which is not an error. */
enum di_err rfc_findings_load_text(uint32_t rfc, rfc_read_fn *read, void *arg,
                                   struct rfc_cancel cancel, struct rfc_text **out);
/*
 * Reads the RFCs that replace or update `t`, and adds findings of the given kinds for all its
 * sections. Omits uncertain successors, and requires a better match if a replacing RFC cannot be
 * read.
 */
enum di_err rfc_findings_add(struct rfc_notes *notes, const struct rfc_text *t, unsigned kinds,
                             rfc_read_fn *read, void *arg);

#endif
