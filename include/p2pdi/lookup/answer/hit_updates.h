/* Lets the results of a search tell of the RFCs that update them (docs/SEARCH.md, "Updates"). Pure. */
#ifndef P2PDI_ANSWER_HIT_UPDATES_H
#define P2PDI_ANSWER_HIT_UPDATES_H

#include "p2pdi/lookup/answer/answer.h"

/* So many hits may change places. A search describes them, also if it shows fewer. */
#define HIT_UPDATES_WINDOW SEARCH_LIMIT_DEFAULT

/*
 * Makes each hit name its updaters that the search has found, too. Then it moves an RFC that changes
 * just this rule above the one that it updates. r->hits are the first of the ranking.
 */
void hit_updates_weigh(struct search_results *r, const struct ranking *ranking);

#endif
