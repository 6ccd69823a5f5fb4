/* Reads a place in an RFC as people type or cite it. All commands and pages use this. Pure. */
#ifndef P2PDI_CITE_LOCATION_H
#define P2PDI_CITE_LOCATION_H

#include "p2pdi/rfc/metadata/card.h"
#include "p2pdi/rfc/text/anchor.h"

/* A lower number without "RFC" is more likely a status code or a port. */
#define RFC_BARE_MIN 1000

struct rfc_location {
    uint32_t rfc; /* 0 if the place names a series, such as BCP 14 */
    enum rfc_series series;
    uint32_t series_number;
    char anchor[RFC_ANCHOR_SIZE]; /* clean (text_clean); "": the whole RFC */
};

enum rfc_location_fit {
    RFC_LOCATION_NONE,
    RFC_LOCATION_MAYBE, /* "9111 freshness" and "550 5.7.1" may as well be words to search for */
    RFC_LOCATION_SURE
};

/*
 * Reads "9110", "RFC 9110", "9110#8.3", "9110 s8.3", "[RFC9110], Section 8.3", "Section 8.3 of
 * RFC 9110", "bcp14" or a link. Brackets and the signs of a sentence may stand around it.
 */
enum rfc_location_fit rfc_location_parse(struct slice text, struct rfc_location *out);
/*
 * Returns the RFC of a place such as "RFC 9110, Section 8". 0 for a list (rfc_set.h) or other text.
 */
uint32_t rfc_location_in_list(struct slice text);

/* These read the parts of a place within a longer sentence. */

/* Trims brackets, punctuation and a final "'s". */
struct slice rfc_location_trim(struct slice text);
/* Reads "section 4.2", "appendix A", "s4.2" or "§4.2". is_bare: "4.2" will do, too. */
bool rfc_location_section(struct slice text, bool is_bare, char anchor[RFC_ANCHOR_SIZE]);

#endif
