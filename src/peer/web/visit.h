/* What a page is asked for with, and what it is written from. */
#ifndef P2PDI_WEB_VISIT_H
#define P2PDI_WEB_VISIT_H

#include "p2pdi/lookup/consult/consult.h"
#include "p2pdi/rfc/cite/place.h"

#define ORIGIN_SIZE 512
#define VISIT_HIT_SIZE 81

/* A request whose path is a page. */
struct visit {
    const struct route *route;
    uint32_t rfc; /* from the path */
    /* From the query: */
    struct search_request request;
    struct number_set rfcs; /* owned */
    bool is_of_peer;        /* it asks the others itself */
    bool takes_proposals;   /* of other spellings */
    uint32_t within;        /* the RFC on whose page the words were typed; 0: none */
    char section[RFC_ANCHOR_SIZE];
    char hit[VISIT_HIT_SIZE]; /* how the sentence of a result begins; "": none */
    struct rfc_place against; /* rfc 0: none */
    uint32_t first, year;     /* of a list; 0: any */
    uint32_t last;            /* of cards; 0: any */
    enum rfc_series series;
    uint32_t series_number;
    uint32_t since;                                     /* the earliest year of a list; 0: any */
    char title[RFC_TITLE_SIZE], author[RFC_TITLE_SIZE]; /* clean; of a list; "": any */
    bool has_status;
    enum rfc_status status;
    /* "http://host/prefix": where the visitor finds "/". Only for a route that needs it. */
    char origin[ORIGIN_SIZE];
};

struct page_source {
    struct consult *consult;
    struct rfc_cancel cancel; /* the peer ends, or the page is late */
    struct library *library;
    struct catalog *catalog;
    bool has_second; /* the consult has texts that the library and the catalog do not know */
    struct consult_rfc
        *doc; /* the visit's RFC; it has the text if the route needs that, and somebody has it */
};

#endif
