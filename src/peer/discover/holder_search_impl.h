/* One search, for the seeker's rounds. */
#ifndef P2PDI_DISCOVER_HOLDER_SEARCH_IMPL_H
#define P2PDI_DISCOVER_HOLDER_SEARCH_IMPL_H

#include "p2pdi/peer/discover/holder_search.h"

#include "policy.h"

struct holder_search {
    struct queries *with;
    struct policy_search state;
    int64_t needed_us; /* since when a neighbour that fails has been missed */
    bool lacks_memory; /* to ask anybody */

    struct get_search get; /* zeroed in a search of the seeker */
    enum di_err err;       /* the error that ends the search of a get */
};

/* Returns the next step. It has carried out POLICY_ASK and POLICY_RETRY; the others are the caller's. */
enum policy_step holder_search_step(struct holder_search *s);

#endif
