/* Saves the user's dashboard settings in the file "screen" of a state directory. Main thread. */
#ifndef P2PDI_DASHBOARD_SAVED_SETTINGS_H
#define P2PDI_DASHBOARD_SAVED_SETTINGS_H

#include "p2pdi/ui/tui/tui.h"

struct saved_settings {
    const char *state_dir; /* the state directory; NULL: settings are not saved */
    char *text;            /* the file's contents at start-up; NULL if there was none */
};

/*
 * Reads the settings, and installs the callbacks that load and save them in `cfg`. `root` is the
 * state directory, and must outlive `k`. A damaged file is logged and ignored.
 */
void saved_settings_open(struct saved_settings *k, const char *root, struct tui_config *cfg);
void saved_settings_close(struct saved_settings *k);

#endif
