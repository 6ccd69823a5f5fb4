/*
 * What the files of a peer's view share. Events write the table of transfers from any thread, under
 * the view's lock. The screen's thread brings the tables of peers and documents up to date when it
 * takes a snapshot. No function of the peer is called while the view's lock is held.
 */
#ifndef P2PDI_VIEW_VIEW_IMPL_H
#define P2PDI_VIEW_VIEW_IMPL_H

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/hash.h"
#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/index/rfc_index.h"
#include "p2pdi/common/stats/snapshot.h"
#include "p2pdi/peer/download/queue.h"
#include "p2pdi/peer/peer.h"
#include "p2pdi/peer/serve/serve.h"
#include "p2pdi/peer/view/view.h"

#include <stdatomic.h>

struct place; /* transfers.c */

/* A peer that documents come from. */
struct holder_row {
    UT_hash_handle hh;
    struct addr addr;
    uint32_t peer;            /* 0: unknown */
    struct shared_text *name; /* of its machine; NULL: unknown */
    uint32_t documents;
    uint64_t bytes;        /* received from it on the wire, */
    uint64_t bytes_before; /* and those until the last second began */
    uint64_t bps;          /* in the last second */
    uint64_t up_bps, sent_bytes;
    uint32_t rfc; /* that comes from it; 0: none */
    bool is_silent;
    uint32_t coming;    /* documents that it sends, counted during a look */
    bool sends_several; /* at the look before */
};

/* What a client takes. */
struct client_rate {
    struct addr addr;
    uint64_t sent_bytes; /* until the last look */
    uint64_t bps;
    int64_t start_us, moved_us; /* as in struct snap_upload */
};

struct peer_view {
    void (*news)(void *arg);
    void *news_arg;
    _Atomic(bool) told; /* since the last snapshot */

    struct lock lock;
    struct snap_board board;               /* transfers, log, peer: guarded by lock */
    bool index_changed;                    /* guarded by lock, as all that follows: */
    struct place *transfers;               /* where the rows of documents are */
    struct place *changed;                 /* of these, since the last snapshot */
    int64_t looked_us;                     /* when the last snapshot was taken */
    uint64_t starts;                       /* downloads that began */
    uint64_t looks;                        /* calls of view_look_at_transfers */
    int64_t count[SNAP_TRANSFER_DONE + 1]; /* rows by state */
    int64_t failed;                        /* of these rows; cancelled ones have not failed */
    int64_t run_done, run_failed;          /* in this run of downloads */
    uint64_t begun_bytes;                  /* that the active and the queued rows have */
    int64_t got_us;                        /* when the last get ended */

    /* Used only by the screen's thread, as the board's peers and rfcs. */
    struct holder_row *holders;
    bool lack_titles; /* some rows of transfers: the index did not have them */
    bool look_again;  /* for titles, or for names and numbers of holders */
    char index_version[CHANGES_VERSION_SIZE];
    int64_t indexed_at_us, index_cost_us;
    uint32_t chosen; /* documents always name this holder (peer_view_choose); 0: none */
    bool was_pending;
    int64_t wanted_at_us, wanted_cost_us;
    uint64_t left_bytes; /* of the documents that are wanted, */
    size_t left_unsized; /* except for so many, whose sizes are unknown */
    struct client_rate clients[SERVE_CLIENTS_MAX];
    int64_t clients_at_us;
    uint64_t log_named; /* lines of the log whose machines have their names */
    int64_t second_us;
    uint64_t text_bytes;      /* of documents, received since then */
    bool was_paused;          /* since then */
    struct snap_history text; /* the same for the seconds before */
    uint64_t up_before;
    int64_t served_before; /* documents, or parts of them */
};

/* ---- index.c: the screen's thread ------------------------------------------------------------ */

/* Leaves the first count rows. */
void view_cut_rows(struct rows *rows, size_t count);
/* *to gets a reference to the text (may be NULL), and gives up the one that it has. */
void view_set_text(struct shared_text **to, struct shared_text *text);
/* The holder at that address, made if need be; NULL: no memory. */
struct holder_row *view_holder(struct peer_view *v, const struct addr *a);
void view_look_at_peers(struct peer_view *v, struct peer *p, int64_t now_us);
void view_look_at_index(struct peer_view *v, struct peer *p, int64_t now_us);
/* The document in the index; NULL: it is not there yet. */
const struct snap_rfc *view_find_rfc(const struct peer_view *v, uint32_t rfc);

/* ---- wanted.c: the screen's thread ----------------------------------------------------------- */

/* pending: how many documents are wanted. */
void view_look_at_wanted(struct peer_view *v, struct peer *p, size_t pending, int64_t now_us);

/* ---- clients.c: the screen's thread ---------------------------------------------------------- */

void view_look_at_clients(struct peer_view *v, struct peer *p, int64_t now_us);

/* ---- log.c: the screen's thread -------------------------------------------------------------- */

/* Names the peers in the lines that came since the last call. */
void view_name_log_locked(struct peer_view *v);

/* ---- transfers.c ----------------------------------------------------------------------------- */

/* A download has begun, ended, failed or was cancelled, or a get is over. Ignores other events. */
void view_on_transfer_locked(struct peer_view *v, const struct peer_event *ev);
/* Empties the table. Under the lock, or without other threads. */
void view_forget_transfers(struct peer_view *v);
/* The document was wanted at that time, and has to wait. Nothing happens if it is under way. */
void view_queue_locked(struct peer_view *v, uint32_t rfc, int64_t listed_us);
/* Writes into its row what it waits for. *place: that of the one before it, and then its own. */
void view_explain_locked(struct peer_view *v, const struct sched_queued *q, uint32_t *place);
/* Nobody wants it: takes it out of the table if it is in the queue. */
void view_unqueue_locked(struct peer_view *v, uint32_t rfc);

/* Downloads that the last look did not find: their holder failed, and they wait for another one. */
void view_wait_again_locked(struct peer_view *v);
/* Updates how far the downloads under way are, and returns their number. */
size_t view_look_at_transfers(struct peer_view *v, struct peer *p);
/* Counts the downloads. over: nothing was wanted or under way, and nothing has begun since. */
void view_count_transfers_locked(struct peer_view *v, size_t pending, bool over);

#endif
