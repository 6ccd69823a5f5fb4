/* Declares links, which are connections to holders, and the requests in flight on them. Pure. */
#ifndef P2PDI_SCHED_LINK_H
#define P2PDI_SCHED_LINK_H

#include "plan.h"

struct request {
    uint32_t id;
    struct wanted_doc *doc;
    struct edition *edition;
    uint64_t offset; /* the first byte that the holder is asked for */
    uint64_t have;   /* bytes that are stored, counted from the document's start */
    int64_t asked_us;
    int64_t progress_us;  /* when bytes were last stored */
    int64_t mark_us;      /* when the current period of measuring the rate began */
    uint64_t mark;        /* bytes that were stored when the current measuring period began */
    uint64_t lately;      /* bytes that arrived in the last complete measuring period */
    int64_t lately_us;    /* length of the last complete measuring period; 0: there is none */
    bool is_answerable;   /* all bytes are from this holder, so a wrong digest is its fault */
    bool is_pinned;       /* the request forbids a redirect */
    bool is_of_neighbour; /* the request counts towards the neighbours' combined rate */
    struct holder *holder;
    struct request *prev, *next;
};

/* A request for one range of a document that another connection fetches from its start. */
struct endgame_request {
    bool is_in_flight; /* a range has been requested, and the other fields describe it */
    uint32_t id, rfc, epoch;
    unsigned piece; /* index of the document's piece that contains the range */
    uint64_t end, len;
    int64_t asked_us;
};

struct sched_link {
    UT_hash_handle hh;
    uint32_t id;
    struct holder *holder;
    bool is_up;
    bool is_faulted; /* a failure is counted already, so closing the link counts no second one */
    unsigned window; /* requests that may be in flight */
    unsigned in_flight;
    size_t delivered;      /* documents that were completed on this connection */
    uint64_t wire_bytes;   /* bytes that a neighbour has sent on this connection */
    uint64_t flown_bytes;  /* received bytes up to the last complete round of TCP's slow start */
    int64_t useful_us;     /* when the link was opened, or last received bytes */
    int64_t answered_us;   /* when the last answer ended */
    int64_t round_trip_us; /* shortest time from a request to its answer's end; 0: unknown */
    int64_t answer_us;     /* average time of an answer, without the wait behind earlier answers */
    uint32_t claim;        /* the RFC for which the link was opened; 0: none */
    struct request *requests; /* requests in flight, oldest first, as the answers come */
    struct endgame_request
        help; /* the link's range request, used only while it has no other request */
};

/* Returns the link with this id, or NULL. */
struct sched_link *link_find(const struct sched *s, uint32_t id);
/* Returns the link's request with this id, or NULL. `l` may be NULL. */
struct request *link_request(const struct sched_link *l, uint32_t id);
/*
 * Returns when the holder began to work on `r`, the link's oldest request: when `r` was sent or
 * when the previous answer ended, whichever is later.
 */
int64_t link_begun_us(const struct sched_link *l, const struct request *r);
/*
 * Records that the link's holder sends all bytes of the document, so that a wrong digest is that
 * holder's fault.
 */
void link_answer_for_all(const struct sched_link *l, struct request *r);

#endif
