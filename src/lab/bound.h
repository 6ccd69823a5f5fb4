/* The fluid bound: the least time of a run if bytes flowed like water, without any delay. Pure. */
#ifndef P2PDI_LAB_BOUND_H
#define P2PDI_LAB_BOUND_H

#include "p2pdi/common/stats/experiment.h"

/*
 * Returns the bound of a finished run by e->up_bps and the links of e->computer; 0 if nothing is
 * known to limit it. all_bytes is the size of all documents.
 */
int64_t bound_us(const struct experiment *e, const struct experiment_run *run, uint64_t all_bytes);

#endif
