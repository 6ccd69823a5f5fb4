/*
 * The peer's parts; only this directory knows them all. peer.c builds and connects them.
 *
 * Each module has its own lock, which it does not hold during I/O or while it calls another module.
 * The exceptions, and so the order of locks: queries (a long table is decoded and merged) and
 * copies (a check is running) before all others; seeker before downloads; companion_sync before companions.
 * The sink's lock comes last: it is held during the callback, which must not call the peer.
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
#include "p2pdi/peer/discover/query.h"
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
    struct precompress *precompress; /* NULL: it compresses nothing beforehand */
    struct indexer *indexer;         /* NULL: it keeps no full-text index */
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
    bool is_finished;     /* by peer_finish */
    struct lock get_jobs; /* held while a get plans or peer_drop cancels; before all other locks */
    _Atomic(uint64_t) list_serial;  /* of the signed list with which the catalog agrees */
    _Atomic(unsigned) library_told; /* see tell_library */
    size_t offered, left_out; /* by the first scan: documents, files; constant once that is told */
};

/* Asks the servers for peers once more, and waits for the slower ones as the stake says. */
void peer_hear_servers(struct peer *p, enum stake stake);

/* Notes for later gets of this library who offers these documents, which are ascending (planned.c). */
void planned_add(struct peer *p, const struct numbers *rfcs);
/* Forgets these documents. Adds those that were noted, and are not here, to `removed`. */
void planned_remove(struct peer *p, const struct rfc_range *ranges, size_t count,
                    struct numbers *removed);
/*
 * Forgets the planned documents that have come, at the end of a get. Returns those that the get means
 * and that only dead peers have offered. is_over: the get was not cut short.
 */
struct rfc_summary planned_settle(struct peer *p, const struct peer_get *what, bool is_over);

#endif
