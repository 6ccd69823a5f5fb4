/* Connections to holders, and the requests in flight on them. Pure. */
#ifndef P2PDI_SCHED_LINK_H
#define P2PDI_SCHED_LINK_H

#include "plan.h"

struct request {
    uint32_t id;
    struct wanted_doc *doc;
    struct edition *edition;
    uint64_t offset;
    uint64_t have;
    int64_t asked_us;
    int64_t progress_us; /* bytes came last */
    /* What came lately: since mark_us, when it had `mark`, and between the two marks before. */
    int64_t mark_us;
    uint64_t mark, lately;
    int64_t lately_us;  /* how long `lately` took; 0: not known */
    bool is_answerable; /* all bytes are from this holder: it is to blame for a mismatch */
    bool is_pinned;
    bool is_of_neighbour; /* it counts for the trial of the neighbours */
    struct holder *holder;
    struct request *prev, *next;
};

/* A range that a link brings of a document that another link brings from the front. */
struct help {
    uint32_t id, rfc, epoch;
    int piece; /* -1: none */
    uint64_t end, len;
    int64_t asked_us;
};

struct link {
    UT_hash_handle hh;
    uint32_t id;
    struct holder *holder;
    bool is_up;
    bool is_faulted; /* sched_on_failed told already what broke it */
    unsigned window; /* requests that may be in flight */
    unsigned in_flight;
    size_t delivered;
    uint64_t wire_bytes;      /* that a neighbour has sent on it, */
    uint64_t flown_bytes;     /* and those of them in whole flights of TCP's slow start */
    int64_t useful_us;        /* it was opened, or brought bytes */
    int64_t answered_us;      /* the last answer's end */
    int64_t round_trip_us;    /* least time from a request to its answer's end; 0: not known */
    int64_t answer_us;        /* what an answer takes on average, without those before it */
    uint32_t claim;           /* the document it is opened for */
    struct request *requests; /* oldest first: answers come in this order */
    struct help help;         /* while there are none */
};

/* NULL: no such link. */
struct link *link_find(const struct sched *s, uint32_t id);
struct request *link_request(const struct link *l, uint32_t id);
/* Since when the holder works on r, the first request: answers come one after another. */
int64_t link_begun_us(const struct link *l, const struct request *r);
/* From here on all bytes of the request are the holder's. */
void link_answer_for_all(const struct link *l, struct request *r);

#endif
