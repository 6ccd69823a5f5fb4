/* Measures how fast the links of the computers are. */
#ifndef P2PDI_EXPERIMENT_LINKS_H
#define P2PDI_EXPERIMENT_LINKS_H

#include "run_loop.h"

/*
 * Sets up_bps and down_bps of all computers of lab->out. It takes about a second for each. Fails as
 * run_task does.
 */
enum di_err links_measure(struct experiment_runner *lab, char why[DI_LONG_WHY_SIZE]) DI_MUST_CHECK;
/* Do the first two guests share one channel, as on Wi-Fi? It takes about three seconds. A failure means no. */
bool links_share_channel(struct experiment_runner *lab);

#endif
