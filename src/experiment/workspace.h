/* Describes this computer, and creates and removes an experiment's temporary directory. */
#ifndef P2PDI_EXPERIMENT_WORKSPACE_H
#define P2PDI_EXPERIMENT_WORKSPACE_H

#include "p2pdi/common/stats/experiment.h"

/* Sets the host name and the description of this computer. */
void workspace_describe_computer(struct experiment_computer *out);
/* Creates a private directory below $TMPDIR, or else /tmp. On failure, `path` is "". */
enum di_err workspace_make(char path[512], char why[DI_LONG_WHY_SIZE]);
/*
 * Removes a directory recursively. Does not follow symbolic links, and skips what it cannot remove.
 */
void workspace_remove(const char *path);

#endif
