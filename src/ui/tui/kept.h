/*
 * What the screen remembers until the next start: order and filter of the tables,
 * colours, mouse. In the thread of tui_run.
 */
#ifndef P2PDI_TUI_KEPT_H
#define P2PDI_TUI_KEPT_H

#include "app.h"

/* Sets the screen as the user left it. */
void kept_load(struct app *a);
/* Hands what the user has changed since to the caller of tui_run. Costs little if nothing has. */
void kept_save(struct app *a);

#endif
