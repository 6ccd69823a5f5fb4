/*
 * An add-on gives a peer its dynamic pages, and follows the changes to the peer's library. The peer
 * knows it only through these callbacks. A peer without an add-on serves just its files and lists.
 */
#ifndef P2PDI_ENV_ADDON_H
#define P2PDI_ENV_ADDON_H

#include "p2pdi/common/base/err.h"
#include "p2pdi/common/wire/rows.h"

struct catalog;
struct peer_env;
struct service_request;

enum refresh_result {
    REFRESH_COMPLETE,
    REFRESH_PARTIAL,  /* the holdings of some peer are still unknown */
    REFRESH_STRANDED, /* some RFC is held only by peers that have stopped responding */
};

/* The parts of the peer that an add-on may use. All are borrowed until its `stop` returns. */
struct addon_host {
    struct peer_env *env;
    struct catalog *catalog;
    /* Loads the other peers' holdings into the catalog. Blocks; any thread, as for those below. */
    enum refresh_result (*refresh_catalog)(void *arg);
    void (*walk_peers)(void *arg, bool (*visit)(void *arg, const struct wire_peer_row *row),
                       void *visit_arg);
    /* Like peer_walk_search_peers, visits only the peers that may receive search terms. */
    bool (*walk_search_peers)(void *arg, bool (*visit)(void *arg, const struct wire_peer_row *row),
                              void *visit_arg);
    void *arg;
};

/* Each callback after `create` receives the object that `create` has stored in *out. */
struct addon {
    /* Called before the peer listens. Copies *host. */
    enum di_err (*create)(const struct addon_host *host, void **out);
    /* The first scan of the library has ended. */
    void (*on_scanned)(void *self);
    /* A document was added, changed or removed. Any thread; must be fast. */
    void (*on_library_changed)(void *self);
    /*
     * Responds to an HTTP request, immediately or later. Returns false if the add-on does not serve
     * the path. Called on worker threads.
     */
    bool (*serve_page)(void *self, struct service_request *q);
    /* Stops using the peer. Pending and later requests get 503. */
    void (*stop)(void *self);
    /* Stops the background work, waiting no later than until_us. Returns whether it has stopped. */
    bool (*stop_background)(void *self, int64_t until_us);
    /* Called after the peer has stopped serving. */
    void (*destroy)(void *self);
};

#endif
