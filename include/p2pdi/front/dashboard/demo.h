/* `p2pdi demo` on a terminal: shows an experiment while it runs. */
#ifndef P2PDI_DASHBOARD_DEMO_H
#define P2PDI_DASHBOARD_DEMO_H

#include "p2pdi/lab/lab.h"
#include "p2pdi/lab/report/report.h"

/*
 * Runs an experiment while the screen shows it, until the user quits. Replaces on_progress and
 * interrupt_fd of cfg. Returns what lab_experiment returns, DI_CANCELLED if the user quit before
 * the end, or DI_INVALID and why if the terminal cannot show it. Main thread.
 */
enum di_err demo_show(const struct lab_config *cfg, struct experiment *out, char why[512])
    DI_MUST_CHECK;

#endif
