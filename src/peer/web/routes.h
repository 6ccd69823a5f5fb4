/* The table of the pages, and what writes each. */
#ifndef P2PDI_WEB_ROUTES_H
#define P2PDI_WEB_ROUTES_H

#include "visit.h"

#include "p2pdi/common/wire/message.h"

enum route_need {
    NEEDS_WORDS = 1,  /* the parameter q */
    NEEDS_INDEX = 2,  /* a peer without a full-text index has no such page */
    NEEDS_TEXT = 4,   /* of its RFC */
    NEEDS_OTHERS = 8, /* other peers are asked; for the page of one RFC only if that is not here */
    NEEDS_ORIGIN = 16,
    NEEDS_LATER = 64, /* later RFCs, so other peers are asked even if its own is here */
    NEEDS_ONLY_CARDS =
        32 /* it says nothing of the full-text index, so it needs the cards of all texts */
};

struct route {
    const char *before, *after; /* its path; a number stands between them unless after is NULL */
    const char *type;
    unsigned needs; /* a sum of enum route_need */
    /* The threads of web.c. DI_NOT_FOUND is answered with 404, and with what it wrote, if any. */
    enum di_err (*write)(const struct visit *v, const struct page_source *from, struct buf *out);
};

/*
 * Reads a request's path and query. Returns false if it is no page. Otherwise fault->status is 0, or
 * tells what is wrong; with 302 its text is where the visitor is led. Free v->rfcs in any case. Pure.
 */
bool route_find(struct slice path, struct slice query, struct visit *v, struct wire_fault *fault);
/* Fills in v->origin from the fields Host, X-Forwarded-Proto and X-Forwarded-Prefix of a head. */
void route_read_origin(struct slice head, struct visit *v);

#endif
