/* What each key does. In the thread of tui_run. */
#ifndef P2PDI_TUI_INPUT_H
#define P2PDI_TUI_INPUT_H

#include "app.h"

/* Carries out a key as terminal_key returns it. */
void input_key(struct app *a, int key, uint32_t ch);
/* Stops the process until the shell continues it. */
void input_suspend(struct app *a);

#endif
