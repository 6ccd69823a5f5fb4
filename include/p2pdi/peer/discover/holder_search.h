/*
 * Searches for what peers hold, in the steps that policy.h decides. A search runs in the thread that
 * needs it, so a get never waits for the search of another.
 */
#ifndef P2PDI_DISCOVER_HOLDER_SEARCH_H
#define P2PDI_DISCOVER_HOLDER_SEARCH_H

#include "p2pdi/peer/discover/query.h"

/*
 * Finds out which documents a get of ranges or of all means. Single numbers need no search: the seeker
 * looks for their holders. While answers come, it calls on_news in the caller's thread; grows: nobody
 * knows yet how many the documents are. An error of on_news ends the search and is returned.
 * hurries_firewalled: see struct call_limits.
 */
enum di_err holder_search_for_get(struct queries *with, const struct peer_get *what,
                                  bool hurries_firewalled,
                                  enum di_err (*on_news)(void *arg, bool grows), void *arg)
    DI_MUST_CHECK;

#endif
