/*
 * The modules that make up a peer. Only this directory knows them all; peer.c builds and connects
 * them.
 *
 * Each module has its own lock, which it does not hold during I/O or while it calls another module.
 * The following exceptions define the lock order:
 *
 *     planning_lock   is acquired with no other lock held. Held while a job, a resumed queue or an
 *                     undo plans downloads, and while peer_cancel_downloads cancels them. Those
 *                     steps also write files.
 *     decode_lock     of queries is also acquired with no other lock held, so the two never nest.
 *                     Held while a long index is decoded and merged into the other modules.
 *     copies          is held during an entire check of the copies, which calls the other modules.
 *     saved_queue     is held while the queue's file is written.
 *     seeker          precedes the locks of downloads and neighbours.
 *     companion_sync  precedes the lock of companions. So does its store_lock, which is held while
 *                     a downloaded companion is checked and written.
 *     notify_lock     of neighbours precedes the locks of registrar, neighbours and downloads.
 *     registrar       precedes the locks of rs_client, the listener and the route table.
 *                     Held while the route to a server is looked up.
 *     neighbours      precedes the lock of the route table.
 *     client_env      is last. Held during the event callback, which must not call the peer.
 */
#ifndef P2PDI_PEER_PEER_IMPL_H
#define P2PDI_PEER_PEER_IMPL_H

#include "p2pdi/library/compressed/compressed.h"
#include "p2pdi/library/compressed/precompress.h"
#include "p2pdi/peer/catalog/catalog.h"
#include "p2pdi/peer/companion_sync/companion_sync.h"
#include "p2pdi/peer/copies/copies.h"
#include "p2pdi/peer/discover/neighbours.h"
#include "p2pdi/peer/discover/purpose.h"
#include "p2pdi/peer/discover/seeker.h"
#include "p2pdi/peer/download/download.h"
#include "p2pdi/peer/download/waits.h"
#include "p2pdi/peer/env/addon.h"
#include "p2pdi/peer/env/env.h"
#include "p2pdi/peer/get/get.h"
#include "p2pdi/peer/join/registrar.h"
#include "p2pdi/peer/join/rs_client.h"
#include "p2pdi/peer/peer.h"
#include "p2pdi/peer/relay/relay.h"
#include "p2pdi/peer/serve/serve.h"

struct peer {
    struct peer_env env;

    /* Set before threads start, constant afterwards. */
    struct catalog *catalog;
    struct compressed_cache *compressed;
    struct serve *serve;
    struct relay_context relay;
    struct precompress *precompress; /* NULL if precompression is disabled */
    void *addon;                     /* the object of env.cfg.addon, or NULL if there is none */
    struct rs_client *rs;
    struct registrar *registrar;
    struct waits *waits;
    struct downloads *downloads;
    struct companion_sync *companion_sync;
    struct neighbours *neighbours;
    struct query_context queries;
    struct seeker *seeker;
    struct copies *copies;
    struct get_context get_context;

    _Atomic(peer_queue_fn *) on_queue;
    bool is_finished;
    _Atomic(bool) has_warned_unregistered; /* peer_wait_peers has logged its one-time warning */
    /* Counts the two steps that PEER_EV_LIBRARY waits for: scanning and listening. */
    _Atomic(unsigned) startup_steps_done;
    /*
     * The documents offered and the files skipped by the first scan. Constant after
     * PEER_EV_LIBRARY.
     */
    size_t offered_count, skipped_count;
};

/* Implements addon_host.refresh_catalog (search_peers.c). */
enum refresh_result peer_refresh_catalog(struct peer *p);

#endif
