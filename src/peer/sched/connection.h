/*
 * Declares the scheduler's records of connections to holders, and of the requests in flight on
 * them. Pure.
 */
#ifndef P2PDI_SCHED_CONNECTION_H
#define P2PDI_SCHED_CONNECTION_H

#include "plan.h"

struct request {
    uint32_t id;
    struct wanted_doc *doc;
    struct edition *edition;
    uint64_t offset;       /* first byte requested */
    uint64_t stored_bytes; /* length of the stored prefix of the document */
    int64_t sent_us;
    int64_t last_progress_us;        /* when bytes were last stored */
    int64_t period_start_us;         /* start of the current measuring period */
    uint64_t period_start_bytes;     /* bytes stored at the start of that period */
    uint64_t last_period_bytes;      /* bytes received in the last complete period */
    int64_t last_period_duration_us; /* length of the last complete period; 0: none yet */
    bool is_sole_source; /* all bytes are from this holder, so a mismatch is its fault */
    bool forbids_redirect;
    bool is_to_neighbour; /* the request counts towards the neighbours' combined rate */
    struct holder *holder;
    struct request *prev, *next;
};

/* A range request for a document that another connection is downloading from the start. */
struct endgame_request {
    bool is_in_flight; /* the other fields are valid only if this is set */
    uint32_t id, rfc, piece_map_epoch;
    unsigned piece_index; /* index of the document's piece that contains the range */
    uint64_t end_offset, len;
    int64_t sent_us;
};

struct sched_conn {
    UT_hash_handle hh;
    uint32_t id;
    struct holder *holder;
    bool is_up;
    bool is_failure_counted; /* already counted as a failure; do not count it again on close */
    unsigned request_window; /* maximum requests in flight */
    unsigned in_flight_count;
    size_t delivered_doc_count;  /* documents that were completed on this connection */
    uint64_t wire_bytes;         /* bytes received; counted only for neighbours */
    uint64_t slow_start_bytes;   /* bytes received up to the last complete slow-start round */
    int64_t last_active_us;      /* when the connection was opened, or last received bytes */
    int64_t last_response_at_us; /* when the last response ended */
    int64_t round_trip_us; /* shortest time from a request to the end of its response; 0: unknown */
    int64_t avg_response_duration_us;     /* average response time, excluding pipeline queueing */
    uint32_t claimed_rfc;                 /* the RFC for which the connection was opened; 0: none */
    struct request *requests;             /* in flight, oldest first */
    struct endgame_request range_request; /* used only while `requests` is empty */
};

/* Returns the connection with this id, or NULL. */
struct sched_conn *connection_find(const struct sched *s, uint32_t id);
/* Returns the connection's request with this id, or NULL. `l` may be NULL. */
struct request *connection_find_request(const struct sched_conn *l, uint32_t id);
/*
 * Returns when the holder started to work on `r`, the connection's oldest request: when `r` was
 * sent or when the previous response ended, whichever is later.
 */
int64_t connection_request_start_us(const struct sched_conn *l, const struct request *r);
/*
 * Records that the connection's holder sends all bytes of the document, so that a digest mismatch
 * is that holder's fault.
 */
void connection_set_sole_source(const struct sched_conn *l, struct request *r);

#endif
