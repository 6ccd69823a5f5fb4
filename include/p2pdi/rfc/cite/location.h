/* Parses a location in an RFC, as people type or cite it. Used by all commands and pages. Pure. */
#ifndef P2PDI_CITE_LOCATION_H
#define P2PDI_CITE_LOCATION_H

#include "p2pdi/rfc/metadata/card.h"
#include "p2pdi/rfc/text/anchor.h"

/* Without the "RFC" prefix, a number below this is more likely a status code or a port. */
#define RFC_BARE_MIN 1000

struct rfc_location {
    uint32_t rfc; /* 0 if the location names a series, such as BCP 14 */
    enum rfc_series series;
    uint32_t series_number;
    char anchor[RFC_ANCHOR_SIZE]; /* after text_sanitise; "" for the whole RFC */
};

enum rfc_location_match {
    RFC_LOCATION_NONE,
    RFC_LOCATION_MAYBE, /* "9111 freshness" and "550 5.7.1" could also be search terms */
    RFC_LOCATION_SURE
};

/*
 * Parses "9110", "RFC 9110", "9110#8.3", "9110 s8.3", "[RFC9110], Section 8.3", "Section 8.3 of RFC
 * 9110", "bcp14" or a URL. Surrounding brackets and punctuation are ignored.
 */
enum rfc_location_match rfc_location_parse(struct slice text, struct rfc_location *out);
/*
 * Returns the RFC number of a location such as "RFC 9110, Section 8", or 0 for a list (rfc_set.h)
 * or other text.
 */
uint32_t rfc_location_parse_rfc_number(struct slice text);

/* Helpers for parsing a location within a longer sentence. */

/* Trims brackets, punctuation and a final "'s". */
struct slice rfc_location_trim(struct slice text);
/*
 * Parses "section 4.2", "appendix A", or "4.2" after "s" or a section sign. With `allows_bare`, a
 * plain "4.2" is accepted too.
 */
bool rfc_location_parse_section(struct slice text, bool allows_bare, char anchor[RFC_ANCHOR_SIZE]);
/* Is the anchor a range or list of sections, such as "8.3-8.4" or "sections 8 and 9"? */
bool rfc_location_is_section_list(const char *anchor);

#endif
