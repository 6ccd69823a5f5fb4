/* Dispatches key presses. UI thread only. */
#ifndef P2PDI_TUI_INPUT_H
#define P2PDI_TUI_INPUT_H

#include "app.h"

/* Handles a key, as returned by terminal_read_key. */
void input_handle_key(struct app *a, int key, uint32_t ch);
/* Suspends the process until the shell resumes it. */
void input_suspend_process(struct app *a);

#endif
