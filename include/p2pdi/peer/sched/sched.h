/*
 * Chooses which document to ask for next, and whom: rarest first, retries, pauses, other holders.
 * Events go in and actions come out. It has no I/O, clock or threads: download threads carry out
 * its actions, and the caller serialises the calls. Time and seed are arguments, so the simulator
 * runs the same policy.
 *
 * It knows the wanted documents, the holders that offer them, and links. A link is one connection
 * to one holder, used by one thread; several requests may be in flight on it, which are answered in
 * order. What a thread calls:
 *
 *     sched_link_open        connect; failed: sched_link_closed(why)
 *     sched_link_up
 *     sched_next ...         send; again for each request that fits into the window
 *     sched_on_progress      bytes were stored
 *     sched_on_done / sched_on_failed, sched_next again
 *     sched_help             there is nothing more: does a document of another link take long?
 *     sched_link_closed      sched_next has nothing more, nothing is in flight; or it broke
 *
 * Each event may give other threads something to do. Wake waiting threads after every call except
 * sched_next, sched_on_progress, sched_on_bytes and a sched_on_done that returns false, or let them
 * ask again at retry_us.
 */
#ifndef P2PDI_SCHED_SCHED_H
#define P2PDI_SCHED_SCHED_H

#include "p2pdi/common/base/addr.h"
#include "p2pdi/common/base/err.h"
#include "p2pdi/common/base/sha256.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct sched;

/* Why a holder did not deliver: a word for tables, a text for people and the `failed` event. */
#define SCHED_WHY_MAP(X)                                                                           \
    X(REFUSED, "refused", "connection refused")                                                    \
    X(UNREACHABLE, "no route", "unreachable")                                                      \
    X(TIMEOUT, "no answer", "no answer in time")                                                   \
    X(CLOSED, "closed", "closed the connection")                                                   \
    X(NOT_FOUND, "not there", "does not have it")                                                  \
    X(ELSEWHERE, "elsewhere", "pointed to another holder")                                         \
    X(BUSY, "busy", "busy")                                                                        \
    X(PROTOCOL, "bad answer", "answered wrongly")                                                  \
    X(REMOTE, "its error", "reported an error of its own")                                         \
    X(MISMATCH, "bad hash", "content did not match its SHA-256")                                   \
    X(CHANGED, "changed", "document changed meanwhile")                                            \
    X(LEFT, "left", "left")                                                                        \
    X(SLOW, "too slow", "took too long, others have it")                                           \
    X(LOCAL, "not stored", "could not be stored here")                                             \
    X(LONG_INDEX, "long index", "its index is too long")                                           \
    X(SHUNNED, "shunned", "not asked: delivered wrong content before")                             \
    X(NO_TUNNEL, "no tunnel", "not asked: the server has no tunnel left")                          \
    X(LOCKED, "locked", "not asked: the file is locked here")

enum sched_why {
#define X(name, word, text) SCHED_##name,
    SCHED_WHY_MAP(X)
#undef X
};
const char *sched_why_text(enum sched_why why);
const char *sched_why_word(enum sched_why why); /* at most 10 columns */
/* Could NAT or a firewall be the cause? */
static inline bool sched_why_is_unreached(enum sched_why why)
{
    return why == SCHED_REFUSED || why == SCHED_UNREACHABLE || why == SCHED_TIMEOUT;
}

/* Only the first spares the server's link. */
enum sched_way { SCHED_WAY_DIRECT, SCHED_WAY_AT_SERVER, SCHED_WAY_TUNNEL };

struct sched_config {
    unsigned window_max; /* requests in flight on one link, if it takes so many; 0 counts as 1 */
    unsigned links_per_holder_max; /* to a fast holder; 0 counts as 1 */
    bool serial; /* one document at a time, in the order asked for; window_max is ignored */
    bool help;   /* idle links bring ranges of large documents: sched_help */
    enum sched_way (*way_to)(const struct addr *holder); /* NULL: all are direct */
};

enum di_err sched_new(const struct sched_config *cfg, uint64_t seed, struct sched **out)
    DI_MUST_CHECK;
void sched_free(struct sched *s);

/* ---- events: the caller tells ---------------------------------------------------------------- */

