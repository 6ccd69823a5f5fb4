/* The table of the pages, and what writes each. */
#ifndef P2PDI_WEB_ROUTES_H
#define P2PDI_WEB_ROUTES_H

#include "page_request.h"

#include "p2pdi/common/wire/message.h"

enum route_need {
    NEEDS_WORDS = 1,  /* the query must have the parameter q */
    NEEDS_INDEX = 2,  /* a peer without a full-text index has no such page */
    NEEDS_TEXT = 4,   /* the page needs the text of its RFC */
    NEEDS_OTHERS = 8, /* asks other peers, unless the page is about an RFC that is here */
    NEEDS_ORIGIN = 16,
    NEEDS_LATER = 64, /* needs later RFCs, so asks other peers even if the RFC is here */
    /* Needs the cards of all texts, since the page cannot say that the search index is incomplete. */
    NEEDS_ONLY_CARDS = 32
};

struct route {
    /* The path is before + RFC number + after, or only before if after is NULL. */
    const char *before, *after;
    const char *type;
    unsigned needs; /* flags of enum route_need */
    /*
     * Writes the page, in a thread of web.c. DI_NOT_FOUND gives a 404; with NEEDS_TEXT, what was
     * written is its body.
     */
    enum di_err (*write)(const struct page_request *v, const struct page_source *from,
                         struct buf *out);
};

/*
 * Reads a request's path and query. Returns false if it is no page. Otherwise fault->status is 0,
 * or tells what is wrong; with 302, fault->text is the target of the redirect. Free v->rfcs in any
 * case. Pure.
 */
bool route_find(struct slice path, struct slice query, struct page_request *v,
                struct wire_fault *fault);
/* Fills in v->origin from the fields Host, X-Forwarded-Proto and X-Forwarded-Prefix of a head. */
void route_read_origin(struct slice head, struct page_request *v);

#endif
