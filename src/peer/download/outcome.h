/* The end of a download. */
#ifndef P2PDI_DOWNLOAD_OUTCOME_H
#define P2PDI_DOWNLOAD_OUTCOME_H

#include "transfers.h"

/*
 * Hands a verified document to the library, and its part with it. link: where it came from, by the
 * scheduler's number. Takes t. false: no memory, nothing was taken.
 */
bool outcome_publish(struct pool *pool, uint32_t link, struct transfer *t);

#endif
