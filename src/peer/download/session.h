/*
 * Passes events between a session and the scheduler. A session is one thread's use of a connection
 * to one holder, with the requests in flight on it. These functions do no I/O, except that they
 * close files.
 */
#ifndef P2PDI_DOWNLOAD_SESSION_H
#define P2PDI_DOWNLOAD_SESSION_H

#include "transfers.h"

#define SESSION_WINDOW SCHED_FAR_WINDOW /* maximum requests in flight per session */
/* The delay before retrying a busy holder, unless its response has Retry-After. */
#define SESSION_BUSY_US CLOCK_US_PER_S

struct session {
    struct pool *pool;
    struct downloads *owner;
    struct addr holder;
    uint32_t conn_id; /* the scheduler's id of this connection */
    unsigned epoch;   /* owner->session_epoch at the start; the session ends if it changes */

    struct client *client;
    struct body *body; /* stores the bodies of responses; borrowed from the thread */
    /* Ring buffer of the transfers in flight, oldest first. The responses arrive in this order. */
    struct transfer *in_flight[SESSION_WINDOW];
    size_t in_flight_head, in_flight_count;
    /*
     * If the connection closes, resend the requests in flight on a new one without blaming the
     * holder. Set once a response has arrived, or when we close the connection early.
     */
    bool may_reconnect;
    size_t response_count; /* responses started on this connection */
    /*
     * The holder seems to close the connection after each response, so it gets one request at a
     * time. Closing with unread requests would cause a TCP reset, which loses the end of the body.
     */
    bool is_pipelining_off;
    bool has_long_rtt;        /* long round trip, so more requests are kept in flight */
    size_t pending_doc_count; /* documents that the pool wanted when the last request was chosen */
    struct compressed *dictionary; /* compression dictionary specified in requests, or NULL */
    bool is_fetching_dictionary;   /* this session downloads a dictionary for all sessions */
    /* The session is ending to switch dictionaries, and requests no more documents. */
    bool is_switching_dictionary;
    struct sha256 offered_dictionary; /* digest of the dictionary that the holder has offered */
    bool is_holder_too_slow; /* the session ends because other holders would deliver sooner */
    int64_t
        next_speed_check_us; /* when to ask the scheduler again whether the holder is too slow */
    bool should_yield_to_urgent; /* the session ends to make way for an urgent document */
};

/* Has a pause, a lower rate limit or a more urgent document ended the session? */
static inline bool session_is_aborted(const struct session *s)
{
    return s->should_yield_to_urgent || s->epoch != s->owner->session_epoch;
}

static inline void session_push_in_flight(struct session *s, struct transfer *t)
{
    s->in_flight[(s->in_flight_head + s->in_flight_count++) % SESSION_WINDOW] = t;
}

static inline struct transfer *session_pop_in_flight(struct session *s)
{
    struct transfer *t = s->in_flight[s->in_flight_head];
    s->in_flight_head = (s->in_flight_head + 1) % SESSION_WINDOW;
    s->in_flight_count--;
    return t;
}

/* Translates the error that ended the connection into the scheduler's reason for a failure. */
enum sched_why session_failure_reason(const struct session *s, enum di_err err);
/* Is the connection a stale tunnel, which must not be used for new requests? */
bool session_has_stale_tunnel(const struct session *s);

void session_on_connected(struct session *s);
/*
 * Notifies the scheduler that the session has ended. `why` matters only if the connection failed.
 */
void session_on_closed(struct session *s, enum sched_why why);

/* ---- before a request is sent ---- */

/* Gets the next request from the scheduler. Returns false if there is none at present. */
bool session_next_request(struct session *s, struct sched_request *out);
/*
 * Gets a range request for a document that another session is downloading slowly, and a reference
 * to that document's range store. Returns false if there is none. Call it when session_next_request
 * returns false.
 */
bool session_next_range(struct session *s, struct sched_request *out,
                        struct library_ranges **ranges);
/* Ends a request without sending it, because the library has the document already. */
void session_skip_request(struct session *s, const struct sched_request *r);
/*
 * Ends a request without sending it, because opening the partial file has failed with `err`. If
 * `err` is DI_IN_USE, `bytes` is the size of that file.
 */
void session_cancel_request(struct session *s, const struct sched_request *r, enum di_err err,
                            uint64_t bytes);
/*
 * Returns the ranges left by a failed transfer of the same edition, or NULL. The caller owns them.
 */
struct library_ranges *session_take_ranges(struct session *s, const struct sched_request *r);
/* Adds the transfer to the pool's list, and reports its start. Its partial file must be open. */
void session_begin_transfer(struct session *s, struct transfer *t);

/* ---- during a transfer ---- */

/* Reports that the transfer has stored `bytes` more bytes, and updates t->state. */
void session_on_progress(struct session *s, struct transfer *t, size_t bytes);
/* Reports the `Throttled` field of a response head. */
void session_on_throttled(struct session *s, bool has_limit, bool is_throttled);
/* Reports received bytes of a response, so that the scheduler can measure the holder's rate. */
void session_on_wire_bytes(struct session *s, size_t bytes);
/* Reports that compressed bytes are arriving, even if none can be decoded and stored yet. */
void session_on_activity(struct session *s);
/*
 * Updates t->state and s->should_yield_to_urgent. Once s->next_speed_check_us has passed, also asks the scheduler
 * whether the holder is too slow, which sets s->is_holder_too_slow and the next check time.
 */
void session_update_state(struct session *s, struct transfer *t);
/* Resets the transfer to byte 0. The caller deletes the stored bytes. */
void session_restart_transfer(struct session *s, struct transfer *t);
/* Notifies the scheduler that the holder has redirected the request to the peer at `location`. */
void session_record_redirect(struct session *s, const struct transfer *t, struct slice location);
/* Requests a search for more holders, after a busy or redirect response. */
void session_request_search(struct session *s);

/* ---- ending a transfer: these take ownership of `t`, and keep the partial file --------------- */

/*
 * Ends the transfer as failed. With SCHED_BUSY and SCHED_ELSEWHERE, retry_after_us is the pause
 * before the holder is asked again.
 */
void session_fail_transfer(struct session *s, struct transfer *t, enum sched_why why,
                           int64_t retry_after_us);
/* Ends the transfer because this machine cannot store the document, and reports the error. */
void session_fail_local(struct session *s, struct transfer *t, enum di_err err);
/* Ends the transfer without blaming the holder: the document is unwanted, or the session ends. */
void session_abandon_transfer(struct session *s, struct transfer *t);
/* Ends the transfer of a range. `is_complete` means that the whole range is stored. */
void session_end_range(struct session *s, struct transfer *t, bool is_complete);

#endif
