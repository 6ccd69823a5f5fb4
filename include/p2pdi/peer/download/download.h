/*
 * Downloads documents from other peers, checks them, and hands them to the library. Any thread,
 * unless a function says otherwise.
 */
#ifndef P2PDI_DOWNLOAD_DOWNLOAD_H
#define P2PDI_DOWNLOAD_DOWNLOAD_H

#include "p2pdi/peer/catalog/select.h"
#include "p2pdi/peer/env/env.h"
#include "p2pdi/peer/sched/sched.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct catalog;
struct client;
struct downloads;
struct compressed_cache;
struct waits;

/* Threads with a scheduler. There is a common pool, and one more for each serial get. */
struct pool;

/* Called by the downloading threads, without a lock. */
struct download_events {
    /* Something is wanted, but a pool has nothing left to try, or its holders serve others first. */
    void (*stuck)(void *arg);
    /* Keeps only the offers of holders that may be downloaded from, and returns how many. */
    size_t (*usable)(void *arg, struct holding *offers, size_t count);
    /* The holder sent another text than it had announced. */
    void (*lied)(void *arg, const struct addr *holder);
    /*
     * Peers that were asked for their indexes, and what came of it. Copies at most max; returns how
     * many there are. only: just that peer; may be NULL.
     */
    size_t (*asked)(void *arg, const struct addr *only, struct sched_tried *out, size_t max);
    /* Tells what is known of a peer that a holder has named in a redirect. */
    enum sched_taker (*taker)(void *arg, const struct addr *peer);
    /*
     * Waits until the peers that are being asked for the first time have told what they hold.
     * start_us: when the document was requested from that holder.
     */
    void (*hear_others)(void *arg, const struct addr *holder, int64_t start_us);
    /*
     * The queue has changed. ended, unless 0: that document is here, or has failed. is_last: no further
     * call need follow. Any thread calls it.
     */
    void (*changed)(void *arg, uint32_t ended, bool is_last);
    void *arg;
};

/* The parts of the peer that downloads work with. They live longer than the downloads. */
struct download_parts {
    struct catalog *catalog;
    struct compressed_cache *compressed;
    struct waits *waits;
};

enum di_err downloads_new(struct peer_env *env, const struct download_parts *parts,
                          const struct download_events *events, struct downloads **out)
    DI_MUST_CHECK;
/* Ends all threads. */
void downloads_stop(struct downloads *d);
void downloads_free(struct downloads *d);
/* Wakes all idle threads. */
void downloads_wake(struct downloads *d);
/* See peer_pause, peer_limit and peer_hurry. */
void downloads_pause(struct downloads *d, bool on);
bool downloads_are_paused(const struct downloads *d);
/* Nothing is downloaded while the library is away. */
void downloads_on_library(struct downloads *d, bool is_away);
void downloads_limit(struct downloads *d, uint64_t rate);
bool downloads_hurry(struct downloads *d, uint32_t rfc);

/* ---- pools and connections ------------------------------------------------------------------- */

/* The common pool. The first call starts its threads. */
enum di_err downloads_pool(struct downloads *d, struct pool **out) DI_MUST_CHECK;
/* A new pool with one thread, which brings one document at a time. */
enum di_err downloads_serial_pool(struct downloads *d, struct pool **out) DI_MUST_CHECK;
void downloads_serial_pool_end(struct downloads *d, struct pool *pool);
/*
 * An idle connection to that holder, which may be closed by now. The caller owns it. NULL: there is
 * none.
 */
struct client *downloads_borrow(struct downloads *d, const struct addr *holder);
/* Takes an idle connection (may be NULL), for the next request to its holder. */
void downloads_keep(struct downloads *d, struct client *c);
/* Closes the idle connections if there are no threads, which would close them in time. */
void downloads_close_unused(struct downloads *d);
/* Closes those that are tunnels. */
void downloads_close_tunnels(struct downloads *d);

/* ---- holders --------------------------------------------------------------------------------- */

/*
 * What holders offer. Unwanted documents are ignored, unless sync is on, which wants them all.
 * Reorders offers.
 */
void downloads_on_offers(struct downloads *d, struct holding *offers, size_t count);
/* The holder compresses against that dictionary. A large download gets it before its first document. */
void downloads_on_dictionary(struct downloads *d, const struct addr *holder,
                             const struct sha256 *name);
void downloads_holder_gone(struct downloads *d, const struct addr *holder);
/* The holder registered anew: requests that failed because of its connection may be tried again. */
void downloads_holder_back(struct downloads *d, const struct addr *holder);
/* The holder has answered a question: see sched_on_heard. */
void downloads_holder_heard(struct downloads *d, const struct addr *holder);
/* Peers that may want the same documents, by the RS's numbers: see sched_set_neighbours. */
void downloads_set_neighbours(struct downloads *d, const struct sched_neighbours *neighbours);

/* ---- what is wanted -------------------------------------------------------------------------- */

