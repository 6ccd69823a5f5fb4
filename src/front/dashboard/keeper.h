/* Keeps how the user sets a dashboard, in the file "screen" of a state directory. Main thread. */
#ifndef P2PDI_DASHBOARD_KEEPER_H
#define P2PDI_DASHBOARD_KEEPER_H

#include "p2pdi/ui/tui/tui.h"

struct keeper {
    const char *root; /* NULL: nothing can be kept */
    char *text;       /* the file as it was when the dashboard began; NULL: there was none */
};

/*
 * Reads the file for a dashboard that begins. root: what --state names; outlives the keeper. A
 * damaged file is ignored, and logged. Sets the members of cfg.
 */
void keeper_open(struct keeper *k, const char *root, struct tui_config *cfg);
void keeper_close(struct keeper *k);

#endif
