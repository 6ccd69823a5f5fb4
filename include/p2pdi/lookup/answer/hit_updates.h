/* Lets the results of a search tell of the RFCs that update them (docs/SEARCH.md, "Updates"). Pure. */
#ifndef P2PDI_ANSWER_HIT_UPDATES_H
#define P2PDI_ANSWER_HIT_UPDATES_H

#include "p2pdi/lookup/answer/answer.h"

/* So many hits may change places. A search describes them, also if it shows fewer. */
#define HIT_UPDATES_WINDOW SEARCH_LIMIT_DEFAULT
#define HIT_UPDATES_SIZE 160

/*
 * Makes each hit name its updaters that the search has found, too. Then it moves an RFC that changes
 * just this rule above the one that it updates. r->hits are the first of the ranking.
 */
void hit_updates_weigh(struct search_results *r, const struct ranking *ranking);
/* Writes "May be updated by RFC 8301#3.1, 8463 (found by p2pdi)", or "" if there is no update. */
void hit_updates_describe(const struct hit_section *s, char out[HIT_UPDATES_SIZE]);

#endif
