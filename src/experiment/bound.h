/* Computes a run's lower bound: its duration if only the link rates limited it. Pure. */
#ifndef P2PDI_EXPERIMENT_BOUND_H
#define P2PDI_EXPERIMENT_BOUND_H

#include "p2pdi/common/stats/experiment.h"

/*
 * Sets the lower bound and the bottlenecks of a finished run, from e->up_bps and the link rates in
 * e->computer. The bound is 0 if no limit is known. all_bytes is the total size of the documents.
 */
void bound_compute(const struct experiment *e, struct experiment_run *run, uint64_t all_bytes);
/*
 * Predicts the bound of a run of the task, ignoring tunnels. share_bytes holds the size of each
 * peer's share. Returns 0 if no limit is known, or if out of memory.
 */
int64_t bound_predict_us(const struct experiment *e, enum experiment_task task,
                         const uint64_t *share_bytes);
/*
 * Could a channel shared by all computers, as on Wi-Fi, explain the times? That is suspected if the
 * centralised run was limited by the links, while a peer-to-peer run was hardly faster and far from
 * its own bound.
 */
bool bound_suggests_shared_channel(const struct experiment *e);

#endif
