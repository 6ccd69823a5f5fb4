/* Ends a download by publishing the document in the library. */
#ifndef P2PDI_DOWNLOAD_OUTCOME_H
#define P2PDI_DOWNLOAD_OUTCOME_H

#include "transfers.h"

/*
 * Hands the file of a verified document to the library, and takes `t`. `link` is the scheduler's id
 * of the connection that fetched the document. Without memory, returns false and takes nothing.
 */
bool outcome_publish(struct pool *pool, uint32_t link, struct transfer *t);

#endif
