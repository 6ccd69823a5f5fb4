/*
 * The state of all downloads, and the pools. Each file of this module calls only those above it in
 * this list:
 *
 *     missing        remembers which documents failed, and which the user does not want
 *     waits          callers that wait for documents
 *     transfers      what is under way, what is finished, and ranges that outlive a failed transfer
 *     pools          the schedulers, and what they are told about offers and holders
 *     queue          what is wanted, for those who report it
 *     needs          tells whether news of other peers would give a thread work
 *     outcome        publishes a document, or gives it up
 *     session        tells the scheduler how one connection to a holder goes
 *     dictionary     gets the dictionary that a holder offers
 *     body           stores the body of an answer
 *     dispute        gets the verdict if the holders of a complete document differ
 *     verify         checks a complete document
 *     requests       asks the holder for documents
 *     answers        receives them
 *     fetch_session  uses one connection as long as its holder has something
 *     workers        the threads
 *     plan           what is wanted
 */
#ifndef P2PDI_DOWNLOAD_POOLS_H
#define P2PDI_DOWNLOAD_POOLS_H

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/hash.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/client/idle_conns.h"
#include "p2pdi/peer/catalog/catalog.h"
#include "p2pdi/peer/download/download.h"
#include "p2pdi/peer/download/waits.h"

/* What a pool without work means for the search for holders (p2pdi/peer/discover/seek.h). */
enum pool_search {
    POOL_CHANGED,   /* something happened, and no thread has looked for work since */
    POOL_STUCK,     /* there is no work although something is wanted: a search may help */
    POOL_SEARCHING, /* a search has begun, and nothing has happened since */
};

/* A scheduler and the threads that carry out what it decides. */
struct pool {
    struct downloads *owner;
    struct sched *sched;
    struct cond work;
    bool serial; /* one document at a time, in the order asked for */
    bool stop;
    unsigned plans; /* being made: see pool_plan_begin */
    enum pool_search search;
    size_t thread_count; /* at most: each is started when all others have a holder */
    size_t started;
    size_t working; /* of them: those that have a holder */
    struct thread *threads;
    struct transfer *transfers; /* under way */
    struct transfer *failed;    /* kept for their ranges, which the next transfer goes on with */
    struct pool *prev, *next;
};

/* A document that a holder did not deliver, and that has not come since. */
struct missing {
    uint32_t rfc;        /* key */
    bool failed;         /* nobody delivered it, and that was reported */
    int64_t failed_us;   /* when it last failed */
    int64_t start_us;    /* of the first request; 0: the next one is the first */
    uint64_t wire_bytes; /* that the failed requests since then have brought */
    int64_t own_us;      /* and that these have taken: see struct peer_transfer */
    UT_hash_handle hh;
};

struct downloads {
    struct peer_env *env;
    struct download_parts with;
    struct download_events events;
    _Atomic(bool) wants_all;     /* sync */
    _Atomic(uint32_t) sync_last; /* the highest number that sync wants; 0: any */
    _Atomic(bool) is_paused;     /* written under lock, as epoch */
    _Atomic(unsigned) epoch; /* sessions of an earlier one end at once, and nobody is to blame */

    struct lock lock;    /* not held during I/O */
    struct pool *pools;  /* guarded by lock, as all below and everything in pools */
    struct pool *common; /* of pools; NULL before the first use */
    bool is_library_away;
    struct idle_conns idle_conns;
    uint64_t seed;
    uint64_t rate; /* the limit, in bytes a second; 0: none */
    struct sched_neighbours neighbours;
    struct peer_transfer *finished; /* ring of TRANSFERS_KEPT */
    size_t finished_count;          /* ever */
    struct publishing *publishing;  /* table by number */
    struct cond published;
    struct cond needs;       /* news of other peers may have become useful */
    struct missing *missing; /* table by number */
    struct numbers refused;  /* documents that the user does not want; ascending */
    struct plan_mark planned;
    int64_t next_dictionary_us; /* no dictionary is downloaded before then */
    bool is_dictionary_coming;  /* a session has undertaken to download one */
    int64_t dictionary_due_us;  /* other sessions wait for it until then */
    struct cond dictionary_came;
    struct addr dictionary_holder; /* the last one that named its dictionary beside its index */
    struct sha256 dictionary_announced;
    bool is_redirected; /* since the last plan a holder was busy, or named another one */
};

/*
 * Something happened that may give the pool work. One thread wakes, and the next if there is more.
 */
static inline void pool_wake_locked(struct pool *pool)
{
    lock_assert_held(&pool->owner->lock);
    pool->search = POOL_CHANGED;
    cond_signal(&pool->work);
}

/* Call it without the lock. */
static inline void downloads_tell_change(const struct downloads *d, uint32_t ended, bool is_last)
{
    d->events.changed(d->events.arg, ended, is_last);
}

/* How many of its threads may have a holder at present? */
size_t pool_room_locked(const struct pool *pool);
/* Is something wanted, but nothing under way and nothing to try? */
bool pool_is_stuck_locked(struct pool *pool);
void pool_free(struct pool *pool); /* its threads have ended */

/*
 * The pool wants those documents.
 * Tell the known offers next, and then call pool_plan_end, also after a failure. Until then the
 * pool gives up nothing.
 */
enum di_err pool_plan_begin(struct pool *pool, const struct numbers *rfcs,
                            const struct sched_terms *terms) DI_MUST_CHECK;
void pool_plan_end(struct pool *pool);
/* Does all three steps, with the offers in the catalog. sorted: the numbers of order, ascending. */
enum di_err pool_want(struct downloads *d, struct pool *pool, const struct numbers *order,
                      const struct numbers *sorted, const struct sched_terms *terms) DI_MUST_CHECK;

/*
 * Tells every pool what holders offer; offers of unwanted documents are ignored. Reorders offers.
 */
void pools_offer(struct downloads *d, struct holding *offers, size_t count);

/* They are here, or wanted: forgets that they failed, or that the user did not want them. */
void missing_forget_locked(struct downloads *d, const struct numbers *rfcs);
/* A request has failed. The next one goes on with the document. */
void missing_note_request_locked(struct downloads *d, const struct peer_transfer *t);
/* Returns what the failed requests for a document add up to; all zero if there were none. */
const struct missing *missing_look_locked(struct downloads *d, uint32_t rfc);
/* The user does not want them. */
void missing_refuse_locked(struct downloads *d, const struct numbers *rfcs);
/* Is it the first failure since the document was here or a caller asked for it? */
bool missing_is_first_failure(struct downloads *d, uint32_t rfc);

#endif
