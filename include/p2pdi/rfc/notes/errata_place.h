/* Finds the place of an erratum in the text of its RFC. Pure. */
#ifndef P2PDI_RFC_ERRATA_PLACE_H
#define P2PDI_RFC_ERRATA_PLACE_H

#include "p2pdi/rfc/metadata/errata_json.h"
#include "p2pdi/rfc/text/text.h"

enum rfc_placed {
    RFC_PLACED_AT_TOP,     /* neither its old text nor its section was found */
    RFC_PLACED_BY_SECTION, /* line..end is the heading */
    RFC_PLACED_BY_TEXT, /* line..end has its old text, or the longest line of it that was found */
};

struct rfc_erratum_place {
    enum rfc_placed how;
    size_t line, end;
    size_t before; /* show it before this line: behind that paragraph. May be the count of lines */
    const struct rfc_erratum *erratum;
    const struct rfc_section *section; /* that has the line; NULL: none, or it is at the top */
};

/*
 * Fills a place for each erratum, in the order of the text. The search for their old texts may cost
 * as much as some passes over the text. The errata that are left then go by the number of their
 * section. DI_NOMEM, DI_CANCELLED.
 */
enum di_err rfc_errata_place(const struct rfc_text *t, const struct rfc_erratum *errata,
                             size_t count, struct rfc_erratum_place *places) DI_MUST_CHECK;

#endif
