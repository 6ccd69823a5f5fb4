/*
 * Declares the modules that make up a peer. Only this directory knows them all, and peer.c builds
 * and connects them.
 *
 * Each module has its own lock, which it does not hold during I/O or while it calls another module.
 * These are the exceptions, and they give the order of locks:
 *
 *   planning        comes before all other locks. It is held while a get, a resumed queue or an undo
 *                   plans downloads, and while peer_drop cancels them. Those steps also write files.
 *   queries         is held while a long index is decoded and merged into the other modules.
 *   copies          is held during a whole check of the copies, which calls the other modules.
 *   saved_queue     is held while the queue's file is written.
 *   seeker          comes before the lock of downloads.
 *   companion_sync  comes before the lock of companions. So does its store_lock, which is held while
 *                   a downloaded companion is checked and written.
 *   telling         of neighbours comes before the locks of registrar, neighbours and downloads.
 *   registrar       comes before the locks of rs_client, the listener and the table of routes.
 *   neighbours      comes before the lock of the table of routes.
 *   sink            comes last. It is held during the event callback, which must not call the peer.
 */
#ifndef P2PDI_PEER_PEER_IMPL_H
#define P2PDI_PEER_PEER_IMPL_H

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
#include "p2pdi/peer/get/get.h"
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
    struct get_context get_context;

    _Atomic(peer_queue_fn *) on_queue;
    bool is_finished; /* peer_finish has been called */
    _Atomic(bool)
        has_told_unregistered; /* a wait for peers has warned that others cannot see this one */
    /* Counts the two steps that PEER_EV_LIBRARY waits for: scanning and listening. */
    _Atomic(unsigned) library_told;
    /*
     * How many documents the first scan has offered, and how many files it has left out. Both are
     * constant after PEER_EV_LIBRARY.
     */
    size_t offered, left_out;
};

#endif
