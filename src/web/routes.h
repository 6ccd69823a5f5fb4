/* The routing table, which maps paths to the functions that render the pages. */
#ifndef P2PDI_WEB_ROUTES_H
#define P2PDI_WEB_ROUTES_H

#include "page_request.h"

#include "p2pdi/common/wire/message.h"

enum route_need {
    NEEDS_SEARCH_TERMS = 1, /* the query must have the parameter q */
    NEEDS_INDEX = 2,        /* served only by peers that have a full-text index */
    NEEDS_TEXT = 4,         /* the page needs the text of its RFC */
    NEEDS_PEERS = 8,        /* queries other peers, unless the page is about a local RFC */
    NEEDS_ORIGIN = 16,
    NEEDS_LATER_RFCS = 64, /* needs later RFCs, so queries other peers even for a local RFC */
    /*
     * The page needs only the cards, but needs them for every RFC, because it has no way to report
     * that the search index is incomplete.
     */
    NEEDS_ONLY_CARDS = 32
};

struct route {
    /* The path is prefix + RFC number + suffix, or just prefix if suffix is NULL. */
    const char *prefix, *suffix;
    const char *content_type;
    unsigned needs; /* flags of enum route_need */
    /*
     * Renders the page, on a thread of web.c. DI_NOT_FOUND results in a 404; with NEEDS_TEXT, the
     * output so far becomes its body. DI_EXISTS results in a redirect to v->section of v->rfc.
     */
    enum di_err (*write)(const struct page_request *v, const struct render_context *source,
                         struct buf *out);
};

/*
 * Parses a request's path and query. Returns false if no route matches. Otherwise fault->status is
 * 0 or an HTTP status; for 302, fault->text is the redirect target. The caller must always free
 * v->rfcs. Pure.
 */
bool route_find(struct slice path, struct slice query, struct page_request *v,
                struct wire_fault *fault);
/* Sets `fault` to a redirect to the RFC's page, at the anchor unless that is "". Pure. */
void route_redirect(uint32_t rfc, const char *anchor, struct wire_fault *fault);
/* Fills in v->origin from the request's Host, X-Forwarded-Proto and X-Forwarded-Prefix headers. */
void route_parse_origin(struct slice head, struct page_request *v);

#endif
