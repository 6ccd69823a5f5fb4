/*
 * Declares the state of all downloads, and their thread pools. Each file of this module calls only
 * the files above it in this list:
 *
 *       failures         remembers which documents failed or were cancelled
 *       waits            callers that wait for documents
 *       transfers        running and finished transfers, and ranges that outlive a failed transfer
 *       download_state   the schedulers, and the offers and holder events passed to them
 *       queue            counts and lists the wanted documents
 *       poll_demand      decides whether polling other peers could give a thread work
 *       outcome          publishes a document, or reports its failure
 *       session          reports the events of one connection to the scheduler
 *       dictionary       fetches the dictionary that a holder offers
 *       body             stores a response body
 *       edition_vote     chooses the edition if the holders of a complete document disagree
 *       verify           verifies a complete document
 *       requests         sends requests to the holder
 *       responses        receives the holder's responses
 *       fetch_session    uses one connection for as long as its holder has wanted documents
 *       downloader_pool  the threads
 *       enqueue          queues the documents requested by a job or by sync
 */
#ifndef P2PDI_DOWNLOAD_DOWNLOAD_STATE_H
#define P2PDI_DOWNLOAD_DOWNLOAD_STATE_H

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/hash.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/client/idle_conns.h"
#include "p2pdi/peer/catalog/catalog.h"
#include "p2pdi/peer/download/download.h"
#include "p2pdi/peer/download/waits.h"

/* Whether a pool needs a new search for holders (p2pdi/peer/discover/seeker.h). */
enum pool_search_state {
    POOL_CHANGED,   /* the pool's state has changed, and no thread has looked for work since */
    POOL_STUCK,     /* documents are wanted, but no holder is left to try: a search may help */
    POOL_SEARCHING, /* a search for holders has begun, and nothing has happened since */
};

/* A scheduler and the threads that execute its decisions. */
struct pool {
    struct downloads *owner;
    struct sched *sched;
    struct cond work_cond;
    bool is_serial; /* fetch one document at a time, in request order */
    bool should_stop;
    /*
     * Number of callers that are still adding documents and offers (pool_enqueue_begin). While it
     * is nonzero, no document is failed for want of a holder.
     */
    unsigned active_enqueuers;
    enum pool_search_state search_state;
    size_t threads_max; /* threads are started on demand, up to this limit */
    size_t threads_started;
    size_t threads_busy; /* number of threads that are downloading from a holder */
    struct thread *threads;
    struct transfer *transfers; /* list of the running transfers */
    /* Failed transfers, kept so that the next transfer can use their stored ranges. */
    struct transfer *failed_transfers;
    struct pool *prev, *next;
};

/* One holder's copy of a document that did not match the announced SHA-256. */
struct rejected_copy {
    struct addr holder;
    struct sha256 announced_sha256;
    int64_t backoff_us;  /* doubles with each mismatch */
    int64_t retry_at_us; /* sync does not request the copy before this time */
    struct rejected_copy *next;
};

/* A document that a holder failed to deliver, and that has not arrived since. */
struct failure_record {
    uint32_t rfc;         /* hash key */
    bool has_failed;      /* the download was abandoned and reported as failed */
    bool has_store_error; /* the last failure was a local storage error */
    int64_t failed_at_us; /* when the download was last abandoned */
    struct rejected_copy *rejected_copies;
    int64_t first_request_at_us;  /* time of the first request; 0: none yet */
    uint64_t wire_bytes;          /* bytes received by the failed requests */
    int64_t transfer_duration_us; /* time spent receiving by the failed requests */
    UT_hash_handle hh;
};

struct downloads {
    struct peer_env *env;
    struct download_deps deps;
    struct download_events events;
    _Atomic(bool) is_sync_on;       /* sync is on: every offered document is wanted */
    _Atomic(uint32_t) sync_max_rfc; /* the highest RFC number that sync wants; 0: no limit */
    _Atomic(bool) is_paused;        /* written with the lock held, but may be read without it */
    /* Incremented, with the lock held, to end all running sessions without blaming their holders. */
    _Atomic(unsigned) session_epoch;

