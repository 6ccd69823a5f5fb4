/* Tracks transfers. A transfer fetches one document, or one range of it, from one holder. */
#ifndef P2PDI_DOWNLOAD_TRANSFERS_H
#define P2PDI_DOWNLOAD_TRANSFERS_H

#include "download_state.h"

#include "p2pdi/library/store/library.h"

#define TRANSFERS_KEPT 1024 /* number of finished transfers that are kept for display */

/* Whether the holder's response is still needed for a transfer. */
enum transfer_state {
    TRANSFER_RUNNING,
    TRANSFER_REST_RECEIVED, /* other holders have sent the rest of the document as ranges */
    TRANSFER_UNWANTED,      /* cancelled, paused, or already in the library */
};

/*
 * One request for a document or a range. A large document can come from several holders. The main
 * transfer fetches the document from its start, and owns the partial file `part`. Other transfers,
 * with is_range set, fetch ranges from its end. All share `range_store`, which holds those bytes
 * until the main transfer reaches them.
 *
 * A transfer is used only by its session's thread, but downloads.lock guards the pool's transfer
 * lists, and the `next_offset` of each transfer in them. Range transfers are not in any list.
 */
struct transfer {
    struct sched_request request;
    struct addr holder;
    bool is_range;
    bool is_tunnelled;
    struct library_part *part;
    struct library_ranges *range_store; /* ranges from other holders; NULL: cannot be split */
    uint64_t next_offset; /* the next byte to store, counted from the document's start */
    enum transfer_state state;
    uint64_t received_bytes; /* bytes stored by this transfer */
    /* The atomic fields are also read by the dashboard threads. */
    _Atomic(uint64_t) wire_bytes; /* received bytes of the body, before decompression */
    _Atomic(uint64_t)
        wire_total_bytes; /* Content-Length of the response; 0 until its head has arrived */
    _Atomic(int64_t) response_start_us; /* when the wait for this response began; 0: not yet */
    _Atomic(int64_t) end_us;            /* when the document was complete; 0: not yet */
    bool is_resumed; /* has bytes from elsewhere, so a mismatch may not be this holder's fault */
    int64_t start_us;
    char request_head[512]; /* the latest request, if a dashboard is open */
    struct transfer *prev, *next;
};

/* A verified document that the library is still writing durably to disk. */
struct publishing_doc {
    uint32_t rfc; /* hash key */
    struct downloads *owner;
    struct peer_event done_event; /* the event to report once the document is durable */
    struct sched_options options;
    UT_hash_handle hh;
};
bool is_publishing_locked(struct downloads *d, uint32_t rfc);

/*
 * Should a document remain queued after storing it failed with `err`? Only if it has no timeout and
 * the library's directory is missing, since the directory may reappear.
 */
static inline bool stays_wanted_after_store_error(enum sched_timeout timeout, enum di_err err)
{
    return timeout >= SCHED_FOREVER && err == DI_NOT_FOUND;
}

/* Frees the transfer, and counts its unused range bytes in the statistics. Do not hold d->lock. */
void transfer_free(struct downloads *d, struct transfer *t);
void transfers_free(struct downloads *d, struct transfer *list);
/*
 * Removes a failed transfer from the pool. Its stored ranges are kept for the next transfer of the
 * same edition. Transfers with nothing worth keeping are appended to *unused; free them after
 * releasing the lock.
 */
void transfer_end_locked(struct pool *pool, struct transfer *t, struct transfer **unused);
/*
 * Moves the failed transfers kept for this RFC to the list *unused. Call it when the RFC is dropped
 * or has finally failed.
 */
void transfers_drop_locked(struct pool *pool, uint32_t rfc, struct transfer **unused);
/*
 * Returns a snapshot of the transfer. The elapsed time counts from the first request for the
 * document, to whichever holder.
 */
struct peer_transfer transfer_snapshot_locked(struct downloads *d, const struct transfer *t,
                                              int64_t now_us, bool is_done);

#endif
