/*
 * Runs one task with a fresh registration server and fresh peers, checks the files, and ends all
 * processes.
 */
#ifndef P2PDI_EXPERIMENT_RUN_H
#define P2PDI_EXPERIMENT_RUN_H

#include "run_loop.h"

/*
 * Runs the task and fills *out, which must be zeroed. out->peer[].files may be set even after a
 * failure.
 */
enum di_err run_task(struct experiment_runner *runner, enum experiment_task task,
                     struct experiment_run *out, char why[DI_LONG_WHY_SIZE]);

#endif