    struct lock lock;   /* guards all fields below, and all pools; never held during I/O */
    struct pool *pools; /* list of all pools */
    struct pool
        *common_pool; /* the pool that all parallel downloads share; NULL before its first use */
    bool is_library_missing;
    struct idle_conns idle_conns;
    uint64_t seed;
    uint64_t rate_limit; /* in bytes per second; 0: no limit */
    struct sched_neighbours neighbours;
    struct peer_transfer
        *finished_transfers; /* ring buffer of the last TRANSFERS_KEPT finished transfers */
    size_t finished_count;   /* number of transfers that have finished since the start */
    struct publishing_doc *publishing_docs; /* documents being made durable; hashed by RFC number */
    struct cond published_cond;
    struct cond poll_demand_cond; /* signalled when a poll of other peers may have become useful */
    struct failure_record
        *failure_records;              /* documents with failed requests; hashed by RFC number */
    struct rfc_numbers cancelled_rfcs; /* RFCs that the user has cancelled, ascending */
    int64_t last_enqueue_us;           /* when downloads_enqueue_job was last called */
    int64_t next_dictionary_fetch_us; /* no compression dictionary is downloaded before this time */
    bool is_fetching_dictionary;      /* one session is downloading a compression dictionary */
    int64_t dictionary_deadline_us;   /* sessions stop waiting for the dictionary at this time */
    struct cond dictionary_cond;
    struct addr dictionary_holder; /* the last holder that announced a compression dictionary */
    struct sha256 announced_dictionary_digest;
    bool
        has_seen_busy_or_redirect; /* a holder was busy or has redirected since the last downloads_enqueue_job */
};

/*
 * Wakes one thread of the pool after an event that may give it work. A thread that finds work wakes
 * the next thread.
 */
static inline void pool_wake_locked(struct pool *pool)
{
    lock_assert_held(&pool->owner->lock);
    pool->search_state = POOL_CHANGED;
    cond_signal(&pool->work_cond);
}

/* Reports a change of the download queue. The caller must not hold d->lock. */
static inline void downloads_notify_change(const struct downloads *d, uint32_t ended, bool is_last)
{
    d->events.on_change(d->events.arg, ended, is_last);
}

/* Returns how many of the pool's threads may download, given the pause state and rate limit. */
size_t pool_thread_limit_locked(const struct pool *pool);
/* Does the pool want documents, but have neither a connection nor a holder to try? */
bool pool_is_stuck_locked(struct pool *pool);
/* Frees a pool whose threads have ended. */
void pool_free(struct pool *pool);

/*
 * Adds wanted documents to the pool. The caller must then report the known offers and call
 * pool_enqueue_end, even after a failure. Until then, none of the pool's documents is abandoned.
 */
enum di_err pool_enqueue_begin(struct pool *pool, const struct rfc_numbers *rfcs,
                               const struct sched_options *options);
void pool_enqueue_end(struct pool *pool);
/*
 * Adds wanted documents to the pool, together with their offers from the catalog. `sorted` has the
 * RFC numbers of `order` in ascending order.
 */
enum di_err pool_enqueue(struct downloads *d, struct pool *pool, const struct rfc_numbers *order,
                         const struct rfc_numbers *sorted, const struct sched_options *options);

/* Passes offers to every pool, which ignores those of unwanted documents. Reorders the array. */
void pools_add_offers(struct downloads *d, struct holding *offers, size_t count);

/*
 * Forgets that these documents have failed or were cancelled. Call it when they have arrived, or
 * are wanted again.
 */
void failures_forget_locked(struct downloads *d, const struct rfc_numbers *rfcs);
/* Records the time and bytes of a failed request, so that they count in the document's totals. */
void failures_record_request_locked(struct downloads *d, const struct peer_transfer *t);
/* Returns the totals of the failed requests for a document; all zero if there were none. */
const struct failure_record *failures_totals_locked(struct downloads *d, uint32_t rfc);
/* Records that the user has cancelled these documents, so that sync skips them. */
void failures_mark_cancelled_locked(struct downloads *d, const struct rfc_numbers *rfcs);
/*
 * Records that the download was abandoned. Returns true if this is the document's first failure
 * since it was last in the library or requested by a job.
 */
bool failures_record_give_up(struct downloads *d, uint32_t rfc, bool has_store_error);
/* Records that the holder's copy of the RFC does not have the SHA-256 that the holder announced. */
void failures_reject_copy(struct downloads *d, uint32_t rfc, const struct addr *holder,
                          const struct sha256 *announced);
/* Must sync skip this offer, because the copy was recently found to be corrupt? */
bool failures_is_copy_rejected_locked(struct downloads *d, const struct holding *offer);
/* Forgets the holder's rejected copies, since it may have been repaired. */
void failures_forget_holder_locked(struct downloads *d, const struct addr *holder);
/*
 * Should sync request the offered document? A failed document waits for sync's next retry, unless
 * the offer is new and the failure was not a local storage error.
 */
bool failures_should_request(struct downloads *d, const struct holding *offer, bool is_retry);
void failures_free_all(struct downloads *d);

#endif
