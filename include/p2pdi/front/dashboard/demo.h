/* Shows an experiment on a terminal while it runs. */
#ifndef P2PDI_DASHBOARD_DEMO_H
#define P2PDI_DASHBOARD_DEMO_H

#include "p2pdi/experiment/experiment.h"
#include "p2pdi/experiment/report/report.h"

enum demo_kind {
    DEMO_ALONE,   /* `p2pdi demo`: the screen shows the comparison, until the user quits */
    DEMO_LEADING, /* `p2pdi experiment --machines`: the screen ends with the last run */
};

/*
 * Calls experiment_execute while the screen shows it. Replaces what experiment_set_observer sets. Returns what experiment_execute
 * returns, DI_CANCELLED if the user quit before the end, or DI_INVALID and why if the terminal
 * cannot show it. goes_on (may be NULL) is set if the user leaves by Enter. Main thread.
 */
enum di_err demo_show(struct experiment_runner *lab, enum demo_kind kind, struct experiment *out,
                      bool *goes_on, char why[DI_LONG_WHY_SIZE]) DI_MUST_CHECK;

#endif
