/* What the mouse does, once it is switched on. In the thread of tui_run. */
#ifndef P2PDI_TUI_MOUSE_H
#define P2PDI_TUI_MOUSE_H

#include "app.h"

void mouse_switch(struct app *a);
/* Carries out the press that terminal_key has announced. */
void mouse_event(struct app *a);

#endif
