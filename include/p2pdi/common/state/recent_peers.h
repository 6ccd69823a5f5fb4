/*
 * The peers that a registration server last listed, stored in the state's "peers" directory
 * (docs/FILES.md). A list belongs to one server name and one key, and expires after a day. It is
 * only a cache, so failures are not reported. Main thread.
 */
#ifndef P2PDI_STATE_RECENT_PEERS_H
#define P2PDI_STATE_RECENT_PEERS_H

#include "p2pdi/common/base/text.h"

#define RECENT_PEERS_MAX 1024

struct recent_peers_cache {
    const char *state_root; /* the --state directory; NULL disables the cache */
    const char *server;     /* HOST:PORT */
    const char *key_name;   /* the name of the network's key; empty: none */
};

/*
 * Replaces the list with these lines, or removes it if rows is empty. Also removes expired
 * lists.
 */
void recent_peers_save(const struct recent_peers_cache *cache, struct slice rows);
/* Returns the rows as a string that the caller frees, or NULL if there is no list. */
char *recent_peers_load(const struct recent_peers_cache *cache);

#endif
