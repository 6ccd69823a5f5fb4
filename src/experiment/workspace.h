/* Describes this computer, and makes and removes an experiment's temporary directory. */
#ifndef P2PDI_EXPERIMENT_WORKSPACE_H
#define P2PDI_EXPERIMENT_WORKSPACE_H

#include "p2pdi/common/stats/experiment.h"

/* Sets the host name and the description of this computer. */
void workspace_describe(struct experiment_computer *out);
/* Makes a directory of our own below $TMPDIR, else /tmp. After a failure path is "". */
enum di_err workspace_make(char path[512], char why[DI_LONG_WHY_SIZE]) DI_MUST_CHECK;
/* Removes a directory and all below it. Follows no links, and leaves what it cannot remove. */
void workspace_remove(const char *path);

#endif
