/*
 * Defines the tasks: what each peer holds at the start, and where it downloads from in each round.
 * Pure.
 */
#ifndef P2PDI_EXPERIMENT_TASK_PLAN_H
#define P2PDI_EXPERIMENT_TASK_PLAN_H

#include "p2pdi/common/stats/experiment.h"

#define TASK_PLAN_ANYONE SIZE_MAX      /* as `holder`: download from all holders at once */
#define TASK_PLAN_ALL_BUT_OWN SIZE_MAX /* as `only_group`: all groups except the peer's own */

/* The documents that a peer holds. The document list has group_size entries per peer. */
struct task_plan_share {
    size_t first, count; /* a range of indexes into the list of documents */
};
struct task_plan_download {
    size_t holder;     /* number of the peer to download from, or TASK_PLAN_ANYONE */
    size_t only_group; /* the group of documents to download, or TASK_PLAN_ALL_BUT_OWN */
};

/* Does each peer hold its share at the start? Otherwise P0 holds all shares. */
bool task_plan_is_distributed(enum experiment_task task);
/* Returns the documents that the peer holds before the run. */
struct task_plan_share task_plan_share(enum experiment_task task, size_t peer, size_t peers,
                                       size_t group_size);
/* Does the peer download in this task? Otherwise it only serves. */
bool task_plan_is_downloader(enum experiment_task task, size_t peer);
/* Returns the number of rounds. A round begins when all peers have finished the previous one. */
size_t task_plan_round_count(enum experiment_task task, size_t peers);
/* Gets the peer's download for `round` (0-based). Returns false if it has none. */
bool task_plan_get_download(enum experiment_task task, size_t round, size_t peer, size_t peers,
                            struct task_plan_download *out);

#endif
