/*
 * The peers that a registration server last named, in the directory "peers" of the state
 * (docs/FILES.md). A list belongs to one name of a server and one key, and lasts for a day. It is
 * only a cache, so a failure is not reported. Main thread.
 */
#ifndef P2PDI_STATE_RECENT_PEERS_H
#define P2PDI_STATE_RECENT_PEERS_H

#include "p2pdi/common/base/text.h"

#define RECENT_PEERS_MAX 1024

struct recent_peers {
    const char *root;   /* what --state names; NULL: nothing is kept */
    const char *server; /* HOST:PORT */
    const char *key;    /* the name of the network's key; empty: none */
};

/* Replaces the list with these peer rows, or removes it if rows is empty. Removes all old lists. */
void recent_peers_save(const struct recent_peers *which, struct slice rows);
/* Returns the rows, as a string for free(). NULL: there is no list. */
char *recent_peers_load(const struct recent_peers *which);

#endif
