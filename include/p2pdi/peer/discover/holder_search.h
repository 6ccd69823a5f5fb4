/*
 * Searches for what peers hold, in the steps that policy.h decides. A search runs in the thread that
 * needs it, so a get never waits for the search of another.
 */
#ifndef P2PDI_DISCOVER_HOLDER_SEARCH_H
#define P2PDI_DISCOVER_HOLDER_SEARCH_H

#include "p2pdi/peer/discover/query.h"

/* The search of one get. It calls the functions in the caller's thread. */
struct get_search {
    const struct peer_get *what;
    bool hurries_firewalled; /* a firewalled peer gets only a moment to accept a connection */
    /*
 * Is called while answers come. grows: further answers may name more documents. An error ends the
 * search, which returns that error.
 */
    enum di_err (*on_news)(void *arg, bool grows);
    /* Can the get do without all peers that still fail after a second try? NULL: it cannot. */
    bool (*are_excused)(void *arg);
    void *arg;
};

/*
 * Finds out which documents a get of ranges or of all means. Single numbers need no search: the seeker
 * looks for their holders.
 */
enum di_err holder_search_for_get(struct queries *with, const struct get_search *get) DI_MUST_CHECK;
/* Lists all numbers of the get if they are few enough to ask for one by one. Otherwise lists none. */
void holder_search_list_few(const struct peer_get *what, struct numbers *out);

#endif
