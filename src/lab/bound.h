/* The fluid bound: the least time of a run if bytes flowed like water, without any delay. Pure. */
#ifndef P2PDI_LAB_BOUND_H
#define P2PDI_LAB_BOUND_H

#include "p2pdi/common/stats/experiment.h"

/*
 * Sets the bound and the busiest links of a finished run, by e->up_bps and the links of
 * e->computer. The bound is 0 if nothing is known to limit it. all_bytes is the size of all
 * documents.
 */
void bound_set(const struct experiment *e, struct experiment_run *run, uint64_t all_bytes);

#endif
