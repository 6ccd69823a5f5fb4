/* Mouse handling, when enabled. UI thread only. */
#ifndef P2PDI_TUI_MOUSE_H
#define P2PDI_TUI_MOUSE_H

#include "app.h"

void mouse_toggle(struct app *a);
/* Handles the mouse press that terminal_read_key has reported. */
void mouse_handle_press(struct app *a);

#endif
