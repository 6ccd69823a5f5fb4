/* Gathers the data for a page from the library and from other peers, and renders the page. */
#ifndef P2PDI_WEB_RENDERER_H
#define P2PDI_WEB_RENDERER_H

#include "routes.h"

#include "p2pdi/common/base/thread.h"
#include "p2pdi/peer/env/addon.h"
#include "p2pdi/peer/env/env.h"

#include <stdatomic.h>

/* What the rendering threads know about the latest refresh of the other peers' holdings. */
struct catalog_refresh {
    struct lock lock; /* held during a refresh, so that no page shows half of its result */
    int64_t due_us;   /* when to repeat it */
    enum refresh_result result;
};

/* The state of one rendering thread. All but the first four members start as zero. */
struct renderer {
    const struct addon_host *host;
    struct indexer *indexer; /* NULL if this peer has no full-text index */
    struct catalog_refresh *refresh;
    bool queries_peers;
    int64_t deadline_us; /* deadline of the current page */
    /* Recomputed for each page. */
    bool has_unknown_holdings, peers_have_missing_rfcs;
    _Atomic(bool)
        is_stopping; /* set by any thread; cancels this and all later pages (DI_CANCELLED) */
};

struct rendered_page {
    struct buf page;
    bool has_local_text; /* the page shows a local RFC file, whose digest is `text_digest` */
    struct sha256 text_digest;
};

/*
 * Appends the page to out->page. Returns DI_BUSY if the library is not ready, or DI_CANCELLED on
 * timeout.
 */
enum di_err renderer_render_page(struct renderer *w, const struct page_request *v,
                                 int64_t deadline_us, struct rendered_page *out);

#endif