/* The pool wants those documents. order: as the user asked for them; sorted: the same, ascending. */
enum di_err downloads_plan(struct downloads *d, struct pool *pool, const struct numbers *order,
                           const struct numbers *sorted, const struct sched_terms *terms)
    DI_MUST_CHECK;
/* The common pool wants those documents: for sync, which looks for what it missed. */
enum di_err downloads_want(struct downloads *d, const struct numbers *rfcs) DI_MUST_CHECK;
/* Turns sync on or off: every document is wanted that a holder offers. */
void downloads_want_all(struct downloads *d, bool on);
/* From now on sync leaves out the numbers above last. */
void downloads_limit_sync(struct downloads *d, uint32_t last);
uint32_t downloads_sync_last(const struct downloads *d);
bool downloads_wants_all(const struct downloads *d);
void downloads_drop(struct downloads *d, uint32_t rfc);
/* The library has the document, perhaps by other means than a download. */
void downloads_on_here(struct downloads *d, uint32_t rfc);
/* The library is away: gives up those of these documents for which a call waits in that pool. */
void downloads_fail(struct downloads *d, struct pool *pool, const struct numbers *rfcs);
/* Drops documents that the user does not want. sync leaves them out until a get wants them. */
void downloads_cancel(struct downloads *d, const struct numbers *rfcs);
bool downloads_is_cancelled(struct downloads *d, uint32_t rfc);
void downloads_allow(struct downloads *d, const struct numbers *rfcs);
void downloads_leave_out_refused(struct downloads *d, struct numbers *rfcs);
/* Adds the documents that were given up. Some may have come since. */
void downloads_failed(struct downloads *d, struct numbers *out);
/* How many documents are wanted and not here? */
size_t downloads_pending(struct downloads *d);
/* How many of them wait without end for a holder? */
size_t downloads_parked(struct downloads *d);
/* What the number of wanted documents depends on. */
struct outlook {
    bool grows;                     /* a `get all` still hears what holders have */
    uint64_t list_bytes, list_here; /* how long the lists are that are coming; how much has come */
};
struct outlook downloads_outlook(struct downloads *d);
/* Adds their numbers, from first to last. */
void downloads_list(struct downloads *d, uint32_t first, uint32_t last, struct numbers *out);

/* ---- documents without a holder -------------------------------------------------------------- */

/* Is anything wanted that no known holder can deliver? */
bool downloads_lack_holders(struct downloads *d);
/* Copies the numbers of at most max such documents, and returns how many there are. */
size_t downloads_lacking(struct downloads *d, uint32_t *out, size_t max);
/*
 * Are there at most that many wanted documents, and is each on its way? No, if a holder has named
 * another one: then it pays to know more of them.
 */
bool downloads_are_coming(struct downloads *d, size_t most);
/* A search for holders begins. It helps all pools that are stuck by then. */
void downloads_on_round(struct downloads *d);
/* Has a pool become stuck since the last search began? */
bool downloads_are_stuck(struct downloads *d);

/* Which plans there are. A search for holders remembers that when it begins. */
struct plan_mark {
    uint64_t count;
    int64_t last_us; /* when the last one was made */
};
struct plan_mark downloads_last_plan(struct downloads *d);
/*
 * Gives up the documents that no known holder can deliver and whose time is over, and reports each.
 * false: a plan was made
 * since that mark. Other peers may have its documents, so another search has to come first.
 */
bool downloads_give_up(struct downloads *d, struct plan_mark since);
/* Gives up the documents that cannot be stored. No search could help them. */
void downloads_give_up_unstored(struct downloads *d);

/* ---- the need for news ----------------------------------------------------------------------- */

/* Counts the threads that have no holder to ask. SIZE_MAX: nothing is wanted. */
size_t downloads_count_idle(struct downloads *d);
/*
 * Waits while documents are coming and news of that peer would give no thread work, at most until
 * then. false: *over is set. Call downloads_wake_awaiting after setting it.
 */
bool downloads_await_need(struct downloads *d, const struct addr *peer, int64_t until_us,
                          const _Atomic(bool) *over);
void downloads_wake_awaiting(struct downloads *d);

/* ---- looking --------------------------------------------------------------------------------- */

struct peer_transfer {
    uint32_t rfc;
    struct addr holder;
    uint64_t size_bytes, have_bytes;
    uint64_t before_bytes; /* of these, how many are from an earlier transfer */
    int64_t us;            /* since its begin, or until its end if done */
    int64_t own_us;      /* the same without pauses, and without the wait behind other documents */
    int64_t at_us;       /* when all this was so */
    uint64_t wire_bytes; /* of this answer, as they were sent */
    uint64_t wire_size;  /* of its whole body; 0: unknown */
    int64_t answer_us;   /* since the answers before it ended; 0: they have not */
    bool done;
};
/*
 * Shows copies of the transfers under way and of the last finished ones, until visit returns false.
 */
void downloads_walk(struct downloads *d, bool (*visit)(void *arg, const struct peer_transfer *t),
                    void *arg);

#endif
