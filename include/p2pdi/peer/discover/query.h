/*
 * Asks peers for their index (RFCQuery) or for single documents, and tells the catalog and the
 * downloads. Any thread.
 */
#ifndef P2PDI_DISCOVER_QUERY_H
#define P2PDI_DISCOVER_QUERY_H

#include "p2pdi/common/base/thread.h"
#include "p2pdi/common/client/client.h"
#include "p2pdi/common/index/rfc_index.h"
#include "p2pdi/peer/discover/neighbours.h"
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
    struct companion_sync *companion_sync;
    void (*on_first_index)(void *arg); /* of a neighbour, which can then be polled; may be NULL */
    void *arg;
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
                      const struct call_limits *limits, struct client **kept, bool *changed);

/* The same, but it waits until that thread is done. After the deadline that is DI_TIMEOUT. */
enum di_err query_in_turn(struct queries *q, const struct addr *from, enum rfc_scope scope,
                          const struct call_limits *limits);

/* A question to several neighbours. */
struct query {
    struct whom whom;
    const struct numbers *few; /* which of these documents they hold; NULL: for their indexes */
    int64_t prompt_us; /* with few: by then each must have begun to answer. 0: the usual times */
    bool insists;      /* on a request of its own, also to a peer that another thread is asking */
    bool awaits_first; /* waits for a neighbour's first index, if another thread is getting it */
    enum rfc_scope scope; /* of the indexes */
    /*
     * The time for each index, from when it is asked for: a silent peer takes no time from those that
     * come later. With WHOM_FAILED only the deadline counts, for all together. A stop ends it.
     */
    struct call_limits limits;
    /*
     * The caller's thread calls it again and again until all have answered. It has to return when there
     * are more news than `seen` (neighbours_wait_news). May be NULL.
     */
    void (*meanwhile)(void *arg, uint64_t seen);
    void *arg;
};
/* Asks them at once. DI_NOMEM, DI_CANCELLED, or the first error if no index came. */
enum di_err query_many(struct queries *q, const struct query *query);

#endif
