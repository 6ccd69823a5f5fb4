/*
 * The saved queue is what the user of a screen has asked for: RFCs, their chosen holders, and the
 * work after the downloads, which is to compare copies and get companion files (finish.h). It
 * serves to resume the downloads after a restart, and to undo a cancel.
 */
#ifndef P2PDI_PEER_SAVED_QUEUE_H
#define P2PDI_PEER_SAVED_QUEUE_H

#include "p2pdi/common/state/queue_file.h"
#include "p2pdi/peer/peer.h"

/* What one call of peer_drop has cancelled. */
struct dropped {
    /*
     * The cancelled RFCs. If everything was cancelled, also the work that was left for finish_run.
     */
    struct queue_file queue;
    bool is_serial;     /* the saved get downloads one RFC at a time */
    bool was_searching; /* a get was still finding out which RFCs the peers have */
};

struct saved_queue {
    atomic_bool is_kept; /* the queue is written to a file: peer_keep_queue was called */
    /* The queue of the last run is paused until the user asks for a download. */
    atomic_bool awaits_user;
    struct lock lock; /* guards what follows, and is held while the file is written */
    struct queue_file queue;
    struct dropped dropped; /* what peer_undo restores */
    size_t gets;            /* gets that have not ended; a resumed queue counts as one */
    int64_t saved_us;       /* when the file was last written */
    enum di_err told;       /* the result of the last write, so that a failure is logged once */
    bool awaits_first_rfc;  /* a `get all` has begun, and no RFC has been queued since */
};

/* Adds RFCs to the queue. from: the only holder that may send them, or NULL. */
void saved_queue_add(struct peer *p, const struct numbers *rfcs, const struct addr *from);
/* Removes RFCs. Unless is_last is set, the file is written at most once a second. */
void saved_queue_remove(struct peer *p, const struct rfc_range *ranges, size_t count, bool is_last);
/*
 * Notes whether the get will compare copies and get companion files after its downloads. The note
 * stays in the queue until all gets have called saved_queue_end.
 */
void saved_queue_begin(struct peer *p, const struct peer_get *what);
void saved_queue_end(struct peer *p, const struct peer_get *what);
/* Notes which copies in the library the get has to compare. All are known only after the scan. */
void saved_queue_add_held(struct peer *p, const struct peer_get *what, const struct get_wait *get);
/* Ends the pause of a resumed queue that waits for the user (awaits_user). */
void saved_queue_release(struct peer *p);

/*
 * Remembers the RFCs that are about to be cancelled, for an undo. They are ascending. is_all: the
 * user cancels everything, so the queue also forgets to compare copies and to get companion files.
 * Returns whether this cancel drops a `get all` that has queued no RFC yet.
 */
bool saved_queue_cancel(struct peer *p, const struct numbers *rfcs, bool is_all);
/*
 * Puts back into the queue what was last cancelled, and returns it. The caller plans the downloads,
 * calls saved_queue_end after finish_run, and frees the result's queue.
 */
struct dropped saved_queue_restore(struct peer *p);

#endif
