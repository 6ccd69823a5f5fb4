/* Finds the RFCs that a result leaves out because their holders do not support searching. */
#ifndef P2PDI_LOOKUP_UNSEARCHED_H
#define P2PDI_LOOKUP_UNSEARCHED_H

#include "lookup_impl.h"

/*
 * Records these RFCs in the gaps of the current result. Call it after the peers in c->remote have
 * been asked for their holdings. Requests the index of each peer that cannot search, once. If an
 * index is late, records only the peer.
 */
void unsearched_record(struct lookup *c);

#endif
