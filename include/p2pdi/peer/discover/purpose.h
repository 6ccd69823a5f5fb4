/*
 * Defines, for each purpose of a request, which peers are queried and with what timeouts. Only long
 * polls and the commands `pquery` and `rfcquery` set their own timeouts. Any thread.
 */
#ifndef P2PDI_DISCOVER_PURPOSE_H
#define P2PDI_DISCOVER_PURPOSE_H

#include "p2pdi/peer/discover/query.h"

/* Why a request is sent. LIST_* asks the servers for peers; ASK_* asks peers what they hold. */
enum query_purpose {
    LIST_TO_JOIN,
    LIST_IN_OUTAGE,
    LIST_FOR_SEARCH,
    LIST_FOR_NAMED,
    LIST_FOR_MORE,
    LIST_FOR_VERDICT,
    LIST_LAST,
    LIST_LAST_QUICK,
    LIST_FOR_UPDATES,
    LIST_AFTER_FAILURE,
    LIST_FOR_READER,

    ASK_SIGNED_LIST,
    ASK_ANY_SIGNED_LIST,
    ASK_INDEX,
    ASK_INDEX_AGAIN,
    ASK_NAMED,
    ASK_FEW,
    ASK_EDITIONS,
    ASK_EDITIONS_OF_INTACT,
    ASK_EDITIONS_OF_QUEUE,
    ASK_ABOUT_TRUNCATED,
    ASK_LAST,
    ASK_LAST_QUICK,
    ASK_LATECOMER,
    ASK_UPDATES,
    ASK_EVERYONE,
    ASK_EVERYONE_AGAIN,
    ASK_ABOUT_SILENT,
    ASK_FOR_READER,
};

/* Returns the query for one of the ASK_* purposes. Its timeouts count from now_us. Pure. */
struct query purpose_make_query(enum query_purpose purpose, int64_t now_us);
/* Returns the limits for a request that starts now. Stopping the peer cancels the request. */
struct call_limits purpose_limits(const struct peer_env *env, enum query_purpose purpose);
/* Asks the servers for peers, with the timeouts of a LIST_* purpose, and updates the neighbours. */
enum di_err purpose_query_servers(struct query_context *q, enum query_purpose purpose);

#endif
