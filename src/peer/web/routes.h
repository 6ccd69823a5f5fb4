/* The table of the pages, and what writes each. */
#ifndef P2PDI_WEB_ROUTES_H
#define P2PDI_WEB_ROUTES_H

#include "p2pdi/common/wire/message.h"
#include "p2pdi/library/search/search.h"

/* A request whose path is a page. */
struct visit {
    const struct route *route;
    uint32_t rfc;                  /* from the path */
    struct search_request request; /* from the query */
    struct number_set rfcs;        /* the same; owned */
};

/* What a page is written from. */
struct page_source {
    struct search search;
    bool is_indexing;
};

struct route {
    const char *before, *after; /* its path; a number stands between them unless after is NULL */
    const char *type;
    bool has_words; /* it needs the parameter q */
    /* The thread "web". DI_NOT_FOUND is answered with 404. */
    enum di_err (*write)(const struct visit *v, const struct page_source *from, struct buf *out);
};

/*
 * Reads a request's path and query. Returns false if it is no page. Otherwise fault->status is 0, or
 * tells what is wrong. Free v->rfcs in any case. Pure.
 */
bool route_find(struct slice path, struct slice query, struct visit *v, struct wire_fault *fault);

#endif
