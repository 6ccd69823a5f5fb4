/* Transfers: each brings a document, or a range of one, from one holder. */
#ifndef P2PDI_DOWNLOAD_TRANSFERS_H
#define P2PDI_DOWNLOAD_TRANSFERS_H

#include "pools.h"

#include "p2pdi/library/store/library.h"

#define TRANSFERS_KEPT 1024 /* finished ones that the user can look at */

/* Does the transfer go on? */
enum transfer_state {
    TRANSFER_RUNS,
    TRANSFER_REST_IS_HERE, /* other holders have brought the rest: the answer is not needed */
    TRANSFER_UNWANTED,     /* the document was cancelled or paused, or came by other means */
};

/*
 * A large document can come from several holders. One transfer brings it from the front and has its
 * part. Others bring ranges from the back; is_range is true for these. They share `ranges`, where
 * those bytes lie until the first transfer gets there.
 *
 * Only the thread of its session uses a transfer. But the lists, and `have` of those that are
 * listed, are guarded by downloads.lock. Ranges are not listed.
 */
struct transfer {
    struct sched_request request;
    struct addr holder;
    bool is_range;
    bool is_tunnelled;
    struct library_part *part;
    struct library_ranges *ranges; /* NULL: no other holder can help */
    uint64_t have;                 /* the next byte to store, counted from the document's start */
    enum transfer_state state;
    uint64_t received; /* bytes stored by this transfer */
    /* Screens read these four. */
    _Atomic(uint64_t) wire_bytes; /* the same as they were sent: compressed, perhaps */
    _Atomic(uint64_t) wire_size;  /* of the whole body; 0: the head has not come */
    _Atomic(int64_t) turn_us;     /* when the answers before it had ended; 0: not yet */
    _Atomic(int64_t) end_us;      /* when its last byte had come; 0: not yet */
    bool resumed; /* some bytes came from elsewhere: a wrong digest is not this holder's fault */
    int64_t start_us;
    struct transfer *prev, *next;
};

/* A verified document that the library makes durable. */
struct publishing {
    uint32_t rfc; /* key */
    struct downloads *owner;
    struct peer_event done; /* is reported once it is durable */
    struct sched_terms terms;
    UT_hash_handle hh;
};
bool is_publishing_locked(struct downloads *d, uint32_t rfc);

/* Does a document stay wanted after this error in storing it? A folder that is gone may come back. */
static inline bool outlasts(enum sched_timeout timeout, enum di_err err)
{
    return timeout >= SCHED_ENDLESS && err == DI_NOT_FOUND;
}

/* Frees it, and counts the bytes in its ranges that were of no use. Without the lock. */
void transfer_free(struct downloads *d, struct transfer *t);
void transfers_free(struct downloads *d, struct transfer *list);
/*
 * Takes out a transfer that failed. If it has ranges, they are kept for the next transfer of that
 * edition. Transfers that are of no use are added to unused: free them without the lock.
 */
void transfer_end_locked(struct pool *pool, struct transfer *t, struct transfer **unused);
/*
 * Nobody will go on with that document: moves the failed transfers that were kept for it to unused.
 */
void transfers_drop_locked(struct pool *pool, uint32_t rfc, struct transfer **unused);
/* Its time runs from the first request for the document, whichever holder got it. */
struct peer_transfer transfer_snapshot_locked(struct downloads *d, const struct transfer *t,
                                              int64_t now_us, bool done);

#endif
