/* The parsed request for a page, and the context in which the page is rendered. */
#ifndef P2PDI_WEB_PAGE_REQUEST_H
#define P2PDI_WEB_PAGE_REQUEST_H

#include "p2pdi/lookup/lookup.h"
#include "p2pdi/rfc/cite/location.h"

#define ORIGIN_SIZE 512
#define PAGE_HIT_SIZE 81

struct page_request {
    const struct route *route;
    uint32_t rfc; /* from the path */
    /* Parsed from the query string: */
    struct search_request search;
    struct number_set rfcs; /* the "rfcs" parameter; owned by this struct */
    bool is_from_peer;      /* the client is a peer, which queries other peers itself */
    bool accepts_spelling_proposals;
    uint32_t within_rfc;    /* search only in this RFC; 0: in all */
    bool must_list_results; /* even if the query names only an RFC */
    char section[RFC_ANCHOR_SIZE];
    char highlight_text[PAGE_HIT_SIZE]; /* start of the sentence to highlight; "": none */
    struct rfc_location
        compare_with;         /* the RFC or section to compare with; `rfc` is 0 if not given */
    uint32_t first_rfc, year; /* list filters: lowest RFC number, and year; 0: any */
    uint32_t last_rfc;        /* the highest RFC number for cards.json; 0: any */
    enum rfc_series series;
    uint32_t series_number;
    uint32_t since_year; /* the earliest year of a list; 0: any */
    /* Filters of a list, after text_sanitise; "": any. */
    char title[RFC_TITLE_SIZE], author[RFC_TITLE_SIZE];
    bool has_status;
    enum rfc_status status;
    /*
     * The site's base URL as the browser sees it: "http://host/prefix". Set only for routes with
     * NEEDS_ORIGIN.
     */
    char origin[ORIGIN_SIZE];
};

struct render_context {
    struct lookup *lookup;
    struct rfc_cancel cancel; /* fires when the peer stops or the page's deadline passes */
    struct library *library;
    struct catalog *catalog;
    bool has_second_library;   /* if so, its RFCs are accessible only through `lookup` */
    bool has_unknown_holdings; /* a server or peer is silent, so the catalog may be incomplete */
    /* The requested RFC. With NEEDS_TEXT, it includes the text if any peer holds it. */
    struct lookup_rfc *doc;
};

#endif
