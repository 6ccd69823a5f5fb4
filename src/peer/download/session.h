/*
 * A session: one connection to one holder, and the requests in flight on it. Here are the struct,
 * and what the session's thread tells the scheduler and learns from it. None of these functions
 * does I/O, except that they close files.
 */
#ifndef P2PDI_DOWNLOAD_SESSION_H
#define P2PDI_DOWNLOAD_SESSION_H

#include "transfers.h"

#define SESSION_WINDOW SCHED_FAR_WINDOW /* requests in flight */
/* Before a busy holder is asked again, unless it says when. */
#define SESSION_BUSY_US CLOCK_US_PER_S

struct session {
    struct pool *pool;
    struct downloads *owner;
    struct addr holder;
    uint32_t link;  /* the scheduler's number for it */
    unsigned epoch; /* of the downloads, when it began */

    struct client *client;
    struct body *body; /* the thread's */
    /* Answers come in the order of the requests: a ring, the oldest first. */
    struct transfer *ring[SESSION_WINDOW];
    size_t first, count;
    /*
     * The connection has carried an answer, or this side ended it early. If it is closed, that is
     * nobody's failure: the requests in flight are sent again over a new one.
     */
    bool may_reconnect;
    size_t answers; /* that have begun on this connection */
    /*
     * The holder seems to close after each answer, so it gets one request at a time. With unread
     * requests its close is a reset, which loses the end of the body.
     */
    bool asks_singly;
    bool is_far;    /* see sched_link_rtt */
    size_t pending; /* documents that the pool wanted when the last request was chosen */
    struct compressed *dictionary; /* the one that its requests name; NULL: none */
    bool fetches_dictionary;       /* it downloads that one, and other sessions wait for it */
    bool changes_dictionary;       /* to `offered`: it sends no more requests for documents */
    struct sha256 offered;
    bool late;        /* other holders would be quicker: the session ends */
    int64_t check_us; /* when to ask the scheduler for that again */
    bool yields;      /* to a document that the user waits for */
};

/* Has a pause, a lower limit or a more urgent document ended it? */
static inline bool session_is_called_off(const struct session *s)
{
    return s->yields || s->epoch != s->owner->epoch;
}

static inline void session_push(struct session *s, struct transfer *t)
{
    s->ring[(s->first + s->count++) % SESSION_WINDOW] = t;
}

static inline struct transfer *session_pop(struct session *s)
{
    struct transfer *t = s->ring[s->first];
    s->first = (s->first + 1) % SESSION_WINDOW;
    s->count--;
    return t;
}

/* What a failed connection means for the scheduler. */
enum sched_why session_why(const struct session *s, enum di_err err);

void session_connected(struct session *s);
/* It has ended. why: see sched_link_closed. */
void session_closed(struct session *s, enum sched_why why);

/* ---- before a request is sent ---- */

/* What to ask for next. false: nothing for now. */
bool session_next(struct session *s, struct sched_request *out);
/* There is nothing else to ask for: a range that helps another session, and where to store it. */
bool session_next_range(struct session *s, struct sched_request *out,
                        struct library_ranges **ranges);
/* The document is here already, by other means. */
void session_skip(struct session *s, const struct sched_request *r);
/* The request will not be sent, since its part cannot be opened. bytes: its size, with DI_IN_USE. */
void session_cancel(struct session *s, const struct sched_request *r, enum di_err err,
                    uint64_t bytes);
/* Ranges that a failed transfer of the same edition has left. The caller owns them. NULL: none. */
struct library_ranges *session_take_ranges(struct session *s, const struct sched_request *r);
/* Its part is open, and the request goes out. Lists the transfer. */
void session_begin_transfer(struct session *s, struct transfer *t);

/* ---- during a transfer ---- */

/* Bytes were stored. Updates its state, too. */
void session_progress(struct session *s, struct transfer *t, size_t bytes);
/* So many bytes of an answer have come over the line. */
void session_on_wire(struct session *s, size_t bytes);
/* Bytes came that may not be stored for a while. */
void session_on_bytes(struct session *s);
/*
 * Updates its state. If check_us has come, asks whether other holders are quicker: late, and the
 * next check_us.
 */
void session_check(struct session *s, struct transfer *t);
/* What was stored is deleted. */
void session_restart(struct session *s, struct transfer *t);

/* ---- the end of a transfer: each takes t, and closes its part; the part's file stays ---- */

/* retry_after_us: with SCHED_BUSY and SCHED_ELSEWHERE. */
void session_fail(struct session *s, struct transfer *t, enum sched_why why,
                  int64_t retry_after_us);
/* The holder serves others first: other holders are worth looking for. */
void session_redirected(struct session *s);
/* The holder says that the peer at `location` has that document. */
void session_note_taker(struct session *s, const struct transfer *t, struct slice location);
/* The document cannot be stored here: reports why. */
void session_fail_here(struct session *s, struct transfer *t, enum di_err err);
/* Nobody is to blame: the document is unwanted, or the session ends. */
void session_abandon(struct session *s, struct transfer *t);
/* came: all of the range is stored. */
void session_end_range(struct session *s, struct transfer *t, bool came);

#endif
