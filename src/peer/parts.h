/*
 * Declares the modules that make up a peer. Only this directory knows them all, and peer.c builds
 * and connects them.
 *
 * Each module has its own lock, which it does not hold during I/O or while it calls another module.
 * These are the exceptions, and they give the order of locks:
 *
 *   get_jobs        comes before all other locks. It is held while a get, a resumed queue or an undo
 *                   plans downloads, and while peer_drop cancels them. Those steps also write files.
 *   queries         is held while a long index is decoded and merged into the other modules.
 *   copies          is held during a whole check of the copies, which calls the other modules.
 *   saved_queue     is held while the queue's file is written.
 *   seeker          comes before the lock of downloads.
 *   companion_sync  comes before the lock of companions.
 *   registrar       comes before the locks of rs_client, the listener and the table of routes.
 *   neighbours      comes before the lock of the table of routes.
 *   sink            comes last. It is held during the event callback, which must not call the peer.
 */
#ifndef P2PDI_PEER_PARTS_H
#define P2PDI_PEER_PARTS_H

#include "saved_queue.h"

#include "p2pdi/library/compressed/compressed.h"
#include "p2pdi/library/compressed/precompress.h"
#include "p2pdi/lookup/fulltext/indexer.h"
#include "p2pdi/peer/catalog/catalog.h"
#include "p2pdi/peer/companion_sync/companion_sync.h"
#include "p2pdi/peer/copies/copies.h"
#include "p2pdi/peer/discover/neighbours.h"
#include "p2pdi/peer/discover/purpose.h"
#include "p2pdi/peer/discover/seek.h"
#include "p2pdi/peer/download/download.h"
#include "p2pdi/peer/download/waits.h"
#include "p2pdi/peer/env/env.h"
#include "p2pdi/peer/get_snapshot.h"
#include "p2pdi/peer/join/registrar.h"
#include "p2pdi/peer/join/rs_client.h"
#include "p2pdi/peer/peer.h"
#include "p2pdi/peer/relay/relay.h"
#include "p2pdi/peer/serve/serve.h"
#include "p2pdi/peer/web/web.h"

struct peer {
    struct peer_env env;

    /* Set before threads start, constant afterwards. */
    struct catalog *catalog;
    struct compressed_cache *compressed;
    struct serve *serve;
    struct relay relay;
    struct precompress *precompress; /* NULL: the peer compresses no texts in advance */
    struct indexer *indexer;         /* NULL: the peer keeps no full-text index */
    struct web *web;
    struct rs_client *rs;
    struct registrar *registrar;
    struct waits *waits;
    struct downloads *downloads;
    struct companion_sync *companion_sync;
    struct neighbours *neighbours;
    struct queries queries;
    struct seeker *seeker;
    struct copies *copies;

    struct saved_queue saved_queue;
    _Atomic(peer_queue_fn *) on_queue;
    bool is_finished;     /* peer_finish has been called */
    struct lock get_jobs; /* keeps the planning of downloads apart from their cancelling */
    /* The serial number of the signed list that the catalog was last checked against. */
    _Atomic(uint64_t) list_serial;
    /* Counts the two steps that PEER_EV_LIBRARY waits for: scanning and listening. */
    _Atomic(unsigned) library_told;
    /*
     * How many documents the first scan has offered, and how many files it has left out. Both are
     * constant after PEER_EV_LIBRARY.
     */
    size_t offered, left_out;
};

/*
 * Records in a file which peers offer these RFCs, for later gets of this library. rfcs is
 * ascending.
 */
void planned_add(struct peer *p, const struct numbers *rfcs);
/*
 * Removes the ranges from the file of planned RFCs. Adds each removed RFC that is not here to
 * `removed`.
 */
void planned_remove(struct peer *p, const struct rfc_range *ranges, size_t count,
                    struct numbers *removed);
/*
 * Forgets the planned documents that have come, at the end of a get. Returns those that the get
 * means and that only dead peers have offered. is_over: the get has ended without an error or an
 * interrupt.
 */
struct rfc_summary planned_settle(struct peer *p, const struct peer_get *what, bool is_over);

#endif
