/* Keeps how the user sets a dashboard, in the file "screen" of a state directory. Main thread. */
#ifndef P2PDI_DASHBOARD_SAVED_SETTINGS_H
#define P2PDI_DASHBOARD_SAVED_SETTINGS_H

#include "p2pdi/ui/tui/tui.h"

struct saved_settings {
    const char *root; /* NULL: nothing can be kept */
    char *text;       /* the file as it was when the dashboard began; NULL: there was none */
};

/*
 * Reads the file for a dashboard that begins. root: what --state names; outlives the result. A
 * damaged file is ignored, and logged. Sets the members of cfg.
 */
void saved_settings_open(struct saved_settings *k, const char *root, struct tui_config *cfg);
void saved_settings_close(struct saved_settings *k);

#endif