/* How long a document waits when it cannot come. From the shortest to the longest. */
enum sched_timeout {
    SCHED_NO_WAIT,     /* its caller tries again by itself */
    SCHED_SHORT,       /* SCHED_RETURN_US for a holder that refuses or has left */
    SCHED_ENDLESS,     /* without end, if it has lost a holder */
    SCHED_EVEN_UNKNOWN /* also if nobody has offered it */
};
#define SCHED_RETURN_US INT64_C(10000000) /* a holder may take so long to restart */
struct sched_terms {
    enum sched_timeout timeout; /* the longest one counts */
    struct addr only;           /* port 0: any holder */
    uint32_t only_id;           /* that the RS must list for it; 0: any. The caller checks this. */
    bool is_single;             /* the user has asked for just this document, and waits for it */
};
/*
 * This document is wanted. A second call replaces `only`. Tell the offers afterwards: offers of
 * unwanted documents are not kept. DI_NOMEM.
 */
enum di_err sched_want_on(struct sched *s, uint32_t rfc, const struct sched_terms *terms)
    DI_MUST_CHECK;
/* Returns the terms of a document; all zero if it is not wanted. */
struct sched_terms sched_terms(const struct sched *s, uint32_t rfc);
/* Moves a wanted document to the front: it is asked for next. false: it is not wanted. */
bool sched_hurry(struct sched *s, uint32_t rfc);
/*
 * Nobody wants it: it was cancelled, or appeared here by other means. Tell the end of a request in
 * flight all the same.
 */
void sched_drop(struct sched *s, uint32_t rfc);
/*
 * A holder offers a document; ignored if that is not wanted. Repeating it is fine. An offer that
 * failed for good stays failed, unless the holder offers another edition (a few times), was gone
 * and came back, or is forgiven. DI_NOMEM.
 */
enum di_err sched_on_offer(struct sched *s, uint32_t rfc, const struct addr *holder,
                           uint64_t size_bytes, const struct sha256 *edition) DI_MUST_CHECK;
/* That offer is of a document that the holder has just got. So it seems to download, too. */
void sched_on_fresh_offer(struct sched *s, uint32_t rfc, const struct addr *holder);
/*
 * The holder left: it is asked for nothing until it offers something again. Requests in flight may
 * still succeed.
 */
void sched_on_holder_gone(struct sched *s, const struct addr *holder);
/*
 * The holder registered anew: what failed because of its connection may be tried again. Wrong
 * content is never forgiven. Repeated calls can keep a download pending forever.
 */
void sched_forgive(struct sched *s, const struct addr *holder);
/* The holder answers a question: forgives it if a parked document waits for it. Did one? */
bool sched_on_heard(struct sched *s, const struct addr *holder);

/* Neighbours: other peers that may want the same. All know each other by the same numbers. */
#define SCHED_NEIGHBOURS_MAX 64
/* So many neighbours or more are a class: too many for each peer to stay in touch with all others. */
#define SCHED_CLASS_MIN 7
struct sched_neighbours {
    uint32_t self;
    uint32_t others[SCHED_NEIGHBOURS_MAX];
    struct addr at[SCHED_NEIGHBOURS_MAX];     /* where these serve */
    int64_t renewed_us[SCHED_NEIGHBOURS_MAX]; /* a peer that downloads renews all the time */
    bool has_far_server;
    size_t count;
};
/*
 * Peers that begin at the same moment should not all ask the first holder for the same documents.
 * So each of them computes which of the equally rare documents which neighbour takes first. If
 * there are more neighbours than fit, any of them will do. Copies.
 */
void sched_set_neighbours(struct sched *s, const struct sched_neighbours *neighbours);

/* ---- actions: threads ask -------------------------------------------------------------------- */

/*
 * A thread is free: which holder should it open a link to? Close the link even if connecting fails.
 * DI_NOT_FOUND: none now; DI_NOMEM. In both cases *retry_us says when to ask again if no event
 * comes before (INT64_MAX: only after an event).
 */
enum di_err sched_link_open(struct sched *s, int64_t now_us, struct addr *holder, uint32_t *link,
                            int64_t *retry_us) DI_MUST_CHECK;
/* Connecting worked. Until then the holder gets no second link. */
void sched_link_up(struct sched *s, uint32_t link);
#define SCHED_FAR_WINDOW                                                                           \
    64U /* requests in flight on a link to a far holder, whatever window_max says */
