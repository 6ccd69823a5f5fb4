/*
 * One run of an experiment: a fresh RS and fresh peers, one task, everything checked, all ended.
 */
#ifndef P2PDI_LAB_RUN_H
#define P2PDI_LAB_RUN_H

#include "watch.h"

/* Fills *out, which is cleared; out->peer[].files may be set also after a failure. */
enum di_err run_task(struct lab *lab, enum experiment_task task, struct experiment_run *out,
                     char why[DI_LONG_WHY_SIZE]) DI_MUST_CHECK;

#endif
