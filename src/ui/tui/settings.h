/*
 * Settings that persist between runs: the tables' sort order and filter, the theme and the mouse.
 * UI thread only.
 */
#ifndef P2PDI_TUI_SETTINGS_H
#define P2PDI_TUI_SETTINGS_H

#include "app.h"

void settings_load(struct app *a);
/* Saves the changed settings through tui_config.save_setting. Cheap if none has changed. */
void settings_save(struct app *a);

#endif
