/* What is known about an RFC beside its text, and how it is put between the lines. Pure. */
#ifndef P2PDI_RFC_NOTES_H
#define P2PDI_RFC_NOTES_H

#include "p2pdi/common/base/buf.h"
#include "p2pdi/common/rfc/card.h"
#include "p2pdi/common/rfc/errata_json.h"
#include "p2pdi/common/rfc/text.h"

/* All zero: nothing is known. */
struct rfc_notes {
    unsigned year;
    enum rfc_status status;
    struct rfc_relatives current; /* in force in its place; none if it is not obsolete */
    struct rfc_relatives updated_by;
    struct rfc_erratum *errata; /* without rejected ones */
    char **strings;             /* of each erratum, in one block */
    size_t errata_count, errata_cap, strings_cap;
};

void rfc_notes_fini(struct rfc_notes *n);
/* Copies an erratum into the struct rfc_notes. An rfc_erratum_fn; false: there is no memory. */
bool rfc_notes_add_erratum(void *notes, const struct rfc_erratum *e);
/* Counts the errata that are held or reported. */
size_t rfc_notes_unverified(const struct rfc_notes *n);
/* Appends "RFC 9110, RFC 9111". */
void rfc_notes_list(struct buf *out, const struct rfc_relatives *list);

enum rfc_notes_shown {
    RFC_NOTES_VERIFIED = 1,
    RFC_NOTES_UNVERIFIED = 2,
    RFC_NOTES_SUCCESSORS = 4, /* at the top: what replaces or updates it */
};

/*
 * Puts notes between the lines of a text that has none yet, each erratum at its place. Sections,
 * references and links move with their lines. shown: a sum of enum rfc_notes_shown. DI_NOMEM,
 * DI_CANCELLED: the text is as it was.
 */
enum di_err rfc_notes_insert(struct rfc_text *t, const struct rfc_notes *n, unsigned shown)
    DI_MUST_CHECK;

#endif
