/*
 * Runs gets (docs/GET.md), and keeps what outlasts one: the saved queue, the last cancel, and the
 * plans. peer.h describes the calls that it passes on to this module. Any thread.
 */
#ifndef P2PDI_GET_GET_H
#define P2PDI_GET_GET_H

#include "p2pdi/common/state/queue_file.h"
#include "p2pdi/peer/get/snapshot.h"

/* What one call of peer_drop has cancelled. */
struct dropped {
    /*
     * The cancelled RFCs. If everything was cancelled, also the flags for comparing copies and
     * getting companion files.
     */
    struct queue_file queue;
    /* Only `serial` is set, and after a cancelled `get all` also `all` and its `from`. */
    struct peer_get what;
};

/*
 * The downloads that the user of a dashboard has asked for, kept for a restart and for an undo. The
 * queue has the RFCs, their chosen holders, and the *last steps* after the downloads: comparing
 * copies, and getting companion files.
 */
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
    struct get_job *gets_of_all; /* list of the running, uncancelled `get all` jobs */
};

/* What all gets of a peer share. peer.c fills in the modules. */
struct getter {
    struct peer_env *env;
    struct catalog *catalog;
    struct rs_client *rs;
    struct registrar *registrar;
    struct waits *waits;
    struct downloads *downloads;
    struct companion_sync *companion_sync;
    struct neighbours *neighbours;
    struct queries *queries;
    struct seeker *seeker;
    struct copies *copies;

    struct lock planning; /* keeps the planning of downloads apart from their cancelling */
    struct saved_queue saved_queue;
    /* The serial number of the signed list that the catalog was last checked against. */
    _Atomic(uint64_t) list_serial;
};

enum di_err get_run(struct getter *g, const struct peer_get *what, struct peer_result *result)
    DI_MUST_CHECK;
typedef void peer_resumed_fn(void *arg, bool has_work, size_t count);
void get_resume(struct getter *g, bool awaits_user, peer_resumed_fn *on_planned, void *arg);
size_t get_cancel(struct getter *g, const struct rfc_range *ranges, size_t range_count,
                  bool *ends_get_all);
bool get_undo(struct getter *g, const struct peer_get *callbacks);

/*
 * Begins to register, and asks the servers for peers if none are known. With `once` it does not
 * wait for a silent server to come back. If it sets *joining, the caller must call get_end_joining.
 */
enum di_err get_begin_joining(struct getter *g, bool once, bool *joining) DI_MUST_CHECK;
/* Waits for the registration, and reports a failure. That fails no get: all RFCs may be here. */
void get_end_joining(struct getter *g);

/*
 * Counts and names the peers that have not answered, as a `get all` would, but sends no request.
 * Returns false if memory runs out.
 */
bool get_sum_up_silent(struct getter *g, struct silent_peers *out);
/* May a peer that has not answered have an RFC that nobody else offers? Asks the servers. */
bool get_silent_may_have_more(struct getter *g);

/* Loads the queue of the last run, and saves the queue from this call on. */
void saved_queue_keep(struct getter *g);
/* Removes RFCs. Unless is_last is set, the file is written at most once a second. */
void saved_queue_remove(struct getter *g, const struct rfc_range *ranges, size_t count,
                        bool is_last);
/* Ends the pause of a resumed queue that waits for the user (awaits_user). */
void saved_queue_release(struct getter *g);

/* May this peer tell its servers what it holds? Not before the library is scanned. */
bool holds_may_tell(struct getter *g);
/* Writes the field Holds, a summary of our library. Writes nothing unless holds_may_tell. */
void holds_write(struct getter *g, struct buf *out);

#endif
