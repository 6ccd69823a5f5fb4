/*
 * Asks peers for their index (RFCQuery) or for single documents, and tells the catalog and the
 * downloads. Any thread.
 */
#ifndef P2PDI_DISCOVER_QUERY_H
#define P2PDI_DISCOVER_QUERY_H

#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/client/client.h"
#include "p2pdi/common/index/rfc_index.h"
#include "p2pdi/peer/env/env.h"

#include <stdbool.h>
#include <stddef.h>

/* What the search for holders works with. The peer sets it up. */
struct queries {
    struct peer_env *env;
    struct catalog *catalog;
    struct downloads *downloads;
    struct neighbours *neighbours;
    struct rs_client *rs;
    /*
     * Held while a long table is decoded and merged: a few bytes may become one, so there is one at
     * a time. Taken before all other locks.
     */
    struct lock decoding;
};

/*
 * Asks one peer for its own documents or for all that it knows. The table of neighbours also keeps
 * the result. kept: the caller's connection, *kept is NULL at first; NULL: one of the downloads'.
 * *changed: there was something new. DI_IN_USE: another thread is asking it. DI_ACCESS: it must not
 * be asked.
 */
enum di_err query_one(struct queries *q, const struct addr *from, enum rfc_scope scope,
                      const struct patience *patience, struct client **kept, bool *changed);
/*
 * Asks partners and that many others at once (neighbours_list). The time in patience is for each of
 * them, from when it is asked: a silent one takes no time from those that come later. Returns the
 * first error if all failed.
 */
enum di_err query_all(struct queries *q, enum rfc_scope scope, size_t others, bool polled_too,
                      const struct patience *patience);
/*
 * Asks those again whose last answer did not come or was useless. The time in patience is for all
 * together: those whose turn does not come are not asked.
 */
enum di_err query_failed(struct queries *q, enum rfc_scope scope, const struct patience *patience);

/*
 * Asks partners and that many others at once which of these documents they hold, unless they have
 * just answered and did so since then. only: asks no other; may be NULL. DI_NOMEM, DI_CANCELLED.
 */
enum di_err query_documents(struct queries *q, const struct addr *only, const uint32_t *rfcs,
                            size_t count, size_t others, int64_t since_us);

#endif
