/* Shows an experiment on a terminal while it runs. */
#ifndef P2PDI_DASHBOARD_DEMO_H
#define P2PDI_DASHBOARD_DEMO_H

#include "p2pdi/experiment/experiment.h"
#include "p2pdi/experiment/report/report.h"

enum demo_kind {
    DEMO_STANDALONE, /* `p2pdi demo`: shows the comparison until the user quits */
    DEMO_LEADER,     /* `p2pdi experiment --machines`: closes after the last run */
};

/*
 * Runs experiment_execute and shows its progress, replacing any observer set with
 * experiment_set_observer. Returns the result of experiment_execute, DI_CANCELLED if the user quit
 * early, or DI_INVALID (with `why`) if the terminal is unsuitable. *should_continue is set if the
 * user leaves with Enter; the pointer may be NULL. Main thread.
 */
enum di_err demo_show(struct experiment_runner *runner, enum demo_kind kind, struct experiment *out,
                      bool *should_continue, char why[DI_LONG_WHY_SIZE]);

#endif
