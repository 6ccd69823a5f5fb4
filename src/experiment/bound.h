/* Computes the bound of a run: its least time if only the rates of the links limited it. Pure. */
#ifndef P2PDI_EXPERIMENT_BOUND_H
#define P2PDI_EXPERIMENT_BOUND_H

#include "p2pdi/common/stats/experiment.h"

/*
 * Sets the bound and the busiest links of a finished run, by e->up_bps and the links of
 * e->computer. The bound is 0 if nothing is known to limit it. all_bytes is the size of all
 * documents.
 */
void bound_set(const struct experiment *e, struct experiment_run *run, uint64_t all_bytes);
/*
 * Returns the bound that a run of the task will have if no tunnel limits it. share_bytes has the size of
 * each peer's share. 0: nothing is known to limit the run, or memory is lacking.
 */
int64_t bound_predict_us(const struct experiment *e, enum experiment_task task,
                         const uint64_t *share_bytes);
/*
 * Could a channel that all computers share, as on Wi-Fi, explain the times? Then the links set the
 * pace of the centralised run, while the best case or the swarm was hardly faster, and far from its
 * own bound.
 */
bool bound_suggests_channel(const struct experiment *e);

#endif
