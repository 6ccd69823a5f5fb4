/* Adds to the hits of a search the RFCs that update them (docs/SEARCH.md, "Updates"). Pure. */
#ifndef P2PDI_RESULTS_HIT_UPDATES_H
#define P2PDI_RESULTS_HIT_UPDATES_H

#include "p2pdi/lookup/results/results.h"

/*
 * hit_updates_apply may reorder this many top hits. A search prepares them all, even if it shows
 * fewer.
 */
#define HIT_UPDATES_WINDOW SEARCH_LIMIT_DEFAULT

/*
 * Adds to each hit the updating RFCs that also match the query. If such an RFC changes the rule
 * that the query asks about, it moves above the hit. r->hits must be the top of the ranking, in
 * order.
 */
void hit_updates_apply(struct search_results *r, const struct ranking *ranking);

#endif
