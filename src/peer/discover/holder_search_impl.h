/* One search, for the seeker's rounds. */
#ifndef P2PDI_DISCOVER_HOLDER_SEARCH_IMPL_H
#define P2PDI_DISCOVER_HOLDER_SEARCH_IMPL_H

#include "policy.h"

struct holder_search {
    struct queries *with;
    struct policy_search state;
    int64_t needed_us; /* since when a neighbour that fails has been missed */
    bool lacks_memory; /* to ask anybody */

    /* For a get: holder_search_for_get. */
    const struct peer_get *what;
    bool hurries_firewalled;
    enum di_err (*on_news)(void *arg, bool grows);
    void *arg;
    enum di_err err; /* of on_news */
};

/* Returns the next step. It has carried out POLICY_ASK and POLICY_RETRY; the others are the caller's. */
enum policy_step holder_search_step(struct holder_search *s);

#endif