/* Tells the round trip of connecting. Returns whether the holder is far. */
bool sched_link_rtt(struct sched *s, uint32_t link, int64_t rtt_us, int64_t now_us);
/* So many bytes of an answer have come over the line. Returns whether an idle thread may have work. */
bool sched_on_wire(struct sched *s, uint32_t link, size_t bytes, int64_t now_us);
/*
 * The link ended, for whatever reason. The first request in flight failed because of why; those
 * behind it had no chance and are asked for again. why is ignored if the link was up and idle.
 */
void sched_link_closed(struct sched *s, uint32_t link, enum sched_why why, int64_t now_us);

struct sched_request {
    uint32_t id;
    uint32_t rfc;
    uint64_t size_bytes; /* of the whole document */
    struct sha256 edition;
    uint64_t offset; /* where to go on; delete stored bytes from there on */
    uint64_t len;    /* up to the end; 0 with offset > 0: all is here and only has to be verified */
    bool is_pinned;  /* the holder must not redirect it */
    bool hides_port; /* only that keeps this holder from it */
};
/*
 * What to ask for next on that link. false: nothing now: enough is in flight, or the holder has
 * nothing, is busy or gone.
 */
bool sched_next(struct sched *s, uint32_t link, int64_t now_us, struct sched_request *out);

/* Smaller documents come from one holder. */
#define SCHED_HELP_MIN (UINT64_C(256) * 1024)
/*
 * With cfg.help, for an idle link that sched_next had nothing for: a range, from the back, of a
 * large document that another link brings too slowly. Store it beside what that link stores. A link
 * brings one range at a time; tell its end by sched_help_ended. false: nothing now.
 */
bool sched_help(struct sched *s, uint32_t link, int64_t now_us, struct sched_request *out);
/*
 * came: all of the range is here. If not, its holder is asked for no range for a while, but not
 * blamed.
 */
void sched_help_ended(struct sched *s, uint32_t link, uint32_t id, bool came, int64_t now_us);
/* Did a helper bring a range of that edition, or is one in flight? The next request may use it. */
bool sched_is_helped(const struct sched *s, uint32_t rfc, uint64_t size_bytes,
                     const struct sha256 *edition);
/* The stored ranges of that edition are lost, and those in flight cannot be stored. */
void sched_on_help_lost(struct sched *s, uint32_t rfc, uint64_t size_bytes,
                        const struct sha256 *edition);
/*
 * Helpers have brought the rest of the document from this byte on: once the request (of sched_next)
 * gets there, it is whole. UINT64_MAX: its end has not come.
 */
uint64_t sched_rest_from(const struct sched *s, uint32_t link, uint32_t id);

/* ---- outcomes: of requests that sched_next gave to that link --------------------------------- */

/*
 * `have` bytes of the document are here from an earlier run of this program, so the holder only
 * brings those behind them, and is not blamed for the others. Call it before any progress.
 */
void sched_on_resumed(struct sched *s, uint32_t link, uint32_t id, uint64_t have);
/*
 * `have` bytes of the document are stored, counted from its start. Fewer than the request's offset:
 * the download began again at the first byte, and the holder is responsible for all of it.
 */
void sched_on_progress(struct sched *s, uint32_t link, uint32_t id, uint64_t have, int64_t now_us);
/* Compressed bytes came. On a slow link it takes seconds until they can be decoded and stored. */
void sched_on_bytes(struct sched *s, uint32_t link, int64_t now_us);
/* May the document of this request come from any holder? */
bool sched_takes_any_holder(const struct sched *s, uint32_t link, uint32_t id);
/*
 * Should this link be closed with SLOW? Yes, if
 *
 *   - its first request takes much longer than such a document usually does, and another holder
 *     has it;
 *   - it has brought nothing for two seconds, and another holder has no link;
 *   - another holder is many times as fast, and should take the document over (lead.c);
 *   - it brings a range that is useless by now, or takes too long.
 *
 * What came is kept. false: ask again at again_us.
 */
bool sched_is_late(struct sched *s, uint32_t link, int64_t now_us, int64_t *again_us);
/*
 * The document is whole and verified. true: the holder has turned out to be fast enough for another
 * link.
 */
bool sched_on_done(struct sched *s, uint32_t link, uint32_t id, int64_t now_us);
/*
 * The request failed. Another holder is asked, or this one again later. kept: how many bytes of the
 * document are stored and good, from its start; 0 after a MISMATCH.
 *
 * BUSY, ELSEWHERE: the holder is left alone for retry_after_us. But if no other holder of the document
 * is known, the first ELSEWHERE only makes it the last one to ask this holder for.
 * SLOW: it is left alone for a while, and never given up.
 * MISMATCH: if all bytes came from this holder since the program started, it is shunned for
 * everything. If not, nobody is to blame: the document begins at 0 again, and from then on each
 * holder does, so that the next mismatch has an author.
 * LOCAL: no other holder could do better. The document is exhausted.
 */
