/* Locates errata in the text of their RFC. Pure. */
#ifndef P2PDI_RFC_ERRATA_PLACE_H
#define P2PDI_RFC_ERRATA_PLACE_H

#include "p2pdi/rfc/metadata/errata_json.h"
#include "p2pdi/rfc/text/text.h"

enum rfc_placement {
    RFC_PLACED_AT_TOP,     /* neither the erratum's quoted text nor its section was found */
    RFC_PLACED_BY_SECTION, /* only the section was found; line..end is its heading */
    RFC_PLACED_BY_TEXT,    /* line..end holds the quoted text, or its longest matching line */
};

struct rfc_erratum_place {
    enum rfc_placement placement;
    size_t line, end;
    size_t
        insert_before; /* the erratum is shown before this line, after its paragraph; may be t->count */
    const struct rfc_erratum *erratum;
    const struct rfc_section *section; /* the section that contains `line`; NULL at the top */
    /* If the erratum names several sections: the one that this place is for. Otherwise NULL. */
    const struct rfc_section *listed_section;
    bool is_repeated; /* true for all but one of an erratum's places */
};

/*
 * Locates each erratum, once for each section that it names. The caller frees *out, an array that
 * is sorted by position and ends with an entry whose `erratum` is NULL and whose `insert_before` is
 * SIZE_MAX. The search for the quoted texts is limited to a fixed number of passes over the RFC;
 * after that, errata are placed by their section numbers. Errors, after which *out is NULL:
 * DI_NOMEM, DI_CANCELLED.
 */
enum di_err rfc_errata_place(const struct rfc_text *t, const struct rfc_erratum *errata,
                             size_t count, struct rfc_erratum_place **out);

#endif
