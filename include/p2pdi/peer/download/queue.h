/* Lists the wanted documents of all pools for the dashboard. Any thread. */
#ifndef P2PDI_DOWNLOAD_QUEUE_H
#define P2PDI_DOWNLOAD_QUEUE_H

#include "p2pdi/peer/download/download.h"
#include "p2pdi/peer/sched/queue.h"

/*
 * Returns an array of the *count wanted documents, which the caller frees, or NULL if out of
 * memory.
 */
struct sched_queue_entry *downloads_list_queue(struct downloads *d, size_t *count);

#endif
