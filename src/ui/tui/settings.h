/*
 * What the screen remembers until the next start: order and filter of the tables,
 * colours, mouse. In the thread of tui_run.
 */
#ifndef P2PDI_TUI_SETTINGS_H
#define P2PDI_TUI_SETTINGS_H

#include "app.h"

/* Sets the screen as the user left it. */
void settings_load(struct app *a);
/* Saves the changed settings through tui_config.keep. Costs little if none has changed. */
void settings_save(struct app *a);

#endif
