/* Measures the link rates of the computers. */
#ifndef P2PDI_EXPERIMENT_LINK_RATES_H
#define P2PDI_EXPERIMENT_LINK_RATES_H

#include "run_loop.h"

/*
 * Sets up_bps and down_bps of all computers in runner->result, which takes about a second each.
 * Errors as for run_task.
 */
enum di_err link_rates_measure(struct experiment_runner *runner, char why[DI_LONG_WHY_SIZE]);
/*
 * Do the first two guests share one channel, as on Wi-Fi? Takes about three seconds. Returns false
 * on failure.
 */
bool link_rates_detect_shared_channel(struct experiment_runner *runner);

#endif