void sched_on_failed(struct sched *s, uint32_t link, uint32_t id, enum sched_why why, uint64_t kept,
                     int64_t retry_after_us, int64_t now_us);
/*
 * The document or this edition is unwanted: the request ends, and nobody is to blame. kept: as
 * above.
 */
void sched_on_unwanted(struct sched *s, uint32_t link, uint32_t id, uint64_t kept, int64_t now_us);

/*
 * The request was not sent, since the document's file cannot be used at present. Nobody is to blame,
 * and it is tried again in a second. bytes: the size of that file. If that stays the same for
 * SCHED_OUTAGE_US, the document fails with LOCKED, unless it waits without end.
 */
void sched_on_blocked(struct sched *s, uint32_t link, uint32_t id, uint64_t bytes, int64_t now_us);

/* What is known of the peer that a redirect names. */
enum sched_taker { SCHED_TAKER_ANSWERS, SCHED_TAKER_UNKNOWN, SCHED_TAKER_FAILS };
/* Call it before sched_on_failed with ELSEWHERE. If that peer cannot deliver, the next request is pinned. */
void sched_on_redirect(struct sched *s, uint32_t link, uint32_t id, enum sched_taker taker,
                       int64_t now_us);
/* Does the document of the last sched_hurry wait to be requested? */
bool sched_has_awaited(const struct sched *s);
/* Are the neighbours' news worth their bytes? Not while one much faster holder brings all. */
bool sched_needs_news(const struct sched *s);
/* Must the link be broken off, since the document of the last sched_hurry waits behind its answers? */
bool sched_must_yield(const struct sched *s, uint32_t link, int64_t now_us);

/*
 * The retry_after_us of ELSEWHERE: a peer that answers 302 serves others first, and has time again
 * then.
 */
#define SCHED_REDIRECT_US INT64_C(500000)
/*
 * So long a peer or an RS may be silent. A network may be gone for 30 s, and the next attempt to
 * connect takes some seconds more.
 */
#define SCHED_OUTAGE_US INT64_C(40000000)

/* ---- state ----------------------------------------------------------------------------------- */

struct sched_tried {
    struct addr holder;
    enum sched_why why;
};
/*
 * Takes out one wanted document that no known holder can deliver. Copies at most max of the holders
 * that failed; *count becomes their number (0: nobody has it). false: no such document. Tell all
 * known offers first. only_local: one that has failed by a fault of this machine.
 */
bool sched_pop_exhausted(struct sched *s, bool only_local, uint32_t *rfc, struct sched_tried *tried,
                         size_t max, size_t *count);
/* Returns the terms of the document that sched_pop_exhausted would take out. */
struct sched_terms sched_exhausted_terms(const struct sched *s, bool only_local);
/*
 * A search for holders was in vain: applies the timeouts of the exhausted documents. Those that wait
 * without end are parked: they do not count as exhausted, and an offer brings them back.
 * sched_pop_exhausted leaves out those that still have time. *lost gets a holder for which such a time
 * has just begun; else it is unchanged.
 */
void sched_apply_timeouts(struct sched *s, int64_t now_us, struct addr *lost);
size_t sched_parked(const struct sched *s);
bool sched_has_exhausted(const struct sched *s);
/* Is a document wanted for which no request is in flight? Does that holder offer such a one? */
bool sched_has_unrequested(const struct sched *s);
bool sched_has_work_at(const struct sched *s, const struct addr *holder);
/* Copies the numbers of at most max of them, and returns how many there are. */
size_t sched_exhausted(const struct sched *s, uint32_t *out, size_t max);
/* How many are wanted, and neither done nor taken out? */
size_t sched_pending(const struct sched *s);
/* Their numbers: the front, then the others as they were wanted. out has room for all of them. */
void sched_wanted(const struct sched *s, uint32_t *out);
bool sched_is_wanted(const struct sched *s, uint32_t rfc);
bool sched_is_requested(const struct sched *s, uint32_t rfc);
/* Is any link open? */
bool sched_is_busy(const struct sched *s);

#endif
