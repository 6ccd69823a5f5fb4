/* Finds the citations of RFCs in source code and documents. Pure. */
#ifndef P2PDI_RFC_CITATIONS_H
#define P2PDI_RFC_CITATIONS_H

#include "p2pdi/rfc/text/anchor.h"

#define RFC_CITATION_MARK "p2pdi: ignore"

struct rfc_citation {
    size_t line;   /* line on which the citation begins, starting at 1 */
    size_t offset; /* byte offset of the start of the citation */
    uint32_t rfc;
    char anchor[RFC_ANCHOR_SIZE]; /* for rfc_anchor_find: "4.2", "name-freshness"; may be "" */
    bool
        is_anchor_certain; /* the anchor definitely names a section, unlike "2.0" in "RFC 6749 2.0" */
    bool is_suppressed;    /* RFC_CITATION_MARK is on the citation's lines or the line above */
};

typedef void rfc_citation_fn(void *arg, const struct rfc_citation *c);

/*
 * Calls `each` for citations such as "RFC 7231", "[RFC7231], Sec. 6", "section 6.1 of rfc7231" and
 * URLs, in text order. A citation may continue on the next line of a comment. A citation of several
 * sections or RFCs is reported once for each. Names such as "rfc822Name", "message/rfc822" and
 * "DateTime::RFC850" are ignored.
 */
void rfc_citations_find(const char *text, rfc_citation_fn *each, void *arg);

#endif
