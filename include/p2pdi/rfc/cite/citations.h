/* Finds the citations of RFCs in source code and documents. Pure. */
#ifndef P2PDI_RFC_CITATIONS_H
#define P2PDI_RFC_CITATIONS_H

#include "p2pdi/rfc/text/anchor.h"

#define RFC_CITATION_MARK "p2pdi: ignore"

struct rfc_citation {
    size_t line;   /* the line where the citation begins, from 1 */
    size_t offset; /* the byte where the citation begins, from 0 */
    uint32_t rfc;
    char anchor[RFC_ANCHOR_SIZE]; /* for rfc_anchor_find: "4.2", "name-freshness"; may be "" */
    bool is_sure;  /* the anchor surely names a section, unlike the "2.0" in "RFC 6749 2.0" */
    bool is_meant; /* deliberate: RFC_CITATION_MARK is in the citation's lines, or the line above */
};

typedef void rfc_citation_fn(void *arg, const struct rfc_citation *c);

/*
 * Calls each for "RFC 7231", "[RFC7231], Sec. 6", "section 6.1 of rfc7231" and links, in the order
 * of the text. A citation may go on in the next line of a comment. One with several sections or RFCs
 * counts once for each. Names such as "rfc822Name", "message/rfc822" and "DateTime::RFC850" do
 * not count.
 */
void rfc_citations_find(const char *text, rfc_citation_fn *each, void *arg);

#endif
