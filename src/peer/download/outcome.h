/* Ends a download by publishing the document in the library. */
#ifndef P2PDI_DOWNLOAD_OUTCOME_H
#define P2PDI_DOWNLOAD_OUTCOME_H

#include "transfers.h"

/*
 * Hands the file of a verified document to the library, and takes ownership of `t`. `conn_id` is
 * the scheduler's id of the connection that fetched the document. If out of memory, returns false,
 * and the caller keeps `t`.
 */
bool outcome_publish(struct pool *pool, uint32_t conn_id, struct transfer *t);

#endif
